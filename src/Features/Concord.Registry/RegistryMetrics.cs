using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Registry;

/// <summary>
/// The numbers of this member's registry for its operators. <c>RegistryInstruments</c> reads them on
/// request. The labels are states and kinds of checks, so their number does not grow with the services.
/// </summary>
public sealed class RegistryMetrics(RegistryStore store)
{
    private static readonly int States = Enum.GetValues<InstanceState>().Max(static state => (int)state) + 1;
    private static readonly int Kinds = Enum.GetValues<HealthCheckKind>().Max(static kind => (int)kind) + 1;

    private readonly Lock _counting = new();
    private readonly long[] _looks = new long[Kinds * States];
    private readonly long[] _transitions = new long[Kinds * States];
    private long _expiredCritical;
    private long _expiredRemoved;
    private InstanceCounts? _counted;

    public long ExpiredCritical => Interlocked.Read(ref _expiredCritical);

    public long ExpiredRemoved => Interlocked.Read(ref _expiredRemoved);

    /// <summary>The number of checks with this result.</summary>
    public long Looks(HealthCheckKind kind, InstanceState found) => Interlocked.Read(ref _looks[At(kind, found)]);

    /// <summary>How often a check by this member has changed a state.</summary>
    public long Transitions(HealthCheckKind kind, InstanceState to) => Interlocked.Read(ref _transitions[At(kind, to)]);

    public void Looked(HealthCheckKind kind, InstanceState found) => Interlocked.Increment(ref _looks[At(kind, found)]);

    public void Turned(HealthCheckKind kind, InstanceState to) => Interlocked.Increment(ref _transitions[At(kind, to)]);

    /// <summary>Call this only after a successful write, because a plan may be made again.</summary>
    public void Expired(int critical, int removed)
    {
        Interlocked.Add(ref _expiredCritical, critical);
        Interlocked.Add(ref _expiredRemoved, removed);
    }

    /// <summary>
    /// Counts all instances by state, as this member has applied them. It reads all instances, but only after a change.
    /// </summary>
    public InstanceCounts Count()
    {
        // Requests for metrics are never refused, and each count makes a list of all instances.
        lock (_counting)
        {
            return Count(store.State());
        }
    }

    private InstanceCounts Count(RegistryState state)
    {
        if (_counted is { } counted && counted.Revision == state.Revision)
        {
            return counted;
        }

        var byState = new long[States];
        var held = 0L;
        foreach (var one in state.InstancesFrom(""))
        {
            byState[(int)one.State]++;
            held += one.IsHeld ? 1 : 0;
        }

        return _counted = new(state.Revision, byState, held);
    }

    private static int At(HealthCheckKind kind, InstanceState state) => (int)kind * States + (int)state;

    /// <param name="ByState">The index is an <see cref="InstanceState"/>.</param>
    /// <param name="Held">Expired instances that still have their former state, because too many expired at
    /// once.</param>
    public sealed record InstanceCounts(long Revision, IReadOnlyList<long> ByState, long Held);
}
