using Concord.Api.Native.Configs;
using Concord.Api.Native.Configs.Rpc;
using Concord.Api.Native.Rollouts;
using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Reviews;
using Grpc.Core;
using Confirmations = Concord.Configuration.Model.Confirmations;
using V1 = Concord.Protocol.V1;

namespace Concord.Api.Native.Approvals;

public sealed class ApprovalsService(ConfigAccess access) : V1.Approvals.ApprovalsBase
{
    public override async Task<V1.ListPoliciesResponse> ListPolicies(
        V1.ListPoliciesRequest request,
        ServerCallContext context
    ) => new() { Policies = { (await Policies(context).ListAsync(context.CancellationToken)).Select(Message) } };

    public override async Task<V1.PublishPolicy> SetPolicy(V1.SetPolicyRequest request, ServerCallContext context)
    {
        var edit = new PolicyEdit(
            request.HasApprovals ? request.Approvals : null,
            request.Approvers?.Items,
            request.HasStrategy ? request.Strategy : null,
            request.Freezes?.Items,
            request.HasTimeZone ? request.TimeZone : null,
            request.HasAllowsFlagOff ? request.AllowsFlagOff : null,
            request.HasRefusesLockOuts ? request.RefusesLockOuts : null,
            Rollout: RolloutMessages.Settings(request.Rollout)
        );
        return Message(
            await Policies(context)
                .SetAsync(request.Pattern, edit, context.CancellationToken, Requests.Match(request.IfMatch))
        );
    }

    public override async Task<V1.DeletePolicyResponse> DeletePolicy(
        V1.DeletePolicyRequest request,
        ServerCallContext context
    )
    {
        await Policies(context).DeleteAsync(request.Pattern, context.CancellationToken);
        return new();
    }

    public override async Task<V1.PolicyRequirements> GetRequirements(
        V1.GetRequirementsRequest request,
        ServerCallContext context
    ) =>
        Message(
            await Reviews(context)
                .RequirementsAsync(
                    Requests.Targets(request.Targets, request.Selections),
                    request.RollbackTo,
                    context.CancellationToken
                )
        );

    public override async Task<V1.ReviewReport> RequestReview(
        V1.RequestReviewRequest request,
        ServerCallContext context
    )
    {
        var action = new ReviewAction(request.Author, request.Message, request.IfPlan, Time(request.AtUnixMs))
        {
            Confirmed = Confirmations.Of(request.Confirm),
        };
        return Message(
            await Reviews(context)
                .RequestAsync(
                    Requests.Targets(request.Targets, request.Selections),
                    request.RollbackTo,
                    action,
                    context.CancellationToken
                )
        );
    }

    public override async Task<V1.ListReviewsResponse> ListReviews(
        V1.ListReviewsRequest request,
        ServerCallContext context
    )
    {
        var page = await Reviews(context).ListAsync(request.WithClosed, request.Before, context.CancellationToken);
        return new() { Reviews = { page.Reviews.Select(Message) }, More = page.More };
    }

    public override async Task<V1.ReviewReport> GetReview(V1.GetReviewRequest request, ServerCallContext context) =>
        Message(await Reviews(context).GetAsync(request.Number, request.Author, context.CancellationToken));

    public override async Task<V1.ReviewReport> ActOnReview(V1.ActOnReviewRequest request, ServerCallContext context)
    {
        var action = new ReviewAction(
            request.Author,
            request.Comment,
            request.Plan,
            Time(request.AtUnixMs),
            request.Strategy
        )
        {
            Rollout = RolloutMessages.Settings(request.Rollout),
            Confirmed = Confirmations.Of(request.Confirm),
        };
        return Message(
            await Reviews(context).ActAsync(request.Number, request.Action, action, context.CancellationToken)
        );
    }

    private ConfigPolicies Policies(ServerCallContext context) => access.Policies(context.GetHttpContext());

    private ConfigReviews Reviews(ServerCallContext context) => access.Reviews(context.GetHttpContext());

    /// <summary>A time outside the calendar gets the same refusal as any that is too far away.</summary>
    private static DateTimeOffset? Time(long unixMs) =>
        unixMs == 0
            ? null
            : DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(unixMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            );

    private static V1.PublishPolicy Message(PublishPolicy policy) =>
        new()
        {
            Pattern = policy.Pattern,
            Approvals = policy.Approvals,
            Approvers = { policy.Approvers },
            Strategy = policy.Strategy,
            Rollout = RolloutMessages.Settings(policy.Rollout),
            Freezes = { policy.Freezes },
            TimeZone = policy.TimeZone,
            AllowsFlagOff = policy.AllowsFlagOff,
            RefusesLockOuts = policy.RefusesLockOuts,
            Etag = policy.ETag(),
        };

    internal static V1.PolicyRequirements Message(PolicyRequirements requirements) =>
        new()
        {
            Approvals =
            {
                requirements.Approvals.Select(static one => new V1.RequiredApprovals
                {
                    Environment = one.Environment,
                    Required = one.Required,
                    Approvers = { one.Approvers },
                    ApprovedBy = { one.ApprovedBy },
                }),
            },
            Strategy = requirements.Strategy,
            Rollout = RolloutMessages.Settings(requirements.Rollout),
            Freeze = requirements.Freeze,
            Review = requirements.Review ?? 0,
            MayPublish = requirements.MayPublish,
            MayPublishInEmergency = requirements.MayPublishInEmergency,
            IsApproved = requirements.IsApproved,
        };

    private static V1.ReviewSummary Message(ReviewSummary review) =>
        new()
        {
            Number = review.Number,
            State = review.State,
            Targets = { review.Targets },
            RollbackTo = review.RollbackTo ?? 0,
            Message = review.Message,
            Author = review.Author,
            TimeUnixMs = review.Time.ToUnixTimeMilliseconds(),
            PublishAtUnixMs = review.PublishAt?.ToUnixTimeMilliseconds() ?? 0,
            Release = review.Release ?? 0,
            IsRollout = review.IsRollout,
            Problem = review.Problem,
            Requirements = review.Requirements is { } requirements ? Message(requirements) : null,
        };

    private static V1.ReviewReport Message(ReviewReport report) =>
        new()
        {
            Review = Message(report.Review),
            Timeline =
            {
                report.Timeline.Select(static one => new V1.ReviewReport.Types.Entry
                {
                    Step = one.Step,
                    Author = one.Author,
                    TimeUnixMs = one.Time.ToUnixTimeMilliseconds(),
                    Comment = one.Comment,
                    IsVoid = one.IsVoid,
                }),
            },
            Change = report.Change is { } change ? Messages.Outcome(new(change, 0)) : null,
            MayApprove = report.MayApprove,
            Warnings = { report.Warnings },
            Impact = report.Impact is { } impact ? ImpactMessages.Of(impact) : null,
        };
}
