using Concord.Client.Configs;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Approvals;

/// <summary>Policies and reviews. Calls fail as those of <see cref="ConfigsClient"/> do.</summary>
public sealed class ApprovalsClient
{
    private readonly V1.Approvals.ApprovalsClient _api;

    internal ApprovalsClient(CallInvoker invoker) => _api = new(invoker);

    public async Task<IReadOnlyList<PublishPolicy>> ListPoliciesAsync(CancellationToken cancellationToken = default)
    {
        var response = await _api.ListPoliciesAsync(new(), cancellationToken: cancellationToken).ConfigureAwait(false);
        return [.. response.Policies.Select(ToRecord)];
    }

    /// <summary>Creates a policy, or changes the given settings of one. Only root may do this.</summary>
    public async Task<PublishPolicy> SetPolicyAsync(
        string pattern,
        PolicyEdit edit,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(edit);
        var request = new V1.SetPolicyRequest
        {
            Pattern = pattern,
            Rollout = edit.Rollout?.ToMessage(),
            Approvers = edit.Approvers is null ? null : new() { Items = { edit.Approvers } },
            Freezes = edit.Freezes is null ? null : new() { Items = { edit.Freezes } },
            IfMatch = edit.Force ? "*" : "",
        };
        if (edit.Approvals is { } approvals)
        {
            request.Approvals = approvals;
        }

        if (edit.Strategy is { } strategy)
        {
            request.Strategy = strategy;
        }

        if (edit.TimeZone is { } zone)
        {
            request.TimeZone = zone;
        }

        if (edit.AllowsFlagOff is { } allows)
        {
            request.AllowsFlagOff = allows;
        }

        if (edit.RefusesLockOuts is { } refuses)
        {
            request.RefusesLockOuts = refuses;
        }

        return ToRecord(await _api.SetPolicyAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false));
    }

    public Task DeletePolicyAsync(string pattern, CancellationToken cancellationToken = default) =>
        _api.DeletePolicyAsync(new() { Pattern = pattern }, cancellationToken: cancellationToken).ResponseAsync;

    /// <summary>Opens one review for all targets. If the same change has one already, that is returned.</summary>
    public Task<ReviewDetails> RequestReviewAsync(
        IEnumerable<ReleaseTarget> targets,
        ReviewRequest request,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        var message = new V1.RequestReviewRequest
        {
            Author = request.Author,
            Message = request.Message,
            RollbackTo = request.RollbackTo ?? 0,
            AtUnixMs = request.At?.ToUnixTimeMilliseconds() ?? 0,
            IfPlan = request.IfPlan,
            Confirm = { request.Confirm },
        };
        targets.AddTo(message.Targets, message.Selections);
        return DetailsAsync(_api.RequestReviewAsync(message, cancellationToken: cancellationToken));
    }

    /// <summary>A page of reviews below the number <paramref name="before"/> (0: from the newest).</summary>
    public async Task<ReviewPage> ListReviewsAsync(
        bool withClosed = false,
        long before = 0,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ListReviewsRequest { WithClosed = withClosed, Before = before };
        var response = await _api.ListReviewsAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false);
        return new([.. response.Reviews.Select(ToRecord)], response.More);
    }

    /// <summary>Where nobody signs in, <paramref name="author"/> decides whether the caller may approve.</summary>
    public Task<ReviewDetails> GetReviewAsync(
        long number,
        string author = "",
        CancellationToken cancellationToken = default
    ) =>
        DetailsAsync(
            _api.GetReviewAsync(new() { Number = number, Author = author }, cancellationToken: cancellationToken)
        );

    public Task<ReviewDetails> ActOnReviewAsync(
        long number,
        ReviewAction action,
        ReviewOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.ActOnReviewRequest
        {
            Number = number,
            Action = action.ToString().ToLowerInvariant(),
            Author = options.Author,
            Comment = options.Comment,
            Plan = options.Plan,
            AtUnixMs = options.At?.ToUnixTimeMilliseconds() ?? 0,
            Strategy = options.Strategy,
            Rollout = options.Rollout?.ToMessage(),
            Confirm = { options.Confirm },
        };
        return DetailsAsync(_api.ActOnReviewAsync(request, cancellationToken: cancellationToken));
    }

    private static async Task<ReviewDetails> DetailsAsync(AsyncUnaryCall<V1.ReviewReport> call)
    {
        var report = await call.ConfigureAwait(false);
        var timeline = report.Timeline.Select(static one => new ReviewEntry(
            one.Step,
            one.Author,
            DateTimeOffset.FromUnixTimeMilliseconds(one.TimeUnixMs),
            one.Comment,
            one.IsVoid
        ));
        return new(ToRecord(report.Review), [.. timeline], report.Change?.ToRecord(), report.MayApprove)
        {
            Warnings = [.. report.Warnings],
            Impact = ChangeImpact.From(report.Impact),
        };
    }

    private static PublishPolicy ToRecord(V1.PublishPolicy policy) =>
        new(
            policy.Pattern,
            policy.Approvals,
            [.. policy.Approvers],
            policy.Strategy,
            [.. policy.Freezes],
            policy.TimeZone
        )
        {
            Rollout = policy.Rollout?.ToRecord(),
            AllowsFlagOff = policy.AllowsFlagOff,
            RefusesLockOuts = policy.RefusesLockOuts,
        };

    private static Review ToRecord(V1.ReviewSummary review) =>
        new()
        {
            Number = review.Number,
            State = review.State,
            Targets = [.. review.Targets],
            Message = review.Message,
            Author = review.Author,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(review.TimeUnixMs),
            RollbackTo = review.RollbackTo > 0 ? review.RollbackTo : null,
            PublishAt =
                review.PublishAtUnixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(review.PublishAtUnixMs) : null,
            Release = review.Release > 0 ? review.Release : null,
            IsRollout = review.IsRollout,
            Problem = review.Problem.Length > 0 ? review.Problem : null,
            Approvals =
            [
                .. (review.Requirements?.Approvals ?? []).Select(static one => new RequiredApprovals(
                    one.Environment,
                    one.Required,
                    [.. one.Approvers],
                    [.. one.ApprovedBy]
                )),
            ],
            Strategy = review.Requirements?.Strategy is { Length: > 0 } strategy ? strategy : null,
            Rollout = review.Requirements?.Rollout?.ToRecord(),
            Freeze = review.Requirements?.Freeze is { Length: > 0 } freeze ? freeze : null,
        };
}
