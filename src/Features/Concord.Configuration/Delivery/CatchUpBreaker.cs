using Concord.Configuration.Storage;

namespace Concord.Configuration.Delivery;

/// <summary>
/// A circuit breaker for catching up with a leader that this member knows but cannot follow, for example with a full
/// disk. Each attempt would take the whole timeout, and services must be able to start quickly. Thread-safe.
/// </summary>
internal sealed class CatchUpBreaker(TimeProvider time)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private long _failedAt;

    /// <returns>True if this member now has every write that was acknowledged before the call.</returns>
    public async ValueTask<bool> TryCatchUpAsync(ConfigStore caller, CancellationToken cancellation)
    {
        if (Volatile.Read(ref _failedAt) is not 0 and var failed && time.GetElapsedTime(failed) <= RetryAfter)
        {
            caller.Context?.IsBehind = true;
            return false;
        }

        var isNewest = await caller.TryCatchUpAsync(cancellation);
        Volatile.Write(ref _failedAt, isNewest || !caller.HasLeader() ? 0 : time.GetTimestamp());
        return isNewest;
    }
}
