using Concord.Configuration.Storage;
using Concord.Documents.Merging;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Computes the result of publishing a draft on top of the newest release. If the draft was begun on an older release,
/// only its own changes are put on top. So it does not undo a newer release, such as a rollback.
/// </summary>
internal static class DraftRebase
{
    public static DocumentMerge.Result Of(ConfigState state, StoredDraft draft)
    {
        var head = state.Head(draft.Path);
        if (draft.Record.BaseRelease == (head?.Release ?? 0))
        {
            return new(draft.Record.Document, [], []);
        }

        var before = draft.Record.BaseRelease == 0 ? null : state.At(draft.Path, draft.Record.BaseRelease).Document;
        var published = head is null ? null : state.Document(head);
        var merged = DocumentMerge.Merge(
            draft.Path,
            before,
            published,
            draft.Record.Document,
            checkpoint: state.Checkpoint
        );
        // A publish has no notes. The writer gets one when the draft's document is put again.
        return merged.Loss is { } loss ? DocumentMerge.Refused(before, published, draft.Record.Document, loss) : merged;
    }
}
