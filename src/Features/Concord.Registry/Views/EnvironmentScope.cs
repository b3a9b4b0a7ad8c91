using Concord.Registry.Model;

namespace Concord.Registry.Views;

/// <summary>
/// The instances of one service that exist for a caller. This is the only rule about environments. It comes before all
/// filters and before the panic threshold, so an outage in one environment never sends its callers to another.
/// </summary>
public static class EnvironmentScope
{
    /// <param name="all">All instances of the service.</param>
    /// <param name="environment">The caller's. Empty if it names none.</param>
    public static ReadOnlyMemory<RegistryInstance> Of(
        RegistryRights rights,
        string service,
        ReadOnlyMemory<RegistryInstance> all,
        string environment
    )
    {
        if (environment.Length == 0)
        {
            return rights.MaySee(service) ? all : Array.FindAll(all.ToArray(), rights.MaySee);
        }

        return rights.MaySee(service, environment) ? Array.FindAll(all.ToArray(), one => one.Serves(environment)) : [];
    }
}
