using Concord.Client.Balancing.Routing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Client.Balancing;

/// <summary>How a caller spreads its calls over the instances of one service.</summary>
public sealed record EndpointPoolOptions
{
    /// <summary>
    /// How calls are spread. Null: <see cref="BalancingPolicies.Default"/>, and the caller's zone is preferred if
    /// <see cref="Zone"/> is given. Several pools may share a policy.
    /// </summary>
    public IBalancingPolicy? Policy { get; init; }

    /// <summary>The zone of this caller, as the instances write it. Empty: zones are ignored.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The part of all callers that is in this zone. See <see cref="BalancingPolicies.ZoneAware"/>.</summary>
    public double? ZoneCallerShare { get; init; }

    /// <summary>
    /// The name of the endpoint to call, for instances with several endpoints. Null: any endpoint, in the order that
    /// the instance gives.
    /// </summary>
    public string? EndpointName { get; init; }

    /// <summary>
    /// The accepted schemes, the best one first; empty: any. Instances without a suitable endpoint are left out.
    /// </summary>
    public IReadOnlyList<string> Schemes { get; init; } = [];

    public OutlierOptions Outliers { get; init; } = new();

    public SlowStartOptions SlowStart { get; init; } = new();

    public RetryBudgetOptions RetryBudget { get; init; } = new();

    /// <summary>
    /// If less than this percentage of the instances is healthy, calls go to all of them, including critical and
    /// ejected ones (panic mode). In this case, most instances usually work and the view is wrong, and the few healthy
    /// ones could not carry the load. Null: the service's threshold from the registry.
    /// </summary>
    public int? PanicPercent { get; init; }

    /// <summary>
    /// A tier takes all calls as long as this factor times its healthy share is at least 1. With 1.4, this is true
    /// while at most 28 % of the instances are missing. This is Envoy's rule and default.
    /// </summary>
    public double Overprovisioning { get; init; } = 1.4;

    /// <summary>
    /// How long the last instances stay in use if all disappear at once without draining. After a new registry was set
    /// up, it is empty for some seconds until all instances have registered again, and calls should continue meanwhile.
    /// </summary>
    public TimeSpan EmptyGrace { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Filters, weights and ranks the instances before the policy chooses one. Null: all instances are used, by their
    /// weights.
    /// </summary>
    public IRoutingPolicy? Routing { get; init; }

    /// <summary>
    /// The seed of the random choices, so that they can be repeated. Null: another one in every process. Splits and
    /// tiers use it, and the policy if <see cref="Policy"/> is null.
    /// </summary>
    public ulong? Seed { get; init; }

    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Checks all values and names all invalid ones.</summary>
    /// <exception cref="ArgumentException">At least one value is invalid.</exception>
    public void Validate()
    {
        var faults = new List<string>([.. Outliers.Faults(), .. SlowStart.Faults(), .. RetryBudget.Faults()]);
        if (PanicPercent is < 0 or > 100)
        {
            faults.Add($"{nameof(PanicPercent)} is {PanicPercent}: set 0 to 100, or null for the service's own.");
        }

        if (Overprovisioning is not >= 1)
        {
            faults.Add($"{nameof(Overprovisioning)} is {Overprovisioning}: set 1 or more.");
        }

        if (EmptyGrace < TimeSpan.Zero)
        {
            faults.Add($"{nameof(EmptyGrace)} is {EmptyGrace}: set a time, or zero to accept an empty list at once.");
        }

        if (ZoneCallerShare is <= 0 or > 1)
        {
            faults.Add($"{nameof(ZoneCallerShare)} is {ZoneCallerShare}: set more than 0 and at most 1, or null.");
        }

        if (faults.Count > 0)
        {
            throw new ArgumentException(string.Join(" ", faults));
        }
    }

    internal IBalancingPolicy CreatePolicy() =>
        Policy
        ?? (
            Zone.Length > 0
                ? BalancingPolicies.ZoneAware(Zone, callerShare: ZoneCallerShare, seed: Seed)
                : BalancingPolicies.Default(Seed)
        );
}
