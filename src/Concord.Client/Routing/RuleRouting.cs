using Concord.Client.Balancing.Routing;
using Concord.Client.Registry;
using Concord.Shared.Routing;

namespace Concord.Client.Routing;

/// <summary>
/// Makes a pool follow the published rules of the service: traffic splits, the failover order as tiers, and zones in
/// maintenance are left out.
/// </summary>
internal sealed class RuleRouting : IRoutingPolicy, IDisposable
{
    private readonly RouteRulesFollower _rules;
    private readonly CallerPlace _place;

    /// <param name="rules">The caller still owns them and must dispose them.</param>
    public RuleRouting(RouteRulesFollower rules, CallerPlace place)
    {
        ArgumentNullException.ThrowIfNull(rules);
        _rules = rules;
        _place = place;
        _rules.Changed += OnChanged;
    }

    public event Action? Changed;

    /// <summary>
    /// The part of a call that decides which side of a split gets it. <see cref="SplitHash"/> makes a key of it.
    /// </summary>
    public SplitKey SplitBy => _rules.Current.SplitBy;

    public RoutingPlan Route(RoutingView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        return Plan(_rules.Current, _place, view.Instances);
    }

    public void Dispose() => _rules.Changed -= OnChanged;

    /// <summary>Applies the rules to these instances, as seen from a place.</summary>
    public static RoutingPlan Plan(RouteRules rules, CallerPlace place, IReadOnlyList<ServiceInstance> instances)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(place);
        ArgumentNullException.ThrowIfNull(instances);
        var splits = RuleSplits
            .Of(rules, place, instances, static one => new(one.Zone, one.Region, one.Version, one.Tags, one.Metadata))
            .Select(static split => new RoutingSplit(split.Name, split.Share, [.. split.Tiers.Select(RoutingTier.Of)]));
        return new([.. splits]) { Overprovisioning = RuleSplits.Overprovisioning(rules) };
    }

    private void OnChanged(RouteRules rules) => Changed?.Invoke();
}
