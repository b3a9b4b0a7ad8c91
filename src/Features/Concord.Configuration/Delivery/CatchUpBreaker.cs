using Concord.Configuration.Storage;

namespace Concord.Configuration.Delivery;

/// <summary>
/// A circuit breaker for catching up with the leader. It is open during an outage, and for some time after a failed
/// attempt, because services must be able to start quickly while there is no leader. Thread-safe.
/// </summary>
internal sealed class CatchUpBreaker(ConfigStore store, TimeProvider time)
{
    /// <summary>An election takes a second or two. After more ticks without a leader, nobody waits for one.</summary>
    private const int ElectionTicks = 3;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private long _failedAt;
    private long _ticksWithoutLeader;

    /// <returns>True if this member now has every write that was acknowledged before the call.</returns>
    public async ValueTask<bool> TryCatchUpAsync(ConfigStore caller, CancellationToken cancellation)
    {
        var (ticks, failed) = (Volatile.Read(ref _ticksWithoutLeader), Volatile.Read(ref _failedAt));
        var isLeaderBack = ticks > 0 && store.HasLeader();
        if (!isLeaderBack && (ticks >= ElectionTicks || (failed != 0 && time.GetElapsedTime(failed) <= RetryAfter)))
        {
            return false;
        }

        var isNewest = await caller.TryCatchUpAsync(cancellation);
        Volatile.Write(ref _failedAt, isNewest ? 0 : time.GetTimestamp());
        return isNewest;
    }

    /// <summary>Call this once a second.</summary>
    public void Tick()
    {
        if (!store.HasLeader())
        {
            Interlocked.Increment(ref _ticksWithoutLeader);
        }
        else if (Volatile.Read(ref _ticksWithoutLeader) > 0)
        {
            Volatile.Write(ref _failedAt, 0);
            Volatile.Write(ref _ticksWithoutLeader, 0);
        }
    }
}
