namespace Concord.Client.Balancing.Health;

/// <summary>
/// What outlier detection knows of an endpoint. Callers advance the counters without a lock. The pool changes ejection
/// and slow start under its lock.
/// </summary>
internal sealed class EndpointHealth
{
    /// <summary>After this time with only failures, their cause is probably not a single user.</summary>
    private static readonly TimeSpan BrokenAfter = TimeSpan.FromSeconds(2);

    private int _failuresInARow;
    private int _connectionFailuresInARow;
    private int _successes;
    private int _failures;
    private volatile bool _isEjected;
    private volatile bool _isKept;
    private volatile bool _isNeeded;

    /// <summary>A call has succeeded since the last ejection ended.</summary>
    private volatile bool _hasWorked;

    /// <summary>The present series of failures has lasted for <see cref="BrokenAfter"/>.</summary>
    private volatile bool _isBroken;
    private long _worksUntilTicks;
    private long _failsSinceTicks;

    public bool IsEjected => _isEjected;

    /// <summary>
    /// True if the endpoint should be ejected, but the pool has decided to keep it. Until the pool decides again,
    /// further failures change nothing.
    /// </summary>
    public bool IsKept
    {
        get => _isKept;
        set => _isKept = value;
    }

    /// <summary>True if the ejected endpoint counts as healthy, to keep calls from critical ones.</summary>
    public bool IsNeeded
    {
        get => _isNeeded;
        set => _isNeeded = value;
    }

    /// <summary>True if the decision to keep it was logged since the endpoint last worked.</summary>
    public bool IsKeptLogged { get; set; }

    /// <summary>The time at which its ejection ends.</summary>
    public TimeSpan EjectedUntil { get; private set; }

    /// <summary>
    /// The number of consecutive ejections. Each makes the next one longer; each interval without one reduces it.
    /// </summary>
    public int Ejections { get; private set; }

    /// <summary>When the slow start of the endpoint began. Null if it gets its full share.</summary>
    public TimeSpan? RampSince { get; set; }

    /// <summary>True if the endpoint can be reached, and a call has succeeded a short time ago.</summary>
    public bool Works(TimeSpan now) =>
        now.Ticks < Volatile.Read(ref _worksUntilTicks) && Volatile.Read(ref _connectionFailuresInARow) == 0;

    /// <summary>
    /// True if only this endpoint can be reached, or else if its last success is the later one. An ejected endpoint
    /// gets no later success. So an earlier one counts too, but only once, and only if the other endpoint is broken.
    /// </summary>
    public bool IsBetterThan(EndpointHealth other) =>
        Volatile.Read(ref _connectionFailuresInARow) == 0
        && (
            Volatile.Read(ref other._connectionFailuresInARow) > 0
            || Volatile.Read(ref _worksUntilTicks) > Volatile.Read(ref other._worksUntilTicks)
            || (_hasWorked && other._isBroken)
        );

    /// <summary>Counts a finished call. Returns the reason if the endpoint should be ejected, otherwise null.</summary>
    public string? Count(bool isFailure, bool isConnectionFailure, TimeSpan now, OutlierOptions options)
    {
        if (!isFailure)
        {
            Interlocked.Increment(ref _successes);
            Volatile.Write(ref _worksUntilTicks, LongTimes.After(now, options.Interval).Ticks);
            // Written only if it changes, because all callers read this cache line.
            if (!_hasWorked || Volatile.Read(ref _failuresInARow) != 0)
            {
                Volatile.Write(ref _failuresInARow, 0);
                (_hasWorked, _isBroken) = (true, false);
            }

            if (Volatile.Read(ref _connectionFailuresInARow) != 0)
            {
                Volatile.Write(ref _connectionFailuresInARow, 0);
            }

            return null;
        }

        Interlocked.Increment(ref _failures);
        var failures = Interlocked.Increment(ref _failuresInARow);
        var connectionFailures = isConnectionFailure ? Interlocked.Increment(ref _connectionFailuresInARow) : 0;
        if (failures == 1)
        {
            Volatile.Write(ref _failsSinceTicks, now.Ticks);
        }
        else if (!_isBroken && now.Ticks - Volatile.Read(ref _failsSinceTicks) >= BrokenAfter.Ticks)
        {
            // The pool decides again.
            (_isBroken, IsKept) = (true, false);
        }

        if (connectionFailures == 1)
        {
            // The pool has kept the endpoint while it could be reached.
            IsKept = false;
        }

        if (options.ConsecutiveFailures > 0 && failures >= options.ConsecutiveFailures)
        {
            return $"{failures} calls failed in a row";
        }

        return options.ConsecutiveConnectionFailures > 0 && connectionFailures >= options.ConsecutiveConnectionFailures
            ? $"it could not be reached {connectionFailures} times in a row"
            : null;
    }

    /// <summary>Returns the counts since the last time, and resets them.</summary>
    public (int Successes, int Calls) TakeInterval()
    {
        var successes = Interlocked.Exchange(ref _successes, 0);
        return (successes, successes + Interlocked.Exchange(ref _failures, 0));
    }

    public void Eject(TimeSpan now, OutlierOptions options)
    {
        Ejections++;
        var time = Math.Min(options.BaseEjectionTime.Ticks * (double)Ejections, options.MaxEjectionTime.Ticks);
        EjectedUntil = LongTimes.After(now, TimeSpan.FromTicks((long)time));
        (IsKept, IsKeptLogged) = (false, false);
        _isEjected = true;
    }

    public void Return()
    {
        Volatile.Write(ref _failuresInARow, 0);
        Volatile.Write(ref _connectionFailuresInARow, 0);
        TakeInterval();
        (_hasWorked, _isBroken, _isEjected) = (false, false, false);
    }

    /// <summary>Call this after an interval without an ejection.</summary>
    public void Forgive()
    {
        Ejections = Math.Max(0, Ejections - 1);
        IsKeptLogged &= Volatile.Read(ref _failuresInARow) != 0;
    }
}
