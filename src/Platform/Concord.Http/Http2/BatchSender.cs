using System.IO.Pipelines;

namespace Concord.Http.Http2;

/// <summary>
/// Lets many threads write to one transport. They add bytes to <see cref="Outgoing"/>, and one of them at a time sends
/// all collected bytes with one write.
/// </summary>
/// <param name="socket">If it is not null, it is used instead of the transport.</param>
/// <param name="gate">The owner's lock. It guards <see cref="Outgoing"/> and the state of this class.</param>
/// <param name="refill">Called with the lock held when there is room for more bytes.</param>
/// <param name="hold">Gets the memory of long batches. It returns false if there is no room for it.</param>
public sealed class BatchSender(
    PipeWriter transport,
    DirectSocket? socket,
    Lock gate,
    Action refill,
    Func<long, bool> hold
) : IThreadPoolWorkItem
{
    /// <summary>So many bytes of answers may wait for a slow client. A longer batch of answers is no faster.</summary>
    public const int BatchBytes = 64 << 10;

    /// <summary>The events of many streams take a tenth less time in writes of this size.</summary>
    private const int LongBatchBytes = 2 * BatchBytes;

    /// <summary>
    /// A batch of streams is counted only above this size. One change can go to all connections at once, and a
    /// connection keeps its last batch if its client has stopped reading.
    /// </summary>
    private const int ShortBatchBytes = 16 << 10;

    /// <summary>The headers of the frames in a long batch.</summary>
    private const int FrameHeaderBytes = LongBatchBytes / Frame.LengthMax * Frame.HeaderBytes;

    private PooledBytes _sending = new(BatchBytes);
    private int _sendingBytes;
    private bool _isSending;
    private bool _isQueued;
    private bool _isBlocked;
    private bool _isWaitCanceled;
    private bool _mayBeLong;
    private Exception? _failure;
    private TaskCompletionSource<FlushResult>? _room;
    private TaskCompletionSource? _ended;

    public PooledBytes Outgoing { get; private set; } = new(BatchBytes);

    /// <summary>Without the lock, this is only a hint.</summary>
    public bool IsFull => Outgoing.Length >= BatchBytes;

    /// <summary>The client reads more slowly than the writers write.</summary>
    public bool IsBehind => _isBlocked || IsFull;

    /// <summary>The collected bytes, and those of a write that has not ended. Requires the lock.</summary>
    public long UnsentBytes => IsClosed ? 0 : (long)Outgoing.Length + _sendingBytes;

    /// <summary>Bytes wait, and no thread is going to send them. Requires the lock.</summary>
    public bool NeedsSending => !_isSending && !_isQueued && !Outgoing.IsEmpty;

    /// <summary>Nothing is sent any more.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>How much data of streams fits in the batch. One that waits behind another has half the size.</summary>
    private int Room =>
        (
            !_mayBeLong ? ShortBatchBytes
            : _isSending ? BatchBytes
            : LongBatchBytes
        )
        - FrameHeaderBytes
        - Outgoing.Length;

    /// <summary>Sends the batch if so much data of a stream does not fit in it. Call it without the lock.</summary>
    public void SendBefore(int bytes)
    {
        lock (gate)
        {
            if (Outgoing.IsEmpty || RoomFor(bytes) == bytes)
            {
                return;
            }
        }

        SendNow();
    }

    /// <summary>Returns how many of the bytes fit. The caller must then add that many. Requires the lock.</summary>
    public int Reserve(int bytes)
    {
        bytes = RoomFor(bytes);
        if (bytes > 0)
        {
            // A large buffer grows in one step, because each step copies all its bytes.
            Outgoing.Grow(_mayBeLong ? LongBatchBytes : Outgoing.Length + bytes + FrameHeaderBytes);
        }

        return bytes;
    }

    /// <summary>Sends on another thread, so that bytes added in the meantime go into the same write.</summary>
    public void SendSoon()
    {
        lock (gate)
        {
            if (!NeedsSending)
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
        EndLong();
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
            var write = socket is null ? WriteToTransportAsync() : socket.SendAsync(_sending);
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
            if (_mayBeLong && Outgoing.Length <= ShortBatchBytes)
            {
                // The large buffer would no longer count, and thousands of connections can wait here for a thread.
                Outgoing.Shrink();
                EndLong();
            }

            EndIfDone();
        }

        // This thread may have other work, so it does not go on sending for the others.
        SendSoon();
    }

    private ValueTask<FlushResult> WriteToTransportAsync()
    {
        transport.WriteInOnePiece(_sending.Span);
        _sending.Clear();
        return transport.FlushAsync();
    }

    private int RoomFor(int bytes)
    {
        if (_isBlocked || IsClosed)
        {
            return 0;
        }

        // The batch that waits behind a write has a large buffer too.
        _mayBeLong = _mayBeLong || (bytes > Room && hold(2 * LongBatchBytes));
        return Math.Clamp(Room, 0, bytes);
    }

    private void EndLong()
    {
        if (_mayBeLong)
        {
            _mayBeLong = false;
            hold(0);
        }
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
