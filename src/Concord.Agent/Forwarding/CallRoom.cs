using System.Buffers;
using System.IO.Pipelines;
using Concord.Agent.Cache;
using Concord.Checks;
using Concord.Limits.Streams;
using Concord.Protocol.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Limits the memory of open calls, with their requests, answers and views. Otherwise a process that never closes its
/// watches would end the agent, and all instances of the host would become critical. A connection can use at most as
/// much as it leaves for the others. Thread-safe.
/// </summary>
internal sealed class CallRoom(long bytesMax)
{
    /// <summary>The stream from the process, and the stream to the servers.</summary>
    internal const int CallBytes = 32 << 10;

    /// <summary>The memory of a connection. Kestrel keeps an ended stream for the next call.</summary>
    internal const int ConnectionBytes = 32 << 10;

    /// <summary>The part of <see cref="CallBytes"/> that is for a short request and a small view.</summary>
    internal const int IncludedBytes = 8 << 10;

    /// <summary>A request is collected, parsed into strings, and encoded several times.</summary>
    internal const int RequestCopies = 8;

    /// <summary>
    /// The single reads and edits of one connection that may be at the servers. A server works on the calls of the
    /// agent in their order, so those of other processes wait behind them.
    /// </summary>
    internal const int ReadsMax = 16;

    /// <summary>A process that has left an answer unread for this time gives way to others that have no room.</summary>
    internal static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The agent waits this long after a refusal before it ends calls. If the agent itself was paused, all its writes
    /// look old, and a process that reads needs a moment to finish them.
    /// </summary>
    internal static readonly TimeSpan LastChance = TimeSpan.FromSeconds(1);

    private static readonly ErrorDetail Refusal = new()
    {
        Code = "too_many_requests",
        Message = "The agent has no memory for further calls of this process.",
        Remedy = "Close the watches that are no longer needed, or give the agent more memory.",
    };

    private static readonly AsyncLocal<Call> Running = new();

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Share> _ofConnection = [];
    private long _used;
    private long _connectionBytes;

    /// <summary>A search visits all calls, and thousands may be refused at once. So only one runs.</summary>
    private Task _search = Task.CompletedTask;

    /// <summary>Reads wait when the answers of a connection take this much, so other calls keep room.</summary>
    private long AnswerBytesMax => bytesMax / 4;

    /// <summary>The places for long steps. One processor stays free for short calls.</summary>
    internal FairPlaces Turns { get; init; } = new(Math.Max(1, Environment.ProcessorCount - 1));

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the number of processes whose calls were ended because they do not read.</summary>
    internal Action<int>? ReportStalled { get; init; }

    /// <summary>The call that has started the running code. It may have ended.</summary>
    public static Call? Current => Running.Value;

    /// <summary>
    /// The streams that a connection may have. A client waits silently when it reaches the number, so it is above the
    /// calls that a connection has room for.
    /// </summary>
    public static int StreamsMax(long bytesMax) => (int)Math.Clamp(bytesMax / CallBytes, 1_000, 1_000_000);

    public static Call Of(ServerCallContext context) => context.GetHttpContext().Features.GetRequiredFeature<Call>();

    public static RpcException NoRoom() => ErrorOf(Refusal);

    public static RpcException NoTurn() =>
        ErrorOf(
            new()
            {
                Code = Refusal.Code,
                Message = "The call has waited too long for the earlier calls of this process. It has changed nothing.",
                Remedy = "Send fewer calls at once.",
            }
        );

    /// <summary>
    /// Takes the memory of a connection from the room. A full room and all connections together would keep the heap so
    /// full that the agent hardly works. The number of connections has its own limit, so none is refused here.
    /// </summary>
    public ConnectionDelegate CountConnection(ConnectionDelegate next) =>
        async connection =>
        {
            Count(ConnectionBytes);
            try
            {
                await next(connection);
            }
            finally
            {
                Count(-ConnectionBytes);
            }

            void Count(long bytes)
            {
                lock (_lock)
                {
                    _connectionBytes += bytes;
                }
            }
        };

    public async Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        var call = new Call(this, http);
        if (!call.TryHoldRequest(0))
        {
            await ServerCalls.AnswerAsync(http.Response, StatusCode.ResourceExhausted, Refusal);
            return;
        }

        try
        {
            call.Begin();
            http.Features.Set<IRequestBodyPipeFeature>(call);
            http.Features.Set(call);
            Running.Value = call;
            await next(http);
            if (
                call.HasAnswer
                || http.Response.BodyWriter
                    is { CanGetUnflushedBytes: true, UnflushedBytes: > StreamRoom.UsualTextBytes }
            )
            {
                await call.WaitForProcessAsync(WaitForReaderAsync(http.Response), call.AnswerBytes);
            }
        }
        finally
        {
            call.End();
        }
    }

    /// <summary>
    /// Ends all calls of the connections that use the most memory, until these make up a quarter of what all use.
    /// Returns the number of calls.
    /// </summary>
    public int ResetBusiest()
    {
        List<Call> calls = [];
        lock (_lock)
        {
            var wanted = _used / 4;
            var busiest = _ofConnection.Values.OrderByDescending(static one => one.Bytes);
            foreach (var share in busiest.TakeWhile(_ => wanted > 0))
            {
                wanted -= share.Bytes;
                calls.AddRange(share.Calls);
            }
        }

        calls.ForEach(static call => call.Reset());
        return calls.Count;
    }

    private static RpcException ErrorOf(ErrorDetail refusal) =>
        new(
            new Status(StatusCode.ResourceExhausted, $"{refusal.Message} {refusal.Remedy}"),
            new Metadata { { ConcordHeaders.Error, refusal.ToByteArray() } }
        );

    /// <summary>Kestrel would keep a single answer after its call, until the process reads it.</summary>
    private static async Task WaitForReaderAsync(HttpResponse response)
    {
        try
        {
            await response.BodyWriter.FlushAsync();
        }
        catch (InvalidOperationException)
        {
            // The deadline of the call has ended the answer.
        }
    }

    /// <summary>Requires the lock.</summary>
    private bool TryAdd(string connection, long bytes, bool needsRoom)
    {
        var own = _ofConnection.GetValueOrDefault(connection)?.Bytes ?? 0;
        var most = bytesMax - _connectionBytes;
        if (!needsRoom || bytes <= 0 || own + bytes <= most - _used - bytes)
        {
            Add(connection, bytes);
            return true;
        }

        // A connection that only exceeds its own share is no reason to end the calls of others.
        if (_used - own > most / 2 && _search.IsCompleted)
        {
            _search = EndStalledAsync(connection);
        }

        return false;
    }

    /// <summary>
    /// Frozen processes would keep their room for ever. It is free only when their calls have ended, so the refused
    /// process gets it with a later attempt. Requires the lock.
    /// </summary>
    private async Task EndStalledAsync(string refused)
    {
        List<Outlet> outlets = [];
        List<Call> calls = [];
        foreach (var (_, share) in _ofConnection.Where(one => one.Key != refused))
        {
            if (share.Outlet?.Waited >= StalledAfter - LastChance)
            {
                outlets.Add(share.Outlet);
            }
            else
            {
                calls.AddRange(share.Calls.Where(static call => call.Waited >= StalledAfter - LastChance));
            }
        }

        // The rest must not run under the lock, because an ending call takes its own lock first.
        await Task.Delay(LastChance, Time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        outlets.RemoveAll(static outlet => outlet.Waited < StalledAfter);
        calls.RemoveAll(static call => call.Waited < StalledAfter);
        outlets.ForEach(static outlet => outlet.Close());
        calls.ForEach(static call => call.Reset());
        if (outlets.Count + calls.DistinctBy(static call => call.Connection).Count() is > 0 and var processes)
        {
            ReportStalled?.Invoke(processes);
        }
    }

    /// <summary>Counts answers that outlive their call, even without room. Requires the lock.</summary>
    private void AddUntil(Task sent, string connection, long bytes)
    {
        Add(connection, bytes);
        _ = sent.ContinueWith(
            _ =>
            {
                lock (_lock)
                {
                    Add(connection, -bytes);
                }
            },
            TaskScheduler.Default
        );
    }

    /// <summary>Requires the lock.</summary>
    private void Add(string connection, long bytes)
    {
        var share = _ofConnection.GetValueOrDefault(connection) ?? new();
        var own = share.Bytes + bytes;
        _used += bytes;
        if (own == 0)
        {
            _ofConnection.Remove(connection);
        }
        else
        {
            (_ofConnection[connection], share.Bytes) = (share, own);
        }
    }

    /// <summary>The calls of one connection. Guarded by the lock.</summary>
    private sealed class Share
    {
        public long Bytes { get; set; }

        public Outlet? Outlet { get; set; }

        public LinkedList<Call> Calls { get; } = [];

        public FairPlaces Reads => field ??= new(ReadsMax);

        public FairPlaces Subscriptions => field ??= new(ReadsMax);

        /// <summary>The calls with a long single answer. They make room as soon as the process has read it.</summary>
        public HashSet<Call> Answering { get; } = [];

        public List<(Call Call, long Bytes, TaskCompletionSource<bool> HasRoom)> Waiting { get; } = [];

        /// <summary>Gives room to the waiting calls, or refuses them if no answer is left to wait for.</summary>
        public void Admit()
        {
            while (Waiting is [var first, ..])
            {
                var fits = first.Call.TryHoldSingleAnswer(first.Bytes);
                if (!fits && Answering.Count > 0)
                {
                    return;
                }

                Waiting.RemoveAt(0);
                first.HasRoom.SetResult(fits);
            }
        }
    }

    /// <summary>The memory of one call. Its requests count with the most bytes that a read has brought.</summary>
    internal sealed class Call(CallRoom room, HttpContext http) : PipeReader, IRequestBodyPipeFeature
    {
        private const long NotWaiting = long.MinValue;

        private readonly PipeReader _body = http.Request.BodyReader;
        private readonly string _connection = http.Connection.Id;
        private readonly MessageDescriptor? _requestType = ServerCalls.RequestOf(http);
        private readonly StreamRoom.Held? _stream = http.Features.Get<StreamRoom.Held>();

        /// <summary>Kestrel reuses the context of an ended call, so a late reset would end another call.</summary>
        private readonly Lock _ending = new();
        private long _unreadBytes;
        private long _requestBytes;
        private long _viewBytes;
        private long _answerBytes;
        private long _windowBytes;
        private long _held;

        /// <summary>The memory of the last answer. Kestrel may still have it.</summary>
        private long _unsentBytes;

        /// <summary>When the present wait for the process began.</summary>
        private long _waitingSince = NotWaiting;
        private bool _hasEnded;
        private LinkedListNode<Call>? _listed;

        public PipeReader Reader => this;

        /// <summary>The process gets each message of the servers, or the call ends.</summary>
        public bool PassesMessages { get; set; }

        public bool HasAnswer => _answerBytes > 0;

        public long AnswerBytes => _answerBytes;

        /// <summary>The part of its window at the servers that always counts.</summary>
        public long WindowBytes => _windowBytes;

        /// <summary>How long the present write has waited for the process.</summary>
        public TimeSpan Waited =>
            Volatile.Read(ref _waitingSince) is not NotWaiting and var since
                ? room.Time.GetElapsedTime(since)
                : TimeSpan.Zero;

        public string Connection => _connection;

        /// <summary>The places of its connection for single reads and edits. The call must be open.</summary>
        public FairPlaces Reads
        {
            get
            {
                lock (room._lock)
                {
                    return room._ofConnection[_connection].Reads;
                }
            }
        }

        /// <summary>The same for streams that wait for a view. They delay no single read.</summary>
        public FairPlaces Subscriptions
        {
            get
            {
                lock (room._lock)
                {
                    return room._ofConnection[_connection].Subscriptions;
                }
            }
        }

        /// <summary>Precedes a long step. Thousands of them in the thread pool would delay all other calls.</summary>
        /// <remarks>The turn ends when the caller waits again, so a slow process cannot keep it.</remarks>
        /// <param name="isUrgent">See <see cref="LongAnswers.IsUrgent"/>.</param>
        public Task TakeTurnAsync(bool isUrgent, CancellationToken cancellation)
        {
            var turn = new TaskCompletionSource();
            _ = RunAsync();
            return turn.Task;

            async Task RunAsync()
            {
                var entering = room.Turns.EnterToWorkAsync(_connection, isUrgent, cancellation);
                await entering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

                // A waiting caller continues within this call.
                turn.SetFromTask(entering);
                if (entering.IsCompletedSuccessfully)
                {
                    room.Turns.Leave();
                }
            }
        }

        public bool TryHoldRequest(long bytes) => TrySet(ref _requestBytes, Math.Max(_requestBytes, bytes));

        /// <summary>Counts a complete request before it is parsed.</summary>
        public bool TryHoldMessage(ReadOnlySequence<byte> message) =>
            _requestType is null
            || TryHoldRequest((RequestCopies * message.Length) + ParsedSize.OfFields(message, _requestType));

        /// <summary>
        /// Call this before opening a stream on which the servers can send at any time. One release fills the windows
        /// of all such streams before their calls run, so a later count would come too late.
        /// </summary>
        public bool TryHoldWindow() => TrySet(ref _windowBytes, LongAnswers.ShortBytes);

        /// <summary>Replaces the count for messages of the servers that wait in the agent.</summary>
        public bool TryHoldUnread(long bytes) => TrySet(ref _unreadBytes, bytes);

        /// <summary>Replaces the count for the views that the agent keeps for this call.</summary>
        public bool TryHoldViews(long bytes) => TrySet(ref _viewBytes, bytes);

        /// <summary>The same for views that only move between calls. They need no further room.</summary>
        public void MoveViews(long bytes) => TrySet(ref _viewBytes, bytes, needsRoom: false);

        /// <summary>Replaces the count for the answer that is being written.</summary>
        public bool TryHoldAnswer(long bytes) => TrySet(ref _answerBytes, bytes);

        /// <summary>Counts the only answer of a call until the call ends.</summary>
        public bool TryHoldSingleAnswer(long bytes, bool canWait = true)
        {
            lock (room._lock)
            {
                var answering = room._ofConnection[_connection].Answering;
                var others = canWait && bytes > 0 && !HasAnswer ? answering.Sum(static one => one._answerBytes) : 0;
                var fits = others < room.AnswerBytesMax && TryHoldAnswer(bytes);
                if (HasAnswer)
                {
                    answering.Add(this);
                }

                return fits;
            }
        }

        /// <summary>The same, but it waits while the process reads the answers of its other calls.</summary>
        public Task<bool> HoldSingleAnswerAsync(long bytes, CancellationToken cancellation)
        {
            var hasRoom = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (room._lock)
            {
                var share = room._ofConnection[_connection];
                share.Waiting.Add((this, bytes, hasRoom));
                share.Admit();
            }

            return hasRoom.Task.WaitAsync(cancellation);
        }

        /// <summary>Awaits a write to the process.</summary>
        /// <param name="bytes">The memory that Kestrel needs for the write.</param>
        public async Task WaitForProcessAsync(Task write, long bytes)
        {
            _unsentBytes = bytes;
            Volatile.Write(ref _waitingSince, room.Time.GetTimestamp());
            try
            {
                await write;
            }
            finally
            {
                Volatile.Write(ref _waitingSince, NotWaiting);
            }
        }

        /// <summary>A forwarded stream goes on when its requests fail, so only a reset tells the process.</summary>
        public RpcException Reset()
        {
            lock (_ending)
            {
                if (!_hasEnded)
                {
                    http.Abort();
                }
            }

            return NoRoom();
        }

        public void Begin()
        {
            lock (room._lock)
            {
                var share = room._ofConnection[_connection];
                share.Outlet ??= http.Features.Get<Outlet>();
                _listed = share.Calls.AddLast(this);
            }
        }

        public void End()
        {
            using var ending = _ending.EnterScope();
            lock (room._lock)
            {
                _hasEnded = true;
                var share = room._ofConnection[_connection];
                if (_unsentBytes > 0 && share.Outlet?.Sent is { IsCompleted: false } sent)
                {
                    room.AddUntil(sent, _connection, _unsentBytes);
                }

                room.Add(_connection, -_held);
                _listed?.List?.Remove(_listed);
                share.Answering.Remove(this);
                share.Waiting.RemoveAll(one => one.Call == this);
                share.Admit();
            }
        }

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            var result = Count(await _body.ReadAsync(cancellationToken));
            if (!NextMessage(result.Buffer, isCompressed: true).IsEmpty)
            {
                // A short compressed message can take long. The read is complete, so it cannot be cancelled.
                await TakeTurnAsync(isUrgent: false, CancellationToken.None);
                if (Volatile.Read(ref _hasEnded))
                {
                    // The bytes may belong to another call by now.
                    throw new OperationCanceledException("The call has ended.");
                }
            }

            return result;
        }

        public override bool TryRead(out ReadResult result)
        {
            var hasRead = _body.TryRead(out result);
            result = hasRead ? Count(result) : result;
            return hasRead;
        }

        public override void AdvanceTo(SequencePosition consumed) => _body.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            _body.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => _body.CancelPendingRead();

        public override void Complete(Exception? exception = null) => _body.Complete(exception);

        /// <summary>gRPC takes one message from each read. Empty if it is incomplete or of the other kind.</summary>
        private static ReadOnlySequence<byte> NextMessage(ReadOnlySequence<byte> body, bool isCompressed = false)
        {
            var reader = new SequenceReader<byte>(body);
            return
                reader.IsNext((byte)(isCompressed ? 1 : 0), advancePast: true)
                && reader.TryReadBigEndian(out int length)
                && (uint)length <= reader.Remaining
                ? reader.UnreadSequence.Slice(0, length)
                : ReadOnlySequence<byte>.Empty;
        }

        private bool TrySet(ref long part, long bytes, bool needsRoom = true)
        {
            lock (room._lock)
            {
                (var before, part) = (part, bytes);
                var parts = _requestBytes + _viewBytes + _answerBytes + Math.Max(0, _unreadBytes - _windowBytes);
                var sum = CallBytes + _windowBytes + Math.Max(0, parts - IncludedBytes);
                if (!_hasEnded && !room.TryAdd(_connection, sum - _held, needsRoom))
                {
                    part = before;
                    return false;
                }

                _held = sum;
                return true;
            }
        }

        private ReadResult Count(ReadResult result)
        {
            _stream?.Read();
            if (TryHoldRequest(RequestCopies * result.Buffer.Length) && TryHoldMessage(NextMessage(result.Buffer)))
            {
                return result;
            }

            _body.AdvanceTo(result.Buffer.End);
            throw Reset();
        }
    }
}
