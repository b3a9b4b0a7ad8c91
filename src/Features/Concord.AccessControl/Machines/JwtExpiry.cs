using Concord.Mvcc.Auth;

namespace Concord.AccessControl.Machines;

/// <summary>
/// Ends what a JWT has opened. The expiry of an access token is a change of its user, which all streams notice. A JWT
/// shares its user with others, so it needs a timer.
/// </summary>
public static class JwtExpiry
{
    /// <summary>A short call that began just before the expiry still gets its answer.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>Timers accept 49 days at most. A client that is ended early connects again.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromDays(45);

    /// <returns>Null if the caller has no JWT. Dispose of the timer when the call or connection ends.</returns>
    public static ITimer? Watch(Caller? caller, TimeProvider time, Action end)
    {
        if (caller is not { ExpiresUnixMs: > 0 })
        {
            return null;
        }

        var leftMs = Math.Clamp(
            caller.ExpiresUnixMs - time.GetUtcNow().ToUnixTimeMilliseconds(),
            0,
            (long)WaitMax.TotalMilliseconds
        );
        return time.CreateTimer(
            static action => ((Action)action!)(),
            end,
            TimeSpan.FromMilliseconds(leftMs) + Grace,
            Timeout.InfiniteTimeSpan
        );
    }
}
