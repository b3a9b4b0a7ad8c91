using System.Text.Json.Serialization;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using Grpc.Core;
using Part = Concord.Protocol.V1.ApplyConfigsResponse.Types.Part;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

/// <summary>The JSON form of <c>concord plan</c> and <c>concord apply</c>.</summary>
/// <param name="Unmanaged">What --prune would delete.</param>
internal sealed record ApplyResult(
    IReadOnlyList<AppliedItem> Items,
    IReadOnlyList<ConfigurationDrift> Drift,
    IReadOnlyList<string> Unmanaged,
    IReadOnlyList<string> Warnings,
    ChangeImpact? Impact,
    bool NeedsReview,
    long? Release,
    long? Review
)
{
    public IReadOnlyList<AppliedPart> Parts { get; init; } = [];

    /// <summary>The published secrets that stay although their files lack them, each as "PATH KEY".</summary>
    public IReadOnlyList<string> KeptSecrets { get; init; } = [];

    /// <summary>The error of the first refused part. Null if there is none.</summary>
    [JsonIgnore]
    public ConcordServerException? Refusal =>
        Parts.FirstOrDefault(static one => one.State == AppliedPart.Refused)?.Cause;

    /// <summary>
    /// Gives the exit code of an apply. A refusal comes first, because a pipeline may tolerate drift.
    /// </summary>
    [JsonIgnore]
    public ConcordServerException? Failure =>
        Refusal ?? Parts.FirstOrDefault(static one => one.Cause is not null)?.Cause;

    /// <summary>This result with what an earlier call of the same command has published.</summary>
    public ApplyResult After(ApplyResult earlier)
    {
        var published = earlier.Parts.Where(static one => one.State == AppliedPart.Published).ToList();
        var paths = published.SelectMany(static one => one.Paths).ToHashSet();
        return this with
        {
            Items = [.. earlier.Items.Where(one => paths.Contains(one.Path)), .. Items],
            Parts = [.. published, .. Parts],
            Release = Release ?? earlier.Release,
        };
    }

    public static ApplyResult Of(V1.ApplyConfigsResponse response) =>
        new(
            [.. response.Items.Select(Of)],
            [.. response.Drift.Select(Of)],
            response.Unmanaged,
            response.Warnings,
            ChangeImpact.From(response.Impact),
            response.NeedsReview,
            Json.Optional(response.Release),
            Json.Optional(response.Review)
        )
        {
            Parts = [.. response.Parts.Select(Of)],
            KeptSecrets = response.KeptSecrets,
        };

    private static AppliedPart Of(Part part) =>
        new(
            part.Paths,
            part.State switch
            {
                Part.Types.State.Planned => AppliedPart.Planned,
                Part.Types.State.Published => AppliedPart.Published,
                Part.Types.State.InReview => AppliedPart.InReview,
                Part.Types.State.Blocked => AppliedPart.Blocked,
                _ => AppliedPart.Refused,
            },
            part.NeedsReview,
            Json.Optional(part.Release),
            Json.Optional(part.Review)
        )
        {
            Cause = part.Error is null ? null : new((StatusCode)part.Status, part.Error, null),
        };

    private static AppliedItem Of(V1.ApplyConfigsResponse.Types.Item item) =>
        new(item.Path, (ChangeKind)(item.Kind - 1), [.. item.Changes.Select(ConfigsMapping.ToRecord)]);

    private static ConfigurationDrift Of(V1.ApplyConfigsResponse.Types.Drift drift) =>
        new(drift.Path, drift.Author, Json.Optional(drift.Release), drift.Message, drift.Keys);
}

/// <summary>Configurations and schemas that are published or reviewed together.</summary>
internal sealed record AppliedPart(
    IReadOnlyList<string> Paths,
    string State,
    bool NeedsReview,
    long? Release,
    long? Review
)
{
    public const string Planned = "planned";
    public const string Published = "published";
    public const string InReview = "inReview";
    public const string Blocked = "blocked";
    public const string Refused = "refused";

    /// <summary>Set if it is blocked or refused.</summary>
    [JsonIgnore]
    public ConcordServerException? Cause { get; init; }

    public ErrorJson? Error => Cause is null ? null : ErrorJson.Of(ErrorReport.Of(Cause));
}

/// <summary>A configuration or a schema that differs from its file.</summary>
internal sealed record AppliedItem(string Path, ChangeKind Kind, IReadOnlyList<KeyChange> Changes);

/// <summary>A change that the files lack and would overwrite. Drafts and schemas have no release.</summary>
internal sealed record ConfigurationDrift(
    string Path,
    string Author,
    long? Release,
    string Message,
    IReadOnlyList<string> Keys
);
