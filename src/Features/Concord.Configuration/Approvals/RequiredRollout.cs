using Concord.Configuration.Model;

namespace Concord.Configuration.Approvals;

/// <summary>The rollout that the policies demand of a change.</summary>
/// <param name="Settings">What differs from the strategy.</param>
internal sealed record RequiredRollout(string Strategy, RolloutSettings Settings)
{
    public RolloutPlan Plan => RolloutPlan.Named(Strategy).With(Settings);

    /// <summary>
    /// A change has one rollout, so it gets the most careful strategy, the steps that begin smallest, the longest
    /// times and the smallest tolerance. It is manual if one is. Null if no policy demands a rollout.
    /// </summary>
    public static RequiredRollout? Of(IEnumerable<Protection> protections)
    {
        var policies = protections
            .Select(static one => one.Policy)
            .Where(static one => one.Strategy.Length > 0)
            .Distinct()
            .ToList();
        if (
            RolloutPlan.Strategies.FirstOrDefault(name => policies.Exists(one => one.Strategy == name))
            is not { } strategy
        )
        {
            return null;
        }

        var named = RolloutPlan.Named(strategy);
        var plans = policies.ConvertAll(policy =>
        {
            var bakeMs = Math.Min(named.BakeMs, RolloutPlan.Named(policy.Strategy).BakeMs);
            return (named with { BakeMs = bakeMs }).With(policy.Rollout ?? RolloutSettings.None);
        });
        var steps = plans
            .Select(static one => one.Steps)
            .OrderBy(FirstShare)
            .ThenByDescending(static one => one.Count)
            .First();
        return new(
            strategy,
            new(
                steps.SequenceEqual(named.Steps) ? null : steps,
                Unless(named.BakeMs, plans.Max(static one => one.BakeMs)),
                Unless(named.TimeoutMs, plans.Max(static one => one.TimeoutMs)),
                Unless(named.TolerancePercent, plans.Min(static one => one.TolerancePercent)),
                Unless(named.Manual, plans.Exists(static one => one.Manual))
            )
        );
    }

    /// <summary>Fills in what a request has left open. The result may still be too weak.</summary>
    public RolloutPlan Complete(RolloutPlan plan)
    {
        // Without a strategy, a request has always meant "canary", also where a policy would allow less.
        if (plan.Asked is not { } asked || (Settings.IsEmpty && plan.Satisfies(Plan)))
        {
            return plan;
        }

        var defaults = asked.Strategy.Length == 0 || asked.Strategy == Strategy ? Plan : Over(asked.Strategy);
        return defaults.With(asked.Settings) with
        {
            Restarts = defaults.Restarts || plan.Restarts,
            Service = plan.Service,
            Gates = plan.Gates,
            Asked = asked,
        };
    }

    public override string ToString() => Protocol.V1.RolloutText.Of(Strategy, Settings.ToString());

    private static T? Unless<T>(T usual, T value)
        where T : struct => value.Equals(usual) ? null : value;

    /// <summary>A step that names instances counts as the smallest.</summary>
    private static int FirstShare(IReadOnlyList<string> steps) =>
        RolloutStep.Parse(steps[0]) is RolloutStep.Share share ? share.Percent : 0;

    /// <summary>The settings do not shorten the times of another strategy.</summary>
    private RolloutPlan Over(string strategy)
    {
        var named = RolloutPlan.Named(strategy);
        return named.With(
            Settings with
            {
                BakeMs = Math.Max(named.BakeMs, Settings.BakeMs ?? 0),
                TimeoutMs = Math.Max(named.TimeoutMs, Settings.TimeoutMs ?? 0),
            }
        );
    }
}
