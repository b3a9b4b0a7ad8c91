using System.Globalization;
using Concord.Registry.Model;
using Concord.Registry.Views;
using Concord.Shared.Routing;

namespace Concord.Api.Native.Registry.Rest;

/// <summary>
/// One request for the instances that get a caller's calls, with their shares as weights. The caller may have no right
/// to read the rules, so the answer and its time depend only on the weights.
/// </summary>
internal sealed class RoutedList(PublishedRouting routing, InstanceQuery query, CallerPlace place) : IDerivedView
{
    private RouteRules _rules = RouteRules.None;
    private Task _outdated = Task.CompletedTask;

    public async Task ReadRulesAsync(CancellationToken cancellation) =>
        (_rules, _outdated) = await routing.ReadAsync(query.Service, query.Environment, cancellation);

    public ulong FingerprintOf(ResolvedInstances view) => Print(view, Weights(view));

    public async Task WaitForChangeAsync(ResolvedInstances view, CancellationToken cancellation)
    {
        var (rules, known) = (_rules, FingerprintOf(view));
        while (ReferenceEquals(rules, _rules) || FingerprintOf(view) == known)
        {
            rules = _rules;
            await _outdated.WaitAsync(cancellation);
            await ReadRulesAsync(cancellation);
        }
    }

    /// <summary>The instances were read after catching up with the leader, so the rules are as new as they.</summary>
    /// <param name="body">The answer without rules.</param>
    /// <param name="found">In all states: the share of a tier depends on its critical instances too.</param>
    public async Task<ServiceInstancesBody> ApplyAsync(
        ServiceInstancesBody body,
        ResolvedInstances found,
        CancellationToken cancellation
    )
    {
        await ReadRulesAsync(cancellation);
        var weights = Weights(found);
        return body with
        {
            Instances = found
                .Instances.Zip(weights)
                .Where(static one => one.Second > 0)
                .Select(static one => ServiceInstanceBody.Of(one.First) with { Weight = one.Second }),
            View = Print(found, weights).ToString("x16", CultureInfo.InvariantCulture),
        };
    }

    /// <summary>FNV-1a over the weights, continued from the fingerprint of the instances.</summary>
    private static ulong Print(ResolvedInstances found, int[] weights) =>
        Math.Max(1, weights.Aggregate(found.Fingerprint, static (hash, one) => (hash ^ (uint)one) * 1099511628211UL));

    /// <summary>In the order of the instances. 0 is no calls.</summary>
    private int[] Weights(ResolvedInstances found)
    {
        var (all, rules) = (found.Instances, _rules);
        var callable = Enumerable
            .Range(0, all.Count)
            .Where(i => all[i].Record.Weight > 0 && (IsHealthy(i) || all[i].State == InstanceState.Critical));
        var weights = new int[all.Count];
        foreach (
            var (index, weight) in RouteWeights.Of(
                RuleSplits.Of(rules, place, callable, Describe),
                i => all[i].Record.Weight,
                IsHealthy,
                RuleSplits.Overprovisioning(rules),
                found.Services[0].PanicPercent
            )
        )
        {
            weights[index] = weight;
        }

        return weights;

        bool IsHealthy(int index) => all[index].State.IsHealthy();

        RouteCandidate Describe(int index)
        {
            var record = all[index].Record;
            return new(record.Zone, record.Region, record.Version, record.Tags, record.Metadata);
        }
    }
}
