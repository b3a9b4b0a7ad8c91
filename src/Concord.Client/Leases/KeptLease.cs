namespace Concord.Client.Leases;

/// <summary>
/// A lease that is renewed until it is disposed. Keys that are attached to it (<see cref="Kv.PutOptions.Lease"/>) are
/// deleted when it ends. Thread-safe.
/// </summary>
public sealed class KeptLease : IAsyncDisposable
{
    private readonly LeaseStream _stream;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _lost = new();
    private readonly ITimer _timer;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _confirmed;
    private long _ttlTicks;
    private int _over;
    private int _disposing;

    internal KeptLease(LeaseStream stream, TimeProvider time, long id, TimeSpan ttl, long sent)
    {
        (_stream, _time, Id, Lost) = (stream, time, id, _lost.Token);
        (_confirmed, _ttlTicks, NextDue) = (sent, ttl.Ticks, sent + ToTimestamp(LeaseTerm.RenewAfter(ttl)));
        _timer = time.CreateTimer(
            static lease => ((KeptLease)lease!).OnTimer(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        OnTimer();
    }

    public long Id { get; }

    /// <summary>
    /// How long the lease lives without a renewal. The server may have granted more than was requested, but not less.
    /// </summary>
    public TimeSpan Ttl => TimeSpan.FromTicks(Volatile.Read(ref _ttlTicks));

    /// <summary>
    /// Fires when no renewal succeeds: a fifth of <see cref="Ttl"/>, but at most five seconds, before the lease can end
    /// at the server. Also fires when the server reports that the lease has ended, and when it is disposed. Pass this
    /// token to all work that must not happen without the lease. A lost lease never becomes valid again.
    /// </summary>
    public CancellationToken Lost { get; }

    /// <summary>Why <see cref="Lost"/> fired. Null while the lease is held, and after it was disposed.</summary>
    public ConcordException? LostReason { get; private set; }

    /// <summary>
    /// The time until <see cref="Lost"/> fires if no further renewal succeeds. It comes from the clock, so it can be
    /// zero or less if a busy machine fires the token late.
    /// </summary>
    public TimeSpan Remaining =>
        Lost.IsCancellationRequested
            ? TimeSpan.Zero
            : Ttl - LeaseTerm.Margin(Ttl) - _time.GetElapsedTime(Interlocked.Read(ref _confirmed));

    /// <summary>
    /// True if the lease is lost or disposed, or will be in a moment. It must not be renewed any more.
    /// </summary>
    internal bool IsOver => Volatile.Read(ref _over) != 0;

    /// <summary>
    /// When the unanswered renewal was sent; null if there is none. Guarded by the lock of the stream.
    /// </summary>
    internal long? SentAt { get; set; }

    /// <summary>The time to live when that renewal was sent. Guarded by the lock of the stream.</summary>
    internal TimeSpan AwaitedTtl { get; set; }

    /// <summary>When to send the next renewal. Guarded by the lock of the stream.</summary>
    internal long NextDue { get; set; }

    /// <summary>
    /// Stops the renewals and fires <see cref="Lost"/>. Then asks the server to end the lease and delete its keys. If
    /// no server can be reached, the lease ends by itself.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposing, 1) != 0)
        {
            await _ended.Task.ConfigureAwait(false);
            return;
        }

        Interlocked.Exchange(ref _over, 1);
        try
        {
            await StopAsync().ConfigureAwait(false);
            await _stream.RevokeAsync(this).ConfigureAwait(false);
        }
        finally
        {
            _ended.TrySetResult();
        }
    }

    internal long ToTimestamp(TimeSpan span) => (long)(span.TotalSeconds * _time.TimestampFrequency);

    internal void Confirm(long sent, TimeSpan ttl)
    {
        Interlocked.Exchange(ref _confirmed, sent);
        Volatile.Write(ref _ttlTicks, ttl.Ticks);
    }

    /// <summary>Ends the lease in this process. Handlers of <see cref="Lost"/> run asynchronously.</summary>
    internal void Lose(ConcordException reason)
    {
        if (Interlocked.Exchange(ref _over, 1) != 0)
        {
            return;
        }

        LostReason = reason;
        _stream.LogLost(this, reason);
        _ = StopAsync();
    }

    private async Task StopAsync()
    {
        _stream.Remove(this);
        await _timer.DisposeAsync().ConfigureAwait(false);
        try
        {
            await _lost.CancelAsync().ConfigureAwait(false);
        }
        catch (AggregateException error)
        {
            _stream.LogHandlerFailed(this, error);
        }
    }

    private void OnTimer()
    {
        if (IsOver)
        {
            return;
        }

        // Renewals do not change the timer. When it fires it checks the clock, and starts again if there is time left.
        var remaining = Remaining;
        if (remaining <= TimeSpan.Zero)
        {
            Lose(
                new ConcordUnavailableException(
                    $"The lease {Id:x} was not renewed in time: no server answered for {Ttl - LeaseTerm.Margin(Ttl)}."
                )
            );
        }
        else
        {
            Arm(remaining);
        }
    }

    private void Arm(TimeSpan remaining)
    {
        // Rounded up to whole milliseconds, the unit of timers. A wait of more than a month is split into several
        // waits.
        var milliseconds = Math.Min(Math.Ceiling(remaining.TotalMilliseconds), TimeSpan.FromDays(30).TotalMilliseconds);
        _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }
}
