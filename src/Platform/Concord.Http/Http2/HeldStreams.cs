using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Concord.Http.Http2;

/// <summary>Counts the memory of the streams that Kestrel keeps for one connection. Thread-safe.</summary>
/// <remarks>
/// Kestrel keeps a stream longer than its call: before a thread begins the call, while the end of an answer waits for
/// the client's window, and for some seconds after an answer if the client has not ended its side. It reports none of
/// this, so this class follows the frames. Kestrel also keeps the part of a body that its call has not read.
/// An ended stream waits in a pool of its connection for some seconds, and it still has all its headers there.
/// </remarks>
/// <param name="hold">A callback that gets the bytes. It returns false if there is no room for them.</param>
public sealed class HeldStreams(Func<long, bool> hold, TimeProvider time)
{
    /// <summary>A stream with the usual headers and a short answer.</summary>
    public const int StreamBytes = 8 << 10;

    /// <summary>So many streams may begin before the connection lets their calls run.</summary>
    public const int StreamsPerTurn = 32;

    /// <summary>The part of <see cref="StreamBytes"/> that is for the headers, and that for the answer.</summary>
    private const int UsualTextBytes = 2 << 10;

    /// <summary>A stream with the longest headers that Kestrel accepts, as strings.</summary>
    private const int StreamBytesMax = 80 << 10;

    /// <summary>Memory is counted in these steps, so a connection with few streams counts for nothing.</summary>
    private const int StepBytes = 64 << 10;

    /// <summary>Kestrel's window for a connection. It keeps no more of all bodies, whatever their padding is.</summary>
    private const int UnreadBytesMax = 1 << 20;

    /// <summary>Smaller tables keep their size.</summary>
    private const int TableMin = 1024;

    /// <summary>Kestrel keeps so many ended streams of a connection for later calls.</summary>
    private const int PooledMax = 100;

    /// <summary>Kestrel drops an ended stream after this time, if no call has taken it.</summary>
    private static readonly TimeSpan PoolTime = TimeSpan.FromSeconds(5);

    /// <summary>Kestrel waits this long for the end of a request that it has answered.</summary>
    private static readonly TimeSpan Drain = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Held> _streams = [];
    private readonly Queue<(int Stream, long Since)> _draining = new();

    /// <summary>The ended streams, oldest first. Only headers beyond the usual size count.</summary>
    private readonly List<(long Bytes, long Since)> _pooled = [];
    private long _bytes;
    private long _unreadBytes;
    private long _counted;
    private int _lastStream;
    private int _begunInTurn;

    /// <summary>The bytes of streams that the client has reset and that may still wait for a thread.</summary>
    private long _resetBytes;
    private bool _isOver;
    private bool _hasTraffic;

    /// <summary>The connection must give its thread back before it reads more. Only for its reader.</summary>
    public bool IsTurnOver => _begunInTurn >= StreamsPerTurn || _resetBytes >= StepBytes;

    /// <summary>There was no room, so the connection must end.</summary>
    public bool IsRefused { get; private set; }

    /// <summary>True if Kestrel had no frame since the last call, and all its streams write their own data.</summary>
    public bool TakeQuiet(int directBodies) =>
        !Interlocked.Exchange(ref _hasTraffic, false) && directBodies > 0 && _streams.Count == directBodies;

    /// <summary>True if the client may send more on a stream, and its call has read everything before.</summary>
    public bool IsDrained(int stream)
    {
        lock (_lock)
        {
            return _streams.TryGetValue(stream, out var held)
                && held is { UnreadBytes: 0, IsAsked: false, IsAnswered: false };
        }
    }

    /// <summary>A frame of the client goes to Kestrel.</summary>
    public void Received(Frame frame)
    {
        _hasTraffic = true;
        lock (_lock)
        {
            if (frame.Type == FrameType.Headers && frame.Stream > _lastStream)
            {
                (_lastStream, _begunInTurn) = (frame.Stream, _begunInTurn + 1);
                if (_pooled.Count > 0)
                {
                    // Kestrel takes the newest one.
                    Unpool(_pooled.Count - 1);
                }

                Set(frame.Stream, default, new(StreamBytes));
            }

            if (frame.Type == FrameType.Data)
            {
                AddUnread(frame.Stream, frame.Length);
            }

            if (!frame.EndsStream || !_streams.TryGetValue(frame.Stream, out var held))
            {
                return;
            }

            if (frame.Type == FrameType.Reset && !held.IsWeighed)
            {
                _resetBytes += held.Bytes;
            }

            if (frame.Type != FrameType.Reset && held.IsAnswered)
            {
                Pool(held);
            }

            var isGone = frame.Type == FrameType.Reset || held.IsAnswered;
            Set(frame.Stream, held, isGone ? default : held with { IsAsked = true });
        }
    }

    /// <summary>A frame of Kestrel goes to the client.</summary>
    public void Sent(Frame frame)
    {
        _hasTraffic = true;
        if (frame.Type != FrameType.Data && !frame.EndsStream)
        {
            return;
        }

        lock (_lock)
        {
            ref var known = ref CollectionsMarshal.GetValueRefOrNullRef(_streams, frame.Stream);
            if (Unsafe.IsNullRef(ref known) || known.IsAnswered)
            {
                return;
            }

            if (!frame.EndsStream)
            {
                known = known with { SentBytes = known.SentBytes + frame.Length };
            }
            else if (known.IsAsked)
            {
                Pool(known);
                Set(frame.Stream, known, default);
            }
            else
            {
                // If Kestrel has refused the request itself, nobody has seen its headers.
                var bytes = known.IsWeighed ? known.Bytes : StreamBytesMax;
                _draining.Enqueue((frame.Stream, time.GetTimestamp()));
                var answered = new Held(bytes, IsWeighed: true, IsAnswered: true, PooledBytes: known.PooledBytes);
                Set(frame.Stream, known, answered);
            }
        }
    }

    /// <summary>The client has increased the window of a stream.</summary>
    public void AddIncrement(int stream, int increment)
    {
        lock (_lock)
        {
            if (_streams.TryGetValue(stream, out var held))
            {
                _streams[stream] = held with { Increments = held.Increments + increment };
            }
        }
    }

    public long IncrementsOf(int stream)
    {
        lock (_lock)
        {
            return _streams.GetValueOrDefault(stream).Increments;
        }
    }

    /// <summary>The call of a stream has begun, so the size of its headers is known.</summary>
    public void Weigh(int stream, long headerBytes)
    {
        lock (_lock)
        {
            if (_streams.TryGetValue(stream, out var held))
            {
                var bytes = StreamBytes + Math.Max(0, headerBytes - UsualTextBytes);
                Set(stream, held, held with { Bytes = bytes, IsWeighed = true, PooledBytes = bytes - StreamBytes });
            }
        }
    }

    /// <summary>The call of a stream has ended, so the size of the headers of its answer is known.</summary>
    public void WeighAnswerHeaders(int stream, long headerBytes)
    {
        var bytes = headerBytes - UsualTextBytes;
        if (bytes <= 0)
        {
            return;
        }

        lock (_lock)
        {
            if (_streams.TryGetValue(stream, out var held))
            {
                Set(stream, held, held with { PooledBytes = held.PooledBytes + bytes });
            }
            else if (_pooled is [.., var newest])
            {
                // The answer was sent before the call ended.
                _pooled[^1] = newest with { Bytes = newest.Bytes + bytes };
                _bytes += bytes;
                Count();
            }
        }
    }

    /// <summary>The call of a stream has read a part of its body, and counts that part itself.</summary>
    public void Read(int stream, long bytes)
    {
        lock (_lock)
        {
            AddUnread(stream, -bytes);
        }
    }

    /// <summary>The call of a stream has ended. The rest of its answer counts until all of it is sent.</summary>
    /// <param name="writtenBytes">The size of the whole answer.</param>
    /// <param name="lastPartBytes">The last part may be one buffer, which stays until its last byte is sent.</param>
    public void WeighAnswer(int stream, long writtenBytes, long lastPartBytes)
    {
        if (writtenBytes <= UsualTextBytes)
        {
            return;
        }

        lock (_lock)
        {
            if (_streams.TryGetValue(stream, out var held) && !held.IsAnswered && held.SentBytes < writtenBytes)
            {
                Set(stream, held, held with { AnswerBytes = Math.Max(writtenBytes - held.SentBytes, lastPartBytes) });
            }
        }
    }

    /// <summary>The calls of all earlier streams have got a thread.</summary>
    public void BeginTurn()
    {
        lock (_lock)
        {
            (_begunInTurn, _resetBytes) = (0, 0);
            Count();
        }
    }

    /// <summary>Forgets the streams that Kestrel no longer waits for. It runs with each tick.</summary>
    public void Expire()
    {
        lock (_lock)
        {
            while (_draining.TryPeek(out var first) && time.GetElapsedTime(first.Since) > Drain)
            {
                if (_streams.TryGetValue(first.Stream, out var held))
                {
                    Pool(held);
                    Set(first.Stream, held, default);
                }

                _draining.Dequeue();
            }

            while (_pooled is [var oldest, ..] && time.GetElapsedTime(oldest.Since) > PoolTime)
            {
                Unpool(0);
                Count();
            }

            if (_streams.Capacity > Math.Max(TableMin, 8 * _streams.Count))
            {
                _streams.TrimExcess(2 * _streams.Count);
            }

            if (_draining.Count == 0 && _draining.Capacity > TableMin)
            {
                _draining.TrimExcess();
            }
        }
    }

    /// <summary>The connection has ended. Nothing counts any more.</summary>
    public void End()
    {
        lock (_lock)
        {
            _isOver = true;
            Count();
        }
    }

    /// <summary>Kestrel drops what arrives after the answer.</summary>
    private void AddUnread(int stream, long bytes)
    {
        if (_streams.TryGetValue(stream, out var held) && !held.IsAnswered)
        {
            Set(stream, held, held with { UnreadBytes = Math.Max(0, held.UnreadBytes + bytes) });
        }
    }

    private void Pool(Held ended)
    {
        if (_pooled.Count < PooledMax)
        {
            _pooled.Add((ended.PooledBytes, time.GetTimestamp()));
            _bytes += ended.PooledBytes;
        }
    }

    private void Unpool(int index)
    {
        _bytes -= _pooled[index].Bytes;
        _pooled.RemoveAt(index);
    }

    private void Set(int stream, Held before, Held after)
    {
        if (after == default)
        {
            _streams.Remove(stream);
        }
        else
        {
            _streams[stream] = after;
        }

        _bytes += after.Bytes + after.AnswerBytes - before.Bytes - before.AnswerBytes;
        _unreadBytes += after.UnreadBytes - before.UnreadBytes;
        Count();
    }

    private void Count()
    {
        var bytes = _isOver
            ? 0
            : (_bytes + _resetBytes + Math.Min(_unreadBytes, UnreadBytesMax)) / StepBytes * StepBytes;
        if (bytes == _counted || (IsRefused && bytes > _counted))
        {
            return;
        }

        if (hold(bytes))
        {
            _counted = bytes;
        }
        else
        {
            IsRefused = true;
        }
    }

    /// <param name="IsWeighed">Its call has begun, so the size of its headers is known.</param>
    /// <param name="IsAsked">The client has ended its side.</param>
    /// <param name="IsAnswered">Kestrel has ended its side.</param>
    /// <param name="PooledBytes">What will count while it is in the pool.</param>
    private readonly record struct Held(
        long Bytes,
        bool IsWeighed = false,
        bool IsAsked = false,
        bool IsAnswered = false,
        long SentBytes = 0,
        long AnswerBytes = 0,
        long UnreadBytes = 0,
        long PooledBytes = 0,
        long Increments = 0
    );
}
