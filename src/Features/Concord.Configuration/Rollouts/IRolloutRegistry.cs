using Concord.Store;

namespace Concord.Configuration.Rollouts;

/// <summary>The service registry, as far as rollouts need it.</summary>
public interface IRolloutRegistry
{
    /// <summary>Changes with the registrations of a service. It reads none of them.</summary>
    long VersionOf(string service);

    bool HasInstances(string service);

    /// <param name="sinceRevision">The start of the rollout. Earlier failures are not its fault.</param>
    IEnumerable<RegisteredInstance> InstancesOf(
        string service,
        string environment,
        long sinceRevision,
        long sinceUnixMs
    );

    /// <param name="caller">Null is the server itself.</param>
    bool MaySee(RequestContext? caller, string service);
}
