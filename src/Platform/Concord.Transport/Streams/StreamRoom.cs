namespace Concord.Transport.Streams;

/// <summary>Limits the memory of the HTTP/2 streams of all connections. Thread-safe.</summary>
/// <remarks>
/// Kestrel keeps a stream longer than its call: while the end of the answer waits, while the client has not ended its
/// side, and then in a pool. A refused call has such a stream too, so only closing a connection frees this memory. The
/// room chooses the address that takes the most, and closes its largest connection. The usual size of open calls does
/// not count for this choice.
/// </remarks>
/// <param name="countsBodies">A request body counts until its call reports <see cref="Held.Read"/>.</param>
public sealed class StreamRoom(long bytesMax, TimeProvider time, bool countsBodies = true)
{
    /// <summary>A stream with the usual headers and a short answer.</summary>
    internal const int StreamBytes = 8 << 10;

    /// <summary>The part of <see cref="StreamBytes"/> that is for the headers, and that for the answer.</summary>
    public const int UsualTextBytes = 2 << 10;

    /// <summary>Headers that no call has seen count as the longest that Kestrel accepts.</summary>
    internal const int UnseenBytes = 72 << 10;

    /// <summary>Kestrel keeps an answered stream for five seconds, and checks that once a second.</summary>
    internal static readonly TimeSpan KeepTime = TimeSpan.FromSeconds(6);

    /// <summary>Kestrel keeps so many ended streams of a connection for later calls.</summary>
    private const int PooledMax = 100;

    /// <summary>Smaller tables keep their size.</summary>
    private const int TableMin = 128;

    private readonly Lock _lock = new();
    private readonly HashSet<Connection> _connections = [];
    private readonly Dictionary<string, long> _weightOfAddress = [];
    private readonly bool _countsBodies = countsBodies;

    /// <summary>The answered streams without a call, the oldest first.</summary>
    private readonly LinkedList<Held> _expiring = [];
    private long _used;

    private long Now => time.GetTimestamp();

    /// <param name="close">Ends the connection. It runs within a lock.</param>
    public Connection Open(Action close, string address = "")
    {
        lock (_lock)
        {
            var connection = new Connection(this, close, address);
            _connections.Add(connection);
            return connection;
        }
    }

    /// <summary>Requires the lock.</summary>
    private void MakeRoom()
    {
        while (_expiring.First?.Value is { } oldest && time.GetElapsedTime(oldest.Since) > KeepTime)
        {
            oldest.Drop();
        }

        while (_used > bytesMax)
        {
            _connections.MaxBy(one => (_weightOfAddress.GetValueOrDefault(one.Address), one.Excess))!.Close();
        }
    }

    /// <summary>Requires the lock.</summary>
    private void AddWeight(string address, long bytes)
    {
        if (bytes != 0 && (_weightOfAddress[address] = _weightOfAddress.GetValueOrDefault(address) + bytes) == 0)
        {
            _weightOfAddress.Remove(address);
        }
    }

    public sealed class Connection(StreamRoom room, Action close, string address) : IDisposable
    {
        private readonly Dictionary<int, Held> _streams = [];
        private readonly List<Held> _pooled = [];
        private int _lastStream;

        internal string Address => address;

        /// <summary>The memory of its streams, apart from the usual size of those with a call.</summary>
        internal long Excess { get; set; }

        /// <summary>A frame of the client goes to Kestrel. False: the connection is closed.</summary>
        internal bool Received(FrameHeader frame)
        {
            lock (room._lock)
            {
                if (frame.IsHeaders && frame.Stream > _lastStream && room._connections.Contains(this))
                {
                    // Kestrel takes the newest stream from its pool.
                    _pooled.LastOrDefault()?.Drop();
                    _lastStream = frame.Stream;
                    _streams[frame.Stream] = new(room, this, frame.Stream);
                }

                _streams.GetValueOrDefault(frame.Stream)?.Received(frame);
                return room._connections.Contains(this);
            }
        }

        public Held? Find(int stream)
        {
            lock (room._lock)
            {
                return _streams.GetValueOrDefault(stream);
            }
        }

        /// <summary>Requires the lock.</summary>
        internal void Pool(Held stream)
        {
            _pooled.Add(stream);
            if (_pooled.Count > PooledMax)
            {
                stream.Drop();
            }
        }

        /// <summary>Requires the lock.</summary>
        internal void Remove(int id, Held stream)
        {
            _pooled.Remove(stream);
            _streams.Remove(id);
            if (_streams.Capacity > Math.Max(TableMin, 8 * _streams.Count))
            {
                _streams.TrimExcess(2 * _streams.Count);
            }
        }

        internal void Close()
        {
            Dispose();
            close();
        }

        public void Dispose()
        {
            lock (room._lock)
            {
                room._connections.Remove(this);
                _streams.Values.ToList().ForEach(static stream => stream.Drop());
            }
        }
    }

    /// <summary>One stream.</summary>
    public sealed class Held(StreamRoom room, Connection connection, int id)
    {
        private Phase _phase;
        private int _headerFrames;
        private long _textBytes = UnseenBytes;
        private long _unreadBytes;
        private bool _isAsked;
        private bool _isAnswered;
        private (long Bytes, long Weight, long Excess) _counted;
        private LinkedListNode<Held>? _expiry;

        private enum Phase
        {
            BeforeCall,
            InCall,
            AfterCall,
            Pooled,
            Gone,
        }

        /// <summary>When it began to expire.</summary>
        public long Since { get; private set; }

        public void BeginCall(long headerBytes) => Change(() => (_phase, _textBytes) = (Phase.InCall, headerBytes));

        /// <param name="headerBytes">The headers of the request and of the answer.</param>
        public void EndCall(long headerBytes) => Change(() => (_phase, _textBytes) = (Phase.AfterCall, headerBytes));

        /// <summary>The call has seen the body so far, and counts it itself.</summary>
        public void Read() => Change(() => _unreadBytes = 0);

        /// <summary>Kestrel has ended its side.</summary>
        public void Answered() => Change(() => _isAnswered = true);

        internal void Received(FrameHeader frame) =>
            Change(() =>
            {
                _headerFrames += frame.IsHeaders ? 1 : 0;
                _unreadBytes += frame.IsData && room._countsBodies ? frame.Length : 0;
                _isAsked |= frame.IsLast;
                _isAnswered |= frame.IsReset;
            });

        /// <summary>Requires the lock.</summary>
        internal void Drop()
        {
            _phase = Phase.Gone;
            SetExpiry(false);
            Count(0);
            connection.Remove(id, this);
        }

        private void Change(Action change)
        {
            lock (room._lock)
            {
                if (_phase is Phase.Pooled or Phase.Gone)
                {
                    return;
                }

                change();
                var isOver = _isAnswered && _phase != Phase.InCall;
                var trailerBytes = _headerFrames > 1 ? UnseenBytes : 0;
                Count(
                    StreamBytes + Math.Max(0, _textBytes - UsualTextBytes) + trailerBytes + (isOver ? 0 : _unreadBytes)
                );
                SetExpiry(isOver);
                if (isOver && _isAsked && _phase == Phase.AfterCall)
                {
                    _phase = Phase.Pooled;
                    connection.Pool(this);
                }

                room.MakeRoom();
            }
        }

        private void SetExpiry(bool expires)
        {
            _expiry?.List!.Remove(_expiry);
            (_expiry, Since) = (expires ? room._expiring.AddLast(this) : null, room.Now);
        }

        private void Count(long bytes)
        {
            var weight = bytes - (_phase == Phase.InCall ? StreamBytes : 0);
            room.AddWeight(connection.Address, weight - _counted.Weight);

            // The estimate for a stream that is about to begin is no reason to choose its connection.
            var isStarting = _phase == Phase.BeforeCall && !_isAnswered;
            var excess = isStarting ? StreamBytes : weight;
            room._used += bytes - _counted.Bytes;
            connection.Excess += excess - _counted.Excess;
            _counted = (bytes, weight, excess);
        }
    }
}
