using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Delivery;

/// <summary>Makes messages from the values of the slice.</summary>
public static class Messages
{
    /// <summary>An error travels in Base64 in a trailer, and .NET accepts 64 KiB for all headers.</summary>
    private const int CollisionBytesMax = 32 * 1024;

    private const int CutCharacters = 40;

    public static ConfigurationId Id(ConfigPath path) =>
        new()
        {
            Application = path.Application,
            Environment = path.Environment,
            Name = path.Name,
            Selector = { path.Selector.Items.ToDictionary() },
        };

    public static Document? Document(ConfigDocument? document) =>
        document is null
            ? null
            : new()
            {
                Format = (Format)document.Format,
                Content = document.Content,
                References = document.KeepsReferences is true ? References.Keep : References.Fill,
            };

    public static Draft Draft(StoredDraft draft) =>
        new()
        {
            Id = Id(draft.Path),
            Document = Document(draft.Record.Document),
            Author = draft.Record.Author,
            TimeUnixMs = draft.Record.TimeUnixMs,
            BaseRelease = draft.Record.BaseRelease,
            Removes = draft.Record.Removes,
            Others = { draft.Record.Others ?? [] },
            Etag = draft.Mark == default ? "" : draft.Mark.ToString(),
            Notes = { draft.Notes },
        };

    public static SettingType TypeOf(ScalarKind? type) => type is { } known ? (SettingType)(known + 1) : default;

    public static KeyChange Change(KeyDifference change) =>
        new()
        {
            Id = Id(change.Path),
            Key = change.Key,
            Kind = (KeyChange.Types.Kind)change.Kind,
            OldValue = change.Old ?? "",
            NewValue = change.New ?? "",
            OldIsNull = change.OldIsNull,
            NewIsNull = change.NewIsNull,
            OldType = TypeOf(change.OldType),
            NewType = TypeOf(change.NewType),
            Authors = { change.Drafted?.Authors ?? [] },
            Review = change.Drafted?.Review ?? 0,
            ReviewState = change.Drafted?.ReviewState ?? "",
            Flag = change.Flag is { } flag
                ? new()
                {
                    Name = flag.Name,
                    Before = flag.Before,
                    After = flag.After,
                }
                : null,
            ByElement = change.ByElement is { } list ? new() { Changes = { list.Changes.Select(Change) } } : null,
        };

    public static PublishResponse Outcome(ReleaseOutcome outcome) =>
        new()
        {
            Release = outcome.Plan.Number,
            Revision = outcome.Revision,
            Changes = { outcome.Plan.Changes.Select(Change) },
            DryRun = outcome.Revision == 0,
            Plan = outcome.Plan.Mark,
            Preview = outcome.Plan.Preview is { } preview ? PreviewMessages.Of(preview) : null,
            Warnings = { outcome.Warnings },
            Impact = ImpactMessages.Of(outcome.Plan.Impact),
            TextOnly = { outcome.Plan.TextOnly.Select(Id) },
            Others =
            {
                outcome.Plan.Others.Select(static drafted => new PublishResponse.Types.Drafted
                {
                    Id = Id(drafted.Path),
                    Authors = { drafted.Authors },
                }),
            },
            Reaches =
            {
                outcome.Plan.Reaches.Select(static scope => new PublishResponse.Types.Scope
                {
                    Application = scope.Application,
                    Environment = scope.Environment,
                }),
            },
        };

    public static Release Release(ReleaseRecord record, long revision) =>
        new()
        {
            Number = record.Number,
            Revision = revision,
            Author = record.Author,
            TimeUnixMs = record.TimeUnixMs,
            Message = record.Message,
            RollbackTo = record.RollbackTo,
            Reverts = record.Reverts,
            Aborts = record.Aborts,
            Source = record.Source ?? "",
            Review = record.Clearance?.Review ?? 0,
            WrittenBy = { record.WrittenBy ?? [] },
            ApprovedBy = { record.Clearance?.ApprovedBy ?? [] },
            Emergency = record.Clearance?.Emergency ?? "",
            Status = record.Status ?? "",
            HasRollout = record.HasRollout,
            Commit = record.Commit ?? "",
            Items =
            {
                record.Items.Select(static item => new Release.Types.Item
                {
                    Id = Id(item.ConfigPath),
                    Format = (Format)item.Format,
                    Removed = item.Removed,
                    PreviousRelease = item.PreviousRelease,
                }),
            },
        };

    public static Setting Setting(ResolvedSetting setting) =>
        new()
        {
            Key = setting.Key,
            Value = setting.Value,
            IsNull = setting.IsNull,
            Mask = setting.Mask ?? "",
        };

    public static EffectiveConfiguration Effective(ResolvedView view) =>
        new()
        {
            Settings = { view.Settings.Select(Setting) },
            Release = view.Release,
            Revision = view.Revision,
            Staged = view.IsStaged,
            Retry = view.Retry,
            Version = view.Version,
            Problems = { view.ProblemTexts() },
        };

    public static ExplainResponse.Types.Layer Layer(Layer layer) =>
        new()
        {
            Id = Id(layer.Head.Path),
            Release = layer.Head.Release,
            Kind = KindWord(layer.Kind),
        };

    public static ExplainResponse.Types.Entry Explained(ResolvedView view, ExplainedSetting explained) =>
        new()
        {
            Key = explained.Setting.Key,
            Value = explained.Setting.Value,
            RawValue = explained.Setting.Raw.Text,
            Type = TypeOf(view.TypeOf(explained.Setting)),
            Source = Source(explained.Source),
            Hidden = { explained.Hidden.Select(Source) },
            Spelling = explained.Note?.Spelling ?? "",
            Comment = explained.Note?.Comment ?? "",
        };

    public static string KindWord(LayerKind kind) =>
        kind switch
        {
            LayerKind.ImportedDefault => "import-default",
            LayerKind.ImportedEnvironment => "import-environment",
            LayerKind.ImportedOverlay => "import-overlay",
            LayerKind.Default => "default",
            LayerKind.Environment => "environment",
            _ => "overlay",
        };

    public static ErrorDetail Error(ConfigError error) =>
        new()
        {
            Code = error.Code.Word(),
            Message = error.Message,
            Field = error.Field,
            Remedy = error.Remedy,
            Line = error.Line,
            Column = error.Column,
            ExpectedRelease = error.ExpectedRelease,
            ActualRelease = error.ActualRelease,
            Confirm = { error.Confirm },
            Plan = error.Plan,
            Id = error.Path is null ? null : Id(error.Path),
            Collisions = { Collisions([.. error.Collisions.Take(ConfigLimits.ProblemsListed)]) },
        };

    /// <summary>The first collisions that fit into a trailer. Long values are cut if not all of them fit.</summary>
    private static IEnumerable<ErrorDetail.Types.Collision> Collisions(List<KeyCollision> collisions)
    {
        var messages = collisions.ConvertAll(Collision);
        if (messages.Sum(static one => one.CalculateSize()) > CollisionBytesMax)
        {
            messages = collisions.ConvertAll(static one =>
                Collision(new(one.Key, Cut(one.Before), Cut(one.Theirs), Cut(one.Yours)))
            );
        }

        var bytes = 0;
        return messages.TakeWhile(one => (bytes += one.CalculateSize()) <= CollisionBytesMax);
    }

    /// <summary>The hash keeps values apart that begin alike. The console needs that for its choices.</summary>
    private static string? Cut(string? value) =>
        value is not { Length: > 2 * CutCharacters }
            ? value
            : value[..(char.IsLowSurrogate(value[CutCharacters]) ? CutCharacters + 1 : CutCharacters)]
                + $"… (cut, hash {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)), 0, 8)})";

    private static ErrorDetail.Types.Collision Collision(KeyCollision collision)
    {
        var message = new ErrorDetail.Types.Collision { Key = collision.Key };
        if (collision.Before is { } before)
        {
            message.Before = before;
        }

        if (collision.Theirs is { } theirs)
        {
            message.Theirs = theirs;
        }

        if (collision.Yours is { } yours)
        {
            message.Yours = yours;
        }

        return message;
    }

    public static ListInstancesResponse.Types.Entry Instance(ConnectedInstance instance)
    {
        var status = instance.Status;
        ListInstancesResponse.Types.Entry entry = new()
        {
            Instance = new()
            {
                Id = status.Instance.Id,
                Host = status.Instance.Host,
                ProcessId = status.Instance.ProcessId,
                Client = status.Instance.Client,
                Workload = status.Instance.Workload,
                Validator = status.Instance.Validator,
                ProgramRestarts = status.Instance.ProgramRestarts,
            },
            View = new()
            {
                Application = status.View.Application,
                Environment = status.View.Environment,
                Names = { status.View.Names },
                Labels = { instance.Labels.Items.ToDictionary() },
                Release = status.View.Release,
            },
            ConnectedUnixMs = instance.ConnectedUnixMs,
            SentRelease = status.SentRelease,
            SentVersion = status.SentVersion,
            AppliedRelease = status.AppliedRelease,
            AppliedVersion = status.AppliedVersion,
            RejectedRelease = status.RejectedRelease,
            Reason = status.Reason,
            ReportedUnixMs = status.ReportedUnixMs,
            Server = instance.Server,
            Subscription = instance.Number,
            User = status.User,
            PolledUntilUnixMs = status.PolledUntilUnixMs,
            Presence = status.Presence,
            AbsenceReason = status.AbsenceReason,
            LastContactUnixMs = status.LastContactUnixMs,
            DueRelease = status.DueRelease,
            RestartKeys = { status.RestartKeys },
            RestartMode = status.RestartMode,
            Pods = status.Pods?.ToMessage(),
            Imports = { status.Imports.Select(static one => $"{one.Application}/{one.Name}") },
        };
        if (status.Retry is { } retry)
        {
            entry.Retry = retry;
        }

        return entry;
    }

    /// <summary>Reads an instance from the answer of another member.</summary>
    public static ConnectedInstance Instance(
        ListInstancesResponse.Types.Entry entry,
        Google.Protobuf.ByteString? usage = null
    )
    {
        var (instance, view, labels) = (entry.Instance, entry.View, Labels.From(entry.View.Labels, ""));
        return new(
            new(
                new(instance.Id, instance.Host, instance.ProcessId, instance.Client)
                {
                    Workload = instance.Workload,
                    Validator = instance.Validator,
                    ProgramRestarts = instance.ProgramRestarts,
                },
                new(view.Application, view.Environment, [.. view.Names], labels, view.Release),
                entry.SentVersion,
                entry.SentRelease,
                entry.AppliedVersion,
                entry.AppliedRelease,
                entry.RejectedRelease,
                entry.Reason,
                entry.ReportedUnixMs
            )
            {
                User = entry.User,
                PolledUntilUnixMs = entry.PolledUntilUnixMs,
                Presence = entry.Presence,
                AbsenceReason = entry.AbsenceReason,
                LastContactUnixMs = entry.LastContactUnixMs,
                DueRelease = entry.DueRelease,
                RestartKeys = [.. entry.RestartKeys],
                RestartMode = entry.RestartMode,
                Retry = entry.HasRetry ? entry.Retry : null,
                Pods = entry.Pods is null ? null : WorkloadPods.From(entry.Pods),
                Usage = usage,
                Parts = new(entry.NamedParts),
                Imports =
                [
                    .. entry
                        .Imports.Select(static one => one.Split('/', 2))
                        .Select(static one => new Import(one[0], one[1])),
                ],
            },
            labels,
            entry.ConnectedUnixMs,
            entry.Subscription,
            entry.Server
        );
    }

    private static ExplainResponse.Types.Source Source(ValueOrigin origin) =>
        new()
        {
            Id = Id(origin.Layer.Head.Path),
            Release = origin.Release,
            Value = origin.Value,
            TimeUnixMs = origin.TimeUnixMs,
            SecretSet = origin.SecretSet,
            Author = origin.Author,
            WrittenBy = { origin.People.WrittenBy },
            ApprovedBy = { origin.People.ApprovedBy },
        };
}
