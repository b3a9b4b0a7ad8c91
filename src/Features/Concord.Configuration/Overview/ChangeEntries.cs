using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>Describes rollouts and reviews in the same way for the feed and for what is in progress.</summary>
internal static class ChangeEntries
{
    private const int ScopesMax = 10;

    public static ChangeEntry In(this ChangeEntry entry, IEnumerable<Scope> scopes)
    {
        var distinct = scopes.Distinct().ToList();
        entry.Scopes.AddRange(
            distinct
                .Take(ScopesMax)
                .Select(static one => new PublishResponse.Types.Scope
                {
                    Application = one.Application,
                    Environment = one.Environment,
                })
        );
        entry.MoreScopes = distinct.Count - entry.Scopes.Count;
        return entry;
    }

    public static ChangeEntry In(this ChangeEntry entry, IEnumerable<ConfigPath> paths) =>
        entry.In(paths.Select(static path => new Scope(path.Application, path.Environment)));

    /// <summary>Until it is completed, its instances are those that the rollout has counted.</summary>
    public static ChangeEntry Of(Rollout rollout)
    {
        var (applied, pending, rejected, lost, stable) = rollout.Instances;
        var delivered = rollout.Instances.Delivered;
        var step = $"Step {Math.Min(rollout.Passed + 1, rollout.Plan.Steps.Count)} of {rollout.Plan.Steps.Count}.";
        return new()
        {
            Kind = "rollout",
            Number = rollout.Release,
            State = rollout.IsWaiting ? "waiting" : rollout.State.ToString().ToLowerInvariant(),
            TimeUnixMs = rollout.IsActive ? rollout.StartedUnixMs : rollout.EndedUnixMs,
            Author = rollout.Author,
            Message = OverviewFields.Cut(rollout.Message),
            Detail = OverviewFields.Cut(rollout.IsActive ? $"{step} {rollout.Reason}".TrimEnd() : rollout.Reason),
            Instances = !rollout.IsActive
                ? null
                : new()
                {
                    Total = applied + delivered + pending + rejected + lost + stable,
                    Applied = applied,
                    Delivered = delivered,
                    Pending = pending,
                    Rejected = rejected,
                    Lost = lost,
                },
        };
    }

    /// <summary>Null unless the review reaches the scope, and the caller takes part in it.</summary>
    public static ReviewView? Visible(
        ConfigState state,
        ReviewRecord review,
        Reach reach,
        Actor actor,
        DateTimeOffset now
    ) =>
        review.Targets.Any(one => reach.Includes(one.Application, one.Environment, one.Name))
        && new ReviewView(state, review, actor, now) is { Participation.Count: > 0 } view
            ? view
            : null;

    /// <param name="step">Gives the entry its time and its author.</param>
    public static ChangeEntry Of(ReviewView view, ReviewEntry step) =>
        new ChangeEntry
        {
            Kind = "review",
            Number = view.Record.Number,
            State = step.Step,
            TimeUnixMs = step.Time.ToUnixTimeMilliseconds(),
            Author = step.Actor.Author,
            WrittenBy =
            {
                view.Record.Timeline.Take(1).Select(static one => one.Actor.Author).Except([step.Actor.Author]),
            },
            Message = OverviewFields.Cut(view.Record.Message),
            Detail = OverviewFields.Cut(step.Comment),
        }.In(
            from target in view.Record.Targets
            where view.State.Rights.MayReadSome(target.Application, target.Environment)
            select new Scope(target.Application, target.Environment)
        );
}
