using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Compares one change with the policies. Releases and reviews both ask it, so they cannot disagree.</summary>
internal sealed class PolicyCheck(ChangeContext context, ReviewRecord? review)
{
    public ChangeContext Context => context;

    public ReviewRecord? Review => review;

    public IReadOnlyList<Protection> Protections =>
        field ??=
            Protection.Of(context.Before, context.Change.Paths) is var found
            && found.TrueForAll(one => Covered(one).All(context.GoesBackIn))
                ? []
                : found.FindAll(one => !(context.Change.TurnsFlagOff && one.Policy.AllowsFlagOff));

    /// <summary>Empty without a review.</summary>
    public string Fingerprint => field ??= review is null ? "" : ReviewFingerprint.Of(context, review);

    /// <summary>Those who have approved exactly this change, each once.</summary>
    public IReadOnlyList<Actor> Approvers =>
        field ??= (review?.Timeline ?? [])
            .Where(entry =>
                entry.Step == ReviewStep.Approve.Done && entry.Plan == Fingerprint && !IsAuthor(entry.Actor)
            )
            .Select(static entry => entry.Actor)
            .DistinctBy(static actor => actor.User.Length > 0 ? (actor.User, "") : ("", People.Name(actor.Author)))
            .ToList();

    public RequiredRollout? Rollout => RequiredRollout.Of(Protections);

    /// <summary>The open reviews of which the change leaves nothing to publish.</summary>
    public static List<ReviewRecord> ReviewsOf(ChangeContext context)
    {
        var (state, change) = (context.Before, context.Change);

        // The release of a single flag leaves the draft of its document, and so the review of that draft.
        var published = change
            .Documents.Where(one => one is { Draft: not null, Rest: null } || change.Kind != ChangeKind.Publish)
            .Select(static one => one.Path)
            .Concat(change.UnchangedDrafts.Select(static draft => draft.Path))
            .Concat(change.Kept.Select(static one => one.Path))
            .ToHashSet();
        return change.Kind == ChangeKind.Adoption || change.IsPartialUndo
            ? []
            :
            [
                .. ApprovalRecords
                    .Open(state)
                    .Where(one =>
                        one.RollbackTo == change.RollbackTo
                        && !change.Kept.Any(kept => one.Confirmed?.Contains(kept.Word) is true)
                        && (one.HasKeys ? HasAllKeys(one) : IsDone(one.ReleaseTargets()))
                    ),
            ];

        // Applied files replace a draft by one that has no marks, unless they have the same text.
        bool HasAllKeys(ReviewRecord review)
        {
            var taken = change
                .Documents.Where(one =>
                    one.Draft?.Record.HasKeysOf(review.Number) is true && one.Rest?.HasKeysOf(review.Number) is not true
                )
                .Select(static one => one.Path)
                .ToHashSet();
            return taken.Count > 0
                && review
                    .ReleaseTargets()
                    .SelectMany(state.DraftPaths)
                    .Except(taken.Concat(change.UnchangedDrafts.Select(static draft => draft.Path)))
                    .All(path => !state.Draft(path)!.Record.HasKeysOf(review.Number));
        }

        bool IsDone(List<ReleaseTarget> targets) =>
            targets.Any(target => change.Paths.Any(target.Includes))
            && targets.All(target =>
                change.Kind == ChangeKind.Publish
                    ? state.DraftPaths(target).All(published.Contains)
                    : state
                        .Heads(target.Application, target.Environment)
                        .Where(head =>
                            target.Includes(head.Path)
                            && head.Release > change.RollbackTo
                            && !published.Contains(head.Path)
                        )
                        .All(head => state.Document(head) == state.At(head.Path, change.RollbackTo).Document)
            );
    }

    public List<string> ApprovedBy(Protection protection) =>
        [.. Approvers.Where(one => protection.Refuses(context.Before, one) is null).Select(NameOf)];

    /// <summary>True for whoever has requested the review or edited a draft of it, also through a pipeline.</summary>
    public bool IsAuthor(Actor actor) =>
        context
            .Change.Documents.Select(static one => one.Draft?.Record)
            .OfType<DraftRecord>()
            .SelectMany(static draft => draft.Authors)
            .Concat(review?.Timeline.Take(1).Select(static request => request.Actor.Author) ?? [])
            .Any(author =>
                actor.User.Length > 0
                    ? People.Names(author, actor.User)
                    : People.Name(author) == People.Name(actor.Author)
            );

    /// <summary>A sentence about the freeze at that time. Null if there is none.</summary>
    public string? FreezeAt(DateTimeOffset time) =>
        Protections
            .DistinctBy(static one => one.Policy)
            .Select(one =>
                one.Policy.FreezeAt(time) is { } window
                    ? $"Changes of {one.NameFor(context.Before.Rights)} are frozen: {window}."
                    : null
            )
            .FirstOrDefault(static sentence => sentence is not null);

    public static string NameOf(Actor actor) => actor.User.Length > 0 ? actor.User : actor.Author;

    /// <summary>A wildcard also covers the environments that run on the defaults or on an import alone.</summary>
    private IEnumerable<Scope> Covered(Protection protection)
    {
        var (scope, pattern) = (protection.Scope, ScopePattern.Parse(protection.Policy.Pattern, "pattern"));
        return
            pattern.Environment.Contains('*', StringComparison.Ordinal)
            && protection.Paths.Any(static path => path.Environment == ConfigNames.DefaultEnvironment)
            ? AffectedScopes
                .Environments(context.Before, scope.Application)
                .Where(pattern.MatchesEnvironment)
                .Union([scope.Environment, ConfigNames.DefaultEnvironment])
                .Select(environment => scope with { Environment = environment })
            : [scope];
    }
}
