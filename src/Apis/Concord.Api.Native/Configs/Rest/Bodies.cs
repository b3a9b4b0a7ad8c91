using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Api.Native.Rest;
using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Released = Concord.Api.Native.Rest.Released;

namespace Concord.Api.Native.Configs.Rest;

// The JSON bodies of the REST API. They have the names of the protocol, in camel case.

internal sealed record ApplicationList(
    IReadOnlyList<ApplicationEntry> Applications,
    [property: Description("Pass it as 'after' to get the next page. The last page does not have it.")] string? Next
);

internal sealed record ConfigurationName(
    string Application,
    string Environment,
    string Name,
    [property: Description(
        "The labels of an overlay, such as zone=eu,version=2. It is empty for a plain configuration."
    )]
        string Selector
)
{
    public static ConfigurationName Of(ConfigPath path) =>
        new(path.Application, path.Environment, path.Name, path.Selector.Text);
}

internal sealed record ConfigurationListItem(
    ConfigurationName Id,
    string Format,
    long Release,
    bool HasDraft,
    long SizeBytes
)
{
    public static ConfigurationListItem Of(ConfigurationEntry entry) =>
        new(ConfigurationName.Of(entry.Path), entry.Format.Word(), entry.Release, entry.HasDraft, entry.SizeBytes);
}

internal sealed record ConfigurationList(IReadOnlyList<ConfigurationListItem> Configurations, string? Next);

internal sealed record DocumentBody(
    string Format,
    string Content,
    [property: Description("'keep' if references such as ${…} stay as they are. It is absent if they are filled in.")]
        string? References
)
{
    public static DocumentBody? Of(ConfigDocument? document) =>
        document is null
            ? null
            : new(
                document.Format.Word(),
                document.Content,
                document.KeepsReferences is true ? ConfigRequests.ReferencesKept : null
            );
}

internal sealed record DraftBody(
    ConfigurationName Id,
    DocumentBody? Document,
    bool Removes,
    string Author,
    DateTimeOffset Time,
    long BaseRelease,
    [property: Description("After an edit: what the author should know about the new content.")]
        IReadOnlyList<string>? Notes,
    [property: Description("Other people who have changes in this draft.")] IReadOnlyList<string>? Others
)
{
    public static DraftBody Of(StoredDraft draft) =>
        new(
            ConfigurationName.Of(draft.Path),
            DocumentBody.Of(draft.Record.Document),
            draft.Record.Removes,
            draft.Record.Author,
            DateTimeOffset.FromUnixTimeMilliseconds(draft.Record.TimeUnixMs),
            draft.Record.BaseRelease,
            draft.Notes.Count > 0 ? draft.Notes : null,
            draft.Record.Others
        );
}

internal sealed record ConfigurationBody(ConfigurationName Id, long Release, DocumentBody? Document, DraftBody? Draft);

internal sealed record DraftEdit(
    [property: Description(
        "A string gets the type of the schema or of the present value, if its text allows that. "
            + "A number, a boolean and null are accepted too, and keep their type."
    )]
        IReadOnlyDictionary<string, JsonElement>? Set = null,
    IReadOnlyList<string>? Remove = null,
    string? Format = null,
    string? Author = null,
    [property: Description("False: elements begin a new list, instead of changing the inherited one.")]
        bool KeepLists = true,
    [property: Description("Keys or groups that become secret; * stands for any text.")]
        IReadOnlyList<string>? Secret = null,
    [property: Description("Keys in 'set' that are no longer secret.")] IReadOnlyList<string>? Plain = null,
    [property: Description("Keys in 'set' that are strings, whatever the schema and the present value say.")]
        IReadOnlyList<string>? Strings = null
)
{
    public (Dictionary<string, string> Texts, GivenTypes Types) Values()
    {
        var texts = new Dictionary<string, string>();
        var types = JsonBody
            .NotNull(Strings, "strings")
            .Distinct()
            .ToDictionary(static key => key, static _ => ScalarKind.Text);
        foreach (var (key, json) in Set ?? new Dictionary<string, JsonElement>())
        {
            (texts[key], var type) = TypedText.Parse(json.GetRawText())
                ?? throw new ConfigException(
                    new(
                        ConfigErrorCode.InvalidRequest,
                        $"'set.{ConfigNames.Shorten(key)}' must be a string, a number, a boolean or null.",
                        $"set.{ConfigNames.Shorten(key)}",
                        "Set each value of a list or group by its own key, such as Hosts:0."
                    )
                );
            if (type != ScalarKind.Text)
            {
                types.TryAdd(key, type);
            }
        }

        return (texts, new(types, AreQuoted: true));
    }
}

internal sealed record DiscardBody(bool Discarded);

internal sealed record ChangeBody(
    ConfigurationName Id,
    string Key,
    string Kind,
    string? OldValue,
    string? NewValue,
    [property: Description("True if the document has null here. The value is then empty.")] bool? OldIsNull,
    bool? NewIsNull,
    [property: Description("string, number, boolean, null, or an empty object or array. It may be all that changes.")]
        string? OldType,
    string? NewType
)
{
    [Description("In the diff of drafts: who has changed the key.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Authors { get; init; }

    [Description("In the diff of drafts: the review that keeps the change out of other releases.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Review { get; init; }

    [Description("open, scheduled or rejected.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ReviewState { get; init; }

    public static ChangeBody Of(KeyDifference change) =>
        new(
            ConfigurationName.Of(change.Path),
            change.Key,
            change.Kind switch
            {
                KeyChangeKind.Added => "added",
                KeyChangeKind.Removed => "removed",
                _ => "changed",
            },
            change.Old,
            change.New,
            change.OldIsNull ? true : null,
            change.NewIsNull ? true : null,
            change.OldType?.Word(),
            change.NewType?.Word()
        )
        {
            Authors = change.Drafted?.Authors,
            Review = change.Drafted?.Review is > 0 and var review ? review : null,
            ReviewState = change.Drafted?.Review > 0 ? change.Drafted.ReviewState : null,
        };
}

internal sealed record DiffBody(IReadOnlyList<ChangeBody> Changes, IReadOnlyList<ConfigurationName> TextOnly);

internal sealed record TargetBody(
    string? Application,
    string? Environment,
    [property: Description("Without a name, it means every configuration of the environment that has a draft.")]
        string? Name = null,
    IReadOnlyDictionary<string, string>? Selector = null,
    [property: Description(
        "The newest release of the environment that the caller knows. "
            + "If there is a newer one, the request is refused. Without this number, nothing is checked."
    )]
        long? ExpectedRelease = null,
    [property: Description("Only these drafted keys or groups; * stands for any text. Not for a rollback.")]
        IReadOnlyList<string>? Keys = null
)
{
    /// <param name="field">Its path in the body.</param>
    public ReleaseTarget ToTarget(string field) =>
        ReleaseTarget.From(
            Application ?? "",
            Environment ?? "",
            Name ?? "",
            JsonBody.NotNull(Selector, field + ".selector"),
            ExpectedRelease
        ) with
        {
            Keys = Keys is []
                ? throw new ConfigException(
                    new(
                        ConfigErrorCode.InvalidRequest,
                        "The list of keys is empty.",
                        field + ".keys",
                        "Name a key, or leave the list out for all keys."
                    )
                )
                : JsonBody.NotNull(Keys, field + ".keys"),
        };
}

internal sealed record PublishBody(
    IReadOnlyList<TargetBody>? Targets,
    string? Message = null,
    string? Author = null,
    bool DryRun = false,
    [property: Description("Refuse the release if it would contain drafts of other people.")] bool OwnOnly = false,
    [property: Description("Skip approvals, freezes and required rollouts for this reason.")] string? Emergency = null
)
{
    [Description("A dry run also returns the effective values that would change.")]
    public bool WithPreview { get; init; }

    [Description(RestDescription.Confirm)]
    public IReadOnlyList<string>? Confirm { get; init; }

    public ReleaseRequest ToRequest(HttpRequest request) =>
        new(RestRequests.Author(request, Author), Message ?? "", DryRun, OwnOnly)
        {
            WithPreview = WithPreview,
            Emergency = Emergency ?? "",
            Confirmed = Confirmations.Of(Confirm),
        };
}

internal sealed record RollbackBody(
    [property: Description("Without targets, everything is rolled back that this release and the later ones changed.")]
        IReadOnlyList<TargetBody>? Targets = null,
    string? Message = null,
    string? Author = null,
    bool DryRun = false,
    [property: Description("Skip approvals, freezes and required rollouts for this reason.")] string? Emergency = null
)
{
    [Description("A dry run also returns the effective values that would change.")]
    public bool WithPreview { get; init; }

    [Description(RestDescription.Confirm)]
    public IReadOnlyList<string>? Confirm { get; init; }

    public ReleaseRequest ToRequest(HttpRequest request) =>
        new(RestRequests.Author(request, Author), Message ?? "", DryRun)
        {
            WithPreview = WithPreview,
            Emergency = Emergency ?? "",
            Confirmed = Confirmations.Of(Confirm),
        };
}

internal sealed record DraftedBody(ConfigurationName Id, IReadOnlyList<string> Authors);

internal sealed record PublishedBody(
    long Release,
    long Revision,
    bool DryRun,
    IReadOnlyList<ChangeBody> Changes,
    IReadOnlyList<ConfigurationName> TextOnly,
    [property: Description("The parts of the release that other people had drafted.")]
        IReadOnlyList<DraftedBody>? Others,
    PreviewBody? Preview,
    IReadOnlyList<string>? Warnings,
    [property: Description("What the change does to the running fleet.")] ChangeImpact Impact
) : IDryRunBody
{
    public static PublishedBody Of(ReleaseOutcome outcome) =>
        new(
            outcome.Plan.Number,
            outcome.Revision,
            outcome.Revision == 0,
            outcome.Plan.Changes.Select(ChangeBody.Of).ToList(),
            outcome.Plan.TextOnly.Select(ConfigurationName.Of).ToList(),
            outcome.Plan.Others.Count == 0
                ? null
                : outcome
                    .Plan.Others.Select(static drafted => new DraftedBody(
                        ConfigurationName.Of(drafted.Path),
                        drafted.Authors
                    ))
                    .ToList(),
            outcome.Plan.Preview is { } preview ? PreviewBody.Of(preview) : null,
            outcome.Warnings.Count == 0 ? null : outcome.Warnings,
            outcome.Plan.Impact
        );
}

internal sealed record ReleaseItemBody(ConfigurationName Id, string? Format, bool Removed, long PreviousRelease);

internal sealed record ReleaseBody(
    long Number,
    long Revision,
    string Author,
    DateTimeOffset Time,
    string Message,
    long RollbackTo,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Released.Clearance? Clearance,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Commit,
    [property: Description("Set if it is being rolled out, was aborted, or was rejected by instances.")] string? Status,
    [property: Description("The release whose keys it has taken back.")] long? Reverts,
    [property: Description("With 'inherited': the APP/ENV that it comes from, unless it is the environment's own.")]
        string? Source,
    IReadOnlyList<ReleaseItemBody> Items
)
{
    [Description("The people who wrote the change, unless that was only the author, who has published it.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? WrittenBy { get; init; }

    public static ReleaseBody Of(ReleaseRecord record, long revision) =>
        new(
            record.Number,
            revision,
            record.Author,
            DateTimeOffset.FromUnixTimeMilliseconds(record.TimeUnixMs),
            record.Message ?? "",
            record.RollbackTo,
            record.Clearance is var (review, approvers, emergency) ? new(review, approvers, emergency) : null,
            record.Commit,
            record.Status,
            record.Reverts == 0 ? null : record.Reverts,
            record.Source,
            record
                .Items.Select(static item => new ReleaseItemBody(
                    ConfigurationName.Of(item.ConfigPath),
                    item.Removed ? null : item.Format.Word(),
                    item.Removed,
                    item.PreviousRelease
                ))
                .ToList()
        )
        {
            WrittenBy = record.WrittenBy,
        };
}

internal sealed record ReleaseList(IReadOnlyList<ReleaseBody> Releases, bool More);

internal sealed record ReleaseDetails(
    ReleaseBody Release,
    IReadOnlyList<ChangeBody> Changes,
    [property: Description("Some changes are missing, because the versions to compare were pruned.")]
        bool? ChangesPruned = null
);

internal sealed record EffectiveBody(
    string Application,
    string Environment,
    IReadOnlyList<string> Names,
    string Labels,
    long Release,
    long Revision,
    [property: Description("Views with equal versions have equal settings.")] string Version,
    [property: Description("The keys, with ':' between their parts, in byte order. References are filled in.")]
        IReadOnlyDictionary<string, string> Settings,
    [property: Description(
        "The keys that are null in their document, or an object without members. Their value in the settings is empty."
    )]
        IReadOnlyList<string> Nulls,
    IReadOnlyList<string> Problems
)
{
    public static EffectiveBody Of(ViewKey key, ResolvedView view) =>
        new(
            key.Application,
            key.Environment,
            key.Names,
            key.Labels.Text,
            view.Release,
            view.Revision,
            view.TextVersion,
            new OrderedDictionary<string, string>(
                view.Settings.Select(static setting => KeyValuePair.Create(setting.Key, setting.Value))
            ),
            view.Settings.Where(static setting => setting.IsNull).Select(static setting => setting.Key).ToList(),
            view.ProblemTexts().ToList()
        );
}

internal sealed record SourceBody(
    ConfigurationName Id,
    [property: Description("The release that gave the key this value in the layer.")] long Release,
    string Value,
    [property: Description("The person who published that release.")] string Author
)
{
    [Description("The people who wrote the change, unless that was only the author.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? WrittenBy { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ApprovedBy { get; init; }
}

internal sealed record ExplainedBody(
    string Key,
    string Value,
    string RawValue,
    SourceBody Source,
    IReadOnlyList<SourceBody> Hidden
);

internal sealed record LayerBody(ConfigurationName Id, long Release, string Kind);

internal sealed record ExplainBody(IReadOnlyList<ExplainedBody> Entries, IReadOnlyList<LayerBody> Layers)
{
    public static ExplainBody Of(ResolvedView view, IReadOnlyList<ExplainedSetting> explained) =>
        new(
            explained
                .Select(static entry => new ExplainedBody(
                    entry.Setting.Key,
                    entry.Setting.Value,
                    entry.Setting.Raw.Text,
                    Source(entry.Source),
                    entry.Hidden.Select(Source).ToList()
                ))
                .ToList(),
            view.Layers.Layers.Select(static layer => new LayerBody(
                    ConfigurationName.Of(layer.Head.Path),
                    layer.Head.Release,
                    Messages.KindWord(layer.Kind)
                ))
                .ToList()
        );

    private static SourceBody Source(ValueOrigin origin) =>
        new(ConfigurationName.Of(origin.Layer.Head.Path), origin.Release, origin.Value, origin.Author)
        {
            WrittenBy = origin.People.WrittenBy is [_, ..] writers ? writers : null,
            ApprovedBy = origin.People.ApprovedBy is [_, ..] approvers ? approvers : null,
        };
}

internal sealed record InstanceBody(
    string Id,
    string Host,
    int ProcessId,
    string Client,
    IReadOnlyList<string> Names,
    string Labels,
    DateTimeOffset Connected,
    string SentVersion,
    long SentRelease,
    string AppliedVersion,
    long AppliedRelease,
    long RejectedRelease,
    string Reason,
    DateTimeOffset? Reported,
    string Server,
    IReadOnlyList<string> RestartKeys
)
{
    public string State =>
        RejectedRelease > 0 ? "rejected"
        : Reported is null ? "delivered"
        : AppliedVersion == SentVersion ? "applied"
        : "pending";

    public static InstanceBody Of(ConnectedInstance instance)
    {
        var status = instance.Status;
        return new(
            status.Instance.Id,
            status.Instance.Host,
            status.Instance.ProcessId,
            status.Instance.Client,
            status.View.Names,
            instance.Labels.Text,
            DateTimeOffset.FromUnixTimeMilliseconds(instance.ConnectedUnixMs),
            status.SentVersion,
            status.SentRelease,
            status.AppliedVersion,
            status.AppliedRelease,
            status.RejectedRelease,
            status.Reason,
            status.ReportedUnixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(status.ReportedUnixMs),
            instance.Server,
            status.RestartKeys
        );
    }
}

internal sealed record InstanceList(IReadOnlyList<InstanceBody> Instances, string? Next);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(ApplicationList))]
[JsonSerializable(typeof(ConfigurationList))]
[JsonSerializable(typeof(ConfigurationBody))]
[JsonSerializable(typeof(DraftBody))]
[JsonSerializable(typeof(DraftEdit))]
[JsonSerializable(typeof(DiscardBody))]
[JsonSerializable(typeof(DiffBody))]
[JsonSerializable(typeof(SchemaBody))]
[JsonSerializable(typeof(SchemaDeletedBody))]
[JsonSerializable(typeof(SchemaReportBody))]
[JsonSerializable(typeof(PublishBody))]
[JsonSerializable(typeof(RollbackBody))]
[JsonSerializable(typeof(PublishedBody))]
[JsonSerializable(typeof(ReleaseList))]
[JsonSerializable(typeof(ReleaseDetails))]
[JsonSerializable(typeof(PruneBody))]
[JsonSerializable(typeof(UndoBody))]
[JsonSerializable(typeof(PrunedBody))]
[JsonSerializable(typeof(PinList))]
[JsonSerializable(typeof(PinChange))]
[JsonSerializable(typeof(EffectiveBody))]
[JsonSerializable(typeof(PollBody))]
[JsonSerializable(typeof(ReportBody))]
[JsonSerializable(typeof(ExplainBody))]
[JsonSerializable(typeof(InstanceList))]
internal sealed partial class RestJson : JsonSerializerContext;
