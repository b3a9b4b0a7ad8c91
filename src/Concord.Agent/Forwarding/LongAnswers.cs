using System.Buffers.Binary;
using System.Threading.RateLimiting;
using Concord.Admission;
using Concord.Client;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Lets the agent receive only a few long messages of the servers at the same time. Most messages count for a call only
/// when they are complete, and all processes of a host may ask for their views at once. Thread-safe.
/// </summary>
/// <param name="callBytesMax">The memory that the open calls of all processes may take.</param>
internal sealed class LongAnswers(AdmissionControl admission, long callBytesMax, TimeProvider time) : IDisposable
{
    internal const int PlacesMin = 4;

    /// <summary>
    /// More memory gives more places. A message keeps its place for several round trips, so with few places and a
    /// distant server, the reads of a burst would miss their deadline.
    /// </summary>
    internal const long BytesPerPlace = 32 << 20;

    /// <summary>The first window of a stream. A shorter message arrives even if nobody reads it.</summary>
    internal const int ShortBytes = 64 << 10;

    /// <summary>The objects of such a message take less than the share of a call.</summary>
    internal const int TinyBytes = 1 << 10;

    /// <summary>
    /// .NET would let a window grow to 16 MiB, which the servers fill when a process stops reading. With this size, a
    /// stream still gets 2.5 MiB a second at a round trip of 100 ms.
    /// </summary>
    internal const int WindowBytesMax = 256 << 10;

    /// <summary>A longer message takes several places, because parsing multiplies its size.</summary>
    internal const int MessageBytesPerPlace = 1 << 20;

    /// <summary>
    /// An answer may have one object for so many bytes of the longest message. They take a third of the memory then.
    /// No call has room for a view with more.
    /// </summary>
    private const int MessageBytesPerObject = 8;

    private const string TooLong = "The answer is too long for the agent. Ask for less, or give the agent more memory.";

    /// <summary>A server that freezes within a message must not delay the messages of the other servers.</summary>
    internal static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(2);

    private static readonly AsyncLocal<(string? Connection, Action<long>? Count)> Owner = new();

    /// <summary>Only one message waits for the places themselves. Connections take turns before that.</summary>
    private readonly FairScheduler _next = admission.Scheduler(WorkClass.AgentReceive);

    private readonly int _placeCount = PlacesOf(callBytesMax);

    /// <summary>A longer message would take a large part of the memory before any call can count it.</summary>
    private readonly long _messageBytesMax = Math.Max(PlacesMin * BytesPerPlace, callBytesMax) / 8;

    private readonly ConcurrencyLimiter _places = new(
        new() { PermitLimit = PlacesOf(callBytesMax), QueueLimit = int.MaxValue }
    );

    /// <summary>For short messages of streams. They need not wait for the network, as long ones do.</summary>
    internal FairScheduler Parsing { get; } = admission.Scheduler(WorkClass.AgentParse(callBytesMax));

    private static string Connection => Owner.Value.Connection ?? CallBudget.Current?.Connection ?? "";

    /// <summary>Says how the waiting messages of the running code count, if it belongs to no single call.</summary>
    /// <param name="connection">They use the turns of this connection.</param>
    public static void CountUnreadWith(string? connection, Action<long> count) => Owner.Value = (connection, count);

    /// <summary>The agent itself has refused the message. The gRPC library passes on only the status.</summary>
    public static bool IsTooLong(ConcordException error) =>
        error.InnerException is RpcException { Status.Detail: TooLong };

    /// <summary>.NET has only this setting for the whole process, and reads it before the first connection.</summary>
    public static void LimitWindows() =>
        Environment.SetEnvironmentVariable(
            "DOTNET_SYSTEM_NET_HTTP_SOCKETSHTTPHANDLER_FLOWCONTROL_MAXSTREAMWINDOWSIZE",
            $"{WindowBytesMax}"
        );

    /// <summary>The largest window that a stream can have. It may double whenever an eighth of it was read.</summary>
    public static long WindowAfter(long readBytes) => Math.Min(WindowBytesMax, ShortBytes + (8 * readBytes));

    /// <summary>
    /// One change can reach a thousand streams, and a turn for each takes seconds. A process that has no answer yet
    /// cannot start, so its first message does not wait for them. A very long one does, because it would otherwise
    /// delay each of the short ones.
    /// </summary>
    public static bool IsUrgent(bool isFirst, long bytes) => isFirst && bytes <= MessageBytesPerPlace;

    public HttpMessageHandler Wrap(HttpMessageHandler inner) => new Handler(this, inner);

    /// <param name="inner">The messages of one call, each with the prefix of gRPC.</param>
    internal Stream Wrap(Stream inner, MethodDescriptor? method = null) => new Body(this, inner, method);

    /// <summary>A very long saved answer is parsed in the same places, because its objects take as much.</summary>
    /// <returns>Gives the places back. Null if the answer needs none.</returns>
    public async Task<IDisposable?> EnterSavedAsync(long bytes, CancellationToken cancellation) =>
        bytes > MessageBytesPerPlace
            ? await TakePlacesAsync("saved answers", bytes, isUrgent: false, cancellation)
            : null;

    public void Dispose() => _places.Dispose();

    private static int PlacesOf(long bytes) => (int)Math.Clamp(bytes / BytesPerPlace, PlacesMin, int.MaxValue);

    private static void CountUnread(long bytes)
    {
        if (Owner.Value.Count is { } count)
        {
            count(bytes);
        }
        else if (CallBudget.Current is { } call && !call.TryHoldUnread(bytes))
        {
            call.Reset();
        }
    }

    private async ValueTask<Place> EnterAsync(
        long messageBytes,
        long windowBytes,
        bool isUrgent,
        CancellationToken cancellation
    )
    {
        if (messageBytes > _messageBytesMax)
        {
            throw Refusal();
        }

        var entering = TakePlacesAsync(Connection, messageBytes, isUrgent, cancellation);
        if (!entering.IsCompleted)
        {
            // The beginning of the message arrives meanwhile, and thousands of calls may wait.
            CountUnread(windowBytes);
            await ((Task)entering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Otherwise a thread would serve all waiting messages before any other work.
            await Task.Yield();
            CountUnread(0);
        }

        var taken = await entering;
        if (
            CallBudget.Current is { PassesMessages: true } call
            && !call.TryHoldAnswer(CountedAnswers.Copies * messageBytes)
        )
        {
            // The call would end anyway, after the work of receiving and parsing the message.
            taken.Dispose();
            throw Refusal();
        }

        return new(taken, time);
    }

    private async Task<RateLimitLease> TakePlacesAsync(
        string group,
        long bytes,
        bool isUrgent,
        CancellationToken cancellation
    )
    {
        var count = (int)Math.Min(_placeCount, 1 + (bytes / MessageBytesPerPlace));
        using var permit = await _next.AcquireAsync(group, isUrgent, cancellation);
        return await _places.AcquireAsync(count, cancellation);
    }

    /// <summary>
    /// One change can reach thousands of streams. Without turns, they would all parse it before the first one without
    /// room has ended. A message waits before it is read. Afterwards it would need a buffer of its own, and the servers
    /// would fill the window again.
    /// </summary>
    private async Task TakeTurnToParseAsync(bool isUrgent, CancellationToken cancellation)
    {
        (await Parsing.AcquireAsync(Connection, isUrgent, cancellation)).Dispose();
        CountUnread(0);
    }

    /// <summary>With this status, the client does not move its streams to another server.</summary>
    private static RpcException Refusal() => new(new Status(StatusCode.FailedPrecondition, TooLong));

    private sealed class Place : IDisposable
    {
        private readonly ITimer _timeLimit;
        private RateLimitLease? _taken;

        public Place(RateLimitLease taken, TimeProvider time)
        {
            _taken = taken;
            _timeLimit = time.CreateTimer(_ => Leave(), null, TurnMax, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            _timeLimit.Dispose();
            Leave();
        }

        private void Leave() => Interlocked.Exchange(ref _taken, null)?.Dispose();
    }

    private sealed class Handler(LongAnswers all, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var response = await base.SendAsync(request, cancellationToken);
            var body = await response.Content.ReadAsStreamAsync(CancellationToken.None);
            var content = new StreamContent(all.Wrap(body, ServerCalls.MethodOf(request.RequestUri!.AbsolutePath)));
            foreach (var (name, values) in response.Content.Headers.NonValidated)
            {
                content.Headers.TryAddWithoutValidation(name, values);
            }

            response.Content = content;
            return response;
        }
    }

    private sealed class Body(LongAnswers all, Stream inner, MethodDescriptor? method) : Stream
    {
        /// <summary>A flag, and the length of the message.</summary>
        private readonly byte[] _prefix = new byte[1 + sizeof(uint)];
        private readonly Lock _ending = new();
        private bool _hasEnded;
        private int _prefixRead;
        private long _left;
        private long _earlierBytes;
        private Place? _place;

        /// <summary>The length of the present message if it is parsed in a turn, otherwise 0.</summary>
        private long _turnBytes;
        private bool _hasLostTurn;
        private bool _isUrgent;

        /// <summary>
        /// Set for a very long message, whose objects can take fifteen times its size. Null for a forwarded stream,
        /// because the servers limit its settings, and its next read may wait for the process.
        /// </summary>
        private ObjectCount? _objects;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            if (_left == 0 && _objects is not null)
            {
                // The message has kept its places while it was parsed.
                _objects = null;
                _place?.Dispose();
            }

            var most = _left > 0 ? _left : _prefix.Length - _prefixRead;
            var reading = inner.ReadAsync(buffer[..(int)Math.Min(buffer.Length, most)], cancellationToken);
            if (_left > 0 && _turnBytes > 0 && !reading.IsCompleted)
            {
                // The rest is still on its way, so the message waits in its buffer, beside the window.
                _hasLostTurn = true;
                CountUnread(_turnBytes + ShortBytes);
            }

            int read;
            try
            {
                read = await reading;
            }
            catch (IOException error) when (cancellationToken.IsCancellationRequested)
            {
                // The agent has ended the call itself. The client would blame the server, and move on to another one.
                throw new OperationCanceledException("The call has ended.", error, cancellationToken);
            }

            if (_left > 0)
            {
                if (_objects?.Add(buffer.Span[..read]) > all._messageBytesMax / MessageBytesPerObject)
                {
                    throw Refusal();
                }

                if ((_left -= read) == 0 && _objects is null)
                {
                    _place?.Dispose();
                }

                if (_left == 0 && _hasLostTurn)
                {
                    await all.TakeTurnToParseAsync(_isUrgent, cancellationToken);
                }

                return read;
            }

            buffer[..read].CopyTo(_prefix.AsMemory(_prefixRead));
            if ((_prefixRead += read) == _prefix.Length)
            {
                // The gRPC library takes the memory for a message as soon as it has the prefix.
                (_prefixRead, _left) = (0, BinaryPrimitives.ReadUInt32BigEndian(_prefix.AsSpan(1)));
                _isUrgent = IsUrgent(isFirst: _earlierBytes == 0, _left);
                if (_left > ShortBytes)
                {
                    Hold(await all.EnterAsync(_left, WindowAfter(_earlierBytes), _isUrgent, cancellationToken));
                }

                var needsTurn = _left is > TinyBytes and <= ShortBytes && method is { IsServerStreaming: true };
                (_turnBytes, _hasLostTurn) = (needsTurn ? _left : 0, false);
                if (needsTurn)
                {
                    CountUnread(_left);
                    await all.TakeTurnToParseAsync(_isUrgent, cancellationToken);
                }

                _earlierBytes += _left;
                if (_left > MessageBytesPerPlace && method is { IsClientStreaming: false })
                {
                    _objects = new(method.OutputType);
                }
            }

            return read;
        }

        public override Task<int> ReadAsync(
            byte[] buffer,
            int offset,
            int count,
            CancellationToken cancellationToken
        ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Flush() { }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                lock (_ending)
                {
                    _hasEnded = true;
                }

                _place?.Dispose();
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        /// <summary>A stream can end while it gets its place. Only the time limit would free that place.</summary>
        private void Hold(Place place)
        {
            lock (_ending)
            {
                if (!_hasEnded)
                {
                    _place = place;
                    return;
                }
            }

            place.Dispose();
        }
    }
}
