using System.Buffers;
using System.IO.Pipelines;
using Concord.Admission;
using Concord.Agent.Cache;
using Concord.Transport.Streams;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Agent.Forwarding;

internal sealed partial class CallBudget
{
    /// <summary>The memory of one call. Its requests count with the most bytes that a read has brought.</summary>
    internal sealed class Call(CallBudget room, HttpContext http) : PipeReader, IRequestBodyPipeFeature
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

        /// <summary>The scheduler of its connection for single reads and edits. The call must be open.</summary>
        public FairScheduler Reads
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
        public FairScheduler Subscriptions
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
        /// <remarks>The permit is released when the caller waits again, so a slow process cannot keep it.</remarks>
        /// <param name="isUrgent">See <see cref="LongAnswers.IsUrgent"/>.</param>
        public Task BeginStepAsync(bool isUrgent, CancellationToken cancellation) =>
            room.Encoding.BeginStepAsync(_connection, isUrgent, cancellation);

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
                share.Output ??= http.Features.Get<SocketOutput>();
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
                if (_unsentBytes > 0 && share.Output?.Sent is { IsCompleted: false } sent)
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
                await BeginStepAsync(isUrgent: false, CancellationToken.None);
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
