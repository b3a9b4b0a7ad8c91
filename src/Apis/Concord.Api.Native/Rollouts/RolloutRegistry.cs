using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Registry.Views;
using Concord.Store;

namespace Concord.Api.Native.Rollouts;

/// <summary>Joins two features that do not know each other.</summary>
internal sealed class RolloutRegistry(RegistryStore registry, RegistrySignals signals) : IRolloutRegistry
{
    /// <summary>The start of a rollout and the state of an instance are dated by different members.</summary>
    private const long ClockSkewMs = 5_000;

    public long VersionOf(string service) => signals.VersionOf(service);

    public bool HasInstances(string service) => registry.State().CountInstances(service) > 0;

    public IEnumerable<RegisteredInstance> InstancesOf(
        string service,
        string environment,
        long sinceRevision,
        long sinceUnixMs
    ) =>
        from one in Scoped(registry.State(), service, RegistryNames.Environment(environment, "environment"))
        let isNew = one.Revision > sinceRevision && one.Record.StateSinceUnixMs >= sinceUnixMs - ClockSkewMs
        select new RegisteredInstance(
            [.. HostsOf(one).Distinct()],
            [.. one.Record.Endpoints.Select(static endpoint => endpoint.Authority)],
            one.Record.Zone,
            one.Record.State.IsHealthy(),
            one.Record.State == InstanceState.Critical && isNew
                ? new Finding(one.Id, one.Record.Reason, [], service)
                : null
        )
        {
            IsStarting = one.Record.State == InstanceState.Starting && isNew,
        };

    public bool MaySee(RequestContext? caller, string service) =>
        caller is null || registry.For(caller).State().Rights.MaySee(service);

    private static RegistryInstance[] Scoped(RegistryState state, string service, string environment) =>
        EnvironmentScope.Of(state.Rights, service, state.Instances(service).ToArray(), environment).ToArray();

    /// <summary>The default id of a registration is HOST-PORT.</summary>
    public static IEnumerable<string> HostsOf(RegistryInstance one)
    {
        yield return one.Id;
        yield return one.Record.Node ?? one.Id;
        foreach (var endpoint in one.Record.Endpoints)
        {
            yield return endpoint.Host;

            // The pod of a StatefulSet registers as POD.SERVICE.NAMESPACE.svc.cluster.local.
            if (
                endpoint.Host.Contains(".svc", StringComparison.Ordinal)
                && endpoint.Host.Split('.') is [var pod, _, _, "svc", ..]
            )
            {
                yield return pod;
            }

            if (one.Id.EndsWith($"-{endpoint.Port}", StringComparison.Ordinal))
            {
                yield return one.Id[..one.Id.LastIndexOf('-')];
            }
        }
    }
}
