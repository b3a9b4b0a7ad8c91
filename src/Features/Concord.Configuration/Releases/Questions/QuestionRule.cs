using Concord.Configuration.Approvals;
using Concord.Configuration.Model;

namespace Concord.Configuration.Releases.Questions;

/// <summary>
/// Decides which changes are put to running instances, and for whom. A question gives unpublished values to production
/// code, so it needs somebody who could make the change take effect.
/// </summary>
internal static class QuestionRule
{
    /// <summary>False for the changes that end an incident, because nothing may delay them.</summary>
    public static bool Covers(ChangeContext context) =>
        context.Request is { IsKillSwitch: false, Emergency: "", OriginClearance: null or { Emergency: "" } }
        && !context.Change.TurnsFlagOff
        && !GoesBack(context);

    /// <summary>The environments whose instances may be asked about a change that is only planned.</summary>
    /// <param name="isReviewed">Somebody has requested a review of this change.</param>
    public static Func<Scope, bool> MayAsk(PolicyCheck check, bool isReviewed)
    {
        var (state, change) = (check.Context.Before, check.Context.Change);
        var mayReview = isReviewed && !check.IsAuthor(change.Actor);
        var required = check.Protections.Where(static one => one.Policy.Approvals > 0).ToList();
        var approvable = required.Where(MayApprove).ToHashSet();
        var missing = required.FindAll(one =>
            !approvable.Contains(one) && check.ApprovedBy(one).Count < one.Policy.Approvals
        );
        if (missing.Count > 0)
        {
            // The approver of one team does not decide for the services of another.
            return approvable
                .Select(static one => one.Scope)
                .Except(missing.Select(static one => one.Scope))
                .ToHashSet()
                .Contains;
        }

        var mayAsk =
            approvable.Count > 0
            || change.Paths.All(state.Rights.MayPublish)
            || (required.Count == 0 && change.Paths.Select(Protection.Voluntary).All(MayApprove));
        return _ => mayAsk;

        bool MayApprove(Protection protection) => mayReview && protection.Refuses(state, change.Actor) is null;
    }

    /// <summary>Importers are not examined, because reading the history of each would delay the rollback.</summary>
    private static bool GoesBack(ChangeContext context) =>
        context.Change.Kind != ChangeKind.Publish
        && context.Change.Paths.All(path => context.GoesBackIn(new(path.Application, path.Environment)));
}
