using Concord.Admission;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// The streams whose clients have not signed in yet. When their budget is full, the oldest one is evicted. Refusing the
/// newest would let idle streams lock out real clients, which share their address behind a load balancer.
/// </summary>
internal sealed class AnonymousStreams(MemoryBudget budget)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<Entry> _oldestFirst = [];

    /// <param name="evict">Ends the stream. It runs under a lock, and never after the entry is disposed.</param>
    public Entry Add(Action evict)
    {
        lock (_lock)
        {
            var memory = budget.Open("");
            while (!memory.TryGrow(MemoryBudget.BytesPerCall) && _oldestFirst.First?.Value is { } oldest)
            {
                oldest.Evict();
                oldest.Dispose();
            }

            var entry = new Entry(this, memory, evict);
            _oldestFirst.AddLast(entry);
            return entry;
        }
    }

    /// <summary>Disposed when the client signs in, or its stream ends.</summary>
    internal sealed class Entry(AnonymousStreams owner, MemoryAccount memory, Action evict) : IDisposable
    {
        public bool IsPending { get; private set; } = true;

        public Action Evict => evict;

        public void Dispose()
        {
            lock (owner._lock)
            {
                if (IsPending)
                {
                    IsPending = false;
                    owner._oldestFirst.Remove(this);
                    memory.Dispose();
                }
            }
        }
    }
}
