using Concord.Cli.Output;
using Concord.Client.Configs;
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
        );

    private static AppliedItem Of(V1.ApplyConfigsResponse.Types.Item item) =>
        new(item.Path, (ChangeKind)(item.Kind - 1), [.. item.Changes.Select(ConfigsMapping.ToRecord)]);

    private static ConfigurationDrift Of(V1.ApplyConfigsResponse.Types.Drift drift) =>
        new(drift.Path, drift.Author, Json.Optional(drift.Release), drift.Message, drift.Keys);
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
