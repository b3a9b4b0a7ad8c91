using Concord.Admission;
using Concord.Transport.Streams;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

internal sealed partial class CallBudget
{
    /// <summary>The memory of one call. Its requests count with the most bytes that a read has brought.</summary>
    internal sealed class Call(CallBudget room, HttpContext http)
    {
        private const long NotWaiting = long.MinValue;

        private readonly string _connection = http.Connection.Id;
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

        /// <summary>Counts the bytes that a read has returned. Without room, it ends the call.</summary>
        public void HoldBuffered(long bytes)
        {
            _stream?.Read();
            if (!TryHoldRequest(RequestCopies * bytes))
            {
                throw Reset();
            }
        }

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
            }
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
    }
}
