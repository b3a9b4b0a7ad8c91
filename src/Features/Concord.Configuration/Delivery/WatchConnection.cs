using Concord.Documents.Model;
using Concord.Http.Calls;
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

    public IReadOnlyList<ViewSubscription> Subscriptions => _subscriptions;

    /// <summary>When something was written last, as a timestamp of the hub's clock.</summary>
    public long LastWrite => Volatile.Read(ref _lastWrite);

    public void Start(long now, PushCounts pushes)
    {
        _pushes = pushes;
        Volatile.Write(ref _lastWrite, now);
    }

    public void Told(ApplyReport report) => _pushes.Told(report);

    /// <summary>Called under the hub's lock.</summary>
    public void Add(ViewSubscription subscription) => _subscriptions = [.. _subscriptions, subscription];

    /// <summary>Called under the hub's lock.</summary>
    public void Remove(ViewSubscription subscription) =>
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

    /// <summary>Counts a message before anything of it is written.</summary>
    /// <exception cref="StoreException">There is no room for it. The connection is then closed.</exception>
    protected static void Hold(ReadOnlyMemory<byte> message, RequestMemory? call)
    {
        if (!SharedMessage.TryHold(message, call))
        {
            throw new StoreException(StoreFailure.TooManyRequests, CallGate.Message);
        }
    }

    /// <summary>It must not keep the event while it waits for the client, because the event keeps its view.</summary>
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
                var number in _subscriptions
                    .Where(static one => !one.IsRefused)
                    .Select(static one => one.Number)
                    .ToList()
            )
            {
                await WriteAsync(number, heartbeat);
            }

            wrote = true;
        }

        if (wrote)
        {
            Volatile.Write(ref _lastWrite, time.GetTimestamp());
        }
    }
}

/// <summary>An instance, as it describes itself.</summary>
public sealed record InstanceIdentity(string Id, string Host, int ProcessId, string Client);

/// <summary>What an instance did with a version.</summary>
public sealed record ApplyReport(string Version, long Release, bool Applied, string Reason, long TimeUnixMs);

/// <summary>
/// One view that one stream follows. Only the version that was sent last is kept for it. If a client is slow, it later
/// gets one update from that version to the newest one.
/// </summary>
public sealed class ViewSubscription(
    WatchConnection connection,
    int number,
    Labels labels,
    InstanceIdentity? instance,
    ViewAuthorization warrant,
    long connectedUnixMs
)
{
    /// <summary>The objects of a subscription and its places in the tables, without texts.</summary>
    private const int EmptyBytes = 512;

    /// <summary>A label is kept as name and value, and in one text.</summary>
    private const int LabelBytes = 64;

    private volatile ViewEntry? _entry;
    private volatile string? _sentVersion;
    private volatile bool _isAnswered;
    private volatile ApplyReport? _report;
    private long _changed;
    private volatile ApplyReport? _lastApplied;
    private volatile bool _isRefused;
    private volatile bool _hasEnded;

    public WatchConnection Connection => connection;

    public int Number => number;

    public Labels Labels => labels;

    public InstanceIdentity? Instance => instance;

    /// <summary>The memory of the subscription without its view, roughly. The client chooses its texts.</summary>
    public long HeldBytes =>
        EmptyBytes
        + (LabelBytes * labels.Count)
        + (sizeof(char) * ((2L * labels.Text.Length) + (_sentVersion?.Length ?? 0)))
        + (instance is null ? 0 : sizeof(char) * (instance.Id.Length + instance.Host.Length + instance.Client.Length))
        + BytesOf(_report)
        + BytesOf(_lastApplied);

    public long ConnectedUnixMs => connectedUnixMs;

    /// <summary>
    /// It is set when the subscription begins, and by the hub when the subscribers are divided again.
    /// </summary>
    public ViewEntry Entry
    {
        get => _entry!;
        set => _entry = value;
    }

    /// <summary>Null if nothing was sent yet and the client had nothing.</summary>
    public string? SentVersion
    {
        get => _sentVersion;
        init => _sentVersion = value;
    }

    public long SentRelease { get; private set; }

    /// <summary>The last report of the instance.</summary>
    public ApplyReport? Report => _report;

    /// <summary>The version that the instance uses. After a rejection it is the one before.</summary>
    public ApplyReport? LastApplied => _lastApplied;

    /// <summary>
    /// True if the client got the refusal that it may no longer see the view. Nothing else is sent then.
    /// </summary>
    public bool IsRefused => _isRefused;

    /// <summary>
    /// Stops all sending, also by a write in progress, because the client may use the number for another view now.
    /// </summary>
    public void End() => _hasEnded = true;

    /// <summary>Notes the time since when there is something to send, unless there is an earlier one.</summary>
    public void Changed(long now) => Interlocked.CompareExchange(ref _changed, now, 0);

    /// <summary>The time since when the sent change had waited. 0 if it was the first answer.</summary>
    public long TakeChanged() => Interlocked.Exchange(ref _changed, 0);

    public void Take(ApplyReport report)
    {
        _report = report;
        if (report.Applied)
        {
            _lastApplied = report;
        }

        Connection.Told(report);
    }

    /// <summary>The event to send now, or null. Called by the one writer of the connection.</summary>
    public WatchEvent? Next()
    {
        var published = Entry.Published;
        if (_isRefused || _hasEnded)
        {
            return null;
        }

        if (warrant.Refusal(published.View) is { } refusal)
        {
            _isRefused = true;
            return new WatchEvent.Refusal(refusal);
        }

        if (_isAnswered && _sentVersion == published.Version)
        {
            return null;
        }

        var next = published.From(_sentVersion);
        _isAnswered = true;
        _sentVersion = published.Version;
        SentRelease = published.View.Release;
        return next;
    }

    private static long BytesOf(ApplyReport? report) =>
        report is null ? 0 : sizeof(char) * (report.Version.Length + report.Reason.Length);
}
