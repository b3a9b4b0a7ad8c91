using Concord.Admission;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Transport.Calls;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Calls;

/// <summary>
/// What the transport charges for one request: the request itself, an incomplete message from its client, the unread
/// part of its response, and its watches. Connections of Redis clients count as requests.
/// </summary>
/// <param name="isWithin">The client is a part of this process, such as the JSON gateway.</param>
public sealed class RequestMemory(MemoryBudget memory, string address, bool isWithin = false) : IDisposable
{
    /// <summary>JSON is in memory as bytes, as elements and as the text or message that is made of it.</summary>
    public const int CopiesOfJson = 3;

    /// <summary>
    /// If a form fails, its content goes back to the user in a page. There each special character becomes several
    /// characters. The page is in memory as text and as bytes.
    /// </summary>
    public const int CopiesOfForm = 16;

    /// <summary>A client within the process has an answer as bytes, as a message and as text.</summary>
    private const int CopiesWithin = 3;

    private readonly Lock _lock = new();
    private long _headers;
    private long _request;
    private long _answer;
    private long _reserved;
    private long _watches;
    private long _unread;
    private long _taken;
    private ReadOnlyMemory<byte> _shared;
    private bool _isOver;

    /// <summary>Over HTTP/2, the bytes of the body count with the stream until the call reads them.</summary>
    private HeldStreams? _streams;
    private int _stream;

    private CountedPipe? _pipe;

    /// <summary>Within the process, those bytes count with the call.</summary>
    private ReadAhead? _ahead;
    private long _unreadBytes;
    private FairScheduler? _parsing;

    /// <summary>The address of the client.</summary>
    public string Address => address;

    /// <summary>Zero if another budget has the memory of the request itself.</summary>
    public long BaseBytes { get; init; } = MemoryBudget.BytesPerCall;

    /// <inheritdoc cref="CountedPipe.IsWaitingForMessage"/>
    internal bool IsWaitingForMessage => _pipe is { IsWaitingForMessage: true };

    /// <summary>The body of a request from within the process did not fit.</summary>
    internal bool HasLostBody => _ahead is { HasNoRoom: true };

    /// <summary>The lists from which the response is made. Features get only this account.</summary>
    public MemoryAccount Retained { get; } = memory.Open(address);

    /// <param name="headerBytes">The size of the headers that the client has sent.</param>
    public bool TryBegin(long headerBytes)
    {
        _headers = headerBytes > LeanCall.SmallBytes ? headerBytes : 0;
        return TrySet(ref _request, 0);
    }

    /// <summary>A read may still be running at this time. That read reserves no more memory.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            DropShared();
            if (_taken > 0)
            {
                memory.Give(address, _taken);
            }

            (_taken, _isOver) = (0, true);
        }

        Retained.Dispose();
        _pipe?.End();
    }

    /// <summary>From now on the body is counted while it is read.</summary>
    /// <param name="parsing">Schedules long or compressed messages.</param>
    /// <returns>If it is not null, dispose of it before the call ends.</returns>
    public IAsyncDisposable? Count(HttpContext http, bool isGrpc, FairScheduler? parsing = null)
    {
        _parsing = parsing;
        _streams = http.Features.Get<Bypass>()?.Streams;
        _stream = http.Features.Get<IHttp2StreamIdFeature>()?.StreamId ?? 0;
        var isSingle =
            http.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.Type
            is MethodType.Unary
                or MethodType.ServerStreaming;
        if (isGrpc && isWithin)
        {
            _ahead = new(http, this);
            http.Request.Body = _ahead.Reader.AsStream();
            http.Features.Set<IRequestBodyPipeFeature>(
                _pipe = new(_ahead.Reader, address, HoldBuffered, isSingle, parsing)
            );
        }
        else if (isGrpc)
        {
            http.Features.Set<IRequestBodyPipeFeature>(
                _pipe = new(http.Request.BodyReader, address, HoldBuffered, isSingle, parsing)
            );
        }
        else if (http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true)
        {
            http.Request.Body = new CountedStream(
                http.Request.Body,
                this,
                http.Request.HasFormContentType ? CopiesOfForm : CopiesOfJson,
                http.Abort
            );
        }

        return _ahead;
    }

    /// <summary>Sets how many bytes from the client are still in memory. False if there is no room for them.</summary>
    public bool TryHold(long messageBytes) =>
        TrySet(ref _request, messageBytes > LeanCall.SmallBytes ? messageBytes : 0);

    /// <summary>
    /// Call this before a text is parsed. A few kilobytes of small objects take milliseconds.
    /// The caller holds no permit, because the parser may wait for its client afterwards.
    /// </summary>
    /// <param name="countedBytes">The bytes that count for the text with its objects.</param>
    public async ValueTask WaitToParseAsync(long countedBytes, CancellationToken cancellation)
    {
        if (countedBytes > LeanCall.SmallBytes && _parsing is { } parsing)
        {
            await parsing.YieldAsync(address, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The same for a request that has left the pipe. The requests behind it go on counting.</summary>
    public bool TryHoldParsed(long requestBytes) => TryHold(requestBytes + (_pipe?.LeftBytes ?? 0));

    /// <summary>Sets how many bytes of an answer wait for the client. False if there is no room for them.</summary>
    /// <param name="begunBytes">The part of them that <see cref="TryGrowAnswer"/> has counted.</param>
    public bool TryHoldAnswer(long bytes, long begunBytes = 0) =>
        TrySet(ref _answer, Math.Max(_reserved, AnswerBytes(bytes)), AnswerBytes(begunBytes));

    /// <summary>The same for the beginning of an answer. It keeps what was counted for the whole answer.</summary>
    public bool TryGrowAnswer(long bytes) => AnswerBytes(bytes) <= Volatile.Read(ref _answer) || TryHoldAnswer(bytes);

    /// <summary>
    /// Counts a message that other calls may write too, until <see cref="DropShared"/>. False if there is no room for
    /// it. A client within the process makes its own copies.
    /// </summary>
    public bool TryHoldShared(ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            DropShared();
            if (isWithin || _isOver)
            {
                return TryHoldAnswer(message.Length);
            }

            var hasRoom = TryHoldAnswer(0) && memory.TryShare(address, message);
            _shared = hasRoom ? message : default;
            return hasRoom;
        }
    }

    public void DropShared()
    {
        lock (_lock)
        {
            if (!_shared.IsEmpty)
            {
                memory.Unshare(address, _shared);
                _shared = default;
            }
        }
    }

    /// <summary>
    /// Sets the size of a message that is written in parts. Set 0 after the message. A client within the process
    /// collects the parts, so there must be room for all of them. False if there is none.
    /// </summary>
    public bool TryAnnounceAnswer(long bytes)
    {
        _reserved = bytes == 0 ? 0 : Math.Max(_reserved, isWithin ? CopiesWithin * bytes : 0);
        return TryHoldAnswer(0);
    }

    /// <summary>
    /// Reserves memory for the whole answer, so that the call can still be refused with an error. False if there is no
    /// room for three times as much, because the other open calls need some too.
    /// </summary>
    public bool TryReserveAnswer(long bytes)
    {
        if (!TrySet(ref _answer, 3 * bytes))
        {
            return false;
        }

        _reserved = bytes;
        return TryHoldAnswer(0);
    }

    /// <summary>Sets the size of the list from which an answer is written. False if there is no room for it.</summary>
    public bool TryHoldList(long bytes) => (Volatile.Read(ref _taken) > 0 || TryHold(0)) && Retained.TryResize(bytes);

    /// <summary>
    /// The same for a list that the caller drops if there is no room. The list then stops counting at once.
    /// The client's next call may need that room before this call has ended.
    /// </summary>
    public bool TryGrowList(long bytes)
    {
        if (TryHoldList(bytes))
        {
            return true;
        }

        TryHoldList(0);
        return false;
    }

    /// <summary>Sets how many watches the call has. False if there is no room for so many.</summary>
    /// <param name="rangeBytes">The maximum size of the keys that name the range of a watch.</param>
    public bool TryHoldWatches(int count, int rangeBytes) =>
        TrySet(ref _watches, count * Math.Max(ResourceLimits.WatchBytes, rangeBytes));

    /// <summary>The call has read so many bytes of its body, so they no longer count with its stream.</summary>
    public void Read(long bytes)
    {
        _streams?.Read(_stream, bytes);
        if (_ahead is not null)
        {
            TryAddUnread(-bytes);
        }
    }

    /// <summary>Counts bytes of the body that wait for the call. False if there is no room for them.</summary>
    public bool TryAddUnread(long bytes)
    {
        lock (_lock)
        {
            var sum = _unreadBytes + bytes;
            var hasRoom = TrySet(ref _unread, sum > LeanCall.SmallBytes ? sum : 0);
            _unreadBytes = hasRoom ? sum : _unreadBytes;
            return hasRoom;
        }
    }

    private void HoldBuffered(long bytes, long newBytes)
    {
        Read(newBytes);
        if (HasLostBody || !TryHold(bytes))
        {
            throw GrpcCharges.Refusal();
        }
    }

    private long AnswerBytes(long bytes) => bytes > LeanCall.SmallBytes ? (isWithin ? CopiesWithin * bytes : bytes) : 0;

    private bool TrySet(ref long part, long wanted, long begunBytes = 0)
    {
        if (wanted == Volatile.Read(ref part) && Volatile.Read(ref _taken) >= BaseBytes)
        {
            return true;
        }

        lock (_lock)
        {
            if (_isOver)
            {
                return true;
            }

            var parts = _headers + _unread + _request + _answer + _watches;
            var bytes = BaseBytes + parts - part + wanted;

            if (bytes > _taken && !memory.TryTake(address, bytes - _taken, begunBytes))
            {
                return false;
            }

            if (bytes < _taken)
            {
                memory.Give(address, _taken - bytes);
            }

            Volatile.Write(ref part, wanted);
            Volatile.Write(ref _taken, bytes);
            return true;
        }
    }
}
