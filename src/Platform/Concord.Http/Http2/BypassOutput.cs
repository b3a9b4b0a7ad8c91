using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using Concord.Http.Grpc;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;

namespace Concord.Http.Http2;

/// <summary>
/// The bytes to an HTTP/2 client: the frames that Kestrel writes, and between them the answers of the calls that
/// <see cref="Bypass"/> has taken and the data of <see cref="DirectBodies"/>.
/// </summary>
/// <remarks>
/// All of them use the client's window for the connection, and Kestrel knows only its own part. So it may write more
/// than the client allows, and its frames are then held back.
/// </remarks>
public sealed class BypassOutput : PipeWriter
{
    /// <summary>
    /// Further concurrent calls on one connection go to Kestrel, so that one client cannot take all places.
    /// </summary>
    private const int OpenMax = 512;

    /// <summary>This many bytes may wait without being counted. The limit of connections provides for them.</summary>
    private const int UncountedBytes = 64 << 10;

    /// <summary>The error code with which Kestrel resets a stream whose answer has no room.</summary>
    private const int InternalError = 2;

    private readonly ConnectionContext _connection;
    private readonly Func<long, bool> _hold;
    private readonly Lock _lock = new();
    private readonly BatchSender _sender;
    private readonly ClientWindows _windows = new();

    /// <summary>What Kestrel has written since its last flush. Only Kestrel uses it, so it needs no lock.</summary>
    private readonly PooledBytes _written = new(BatchSender.BatchBytes);

    /// <summary>Frames of Kestrel that wait for the window.</summary>
    private readonly PooledBytes _heldBack = new();

    /// <summary>For each stream that is not finished: the increments of its window, minus the bytes sent.</summary>
    private readonly Dictionary<int, long> _credit = [];
    private readonly List<(int Stream, PooledBytes Unsent)> _waiting = [];
    private long _held;

    /// <summary>
    /// The bytes that were held back and now wait for the socket. Their calls have ended, so they still count here.
    /// </summary>
    private long _released;

    private int _open;
    private int _lastOpened;
    private bool _isInBatch;
    private bool _hasKestrelAnswered;
    private bool _isTableForbidden;
    private bool _isClosing;
    private TaskCompletionSource? _allAnswered;

    /// <param name="hold">
    /// A callback that gets how many bytes wait for the client's windows. It returns false if there is no room for
    /// them.
    /// </param>
    /// <param name="holdBatches">The same for long batches. Without room, the batches are short.</param>
    /// <param name="socket">If it is null, the bytes go through the transport of the connection.</param>
    public BypassOutput(
        ConnectionContext connection,
        Func<long, bool> hold,
        Func<long, bool> holdBatches,
        HeldStreams streams,
        DirectSocket? socket = null
    )
    {
        (_connection, _hold, Streams) = (connection, hold, streams);
        _sender = new(connection.Transport.Output, socket, _lock, WriteWaiting, holdBatches);
        Bodies = new(_lock, _sender, _windows, streams);
    }

    public HeldStreams Streams { get; }

    public DirectBodies Bodies { get; }

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _written.Length;

    /// <summary>The setting 1, the size of the header table, with the value 0.</summary>
    private static ReadOnlySpan<byte> NoHeaderTable => [0, 1, 0, 0, 0, 0];

    private PooledBytes Outgoing => _sender.Outgoing;

    /// <summary>
    /// Takes a stream, which must then get an answer or a refusal. False if the client does not read fast enough or the
    /// connection is ending. Kestrel has the limits for these cases.
    /// </summary>
    public bool TryOpen(int stream)
    {
        if (_sender.IsFull)
        {
            _sender.SendNow();
        }

        lock (_lock)
        {
            // The first header block on a connection may have to name the size of the table, which only Kestrel knows.
            if (!_hasKestrelAnswered || _isClosing || _open == OpenMax || _held > 0 || _sender.IsBehind)
            {
                return false;
            }

            _credit.Add(stream, 0);
            (_open, _lastOpened, _isInBatch) = (_open + 1, Math.Max(_lastOpened, stream), true);
            return true;
        }
    }

    /// <summary>
    /// Call this when all received frames are read. The answers written since the first of them are sent together.
    /// </summary>
    public void EndBatch()
    {
        lock (_lock)
        {
            _isInBatch = false;
        }

        _sender.SendNow();
    }

    /// <param name="noRoom">
    /// The status if there is no memory for the answer. For a write, it must say that the write was applied.
    /// Without a status, the stream is reset.
    /// </param>
    public void Answer<TAnswer, TWriter>(int stream, TAnswer answer, int size, Status? noRoom = null)
        where TWriter : IAnswerWriter<TWriter, TAnswer>
    {
        var length = LeanCall.PrefixBytes + size;
        bool mustSend,
            isLast;
        lock (_lock)
        {
            if (_credit.Remove(stream, out var credit))
            {
                if (length <= _windows.Allowed(credit) && !_sender.IsFull)
                {
                    GrpcFrames.WriteHeaders(Outgoing, stream);
                    new Frame(length, FrameType.Data, FrameOptions.None, stream).WriteTo(Outgoing);
                    GrpcFrames.WriteMessage<TAnswer, TWriter>(Outgoing, answer, size);
                    GrpcFrames.WriteTrailers(Outgoing, stream);
                    _windows.Borrow(length);
                }
                else if (TryHold(_held + PooledBytes.CapacityFor(length)))
                {
                    var rest = new PooledBytes();
                    GrpcFrames.WriteHeaders(Outgoing, stream);
                    GrpcFrames.WriteMessage<TAnswer, TWriter>(rest, answer, size);
                    _credit.Add(stream, credit);
                    _waiting.Add((stream, rest));
                    WriteWaiting();
                }
                else if (noRoom is { } status)
                {
                    GrpcFrames.WriteRefusal(Outgoing, stream, status);
                }
                else
                {
                    Frame.Write(Outgoing, FrameType.Reset, stream, InternalError);
                }
            }

            mustSend = Answered(out isLast);
        }

        if (mustSend)
        {
            SendAnswers(isLast);
        }
    }

    public void Refuse(int stream, Status status)
    {
        bool mustSend,
            isLast;
        lock (_lock)
        {
            if (_credit.Remove(stream))
            {
                GrpcFrames.WriteRefusal(Outgoing, stream, status);
            }

            mustSend = Answered(out isLast);
        }

        if (mustSend)
        {
            SendAnswers(isLast);
        }
    }

    /// <summary>The client has reset a stream. What waits for it here is dropped.</summary>
    public void Cancel(int stream)
    {
        lock (_lock)
        {
            if (_credit.Remove(stream) && _waiting.RemoveAll(answer => answer.Stream == stream) > 0)
            {
                WriteWaiting();
            }

            Bodies.Close(stream);
        }
    }

    /// <summary>The client has increased the window of the connection. Returns the part that is for Kestrel.</summary>
    public int GrowWindow(int increment)
    {
        lock (_lock)
        {
            var forKestrel = _windows.Grow(increment);
            WriteWaiting();
            return forKestrel;
        }
    }

    /// <summary>The client has increased the window of a stream. False if Kestrel sends its data.</summary>
    public bool TryGrowWindow(int stream, int increment)
    {
        lock (_lock)
        {
            if (_credit.TryGetValue(stream, out var credit))
            {
                _credit[stream] = credit + increment;
            }
            else if (!Bodies.TryGrowWindow(stream, increment))
            {
                // Its call may still ask for a direct body.
                Streams.AddIncrement(stream, increment);
                return false;
            }

            WriteWaiting();
            return true;
        }
    }

    /// <inheritdoc cref="ClientWindows.Set"/>
    public void ApplySettings(int? streamWindow)
    {
        lock (_lock)
        {
            _windows.Set(streamWindow);
        }
    }

    /// <summary>Increases the window in which the client sends.</summary>
    public void AllowMore(int bytes)
    {
        lock (_lock)
        {
            Frame.Write(Outgoing, FrameType.WindowUpdate, 0, bytes);
        }
    }

    /// <summary>False if the client does not read fast enough or the connection is ending.</summary>
    public bool TryAnswerPing(ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            if (_isClosing || _sender.IsBehind)
            {
                return false;
            }

            Frame.Write(Outgoing, FrameType.Ping, FrameOptions.EndStream, 0, payload);
            return true;
        }
    }

    /// <summary>
    /// Tells the client not to use its header table any more, so that its blocks can repeat. Kestrel keeps its table,
    /// so blocks that are already on the way stay valid. It ignores the client's acknowledgement.
    /// </summary>
    public void ForbidHeaderTable()
    {
        lock (_lock)
        {
            // The first frame of a connection must be the settings of Kestrel.
            if (_hasKestrelAnswered && !_isTableForbidden && !_isClosing)
            {
                _isTableForbidden = true;
                Frame.Write(Outgoing, FrameType.Settings, FrameOptions.None, 0, NoHeaderTable);
            }
        }
    }

    /// <summary>Closes the connection. May be called with the lock held.</summary>
    public void Abort(string reason)
    {
        lock (_lock)
        {
            if (!_sender.IsClosed)
            {
                _sender.Close();
                _isClosing = true;

                // The end of a connection runs foreign code, which must not run with this lock held.
                ThreadPool.UnsafeQueueUserWorkItem(
                    static state => state.Connection.Abort(new(state.Reason)),
                    (Connection: _connection, Reason: reason),
                    preferLocal: false
                );
            }
        }
    }

    /// <summary>
    /// Kestrel has finished with the connection. This waits for the answers that it does not know of. Afterwards
    /// nothing uses the transport any more.
    /// </summary>
    public async Task EndAsync(TimeSpan timeLimit)
    {
        Task answered;
        lock (_lock)
        {
            _isClosing = true;
            Streams.End();
            _allAnswered = new(TaskCreationOptions.RunContinuationsAsynchronously);
            answered = _open == 0 ? Task.CompletedTask : _allAnswered.Task;
        }

        await answered
            .WaitAsync(timeLimit, _connection.ConnectionClosed)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var sent = _sender.EndAsync();
        await sent.WaitAsync(timeLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!sent.IsCompleted)
        {
            _connection.Abort(new("The client does not read the last answers."));
            await sent.ConfigureAwait(false);
        }

        lock (_lock)
        {
            _sender.Close();
            WriteWaiting();
        }
    }

    public override void Advance(int bytes) => _written.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _written.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _written.GetSpan(sizeHint);

    /// <remarks>
    /// Frames that are held back do not make Kestrel wait. It reads nothing while it waits to answer a ping, so the
    /// increment that frees the frames would never arrive.
    /// </remarks>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        lock (_lock)
        {
            if (_heldBack.IsEmpty)
            {
                WriteKestrels(_written);
            }

            HoldBack(_written.Span);
            _written.Clear();
            WriteWaiting();
        }

        // Kestrel may abort the connection right after its last frame. And a long batch gains nothing by waiting, while
        // thousands of them would empty the pool of buffers.
        if (_sender.Outgoing.Length >= Frame.LengthMax || _isClosing)
        {
            _sender.SendNow();
        }
        else
        {
            _sender.SendSoon();
        }

        return _sender.WaitForRoomAsync(cancellationToken);
    }

    public override void CancelPendingFlush() => _sender.CancelWait();

    public override void Complete(Exception? exception = null)
    {
        // Answers may still follow. The owner of the connection completes the transport.
    }

    /// <summary>True if the caller must send, after it has released the lock.</summary>
    private bool Answered(out bool isLast)
    {
        isLast = --_open == 0;
        if (isLast)
        {
            _allAnswered?.TrySetResult();
        }

        return !_isInBatch && (isLast || _sender.NeedsSending);
    }

    /// <summary>If more answers will come, some of them can be sent in the same write.</summary>
    private void SendAnswers(bool isLast)
    {
        if (isLast)
        {
            _sender.SendNow();
        }
        else
        {
            _sender.SendSoon();
        }
    }

    /// <summary>Writes what waits, as far as the windows allow. Requires the lock.</summary>
    private void WriteWaiting()
    {
        WriteHeld();
        Bodies.WriteWaiting();
    }

    /// <summary>Writes Kestrel's frames and the answers that wait, and counts the rest.</summary>
    private void WriteHeld()
    {
        if (_held == 0 && _heldBack.IsEmpty && _waiting.Count == 0)
        {
            return;
        }

        if (_sender.IsClosed)
        {
            _heldBack.Clear();
            _waiting.Clear();
        }

        var before = _heldBack.Length;
        WriteKestrels(_heldBack);
        _released = Math.Min(_released + before - _heldBack.Length, _sender.UnsentBytes);

        // The buffers count as a whole, because a client may read all of an answer but its last byte.
        var held = _heldBack.Capacity + _released;
        foreach (var (stream, rest) in _waiting)
        {
            WriteRest(stream, rest);
            held += rest.Capacity;
        }

        _waiting.RemoveAll(static answer => answer.Unsent.IsEmpty);
        if (!TryHold(held))
        {
            // Only frames of Kestrel can have been added. They cannot be dropped.
            Abort("The answers that wait for clients take too much memory.");
        }
    }

    private bool TryHold(long bytes)
    {
        if (Math.Max(bytes, _held) > UncountedBytes && !_hold(Math.Max(0, bytes - UncountedBytes)))
        {
            return false;
        }

        _held = bytes;
        return true;
    }

    /// <summary>Pings and increments do not wait, because the client would think that the connection is dead.</summary>
    private void HoldBack(ReadOnlySpan<byte> frames)
    {
        while (!frames.IsEmpty)
        {
            var frame = Frame.Read(frames);
            (frame.Type is FrameType.Ping or FrameType.WindowUpdate ? Outgoing : _heldBack).Add(frames[..frame.Size]);
            frames = frames[frame.Size..];
        }
    }

    private void WriteRest(int stream, PooledBytes rest)
    {
        ref var credit = ref CollectionsMarshal.GetValueRefOrNullRef(_credit, stream);
        while (!_sender.IsFull && Math.Min(_windows.Allowed(credit), rest.Length) is > 0 and var length)
        {
            Frame.Write(Outgoing, FrameType.Data, FrameOptions.None, stream, rest.Span[..length]);
            rest.Remove(length);
            _windows.Borrow(length);
            credit -= length;
        }

        if (rest.IsEmpty)
        {
            GrpcFrames.WriteTrailers(Outgoing, stream);
            _credit.Remove(stream);
        }
    }

    /// <summary>
    /// Takes frames from the front until the window is used up. No answer can get into a header block of several
    /// frames, because Kestrel flushes only whole frames and blocks.
    /// </summary>
    private void WriteKestrels(PooledBytes frames)
    {
        var bytes = frames.Span;
        var end = 0;
        while (end < bytes.Length)
        {
            var frame = Frame.Read(bytes[end..]);
            if (frame.Type == FrameType.Data && frame.Length > _windows.OfConnection)
            {
                Outgoing.Add(bytes[..end]);
                frames.Remove(end + Split(frame, bytes[end..]));
                return;
            }

            Note(frame, bytes[(end + Frame.HeaderBytes)..]);
            end += frame.Size;
        }

        Outgoing.MoveFrom(frames, end);
    }

    /// <summary>
    /// Writes the part of a frame that the window allows. Returns where the frame for the rest begins.
    /// </summary>
    private int Split(Frame frame, Span<byte> bytes)
    {
        var part = (int)_windows.OfConnection;
        if (part > 0)
        {
            Frame.Write(
                Outgoing,
                FrameType.Data,
                FrameOptions.None,
                frame.Stream,
                bytes.Slice(Frame.HeaderBytes, part)
            );
            Streams.Sent(new(part, FrameType.Data, FrameOptions.None, frame.Stream));
            (frame with { Length = frame.Length - part }).WriteTo(bytes[part..]);
            _windows.Use(part);
        }

        return part;
    }

    private void Note(Frame frame, Span<byte> payload)
    {
        Streams.Sent(frame);
        Bodies.Note(frame);
        switch (frame.Type)
        {
            case FrameType.Data:
                _windows.Use(frame.Length);
                break;
            case FrameType.Headers:
                _hasKestrelAnswered = true;
                break;
            case FrameType.Settings when frame.Flags.HasFlag(FrameOptions.EndStream) && _windows.Acknowledge():
                Bodies.GrowWindows();
                break;
            case FrameType.GoAway:
                // The client repeats the calls after the stream that is named here. A write would be applied twice.
                _isClosing = true;
                BinaryPrimitives.WriteInt32BigEndian(payload, Math.Max(Frame.ReadNumber(payload), _lastOpened));
                break;
        }
    }
}
