namespace Concord.Client.Leases;

/// <summary>Calculates how long a lease certainly lives, using only the monotonic clock of this process.</summary>
/// <remarks>
/// <para>The server counts the time to live from the moment at which it handles a grant or a renewal. This is after the
/// client has sent the request. So the lease lives at the server at least until <c>sent + TTL</c>, however long the
/// answer takes. A count from the arrival of the answer would be too long by the time that the answer has
/// needed.</para>
/// <para>Two clocks drift apart by about 100 parts in a million, 1,000 at worst. The margin is at least that. It is
/// also the time that the holder needs to stop: a fifth of the time to live, at most five seconds. A new leader starts
/// the time again, so the lease only lives longer.</para>
/// <para>A client cannot notice that its machine has slept, because the monotonic clock may stand still meanwhile. It
/// also cannot notice that the process was paused between a check and a write. In both cases, only a fencing token
/// helps.</para>
/// </remarks>
internal static class LeaseTerm
{
    private static readonly TimeSpan MarginMax = TimeSpan.FromSeconds(5);

    public static TimeSpan Margin(TimeSpan ttl)
    {
        var toStop = TimeSpan.FromTicks(Math.Min(ttl.Ticks / 5, MarginMax.Ticks));
        var drift = ttl / 1000;
        return toStop > drift ? toStop : drift;
    }

    /// <summary>The time from one renewal to the next. Two of three renewals may be lost.</summary>
    public static TimeSpan RenewAfter(TimeSpan ttl) => ttl / 3;

    /// <summary>
    /// How long an endpoint may take to answer a renewal before another endpoint is asked. This leaves time for two
    /// more attempts.
    /// </summary>
    public static TimeSpan TimeLimit(TimeSpan ttl) => ttl / 6;
}
