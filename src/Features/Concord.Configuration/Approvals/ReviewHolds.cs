using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Approvals;

/// <summary>Finds the review that keeps a drafted change out of other releases: an open or a rejected one.</summary>
internal sealed class ReviewHolds(ConfigState state)
{
    private readonly Dictionary<long, ReviewRecord?> _byNumber = [];

    private ILookup<Scope, (ReleaseTarget Target, ReviewRecord Review)> OfWholeDrafts =>
        field ??= ApprovalRecords
            .Open(state)
            .Where(static one => one is { HasKeys: false, RollbackTo: 0 })
            .SelectMany(static one => one.ReleaseTargets(), static (review, target) => (target, review))
            .ToLookup(static one => new Scope(one.target.Application, one.target.Environment));

    public static string StateOf(ReviewRecord holder) =>
        !holder.IsOpen ? "rejected"
        : holder.Schedule is null ? "open"
        : "scheduled";

    public ReviewRecord? Of(ConfigPath path, DraftPart part)
    {
        if (part.Review > 0 && !_byNumber.ContainsKey(part.Review))
        {
            _byNumber[part.Review] = ApprovalRecords.Review(state, part.Review);
        }

        return _byNumber.GetValueOrDefault(part.Review) is { } marked && (marked.IsOpen || part.IsRejected)
            ? marked
            : OfWholeDrafts[new(path.Application, path.Environment)]
                .FirstOrDefault(one => one.Target.Includes(path))
                .Review;
    }

    /// <summary>Adds the authors and the review to each change of a draft.</summary>
    public IEnumerable<KeyDifference> Describe(ConfigPath path, IEnumerable<KeyDifference> changes)
    {
        var draft = state.Draft(path)!.Record;
        var partOf = DraftParts.Finder(draft);
        var units = DraftParts.Only(draft) is null ? DraftParts.Changes(state, path, draft) : null;
        return changes.Select(change =>
        {
            var part = partOf(
                KeyText.Upwards(change.Key).FirstOrDefault(key => units?.Contains(key) is true, ChangeUnits.Document)
            );
            var holder = Of(path, part);
            return change with
            {
                Drafted = new(part.Authors, holder?.Number ?? 0, holder is null ? "" : StateOf(holder)),
            };
        });
    }
}
