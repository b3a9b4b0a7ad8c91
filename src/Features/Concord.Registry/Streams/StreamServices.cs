using Concord.Registry.Expiry;
using Concord.Registry.Push;

namespace Concord.Registry.Streams;

/// <summary>What all registration streams of a member share.</summary>
public sealed class StreamServices(
    RegistryStore store,
    RegistrySignals signals,
    LeaseGrace grace,
    TimeProvider time,
    ILogger<InstanceHolder> logger
)
{
    private readonly long _origin = time.GetTimestamp();

    /// <summary>A clock that only goes forward.</summary>
    public TimeSpan Now => time.GetElapsedTime(_origin);

    public RegistryStore Store => store;

    public LeaseGrace Grace => grace;

    public TimeProvider Time => time;

    /// <summary>Writes with the server's own permissions, for changes after a client has gone.</summary>
    internal RegistryWriter Writer => new(store, time);

    internal HolderTable Holders { get; } = new(signals);

    internal RegistryLog Log { get; } = new(logger);
}
