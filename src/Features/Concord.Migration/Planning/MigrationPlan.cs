using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <param name="Sources">The parts of the export that it comes from.</param>
public sealed record PlannedDocument(ConfigPath Path, ConfigDocument Document, IReadOnlyList<string> Sources)
{
    /// <summary>The keys that were secret in the old system.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = [];

    /// <summary>The other keys that look like credentials.</summary>
    public IReadOnlyList<string> Credentials { get; init; } = [];
}

/// <summary>A key for which a service gets something else than before. Credentials are masked.</summary>
/// <param name="Before">Null if the key did not exist, or if the export lacks its value.</param>
/// <param name="After">Null if the key does not exist in Concord.</param>
public sealed record Difference(string Path, string Key, string? Before, string? After, string Reason)
{
    /// <summary>It lies in Concord's merged view, which the clients of the old system do not read.</summary>
    public bool OnlyOwnClients { get; init; }
}

/// <param name="Compared">The number of values, in all services and environments, that were compared.</param>
public sealed record MigrationPlan(
    IReadOnlyList<PlannedDocument> Documents,
    int Compared,
    IReadOnlyList<Difference> Differences,
    IReadOnlyList<Remark> Notes
)
{
    /// <summary>The names under which the clients of the old system will get their documents.</summary>
    public IReadOnlyList<ForeignDocument> Names { get; init; } = [];

    internal NamePlanner? Earlier { get; init; }

    /// <summary>A stored secret is a mask, so only the server knows whether a planned one differs.</summary>
    /// <param name="actual">What Concord has, with only those planned documents that the server has found new.</param>
    public MigrationPlan ConfirmedBy(TargetState actual)
    {
        var changed = (Earlier?.ChangedViews(actual) ?? []).Select(static one => (one.Path, one.Key)).ToHashSet();
        return this with
        {
            Differences =
            [
                .. Differences.Where(one =>
                    one.Reason != NamePlanner.ChangesEarlier || changed.Contains((one.Path, one.Key))
                ),
            ],
        };
    }
}
