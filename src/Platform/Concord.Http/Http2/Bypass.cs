using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Concord.Store;
using Microsoft.Extensions.Primitives;

namespace Concord.Http.Http2;

/// <summary>A unary gRPC method that can be answered without the web server.</summary>
public interface IBypassMethod
{
    /// <summary>It takes calls only beside an open stream, so Kestrel cannot find the connection idle.</summary>
    bool NeedsOpenStream => false;

    /// <summary>
    /// Begins a call. It must open the stream with <see cref="BypassOutput.TryOpen"/> and answer it later. False if
    /// nothing was done: the web server gets the call then.
    /// </summary>
    /// <param name="message">The message without its prefix. It is valid only during this call.</param>
    bool TryBegin(ReadOnlySpan<byte> message, BypassOutput output, int stream);
}

/// <summary>
/// The bytes from an HTTP/2 client to Kestrel, without the calls that repeat an earlier one. These are answered
/// directly, because Kestrel's work for a request costs more than a read or a write of the store.
/// </summary>
/// <remarks>
/// This class does not decode headers. Kestrel handles the first call, and its handler says what the header block means
/// (<see cref="Learn"/>). Anything unusual or invalid goes to Kestrel too. docs/design/0035-bypass.md has the reasons.
/// </remarks>
public sealed class Bypass(PipeReader input, BypassOutput output, TimeProvider time) : PipeReader
{
    /// <summary>The maximum number of calls whose headers have arrived, but not their end.</summary>
    private const int BegunMax = 64;

    /// <summary>The blocks and messages of those calls. No limit of the client's address counts them.</summary>
    private const int BegunBytesMax = 20 << 10;

    /// <summary>
    /// The connection gives its thread back after so many steps. A limit on its reads is not enough, because one read
    /// can bring thousands of short frames.
    /// </summary>
    private const int StepsPerTurn = 1024;

    private const ushort HeaderTableSize = 1;
    private const ushort InitialWindowSize = 4;
    private const int SettingBytes = 6;
    private const int PingBytes = 8;
    private const int PriorityBytes = 5;

    /// <summary>Kestrel closes a connection after two minutes without requests, so it gets one now and then.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The libraries that gain from losing their header table, and that were tried. Some others break the connection
    /// when the table shrinks (RFC 9113, section 4.3.1).
    /// </summary>
    private static readonly string[] CanDropTable = ["grpc-go/", "grpc-c/", "grpc-node-js/"];

    private readonly PooledBytes _unsorted = new();
    private readonly PooledBytes _passed = new();
    private readonly KnownBlocks _blocks = new();
    private readonly List<BegunCall> _begun = [];
    private int _begunBytes;

    /// <summary>The bytes that go to Kestrel unread.</summary>
    private long _skip = Frame.PrefaceBytes;

    private int _lastStream;
    private int _lastPassedStream;
    private long _now;
    private long _passedAt;

    /// <summary>Bytes of bypassed messages that were not yet returned to the client's flow-control window.</summary>
    private int _received;

    /// <summary>
    /// gRPC libraries send a ping after an answer, to measure the bandwidth. Kestrel would wake two threads for it. It
    /// still gets all pings beyond one for each bypassed call, so its limits and its timers apply to them. Only
    /// connections with direct bodies get all lone pings answered here, because each heartbeat causes one.
    /// </summary>
    private bool _mayAnswerPing;
    private bool _isInHeaderBlock;
    private bool _hasSettings;
    private bool _isOff;

    private ReadOnlySequence<byte> _shown;
    private bool _isExamined = true;

    /// <summary>Frames wait for the next turn. Nothing more is read until they are sorted.</summary>
    private bool _isPaused;
    private int _steps;

    public HeldStreams Streams => output.Streams;

    public DirectBodies Bodies => output.Bodies;

    /// <summary>
    /// Kestrel has received a call of a kind that could bypass it. True if this class wants to <see cref="Learn"/> from
    /// it. May be called on any thread.
    /// </summary>
    public bool Notice(int stream, StringValues userAgent)
    {
        if (_blocks.IsTableCostly && !_isOff && CanDropTable.Any(userAgent.ToString().Contains))
        {
            output.ForbidHeaderTable();
        }

        return _blocks.Of(stream) is not null;
    }

    /// <summary>
    /// From now on, calls with the same header block as this stream go to <paramref name="method"/>. May be called on
    /// any thread.
    /// </summary>
    public void Learn(int stream, IBypassMethod method) => _blocks.Of(stream)?.Method = method;

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return (!_isExamined || (_isPaused ? SortNext() : input.TryRead(out result) && Take(ref result)))
            && Show(ref result);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        ReadResult result = default;
        while (_isExamined)
        {
            if (_isPaused)
            {
                // Kestrel makes streams faster than their calls can run. The thread pool takes its work in order, so
                // these calls have begun when this continues.
                await Task.Yield();
                if (SortNext())
                {
                    break;
                }

                continue;
            }

            result = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (Take(ref result))
            {
                break;
            }
        }

        Show(ref result);
        return result;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _isExamined = _shown.Slice(examined).IsEmpty;
        _passed.Remove((int)_shown.Slice(0, consumed).Length);
        _shown = default;
    }

    public override void CancelPendingRead() => input.CancelPendingRead();

    public override void Complete(Exception? exception = null)
    {
        // The owner of the connection completes the transport. Otherwise the next frame of the client would close the
        // socket, and the calls that were taken would lose their answers.
    }

    private bool Show(ref ReadResult result)
    {
        _shown = new(_passed.Memory);
        result = new(_shown, result.IsCanceled, result.IsCompleted);
        return true;
    }

    /// <summary>Sorts the frames that have arrived. True if there is something new for Kestrel.</summary>
    private bool Take(ref ReadResult result)
    {
        foreach (var segment in result.Buffer)
        {
            _unsorted.Add(segment.Span);
        }

        input.AdvanceTo(result.Buffer.End);
        Streams.Expire();
        var hasPassed = SortNext();
        if (_isPaused)
        {
            // The next read from the client reports the end again.
            result = new(default, result.IsCanceled, isCompleted: false);
        }
        else if (result.IsCompleted)
        {
            _passed.Add(_unsorted.Span);
            _unsorted.Clear();
        }

        return hasPassed || result.IsCanceled || result.IsCompleted;
    }

    /// <summary>Sorts frames until the turn is over. True if Kestrel gets some of them.</summary>
    private bool SortNext()
    {
        if (_isPaused)
        {
            (_isPaused, _steps) = (false, 0);
            Streams.BeginTurn();
        }

        var before = _passed.Length;
        _now = time.GetTimestamp();
        using (CallBatch.Begin())
        {
            _unsorted.Remove(Sort(_unsorted.Span));
        }

        output.EndBatch();
        return _passed.Length > before;
    }

    /// <summary>Returns the number of bytes that were used. The rest must wait.</summary>
    private int Sort(ReadOnlySpan<byte> bytes)
    {
        var rest = bytes;
        while (true)
        {
            if (Streams.IsRefused)
            {
                output.Abort("The streams of the clients take too much memory.");
                return bytes.Length;
            }

            if (Streams.IsTurnOver || _steps >= StepsPerTurn)
            {
                _isPaused = true;
                break;
            }

            var skipped = (int)Math.Min(_skip, rest.Length);
            _passed.Add(rest[..skipped]);
            _skip -= skipped;
            rest = rest[skipped..];
            if (rest.Length < Frame.HeaderBytes)
            {
                break;
            }

            var frame = Frame.Read(rest);
            if (frame.Length > Frame.LengthMax)
            {
                // Kestrel ends the connection when it sees this header.
                _skip = long.MaxValue;
                continue;
            }

            if (rest.Length < frame.Size)
            {
                break;
            }

            var isKept = Keeps(frame, rest[Frame.HeaderBytes..frame.Size]);
            _steps += StepsOf(frame, isKept);
            if (!isKept)
            {
                _passed.Add(rest[..frame.Size]);
                Streams.Received(frame);
            }

            rest = rest[frame.Size..];
        }

        return bytes.Length - rest.Length;
    }

    /// <summary>
    /// The frames of bypassed calls count least, so that hundreds of them can share a batch. Settings count most,
    /// because Kestrel applies a new window to each open stream.
    /// </summary>
    private static int StepsOf(Frame frame, bool isKept) =>
        frame.Type switch
        {
            FrameType.Headers or FrameType.Data when isKept => 1,
            FrameType.Settings => 128,
            _ => 8,
        };

    /// <summary>False if Kestrel gets the frame.</summary>
    private bool Keeps(Frame frame, ReadOnlySpan<byte> payload)
    {
        if (_isInHeaderBlock)
        {
            _isInHeaderBlock = frame.Type != FrameType.Continuation || !frame.Flags.HasFlag(FrameOptions.EndHeaders);
            return false;
        }

        switch (frame)
        {
            case { Type: FrameType.Headers }:
                return KeepsHeaders(frame, payload);
            case { Type: FrameType.Settings, Stream: 0 } when !frame.Flags.HasFlag(FrameOptions.EndStream):
                ReadSettings(payload);
                return false;
            case { Type: FrameType.WindowUpdate, Stream: 0, Length: sizeof(int) } when Frame.ReadNumber(payload) > 0:
                if (output.GrowWindow(Frame.ReadNumber(payload)) is > 0 and var left)
                {
                    Frame.Write(_passed, FrameType.WindowUpdate, 0, left);
                }

                return true;
            case { Type: FrameType.Ping, Stream: 0, Flags: FrameOptions.None, Length: PingBytes }
                when _mayAnswerPing || (Bodies.Count > 0 && _passed.IsEmpty):
                _mayAnswerPing = false;
                return output.TryAnswerPing(payload);
            case { Stream: 0 }:
                return false;
        }

        if (FindBegun(frame.Stream) is >= 0 and var begun)
        {
            if (frame.Type == FrameType.Data ? KeepsData(begun, frame, payload) : KeepsIncrement(begun, frame, payload))
            {
                return true;
            }

            PassBegun();
            return false;
        }

        switch (frame)
        {
            case { Type: FrameType.Data, Flags: FrameOptions.None } when Bodies.TryHandleInline(frame.Stream, payload):
                ReturnWindow(frame.Length);
                return true;
            case { Type: FrameType.Reset, Length: sizeof(int) }:
                output.Cancel(frame.Stream);
                break;
            case { Type: FrameType.WindowUpdate, Length: sizeof(int) }:
                // Kestrel answers an increment of zero with an error.
                if (Frame.ReadNumber(payload) is > 0 and var increment && output.TryGrowWindow(frame.Stream, increment))
                {
                    return true;
                }

                break;
            default:
                return false;
        }

        // Kestrel ignores these frames for a stream before its newest one. For a later stream they would be an error.
        return IsUnknownToKestrel(frame.Stream);
    }

    private bool IsUnknownToKestrel(int stream) => stream > _lastPassedStream && stream <= _lastStream;

    private bool KeepsHeaders(Frame frame, ReadOnlySpan<byte> block)
    {
        // Netty sends a priority with each block. Kestrel ignores it, unless the stream depends on itself.
        if (
            (frame.Flags & (FrameOptions.Priority | FrameOptions.Padded)) == FrameOptions.Priority
            && block.Length >= PriorityBytes
            && Frame.ReadNumber(block) != frame.Stream
        )
        {
            frame = frame with { Flags = frame.Flags & ~FrameOptions.Priority };
            block = block[PriorityBytes..];
        }

        var isNew = frame.Stream > _lastStream && frame.Stream % 2 == 1;
        var known = isNew && frame.Flags == FrameOptions.EndHeaders ? _blocks.Find(block) : null;
        if (
            known?.Method is { } method
            && !_isOff
            && _begun.Count < BegunMax
            && _begunBytes + block.Length <= BegunBytesMax
            && (method.NeedsOpenStream || time.GetElapsedTime(_passedAt, _now) < IdleMax)
        )
        {
            _lastStream = frame.Stream;
            _begun.Add(new(frame.Stream, known.Keep(block), method));
            _begunBytes += block.Length;
            return true;
        }

        PassBegun();
        if (IsUnknownToKestrel(frame.Stream))
        {
            output.Abort("The client has used the number of a stream twice.");
            return true;
        }

        _lastStream = Math.Max(_lastStream, frame.Stream);
        (_lastPassedStream, _passedAt) = (Math.Max(_lastPassedStream, frame.Stream), _now);
        _isInHeaderBlock = !frame.Flags.HasFlag(FrameOptions.EndHeaders);
        _blocks.Passed(frame, block, known, isNew);
        return false;
    }

    /// <summary>gRPC's library for C, Python and other languages increases the window before its message.</summary>
    private bool KeepsIncrement(int index, Frame frame, ReadOnlySpan<byte> payload)
    {
        if (
            frame is not { Type: FrameType.WindowUpdate, Length: sizeof(int) }
            || Frame.ReadNumber(payload) is not (> 0 and var increment)
            || _begun[index].Increment > 0
        )
        {
            return false;
        }

        _begun[index] = _begun[index] with { Increment = increment };
        return true;
    }

    /// <summary>
    /// Some clients end the stream with the frame that has the message. Others send an empty frame after it.
    /// </summary>
    private bool KeepsData(int index, Frame frame, ReadOnlySpan<byte> payload)
    {
        var call = _begun[index];
        var data = call.Data ?? payload;
        if ((call.Data is not null && !payload.IsEmpty) || !GrpcFrames.TryReadMessage(data, out var message))
        {
            return false;
        }

        if (frame.Flags == FrameOptions.None && call.Data is null && _begunBytes + data.Length <= BegunBytesMax)
        {
            _begun[index] = call with { Data = data.ToArray() };
            _begunBytes += data.Length;
            return true;
        }

        if (frame.Flags != FrameOptions.EndStream || !call.Method.TryBegin(message, output, call.Stream))
        {
            return false;
        }

        _begun.RemoveAt(index);
        _begunBytes -= call.Block.Length + (call.Data?.Length ?? 0);
        _blocks.Bypassed();
        _mayAnswerPing = true;
        if (call.Increment > 0)
        {
            output.TryGrowWindow(call.Stream, call.Increment);
        }

        ReturnWindow(data.Length);
        return true;
    }

    /// <summary>Kestrel does not see these bytes, so it does not return them to the connection's window.</summary>
    private void ReturnWindow(int bytes)
    {
        _received += bytes;
        if (_received >= Frame.LengthMax)
        {
            output.AllowMore(_received);
            _received = 0;
        }
    }

    /// <summary>
    /// Gives all begun calls to Kestrel, because it takes new streams only in the order of their numbers.
    /// </summary>
    private void PassBegun()
    {
        foreach (var call in _begun)
        {
            Frame.Write(_passed, FrameType.Headers, FrameOptions.EndHeaders, call.Stream, call.Block);
            Streams.Received(new(call.Block.Length, FrameType.Headers, FrameOptions.EndHeaders, call.Stream));
            if (call.Increment > 0)
            {
                Frame.Write(_passed, FrameType.WindowUpdate, call.Stream, call.Increment);
            }

            if (call.Data is not null)
            {
                Frame.Write(_passed, FrameType.Data, FrameOptions.None, call.Stream, call.Data);
                Streams.Received(new(call.Data.Length, FrameType.Data, FrameOptions.None, call.Stream));
            }

            (_lastPassedStream, _passedAt) = (call.Stream, _now);
        }

        _begun.Clear();
        _begunBytes = 0;
    }

    private void ReadSettings(ReadOnlySpan<byte> settings)
    {
        int? streamWindow = null;
        for (; settings.Length >= SettingBytes; settings = settings[SettingBytes..])
        {
            switch (BinaryPrimitives.ReadUInt16BigEndian(settings))
            {
                case InitialWindowSize:
                    streamWindow = Frame.ReadNumber(settings[sizeof(ushort)..]);
                    break;
                case HeaderTableSize:
                    // The next answer may have to confirm the new size, and only Kestrel knows the old one.
                    _isOff |= _hasSettings;
                    break;
            }
        }

        output.ApplySettings(streamWindow);
        _hasSettings = true;
    }

    private int FindBegun(int stream)
    {
        var index = _begun.Count - 1;
        while (index >= 0 && _begun[index].Stream != stream)
        {
            index--;
        }

        return index;
    }

    private readonly record struct BegunCall(
        int Stream,
        byte[] Block,
        IBypassMethod Method,
        byte[]? Data = null,
        int Increment = 0
    );
}
