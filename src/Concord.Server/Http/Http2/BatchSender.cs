using System.IO.Pipelines;

namespace Concord.Server.Http.Http2;

/// <summary>
/// Lets many threads write to one transport. They add bytes to <see cref="Outgoing"/>, and one of them at a time sends
/// all collected bytes with one write.
/// </summary>
/// <param name="gate">The owner's lock. It guards <see cref="Outgoing"/> and the state of this class.</param>
/// <param name="refill">Called with the lock held when there is room for more bytes.</param>
internal sealed class BatchSender(PipeWriter transport, Lock gate, Action refill) : IThreadPoolWorkItem
{
    /// <summary>So many bytes may wait for a slow client. The transport keeps the same amount.</summary>
    public const int BatchBytes = 64 << 10;

    /// <summary>The events of many streams take a tenth less time in writes of this size.</summary>
    private const int LongBatchBytes = 2 * BatchBytes;

    /// <summary>The headers of the frames in a long batch.</summary>
    private const int FrameHeaderBytes = LongBatchBytes / Frame.LengthMax * Frame.HeaderBytes;

    private PooledBytes _sending = new(BatchBytes);
    private int _sendingBytes;
    private bool _isSending;
    private bool _isQueued;
    private bool _isBlocked;
    private bool _isWaitCanceled;
    private Exception? _failure;
    private TaskCompletionSource<FlushResult>? _room;
    private TaskCompletionSource? _ended;

    public PooledBytes Outgoing { get; private set; } = new(BatchBytes);

    /// <summary>Without the lock, this is only a hint.</summary>
    public bool IsFull => Outgoing.Length >= BatchBytes;

    /// <summary>The client reads more slowly than the writers write.</summary>
    public bool IsBehind => _isBlocked || IsFull;

    /// <summary>
    /// How much data a stream may add now. A batch may be long unless it waits behind another one. A client that is
    /// behind gets nothing, because no call counts these bytes. Without the lock, this is only a hint.
    /// </summary>
    public int Room =>
        _isBlocked ? 0 : Math.Max(0, (_isSending ? BatchBytes : LongBatchBytes) - FrameHeaderBytes - Outgoing.Length);

    /// <summary>The collected bytes, and those of a write that has not ended. Requires the lock.</summary>
    public long UnsentBytes => IsClosed ? 0 : (long)Outgoing.Length + _sendingBytes;

    /// <summary>Nothing is sent any more.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>
    /// Prepares the buffer for data within <see cref="Room"/>. A large one grows in one step, because each step copies
    /// all its bytes. Requires the lock.
    /// </summary>
    public void Expect(int bytes) =>
        Outgoing.Grow(
            Outgoing.Length + bytes > BatchBytes / 2 ? LongBatchBytes : Outgoing.Length + bytes + FrameHeaderBytes
        );

    /// <summary>Sends on another thread, so that bytes added in the meantime go into the same write.</summary>
    public void SendSoon()
    {
        lock (gate)
        {
            if (_isSending || _isQueued || Outgoing.IsEmpty)
            {
                return;
            }

            _isQueued = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Sends on this thread, unless another one is sending. Call it without the lock.</summary>
    public void SendNow()
    {
        lock (gate)
        {
            if (IsClosed)
            {
                Outgoing.Clear();
            }

            if (_isSending || Outgoing.IsEmpty)
            {
                return;
            }

            (_sending, Outgoing, _isSending) = (Outgoing, _sending, true);
            _sendingBytes = _sending.Length;
        }

        _ = SendAsync();
    }

    /// <summary>
    /// Completes when the writers may go on. It has the result that a flush of the transport would have.
    /// </summary>
    public ValueTask<FlushResult> WaitForRoomAsync(CancellationToken cancellation)
    {
        lock (gate)
        {
            if (_failure is not null)
            {
                return ValueTask.FromException<FlushResult>(_failure);
            }

            if (IsClosed || !IsBehind || _isWaitCanceled)
            {
                var result = new FlushResult(_isWaitCanceled, IsClosed);
                _isWaitCanceled = false;
                return new(result);
            }

            _room ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return new(_room.Task.WaitAsync(cancellation));
        }
    }

    /// <summary>Cancels the present wait for room, or else the next one.</summary>
    public void CancelWait()
    {
        lock (gate)
        {
            _isWaitCanceled = _room is null;
            EndWait(isCanceled: true);
        }
    }

    /// <summary>Drops what was not sent. Requires the lock.</summary>
    public void Close()
    {
        IsClosed = true;
        EndWait(isCanceled: false);
    }

    /// <summary>Sends the rest and closes. Completes when the transport is no longer used.</summary>
    public Task EndAsync()
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            _ended = ended;
            EndIfDone();
        }

        SendNow();
        return ended.Task;
    }

    void IThreadPoolWorkItem.Execute()
    {
        lock (gate)
        {
            _isQueued = false;
        }

        SendNow();
    }

    private async Task SendAsync()
    {
        var isClosed = true;
        Exception? failure = null;
        try
        {
            transport.WriteInOnePiece(_sending.Span);
            _sending.Clear();
            var write = transport.FlushAsync();
            if (!write.IsCompleted)
            {
                lock (gate)
                {
                    _isBlocked = true;
                }
            }

            isClosed = (await write.ConfigureAwait(false)).IsCompleted;
        }
#pragma warning disable CA1031 // The next flush of the web server gets the error, as from the transport.
        catch (Exception error)
#pragma warning restore CA1031
        {
            failure = error;
        }

        _sending.Clear();
        lock (gate)
        {
            (_isSending, _isBlocked, _sendingBytes, _failure) = (false, false, 0, failure);
            if (isClosed)
            {
                Close();
            }

            if (!IsFull)
            {
                EndWait(isCanceled: false);
            }

            refill();
            EndIfDone();
        }

        // This thread may have other work, so it does not go on sending for the others.
        SendSoon();
    }

    private void EndWait(bool isCanceled)
    {
        _room?.SetResult(new(isCanceled, IsClosed));
        _room = null;
    }

    private void EndIfDone()
    {
        if (_ended is not null && !_isSending && (IsClosed || Outgoing.IsEmpty))
        {
            Close();
            _ended.TrySetResult();
        }
    }
}
