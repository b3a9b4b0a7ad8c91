namespace Concord.Configuration.Rollouts;

/// <summary>How long a condition has held in every observation.</summary>
internal struct Streak
{
    /// <summary>A longer time between two observations was not watched, so it counts for no timer.</summary>
    private const long GapMs = 5_000;

    private long? _lastMs;

    public long Ms { get; private set; }

    /// <returns>The time that was added.</returns>
    public long Observe(bool holds, long nowMs)
    {
        var added = holds ? Math.Min(nowMs - (_lastMs ?? nowMs), GapMs) : 0;
        (Ms, _lastMs) = holds ? (Ms + added, nowMs) : (0L, (long?)null);
        return added;
    }
}
