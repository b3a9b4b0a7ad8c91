using Concord.Configuration.Drafts;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Mvcc;

namespace Concord.Configuration.Reviews;

/// <summary>
/// Marks the keys of a review in their drafts. So a mark ends with its change, and a release that compares a draft
/// notices a concurrent request or rejection.
/// </summary>
internal static class ReviewMarks
{
    public static IEnumerable<TransactionOperation> Of(ReviewView view, bool isRejected)
    {
        foreach (var change in view.Check.Context.Change.Documents.Where(static one => one.Draft is not null))
        {
            var (path, stored, revision) = view.State.Draft(change.Path)!;
            var (partOf, units) = (DraftParts.Finder(stored), change.Units?.ToHashSet(KeyText.Identity));
            var marked =
                units is null && DraftParts.Only(stored) is { } only
                    ? stored with
                    {
                        Parts = [Mark(only)],
                    }
                    : DraftParts.With(
                        stored,
                        DraftParts
                            .Changes(view.State, path, stored)
                            .Select(unit =>
                                (
                                    unit.Key,
                                    units?.Contains(unit.Key) is false ? partOf(unit.Key) : Mark(partOf(unit.Key))
                                )
                            )
                    );
            marked = marked with { EditRevision = stored.EditRevision > 0 ? stored.EditRevision : revision };
            var key = ConfigKeys.Draft(path);
            yield return new([Unchanged.Key(key, revision)], [new PutOperation(key, Records.Encode(marked))], []);
        }

        DraftPart Mark(DraftPart part) => part with { Review = view.Record.Number, IsRejected = isRejected };
    }
}
