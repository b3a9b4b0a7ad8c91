using Concord.Admission;
using Concord.Store;

namespace Concord.Registry.Expiry;

/// <summary>
/// Asks the leader to defer the expiry of leases while this member keeps their owners waiting (design 0041). Each sign
/// of overload extends a grace period, so a short pause delays expiry only briefly. Thread-safe.
/// </summary>
public sealed partial class LeaseGrace(IStore store, TimeProvider time, ILogger<LeaseGrace> logger) : BackgroundService
{
    /// <summary>So many connections may wait by chance.</summary>
    private const int UsualArrivals = 16;

    /// <summary>A thread pool that does not start a work item within this time is overloaded.</summary>
    internal static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A client may need a call timeout and a backoff to return after the overload has ended.</summary>
    private static readonly TimeSpan GraceMax = TimeSpan.FromSeconds(15);

    /// <summary>A single garbage collection or a single late client earns less grace than this.</summary>
    private static readonly TimeSpan Sustained = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly long _origin = time.GetTimestamp();
    private TimeSpan _graceEnd;
    private TimeSpan? _probedAt;
    private bool _isLogged;

    /// <summary>Clients may have given up on this member although they are alive.</summary>
    public bool IsOverloaded
    {
        get
        {
            lock (_lock)
            {
                // After a freeze of the process, callers may get here before the next probe.
                return _graceEnd - Now >= Sustained || Now - _probedAt >= Sustained;
            }
        }
    }

    /// <summary>
    /// The queue of new connections. The thread pool looks healthy while returning clients wait there.
    /// </summary>
    public FairScheduler? Arrivals { get; init; }

    private TimeSpan Now => time.GetElapsedTime(_origin);

    /// <summary>
    /// A live client was served late or refused, so others probably still wait. This also covers the queues that the
    /// probe does not see: those for handshakes and sign-ins.
    /// </summary>
    public void ReportLateClient()
    {
        lock (_lock)
        {
            Extend(Second);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        return new StoreFollower(store, time, error => LogFailed(logger, error)).RepeatAsync(RoundAsync, stoppingToken);

        async Task RoundAsync(CancellationToken stopping)
        {
            if (store.View.HasLeases)
            {
                await Task.Factory.StartNew(
                    () => ProbeThreadPool(stopping),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
            }

            await time.NextTickAsync(Second, stopping);
        }
    }

    /// <summary>Takes the result of one probe, and calls the leader during a grace period.</summary>
    internal async Task ObserveAsync(bool hasProbeRun)
    {
        lock (_lock)
        {
            var elapsed = Now - _probedAt ?? ProbeInterval;
            _probedAt = Now;
            if (!hasProbeRun || elapsed >= Sustained)
            {
                // Twice, so that the grace outlasts the overload by the overload's own duration.
                Extend(2 * elapsed);
            }

            if (_graceEnd <= Now)
            {
                _isLogged = false;
                return;
            }

            if (!_isLogged && IsOverloaded)
            {
                _isLogged = true;
                LogDeferring(logger);
            }
        }

        try
        {
            await store.DeferLeaseExpiryAsync(CancellationToken.None);
        }
        catch (StoreException e)
        {
            LogNotDeferred(logger, e.Message);
        }
    }

    /// <summary>Runs on a thread of its own, because it must act while the pool is stuck.</summary>
    private void ProbeThreadPool(CancellationToken stopping)
    {
        while (store.View.HasLeases)
        {
            var probe = Task.Run(static () => { }, CancellationToken.None);
            if (stopping.WaitHandle.WaitOne(ProbeInterval))
            {
                break;
            }

            _ = ObserveAsync(probe.IsCompleted && Arrivals is not { QueueLength: > UsualArrivals });
        }

        lock (_lock)
        {
            _probedAt = null;
        }
    }

    private void Extend(TimeSpan by)
    {
        var now = Now;
        var left = (_graceEnd > now ? _graceEnd - now : TimeSpan.Zero) + by;
        _graceEnd = now + (left < GraceMax ? left : GraceMax);
    }

    [LoggerMessage(9100, LogLevel.Information, "Clients are served late; leases expire later until that ends")]
    private static partial void LogDeferring(ILogger logger);

    [LoggerMessage(9101, LogLevel.Debug, "The leader did not defer the expiry of leases; trying again: {Problem}")]
    private static partial void LogNotDeferred(ILogger logger, string problem);

    [LoggerMessage(9104, LogLevel.Error, "Watching for an overload failed; trying again")]
    private static partial void LogFailed(ILogger logger, Exception error);
}
