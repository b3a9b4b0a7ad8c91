using System.IO.Pipelines;
using Concord.Store;

namespace Concord.Http.Http2;

/// <summary>
/// The streams of one connection whose data frames Concord writes itself (<see cref="DirectBody"/>). Kestrel still
/// writes their headers and their end.
/// </summary>
/// <remarks>
/// Kestrel sends no data on these streams, so it never sees the increments of their windows. Bodies that wait for the
/// connection take turns, one frame each.
/// </remarks>
/// <param name="gate">The lock of the connection's output. It guards this class and the state of its bodies.</param>
public sealed class DirectBodies(Lock gate, BatchSender sender, ClientWindows windows, HeldStreams streams)
{
    /// <summary>The settings, the registration and the discovery of one service seldom change together.</summary>
    private const int UnbatchedMax = 3;

    private readonly Dictionary<int, State> _bodies = [];

    /// <summary>The bodies that lack only the window of the connection or room in the output.</summary>
    private readonly LinkedList<State> _turns = [];
    private bool _isOver;

    /// <summary>Without the lock, this is only a hint.</summary>
    public int Count => _bodies.Count;

    /// <summary>Offers the messages of a stream to a handler, until its body is closed.</summary>
    public void SetInlineHandler(int stream, Func<ReadOnlySpan<byte>, bool> tryHandle)
    {
        lock (gate)
        {
            _bodies.GetValueOrDefault(stream)?.InlineHandler = tryHandle;
        }
    }

    /// <summary>Takes a data frame with exactly one message. False if Kestrel must get it.</summary>
    public bool TryHandleInline(int stream, ReadOnlySpan<byte> data)
    {
        State? body;
        lock (gate)
        {
            // Kestrel stops reading from a client that does not read.
            body = sender.IsBehind ? null : _bodies.GetValueOrDefault(stream);
        }

        if (
            body?.InlineHandler is not { } tryHandle
            || !GrpcFrames.TryReadMessage(data, out var message)
            || !streams.IsDrained(stream)
            || !tryHandle(message)
        )
        {
            return false;
        }

        lock (gate)
        {
            if ((body.InlineBytes += data.Length) >= Frame.LengthMax && !body.IsClosed)
            {
                Frame.Write(sender.Outgoing, FrameType.WindowUpdate, stream, body.InlineBytes);
                body.InlineBytes = 0;
            }
        }

        return true;
    }

    /// <summary>Call it before Kestrel has written anything for the stream.</summary>
    public State Add(int stream)
    {
        lock (gate)
        {
            var body = new State(stream) { Credit = streams.IncrementsOf(stream), IsClosed = _isOver };
            _bodies.Add(stream, body);
            return body;
        }
    }

    /// <summary>Drops what was not sent. The client cannot get it any more, or the call has ended.</summary>
    public void Close(int stream)
    {
        lock (gate)
        {
            if (_bodies.Remove(stream, out var body))
            {
                _bodies.Shrink();
                body.IsClosed = true;
                if (body.Turn is { List: not null } turn)
                {
                    _turns.Remove(turn);
                }

                EndFlush(body);
            }
        }
    }

    /// <summary>
    /// The connection has ended. Kestrel does not tell a call whose answer it has ended, as at a deadline. If those
    /// trailers were never sent, nothing else would end the flush, and the call would keep its connection.
    /// </summary>
    public void CloseAll()
    {
        lock (gate)
        {
            _isOver = true;
            foreach (var stream in _bodies.Keys.ToArray())
            {
                Close(stream);
            }
        }
    }

    /// <summary>Adds as many bytes to the output as it takes now, and keeps the rest for the next flush.</summary>
    public void Write(State body, ReadOnlySpan<byte> bytes)
    {
        sender.SendBefore(bytes.Length);
        if (body.Unsent.IsEmpty)
        {
            lock (gate)
            {
                bytes = bytes[WriteAtOnce(body, bytes)..];
            }
        }

        body.Unsent.Add(bytes);
    }

    /// <summary>Completes when the output has taken all bytes of a body, or when they are dropped.</summary>
    public ValueTask<FlushResult> FlushAsync(State body)
    {
        ValueTask<FlushResult> result;
        bool sendsNow;
        lock (gate)
        {
            if (body.Flush is not null)
            {
                throw new InvalidOperationException("A body was written while its last flush was waiting.");
            }

            var isClosed = body.IsClosed || sender.IsClosed;
            body.Unsent.Remove(isClosed ? body.Unsent.Length : WriteAtOnce(body, body.Unsent.Span));
            body.Flush = body.Unsent.IsEmpty ? null : new(TaskCreationOptions.RunContinuationsAsynchronously);
            result = body.Flush is null ? new(new FlushResult(isCanceled: false, isClosed)) : new(body.Flush.Task);
            AskForTurn(body);
            WriteWaiting();

            // Messages of other streams may follow, and can share a write. That does not help a stream that waits.
            sendsNow = _bodies.Count <= UnbatchedMax || _turns.Count > 0;
        }

        if (sendsNow)
        {
            sender.SendNow();
        }
        else
        {
            sender.SendSoon();
        }

        return result;
    }

    /// <summary>Kestrel sends a frame. Requires the lock.</summary>
    public void Note(Frame frame)
    {
        if (frame.EndsStream)
        {
            Close(frame.Stream);
        }
        else if (frame.Type == FrameType.Headers && _bodies.TryGetValue(frame.Stream, out var body))
        {
            body.HasHeaders = true;
            AskForTurn(body);
        }
    }

    /// <summary>False if the stream has no direct body. Requires the lock.</summary>
    public bool TryGrowWindow(int stream, int increment)
    {
        if (!_bodies.TryGetValue(stream, out var body))
        {
            return false;
        }

        body.Credit += increment;
        AskForTurn(body);
        return true;
    }

    /// <summary>A setting has increased the windows of all streams. Requires the lock.</summary>
    public void GrowWindows()
    {
        foreach (var body in _bodies.Values)
        {
            AskForTurn(body);
        }
    }

    /// <summary>Writes what waits, as far as the windows and the output allow. Requires the lock.</summary>
    public void WriteWaiting()
    {
        while (_turns.First is { Value: var body })
        {
            var length = Add(body, body.Unsent.Span[..Math.Min(body.Unsent.Length, Frame.LengthMax)]);

            // A setting can have taken the window of the stream. Then the others need not wait for it.
            if (length == 0 && windows.OfStream(body.Credit) > 0)
            {
                return;
            }

            _turns.RemoveFirst();
            body.Unsent.Remove(length);
            if (body.Unsent.IsEmpty)
            {
                EndFlush(body);
            }

            AskForTurn(body);
        }
    }

    private static void EndFlush(State body)
    {
        if (body.Flush is { } flush)
        {
            body.Unsent.Clear();
            body.Flush = null;
            flush.SetResult(new(isCanceled: false, body.IsClosed));
        }
    }

    private void AskForTurn(State body)
    {
        if (
            body is { Flush: not null, HasHeaders: true }
            && body.Turn?.List is null
            && windows.OfStream(body.Credit) > 0
        )
        {
            _turns.AddLast(body.Turn ??= new(body));
        }
    }

    /// <returns>The number of bytes that the output has taken.</returns>
    private int WriteAtOnce(State body, ReadOnlySpan<byte> bytes) =>
        body is { IsClosed: false, HasHeaders: true } && _turns.Count == 0 ? Add(body, bytes) : 0;

    /// <returns>The number of bytes that the windows and the output allow, and that were added.</returns>
    private int Add(State body, ReadOnlySpan<byte> bytes)
    {
        var window = Math.Min(windows.OfConnection, windows.OfStream(body.Credit));
        var length = window <= 0 || bytes.IsEmpty ? 0 : sender.Reserve((int)Math.Min(window, bytes.Length));
        for (var at = 0; at < length; at += Frame.LengthMax)
        {
            var payload = bytes[at..Math.Min(length, at + Frame.LengthMax)];
            Frame.Write(sender.Outgoing, FrameType.Data, FrameOptions.None, body.Stream, payload);
        }

        windows.Borrow(length);
        body.Credit -= length;
        return length;
    }

    public sealed class State(int stream)
    {
        public int Stream => stream;

        /// <summary>It belongs to the connection while there is a <see cref="Flush"/>, and else to the call.</summary>
        public PooledBytes Unsent { get; } = new();

        public TaskCompletionSource<FlushResult>? Flush { get; set; }

        /// <summary>The increments of the stream's window, minus the bytes sent.</summary>
        public long Credit { get; set; }

        /// <summary>Data may follow only after Kestrel has sent the headers of the answer.</summary>
        public bool HasHeaders { get; set; }

        public bool IsClosed { get; set; }

        public Func<ReadOnlySpan<byte>, bool>? InlineHandler { get; set; }

        /// <summary>Bytes that Kestrel has not seen, and that were not yet returned to the client's window.</summary>
        public int InlineBytes { get; set; }

        public LinkedListNode<State>? Turn { get; set; }
    }
}
