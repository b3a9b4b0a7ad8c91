using Google.Protobuf.Collections;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>Converts between the messages of concord.v1 and the records of this namespace.</summary>
internal static class ConfigsMapping
{
    public static V1.ConfigurationId ToMessage(this ConfigurationPath path)
    {
        var id = new V1.ConfigurationId
        {
            Application = path.Application,
            Environment = path.Environment,
            Name = path.Name,
        };
        id.Selector.Fill(path.Labels);
        return id;
    }

    /// <summary>With keys, all targets become selections.</summary>
    public static void AddTo(
        this IEnumerable<ReleaseTarget> targets,
        RepeatedField<V1.Target> whole,
        RepeatedField<V1.Selection> selections
    )
    {
        var all = targets.ToList();
        if (all.Exists(static one => one.Keys.Count > 0))
        {
            selections.Add(
                all.Select(static one => new V1.Selection
                {
                    Target = (one with { Keys = [] }).ToMessage(),
                    Keys = { one.Keys },
                })
            );
        }
        else
        {
            whole.Add(all.Select(ToMessage));
        }
    }

    public static V1.Target ToMessage(this ReleaseTarget target)
    {
        if (target.Keys.Count > 0)
        {
            throw new ArgumentException("Only a publish, a rollout and a review of drafts take keys.", nameof(target));
        }

        var message = new V1.Target
        {
            Application = target.Application,
            Environment = target.Environment,
            Name = target.Name ?? "",
        };
        message.Selector.Fill(target.Labels);
        if (target.ExpectedRelease is { } expected)
        {
            (message.ExpectedRelease, message.OrOlder) = (expected, target.OrOlder);
        }

        return message;
    }

    public static V1.ViewId ToMessage(this ConfigurationView view)
    {
        var message = new V1.ViewId
        {
            Application = view.Application,
            Environment = view.Environment,
            Release = view.Release,
        };
        message.Names.Add(view.Names);
        message.Labels.Fill(view.Labels);
        return message;
    }

    public static V1.Document ToMessage(this ConfigurationDocument document) =>
        new()
        {
            Format = (V1.Format)document.Format,
            Content = document.Content,
            References = document.KeepsReferences switch
            {
                true => V1.References.Keep,
                false => V1.References.Fill,
                _ => V1.References.Unspecified,
            },
        };

    public static ConfigurationPath ToRecord(this V1.ConfigurationId id) =>
        new(id.Application, id.Environment, id.Name, id.Selector.ToDictionary());

    public static ConfigurationDocument ToRecord(this V1.Document document) =>
        new(document.Format.ToRecord(), document.Content)
        {
            KeepsReferences = document.References == V1.References.Keep ? true : null,
        };

    public static ConfigurationDraft ToRecord(this V1.Draft draft) =>
        new()
        {
            Path = draft.Id.ToRecord(),
            Document = draft.Removes ? null : draft.Document?.ToRecord(),
            Author = draft.Author,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(draft.TimeUnixMs),
            BaseRelease = draft.BaseRelease,
            Notes = draft.Notes.Count > 0 ? [.. draft.Notes] : null,
            Others = draft.Others.Count > 0 ? [.. draft.Others] : null,
            ETag = draft.Etag.Length > 0 ? draft.Etag : null,
        };

    public static PublishedConfiguration ToRecord(this V1.PublishedConfiguration published) =>
        new(published.Id.ToRecord(), (published.Document ?? new V1.Document()).ToRecord(), published.Release);

    public static ConfigurationState ToRecord(this V1.GetConfigurationResponse response) =>
        new(response.Published?.ToRecord(), response.Draft?.ToRecord()) { ETag = response.Etag };

    public static ApplicationSummary ToRecord(this V1.ListApplicationsResponse.Types.Application application) =>
        new(
            application.Name,
            [
                .. application.Environments.Select(environment => new EnvironmentSummary(
                    environment.Name,
                    environment.Release,
                    environment.Configurations,
                    environment.Drafts
                )),
            ]
        );

    public static ConfigurationSummary ToRecord(this V1.ListConfigurationsResponse.Types.Entry entry) =>
        new()
        {
            Path = entry.Id.ToRecord(),
            Format = entry.Format.ToRecord(),
            Release = entry.Release,
            HasDraft = entry.HasDraft,
            SizeBytes = entry.SizeBytes,
        };

    public static KeyChange ToRecord(this V1.KeyChange change)
    {
        var kind = change.Kind switch
        {
            V1.KeyChange.Types.Kind.Added => ChangeKind.Added,
            V1.KeyChange.Types.Kind.Removed => ChangeKind.Removed,
            _ => ChangeKind.Changed,
        };
        return new(
            change.Id.ToRecord(),
            change.Key,
            kind,
            kind == ChangeKind.Added ? null : change.OldValue,
            kind == ChangeKind.Removed ? null : change.NewValue
        )
        {
            OldIsNull = change.OldIsNull,
            NewIsNull = change.NewIsNull,
            OldType = change.OldType.ToRecord(),
            NewType = change.NewType.ToRecord(),
            Authors = change.Authors.Count > 0 ? change.Authors : null,
            Review = change.Review > 0 ? change.Review : null,
            ReviewState = change.Review > 0 ? change.ReviewState : null,
            ByElement = change.ByElement?.Changes.Select(static one => one.ToRecord()).ToList(),
        };
    }

    public static SettingType? ToRecord(this V1.SettingType type) =>
        type == V1.SettingType.Unspecified ? null : (SettingType)(type - 1);

    public static ConfigurationDiff ToRecord(
        RepeatedField<V1.KeyChange> changes,
        RepeatedField<V1.ConfigurationId> textOnly
    ) => new() { Changes = [.. changes.Select(ToRecord)], TextOnly = [.. textOnly.Select(ToRecord)] };

    public static PublishResult ToRecord(this V1.PublishResponse response) =>
        new()
        {
            Release = response.Release,
            Revision = response.Revision,
            DryRun = response.DryRun,
            Plan = response.Plan,
            Preview = ReleasePreview.From(response.Preview),
            Warnings = response.Warnings,
            Impact = ChangeImpact.From(response.Impact),
            Diff = ToRecord(response.Changes, response.TextOnly),
            Others =
            [
                .. response.Others.Select(drafted => new DraftedByOthers(drafted.Id.ToRecord(), [.. drafted.Authors])),
            ],
        };

    public static Release ToRecord(this V1.Release release) =>
        new()
        {
            Number = release.Number,
            Revision = release.Revision,
            Author = release.Author,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(release.TimeUnixMs),
            Message = release.Message,
            Status = release.Status.Length == 0 ? null : release.Status,
            RollbackTo = release.RollbackTo == 0 ? null : release.RollbackTo,
            Reverts = release.Reverts == 0 ? null : release.Reverts,
            Source = release.Source.Length == 0 ? null : release.Source,
            Review = release.Review == 0 ? null : release.Review,
            WrittenBy = release.WrittenBy.Count == 0 ? null : [.. release.WrittenBy],
            ApprovedBy = release.ApprovedBy.Count == 0 ? null : [.. release.ApprovedBy],
            Emergency = release.Emergency.Length == 0 ? null : release.Emergency,
            Commit = release.Commit.Length == 0 ? null : release.Commit,
            Items =
            [
                .. release.Items.Select(item => new ReleaseItem
                {
                    Path = item.Id.ToRecord(),
                    Format = item.Format.ToRecord(),
                    Removed = item.Removed,
                    PreviousRelease = item.PreviousRelease,
                }),
            ],
        };

    public static ConfigurationView ToRecord(this V1.ViewId view) =>
        new(view.Application, view.Environment)
        {
            Names = [.. view.Names],
            Labels = view.Labels.ToDictionary(),
            Release = view.Release,
        };

    public static ConfigurationSnapshot ToRecord(this V1.EffectiveConfiguration effective) =>
        new()
        {
            Settings = [.. effective.Settings.Select(setting => KeyValuePair.Create(setting.Key, setting.Value))],
            Release = effective.Release,
            Revision = effective.Revision,
            Version = effective.Version,
            Rendered = effective.Rendered,
            Problems = [.. effective.Problems],
        };

    public static Explanation ToRecord(this V1.ExplainResponse response) =>
        new()
        {
            Keys =
            [
                .. response.Entries.Select(entry => new ExplainedKey
                {
                    Key = entry.Key,
                    Value = entry.Value,
                    RawValue = entry.RawValue,
                    Source = entry.Source.ToRecord(),
                    Hidden = [.. entry.Hidden.Select(ToRecord)],
                }),
            ],
            Layers =
            [
                .. response.Layers.Select(layer => new ConfigurationLayer(
                    layer.Id.ToRecord(),
                    layer.Release,
                    layer.Kind
                )),
            ],
        };

    public static ConnectedInstance ToRecord(this V1.ListInstancesResponse.Types.Entry entry) =>
        new()
        {
            Id = entry.Instance.Id,
            Host = entry.Instance.Host,
            ProcessId = entry.Instance.ProcessId,
            Client = entry.Instance.Client,
            View = entry.View.ToRecord(),
            Server = entry.Server,
            Connected = DateTimeOffset.FromUnixTimeMilliseconds(entry.ConnectedUnixMs),
            SentRelease = entry.SentRelease,
            AppliedRelease = entry.AppliedRelease == 0 ? null : entry.AppliedRelease,
            RejectedRelease = entry.RejectedRelease == 0 ? null : entry.RejectedRelease,
            Reason = entry.Reason,
            Reported = entry.ReportedUnixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(entry.ReportedUnixMs),
            SentVersion = entry.SentVersion,
            AppliedVersion = entry.AppliedVersion,
        };

    private static ValueSource ToRecord(this V1.ExplainResponse.Types.Source source) =>
        new(source.Id.ToRecord(), source.Release, source.Value)
        {
            Author = source.Author.Length > 0 ? source.Author : null,
            WrittenBy = source.WrittenBy.Count == 0 ? null : [.. source.WrittenBy],
            ApprovedBy = source.ApprovedBy.Count == 0 ? null : [.. source.ApprovedBy],
        };

    /// <summary>A newer server may know more formats. They become "unspecified" without an error.</summary>
    private static DocumentFormat ToRecord(this V1.Format format) =>
        format is >= V1.Format.Unspecified and <= V1.Format.Env ? (DocumentFormat)format : DocumentFormat.Unspecified;

    private static void Fill(this MapField<string, string> map, IEnumerable<KeyValuePair<string, string>> pairs)
    {
        foreach (var (key, value) in pairs)
        {
            map[key] = value;
        }
    }
}
