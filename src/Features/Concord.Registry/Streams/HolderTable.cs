using System.Collections.Concurrent;
using Concord.Registry.Push;

namespace Concord.Registry.Streams;

/// <summary>The stream of this member that has registered each instance last. Thread-safe.</summary>
internal sealed class HolderTable
{
    private readonly ConcurrentDictionary<(string Service, string Id), InstanceHolder> _holders = new();

    public HolderTable(RegistrySignals signals) =>
        signals.BeatChanged += (service, id) => _holders.GetValueOrDefault((service, id))?.Invalidate();

    public bool TryAdd((string, string) instance, InstanceHolder holder) => _holders.TryAdd(instance, holder);

    public void Set((string, string) instance, InstanceHolder holder) => _holders[instance] = holder;

    public void Remove((string, string) instance, InstanceHolder holder) => _holders.TryRemove(new(instance, holder));
}
