using Concord.Registry.Model;

namespace Concord.Registry.Views;

/// <summary>
/// The instances of one service that exist for a caller. This is the only rule about environments. It comes before all
/// filters and before the panic threshold, so an outage in one environment never sends its callers to another.
/// </summary>
/// <param name="Warning">Empty unless the caller gets instances of other environments.</param>
public readonly record struct EnvironmentScope(ReadOnlyMemory<RegistryInstance> Instances, string Warning = "")
{
    /// <param name="all">All instances of the service.</param>
    /// <param name="environment">The caller's. Empty if it names none.</param>
    /// <param name="isStrict">The caller gets no other environments, even if the service is unknown in its own.</param>
    public static EnvironmentScope Of(
        RegistryState state,
        string service,
        ReadOnlyMemory<RegistryInstance> all,
        string environment,
        bool isStrict
    )
    {
        var seesAll = state.Rights.MaySee(service);
        if (environment.Length == 0)
        {
            return new(seesAll ? all : Array.FindAll(all.ToArray(), state.Rights.MaySee));
        }

        if (!state.Rights.MaySee(service, environment))
        {
            return new(ReadOnlyMemory<RegistryInstance>.Empty);
        }

        var own = Array.FindAll(all.ToArray(), one => one.Serves(environment));
        return own.Length == all.Length || isStrict || !seesAll || IsKnown()
            ? new(own)
            : new(all, $"{service} is not known in {environment}, so callers there get other environments' instances.");

        bool IsKnown() => own.Any(one => one.Environment == environment) || state.WasRegistered(service, environment);
    }
}
