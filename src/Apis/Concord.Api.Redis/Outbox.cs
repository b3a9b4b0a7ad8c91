using System.IO.Pipelines;
using Concord.Admission;
using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>
/// The output to one client. The connection itself writes the answers. Messages about releases wait here until it has
/// finished its commands. So the message that a copy is old never arrives before the answer that the copy is made from.
/// </summary>
/// <param name="memory">Counts the notices and unread answers. Null where memory is not counted.</param>
internal sealed class Outbox(
    PipeReader input,
    PipeWriter output,
    TimeProvider time,
    FairScheduler scheduler,
    MemoryAccount? memory = null
)
{
    /// <summary>
    /// Notices that may wait for a client. If a thousand applications import some settings in five environments, their
    /// release makes ten thousand notices for a client that subscribes to everything. A client that is behind by
    /// several such releases is disconnected. It reads everything again when it comes back, so it never misses a
    /// release without knowing.
    /// </summary>
    public const int WaitingMax = 65_536;

    /// <summary>Bytes that are written before the connection waits for the client.</summary>
    public const int UnflushedMax = 64 * 1024;

    /// <summary>
    /// A client that reads nothing for this time is gone, or only occupies memory. Redis waits for the same time.
    /// </summary>
    public static readonly TimeSpan TakingMax = TimeSpan.FromSeconds(60);

    /// <summary>
    /// How long one client may keep a thread. A client can send thousands of commands at once that each look through
    /// all keys, and there are only as many threads as processors. The turn is short, because the thread pool may take
    /// only one newly readable socket in each round of all busy connections.
    /// </summary>
    private static readonly TimeSpan TurnMax = ThreadTurn.Longest;

    private readonly Lock _lock = new();
    private long _turnBegan = time.GetTimestamp();
    private List<Notice> _waiting = [];

    /// <summary>The memory of the notices that wait or are being written.</summary>
    private long _noticeBytes;
    private bool _isOver;

    /// <summary>The clock for the time limits.</summary>
    public TimeProvider Time => time;

    /// <summary>The connection must end, because the client is too slow or is not allowed to stay connected.</summary>
    public bool IsOver => Volatile.Read(ref _isOver);

    /// <summary>
    /// A thread that leaves a notice wakes the connection afterwards, so the connection checks again.
    /// </summary>
    public bool HasNotices => Volatile.Read(ref _waiting).Count > 0;

    /// <summary>Queues notices and wakes the connection. May be called on any thread.</summary>
    public void Post(IReadOnlyList<Notice> notices)
    {
        lock (_lock)
        {
            if (!_isOver && _waiting.Count + notices.Count <= WaitingMax && TryCount(BytesOf(notices)))
            {
                _waiting.AddRange(notices);
            }
            else
            {
                TryCount(-BytesOf(_waiting));
                (_isOver, _waiting) = (true, []);
            }
        }

        input.CancelPendingRead();
    }

    /// <summary>Ends the connection after its present work. May be called on any thread.</summary>
    public void End()
    {
        Volatile.Write(ref _isOver, true);
        input.CancelPendingRead();
    }

    /// <summary>The connection has ended. Its notices no longer count.</summary>
    public void Drop()
    {
        lock (_lock)
        {
            TryCount(-_noticeBytes);
            (_isOver, _waiting) = (true, []);
        }
    }

    /// <summary>Writes the queued notices.</summary>
    public async ValueTask WriteNoticesAsync(ReplyWriter reply, bool isSubscribed)
    {
        List<Notice> notices;
        lock (_lock)
        {
            (notices, _waiting) = (_waiting, []);
        }

        // In version 2 a client without channels would mistake a notice for the answer to its next command.
        if (reply.IsVersion3 || isSubscribed)
        {
            foreach (var notice in notices)
            {
                notice.Write(reply);
                await MakeRoomAsync().ConfigureAwait(false);
            }
        }

        lock (_lock)
        {
            TryCount(-BytesOf(notices));
        }
    }

    private static long BytesOf(IReadOnlyList<Notice> notices) => notices.Sum(static notice => notice.Bytes);

    /// <summary>A few notices are part of the fixed cost of a connection. Requires the lock.</summary>
    private bool TryCount(long more)
    {
        var bytes = _noticeBytes + more;
        if (memory?.TryResize(bytes > MemoryBudget.BytesPerCall ? bytes : 0) == false)
        {
            return false;
        }

        _noticeBytes = bytes;
        return true;
    }

    /// <summary>Call this when there was nothing to do for a while.</summary>
    public void BeginTurn() => _turnBegan = time.GetTimestamp();

    /// <summary>
    /// Call this after each command. Waits for the client if much was written, and lets others use the thread now and
    /// then.
    /// </summary>
    public ValueTask MakeRoomAsync() =>
        time.GetElapsedTime(_turnBegan) >= TurnMax ? GiveWayAsync() : FlushIfFullAsync();

    private ValueTask FlushIfFullAsync() => output.UnflushedBytes >= UnflushedMax ? FlushAsync() : default;

    private async ValueTask GiveWayAsync()
    {
        // A flush does not wait for a fast client, so it does not end the turn.
        await FlushIfFullAsync().ConfigureAwait(false);
        await scheduler.YieldAsync(memory?.Client ?? "", CancellationToken.None).ConfigureAwait(false);
        BeginTurn();
    }

    /// <exception cref="TimeoutException">The client does not read.</exception>
    /// <exception cref="InsufficientMemoryException">There is no room for what waits for the client.</exception>
    public async ValueTask FlushAsync()
    {
        if (output.UnflushedBytes == 0)
        {
            return;
        }

        var bytes = output.UnflushedBytes;
        var flush = output.FlushAsync();
        var result = flush.IsCompleted
            ? await flush.ConfigureAwait(false)
            : await WaitForClientAsync(flush.AsTask(), bytes).ConfigureAwait(false);
        if (result.IsCompleted)
        {
            // The client has gone. Nobody reads what is written.
            Volatile.Write(ref _isOver, true);
        }
    }

    /// <summary>
    /// Counts the answers of all commands while they wait. The connection may also have earlier bytes, up to the size
    /// at which its writer has to wait.
    /// </summary>
    private async Task<FlushResult> WaitForClientAsync(Task<FlushResult> flush, long bytes)
    {
        using var unread = memory?.Budget.Open(memory.Client);
        if (unread?.TryResize(bytes + UnflushedMax) == false)
        {
            throw new InsufficientMemoryException();
        }

        return await flush.WaitAsync(TakingMax, time).ConfigureAwait(false);
    }
}
