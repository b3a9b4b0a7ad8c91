using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Environments;

/// <summary>The JSON form of <c>concord config compare</c>.</summary>
/// <param name="Total">The number of all keys.</param>
internal sealed record EnvironmentDifferences(
    IReadOnlyList<ComparedEnvironment> Environments,
    IReadOnlyList<ComparedSetting> Differences,
    int Total
)
{
    public static EnvironmentDifferences Of(V1.CompareEnvironmentsResponse response) =>
        new([.. response.Columns.Select(Of)], [.. response.Rows.Select(Of)], response.Total);

    private static ComparedEnvironment Of(V1.CompareEnvironmentsResponse.Types.Column one) =>
        new($"{one.Scope.Application}/{one.Scope.Environment}", one.Release, one.Restricted, one.HasOverlays);

    private static ComparedSetting Of(V1.CompareEnvironmentsResponse.Types.Row row) =>
        new(row.Name, row.Key, [.. row.Cells.Select(Of)], row.Stays);

    private static ComparedValue? Of(V1.CompareEnvironmentsResponse.Types.Cell cell) =>
        cell.HasValue ? new(cell.IsNull ? null : cell.Value, cell.Secret, cell.Inherited, cell.Type.ToRecord()) : null;
}

/// <summary>A column of a comparison. A restricted one may not be read, and is not compared.</summary>
internal sealed record ComparedEnvironment(string Name, long Release, bool Restricted, bool HasOverlays);

/// <summary>A key with its value in each environment, or null where it is not set.</summary>
internal sealed record ComparedSetting(
    string Configuration,
    string Key,
    IReadOnlyList<ComparedValue?> Values,
    V1.StayReason Stays
);

/// <summary>An effective value. It is null if the document has null.</summary>
internal sealed record ComparedValue(string? Value, bool Secret, bool Inherited, SettingType? Type);

/// <summary>The JSON form of the drafts that a promotion, a clone, a deletion or a restoration has made.</summary>
/// <param name="Impact">Only for a promotion: what publishing its drafts would do.</param>
internal sealed record DraftedChanges(
    IReadOnlyList<ConfigurationPath> Drafts,
    IReadOnlyList<KeyChange> Changes,
    IReadOnlyList<SkippedSetting> Skipped,
    IReadOnlyList<string> Notes,
    ChangeImpact? Impact
)
{
    public static DraftedChanges Of(V1.DraftedSettings response) =>
        new(
            [.. response.Drafts.Select(ConfigsMapping.ToRecord)],
            [.. response.Changes.Select(ConfigsMapping.ToRecord)],
            [.. response.Skipped.Select(static one => new SkippedSetting(one.Id.ToRecord(), one.Key, one.Reason))],
            response.Notes,
            ChangeImpact.From(response.Impact)
        );
}

internal sealed record SkippedSetting(ConfigurationPath Path, string Key, V1.StayReason Reason);
