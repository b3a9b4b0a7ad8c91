using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Approvals;

/// <summary>The people of a release, apart from its author, who has published it.</summary>
/// <param name="WrittenBy">Empty if only the publisher wrote it.</param>
public sealed record Authorship(IReadOnlyList<string> WrittenBy, IReadOnlyList<string> ApprovedBy)
{
    /// <summary>A release of a thousand documents may have as many writers.</summary>
    private const int WritersMax = 100;

    public static Authorship None { get; } = new([], []);

    /// <summary>Those of one configuration. Nobody is known if the release was pruned.</summary>
    internal static Authorship Of(ConfigState state, long release, ConfigPath path) =>
        state.Release(release)?.Record is { } record
            ? Of(state, record, record.Items.Where(item => item.Path == path.Text))
            : None;

    /// <param name="items">The part of the release that the caller asks about and may read.</param>
    internal static Authorship Of(ConfigState state, ReleaseRecord record, IEnumerable<ReleaseItem> items)
    {
        // A rollback has no drafts, so its writer is the person who has requested it.
        var requester = record is { RollbackTo: > 0, Clearance.Review: > 0 and var review }
            ? ApprovalRecords.Review(state, review)?.Timeline[0].Actor.Author
            : null;
        var writers = items
            .SelectMany(item => item.DraftedBy ?? [requester ?? record.Author])
            .Distinct()
            .Take(WritersMax)
            .ToList();
        return new(writers.TrueForAll(one => one == record.Author) ? [] : writers, record.Clearance?.ApprovedBy ?? []);
    }
}
