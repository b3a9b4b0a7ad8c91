using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>
/// Enforces approvals, freeze windows and required rollouts, and closes the reviews that a release completes. A
/// preview passes, because people need it before they ask for a review.
/// </summary>
public sealed class ApprovalPolicy : IChangePolicy
{
    private const string DraftFirst =
        "These settings have not run together before. "
        + "Save the change with --draft and request a review of it, or use --emergency REASON.";

    public void Apply(ChangeContext context)
    {
        if (context.Request.DryRun)
        {
            return;
        }

        context.Require(ApprovalRecords.SamePolicies(context.Before));
        var reviews = PolicyCheck.ReviewsOf(context);
        var check = new PolicyCheck(context, reviews is [var only] ? only : null);
        var origin = context.Request.OriginClearance;
        var emergency = origin?.Emergency ?? context.Request.Emergency;
        if (emergency.Length > 0)
        {
            AllowEmergency(check, emergency);
        }
        else
        {
            RequireApprovals(check);
            RequireNoFreeze(check, context.Time);
            RequireRollout(check, context.Request.Rollout);
        }

        if (check.Review is not null || emergency.Length > 0 || origin is not null)
        {
            var approvers = origin?.ApprovedBy ?? [.. check.Approvers.Select(PolicyCheck.NameOf)];
            context.Clearance = new(check.Review?.Number ?? 0, approvers, emergency);
            context.Audit = context.Audit with { Detail = $"{context.Clearance}; {context.Audit.Detail}" };
        }

        foreach (var review in reviews)
        {
            var save = ApprovalRecords.Save(context.Before, Closed(context, review, emergency));
            context.Require(save.Comparisons);
            context.Write(save.Success);
        }
    }

    /// <summary>The drafts of a review without keys may have been replaced by a change that it never had.</summary>
    private static ReviewRecord Closed(ChangeContext context, ReviewRecord review, string emergency)
    {
        var isOwnChange =
            review.HasKeys
            || review.RollbackTo > 0
            || context.Change.Selected?.Rule.Review is not null
            || review.Timeline.Select(static one => one.Plan).Contains(ReviewFingerprint.Of(context, review));
        var (actor, time) = (context.Change.Actor, context.Time);
        return isOwnChange
            ? review.With(ReviewStep.Publish, actor, time, emergency.Length == 0 ? "" : $"Emergency: {emergency}") with
            {
                Release = context.Number,
            }
            : review.With(
                ReviewStep.Withdraw,
                actor,
                time,
                $"Release {context.Number} has another version of its drafts."
            );
    }

    internal static void RequireNoFreeze(PolicyCheck check, DateTimeOffset time)
    {
        if (check.FreezeAt(time) is { } freeze)
        {
            throw Refusal.Of(
                ConfigErrorCode.Frozen,
                freeze,
                "Choose a time after the freeze (--at), or publish with --emergency REASON."
            );
        }
    }

    /// <summary>The right is needed where the policies apply, which may be an importer of what is changed.</summary>
    internal static void RequireMaySkip(IEnumerable<Protection> protections, ConfigRights rights, Actor actor)
    {
        if (protections.FirstOrDefault(one => !one.Grants(rights, ConfigurationRight.Emergency)) is { } denied)
        {
            throw Refusal.Of(
                ConfigErrorCode.PermissionDenied,
                $"Permission denied: user {actor.User} may not skip the policy of {denied.NameFor(rights)}.",
                "Follow the policy, or ask for the right: 'concord role grant-config ROLE emergency APP/ENV'."
            );
        }
    }

    private static void AllowEmergency(PolicyCheck check, string reason)
    {
        var context = check.Context;
        RequestText.CheckLength(reason, ConfigLimits.ReasonCharacters, "emergency");
        if (string.IsNullOrWhiteSpace(reason))
        {
            throw Refusal.Invalid("An emergency publish needs a reason.", "emergency", "Say why it cannot wait.");
        }

        RequireMaySkip(check.Protections, context.Before.Rights, context.Change.Actor);
        context.Audit = context.Audit with { Action = "release.emergency", Reason = reason };
    }

    private static void RequireApprovals(PolicyCheck check)
    {
        var context = check.Context;
        foreach (var protection in check.Protections)
        {
            var required = protection.Policy.Approvals;
            var given = (context.Request.OriginClearance?.ApprovedBy ?? check.ApprovedBy(protection)).Count;
            if (given < required)
            {
                throw Refusal.Of(
                    ConfigErrorCode.ReviewRequired,
                    $"A change of {protection.NameFor(context.Before.Rights)} needs {required} "
                        + $"{(required == 1 ? "approval" : "approvals")}, and this one has {given}.",
                    check.Review is { } review ? $"See what is missing: 'concord review show {review.Number}'."
                        : context.Change.IsPartialUndo ? DraftFirst
                        : $"Request review: 'concord review request {Arguments(context.Change)} -m TEXT'."
                );
            }
        }
    }

    internal static void RequireRollout(PolicyCheck check, RolloutPlan? plan)
    {
        var context = check.Context;
        if (check.Rollout is not { } required)
        {
            return;
        }

        if (plan is null || !plan.Satisfies(required.Plan))
        {
            throw Refusal.Of(
                ConfigErrorCode.RolloutRequired,
                $"A policy requires a rollout with the strategy {required}."
                    + (plan is null ? "" : " Other steps, a shorter bake time or more tolerance are not allowed."),
                check.Review is { } review ? $"Start it with 'concord review publish {review.Number}'."
                    : context.Change.IsPartialUndo ? DraftFirst
                    : context.Change.Kind == ChangeKind.Rollback
                        ? $"Use 'concord review request {Arguments(context.Change)} -m TEXT', and publish that."
                    : $"Use 'concord rollout start {Arguments(context.Change)} --strategy {required.Strategy} -m TEXT'."
            );
        }

        context.RequiresRollout = true;
    }

    private static string Arguments(ChangeSet change) =>
        (
            change.Paths.Select(static path => $"{path.Application}/{path.Environment}").Distinct().ToList()
                is { Count: <= 20 } few
                ? string.Join(' ', few)
                : "APP/ENV…"
        )
        + (change.RollbackTo > 0 ? $" --rollback-to {change.RollbackTo}" : "")
        + string.Concat(HarmPolicy.OfRequest(change).Select(static one => $" --confirm {one.Word}"));
}
