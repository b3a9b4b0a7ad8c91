namespace Concord.Protocol;

/// <summary>Exponential backoff. Callers that fail together add their own jitter.</summary>
internal static class RetryDelay
{
    /// <summary><paramref name="min"/> after the first failure, and twice as long after each further one.</summary>
    public static TimeSpan After(int failures, TimeSpan min, TimeSpan max) =>
        min.Ticks * Math.Pow(2, Math.Clamp(failures - 1, 0, 62)) is var ticks && ticks < max.Ticks
            ? new((long)ticks)
            : max;

    /// <summary>The same for a caller that keeps its last delay.</summary>
    public static TimeSpan Next(TimeSpan last, TimeSpan max) => After(2, last, max);
}
