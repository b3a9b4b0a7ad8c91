using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Rollouts;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Configurations;

/// <summary>What publishing the drafts of some environments would do.</summary>
public sealed record PendingRelease(
    IReadOnlyList<Target> Targets,
    IReadOnlyList<KeyChange> Changes,
    IReadOnlyList<ConfigurationId> TextOnly
)
{
    public InheritedValues Inherited => new(Plan?.Preview);

    /// <summary>Null if publishing is refused.</summary>
    public PublishResponse? Plan { get; init; }

    /// <summary>Why publishing is refused.</summary>
    public PageProblem? Problem { get; init; }

    /// <summary>Null if the visitor can neither publish this nor request a review.</summary>
    public PolicyRequirements? Requirements { get; init; }

    /// <summary>The environment's newest rollout, if it was aborted and these changes have some of its keys.</summary>
    public RolloutStatus? Aborted { get; init; }

    public bool ReachesProduction =>
        Plan?.Reaches.Any(static one => Environments.IsProduction(one.Environment)) is true;

    /// <param name="selections">The keys to publish. Null for the whole targets.</param>
    public static async Task<PendingRelease> ReadAsync(Visit visit, Target[] targets, Selection[]? selections = null)
    {
        if (targets.Length == 0 || selections is [])
        {
            return new(targets, [], []);
        }

        var request = Request(targets, selections);
        request.Author = Authors.Of(visit);
        request.DryRun = request.WithPreview = true;
        var requirements = await PublishForm.RequirementsAsync(visit, request.Targets, selections: request.Selections);
        try
        {
            // The page shows the changes of this plan, and the form publishes this plan.
            var plan = await visit.Configs.PublishAsync(request, cancellationToken: visit.Aborted);
            return new(targets, plan.Changes, plan.TextOnly)
            {
                Plan = plan,
                Requirements = requirements,
                Aborted = await AbortedAsync(visit, targets, plan),
            };
        }
        catch (RpcException e) when (PageProblem.Of(e) is { IsUncertain: false } problem)
        {
            var diff = await visit.Configs.DiffAsync(new() { Targets = { targets } }, cancellationToken: visit.Aborted);
            return requirements is { MayPublish: false } && problem.Kind == ProblemKind.NotAllowed
                ? new(targets, diff.Changes, diff.TextOnly) { Requirements = requirements }
                : new(targets, diff.Changes, diff.TextOnly) { Problem = problem };
        }
    }

    /// <summary>Carries out the form of <see cref="PublishCard"/>, and returns the address of the result.</summary>
    public static Task<string> PublishAsync(Visit visit, Target[] targets, Selection[]? selections = null)
    {
        var request = Request(targets, selections);
        (request.Author, request.Message) = (Authors.Take(visit), visit.Form("message"));
        (request.IfPlan, request.Emergency) = (visit.Form("seen"), PublishForm.Emergency(visit));
        request.Confirm.Add(PublishForm.Confirmed(visit));
        return PublishForm.AsksForReview(visit)
                ? PublishForm.RequestReviewAsync(visit, request.Targets, selections: request.Selections)
            : request.IfPlan.Length > 0 ? RolloutsPage.PublishAsync(visit, request)
            : throw new RpcException(new(StatusCode.InvalidArgument, "The form does not name its changes."));
    }

    /// <inheritdoc cref="Aborted"/>
    internal static async Task<RolloutStatus?> AbortedAsync(
        Visit visit,
        IEnumerable<Target> targets,
        PublishResponse plan
    )
    {
        var rollouts = new Protocol.V1.Rollouts.RolloutsClient(visit.Api);
        foreach (var target in targets)
        {
            var newest = await rollouts.ListRolloutsAsync(
                new()
                {
                    Application = target.Application,
                    Environment = target.Environment,
                    Limit = 1,
                },
                cancellationToken: visit.Aborted
            );
            if (newest.Rollouts is [{ State: RolloutStatus.Types.State.Aborted } aborted])
            {
                var tried = await visit.Configs.GetReleaseAsync(
                    new() { Number = aborted.Release },
                    cancellationToken: visit.Aborted
                );
                if (tried.Changes.Select(KeyOf).Intersect(plan.Changes.Select(KeyOf)).Any())
                {
                    return aborted;
                }
            }
        }

        return null;

        static (ConfigurationId, string) KeyOf(KeyChange change) => (change.Id, change.Key);
    }

    private static PublishRequest Request(Target[] targets, Selection[]? selections) =>
        selections is null ? new() { Targets = { targets } } : new() { Selections = { selections } };
}
