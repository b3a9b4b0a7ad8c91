using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// One stream to a client, with its subscriptions. Only one writer writes to it at a time. A signal costs a
/// compare-and-swap. If the connection is idle, it is also put into the queue of the senders. It can be there only
/// once, so the queue is never longer than the number of connections. During a write, a signal only sets a mark.
/// </summary>
public abstract class WatchConnection
{
    private const int Idle = 0;
    private const int Queued = 1;
    private const int Writing = 2;
    private const int WritingAgain = 3;
    private const int Closed = 4;

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ViewSubscription[] _subscriptions = [];
    private WatchEvent.Heartbeat? _heartbeat;
    private long _lastWrite;
    private PushCounts _pushes = new();
    private int _state;
    private volatile bool _isClosing;

    /// <summary>
    /// Completes when nothing more will be written: after <see cref="Close"/>, or with the error of a write.
    /// </summary>
    public Task Completion => _closed.Task;

    /// <summary>It was closed because there was no memory or time for a change of one of its views.</summary>
    public bool LacksMemory { get; private set; }

    /// <summary>Stands for the client of a subscriber that does not describe itself.</summary>
    public virtual string Protocol => "unknown";

    /// <summary>
    /// Every service reports on this connection. A subscriber without a report is still starting, or is a person who
    /// watches, so it cannot be a canary.
    /// </summary>
    public virtual bool CarriesReports => false;

    /// <summary>True if a retry sends the view again. Other clients would take that for a change.</summary>
    public virtual bool HearsRetries => CarriesReports;

    /// <summary>True if a question can be written to it now.</summary>
    public virtual bool CarriesQuestions => CarriesReports;

    public IReadOnlyList<ViewSubscription> Subscriptions => _subscriptions;

    /// <summary>When something was written last, as a timestamp of the hub's clock.</summary>
    public long LastWrite => Volatile.Read(ref _lastWrite);

    /// <summary>It accepts no more subscriptions. The lock of <see cref="ViewGroups"/> guards it.</summary>
    internal bool IsRemoved { get; set; }

    public void Start(long now, PushCounts pushes)
    {
        _pushes = pushes;
        Volatile.Write(ref _lastWrite, now);
    }

    public void Told(ApplyReport report) => _pushes.Told(report);

    /// <summary>Called under the lock of <see cref="ViewGroups"/>.</summary>
    internal void Add(ViewSubscription subscription) => _subscriptions = [.. _subscriptions, subscription];

    /// <summary>Called under the lock of <see cref="ViewGroups"/>.</summary>
    internal void Remove(ViewSubscription subscription) =>
        _subscriptions = Array.FindAll(_subscriptions, other => other != subscription);

    public void AskHeartbeat(WatchEvent.Heartbeat heartbeat) => Volatile.Write(ref _heartbeat, heartbeat);

    /// <summary>
    /// Signals that there may be something to write. Returns true if the caller must put the connection into the queue.
    /// </summary>
    public bool Signal()
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            var next = state switch
            {
                Idle => Queued,
                Writing => WritingAgain,
                _ => state,
            };
            if (next == state)
            {
                return false;
            }

            if (Interlocked.CompareExchange(ref _state, next, state) == state)
            {
                return next == Queued;
            }
        }
    }

    /// <summary>Writes everything that is due. It completes at once if the client is not slow.</summary>
    /// <returns>True if the connection must go into the queue again.</returns>
    public async Task<bool> WriteAllAsync(TimeProvider time)
    {
        if (Interlocked.CompareExchange(ref _state, Writing, Queued) != Queued)
        {
            return false;
        }

        try
        {
            if (!_isClosing)
            {
                await WritePendingAsync(time);
            }
        }
        catch (StoreException e) when (e.Failure == StoreFailure.TooManyRequests)
        {
            CloseForMemory();
        }
        catch (Exception e)
        {
            // Nearly always the client is gone. The handler awaits Completion, which throws this error.
            _isClosing = true;
            _closed.TrySetException(e);
        }

        if (_isClosing)
        {
            Volatile.Write(ref _state, Closed);
            _closed.TrySetResult();
            return false;
        }

        if (Interlocked.CompareExchange(ref _state, Idle, Writing) == Writing)
        {
            // Close may have run between the last check and this line.
            return _isClosing && Signal();
        }

        Volatile.Write(ref _state, Queued);
        return true;
    }

    /// <summary>Prevents further writes. <see cref="Completion"/> tells when the present write has ended.</summary>
    public void Close()
    {
        _isClosing = true;
        if (
            Interlocked.CompareExchange(ref _state, Closed, Idle) is Idle or Closed
            || Interlocked.CompareExchange(ref _state, Closed, Queued) == Queued
        )
        {
            _closed.TrySetResult();
        }
    }

    public void CloseForMemory()
    {
        LacksMemory = true;
        Close();
    }

    /// <summary>It must not keep the event while it waits for the client, because the event keeps its view.</summary>
    /// <exception cref="StoreException">There is no memory for the message. The connection is then closed.</exception>
    protected abstract ValueTask WriteAsync(int subscription, WatchEvent next);

    /// <summary>An answer that belongs to no view, such as a refusal; or null.</summary>
    protected virtual (int Subscription, WatchEvent Event)? TakeExtra() => null;

    /// <summary>
    /// Null if nothing is due. The caller keeps no subscription while it waits: the client may end it meanwhile, and
    /// its view is then no longer counted.
    /// </summary>
    private (Task Write, long Changed)? BeginWrite(int index)
    {
        var all = _subscriptions;
        return index < all.Length && all[index].Next() is { } next
            ? (WriteAsync(all[index].Number, next).AsTask(), all[index].TakeChanged())
            : null;
    }

    private async ValueTask WritePendingAsync(TimeProvider time)
    {
        var wrote = false;
        while (TakeExtra() is { } extra)
        {
            await WriteAsync(extra.Subscription, extra.Event);
            wrote = true;
        }

        for (var i = 0; i < _subscriptions.Length; i++)
        {
            if (BeginWrite(i) is var (write, changed))
            {
                await write;
                wrote = true;
                if (changed != 0)
                {
                    _pushes.Pushed(time.GetElapsedTime(changed));
                }
            }
        }

        if (Interlocked.Exchange(ref _heartbeat, null) is { } heartbeat && !wrote)
        {
            foreach (
                var (number, beat) in _subscriptions
                    .Where(static one => !one.IsRefused)
                    .Select(one => (one.Number, one.Heartbeat(heartbeat)))
                    .ToList()
            )
            {
                await WriteAsync(number, beat);
            }

            wrote = true;
        }

        if (wrote)
        {
            Volatile.Write(ref _lastWrite, time.GetTimestamp());
        }
    }
}
