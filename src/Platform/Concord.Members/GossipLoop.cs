using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Concord.Gossip;
using Concord.Members.Streams;
using Concord.Members.Wire;

namespace Concord.Members;

/// <summary>
/// The thread that owns a <see cref="GossipCore"/>. It receives packets, answers them directly, and performs timed
/// actions. It never waits for the thread pool, a disk or a peer, so a starved pool or a large state transfer does not
/// make a healthy member look dead. Streams and callers put their work into a bounded queue and wake the loop by a
/// datagram to itself, because a thread cannot wait for sockets and a queue at once.
/// </summary>
internal sealed class GossipLoop : IAsyncDisposable
{
    /// <summary>
    /// The limit for work of streams and callers. There is usually far less; beyond this, callers get an error.
    /// </summary>
    private const int InboxMax = 1024;

    /// <summary>
    /// How many packets are handled before timed actions. If the process was paused, the packets that have arrived come
    /// first, or answers would seem to be missing. The limit exists because a flood of packets must not delay timed
    /// actions for ever.
    /// </summary>
    private const int PacketsPerRound = 4096;

    private const int WorkPerRound = 256;

    /// <summary>The loop wakes up once a second even if nothing is due.</summary>
    private const long WaitMsMax = 1000;

    private readonly GossipPort _port;
    private readonly GossipCore _core;
    private readonly StreamContext _context;
    private readonly Action<GossipEvent, GossipCore> _happened;
    private readonly Action<StreamRequest> _request;
    private readonly Seal _seal;
    private readonly Thread _thread;
    private readonly Socket _wakeUp;
    private readonly ConcurrentQueue<Action<GossipCore, long>> _inbox = [];
    private readonly Dictionary<ulong, TaskCompletionSource<GossipMessage?>> _asked = [];
    private readonly ForgedPacketLimit _forgeries = new();
    private readonly MemberAddresses _members = new();
    private readonly byte[] _received = new byte[PacketCodec.DatagramBytesMax + 1];
    private readonly byte[] _opened = new byte[PacketCodec.DatagramBytesMax + 1];
    private readonly byte[] _sealed = new byte[PacketCodec.DatagramBytesMax];
    private readonly ArrayBufferWriter<byte> _encoded = new(2048);
    private readonly List<GossipMessage> _messages = [];
    private readonly SocketAddress _sender;
    private readonly List<Socket> _ready = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _waiting;
    private int _isAwake;
    private volatile bool _stops;

    /// <param name="happened">Called with each event, on the loop's thread. It must not block.</param>
    /// <param name="request">Called for each stream that the core wants to open. The same rules apply.</param>
    public GossipLoop(
        GossipPort port,
        GossipCore core,
        StreamContext context,
        Action<GossipEvent, GossipCore> happened,
        Action<StreamRequest> request
    )
    {
        _port = port;
        _core = core;
        _context = context;
        _happened = happened;
        _request = request;
        _seal = new(context.Keys);
        _sender = new(port.Packets.AddressFamily);
        _wakeUp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        _wakeUp.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _wakeUp.Connect(_wakeUp.LocalEndPoint!);
        _thread = new(Run)
        {
            IsBackground = true,
            Name = "concord gossip",
            Priority = ThreadPriority.AboveNormal,
        };
    }

    /// <summary>Completes when the loop ends, with the exception if there was one.</summary>
    public Task Ended => _ended.Task;

    public static long Now => Stopwatch.GetTimestamp() / (Stopwatch.Frequency / 1000);

    public void Start() => _thread.Start();

    public async ValueTask DisposeAsync()
    {
        _stops = true;
        Wake();
        await _ended.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Queues work for the loop. False if the queue is full or the loop has ended.</summary>
    public bool Post(Action<GossipCore, long> work)
    {
        if (Interlocked.Increment(ref _waiting) > InboxMax || _ended.Task.IsCompleted)
        {
            Interlocked.Decrement(ref _waiting);
            _context.Traffic.Drop(GossipDrop.Queue);
            return false;
        }

        _inbox.Enqueue(work);
        Wake();
        return true;
    }

    /// <summary>Passes on a request of a stream. The result is null if the request has no answer.</summary>
    public Task<GossipMessage?> AskedAsync(ulong connection, GossipMessage message)
    {
        var answer = new TaskCompletionSource<GossipMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isTaken = Post(
            (core, now) =>
            {
                _asked.Add(connection, answer);
                core.StreamReceived(now, connection, message);
                Perform();

                // If there is no answer now, there will be none.
                if (_asked.Remove(connection))
                {
                    answer.SetResult(null);
                }
            }
        );
        return isTaken ? answer.Task : Task.FromResult<GossipMessage?>(null);
    }

    /// <summary>One datagram is enough for any amount of waiting work.</summary>
    private void Wake()
    {
        if (Interlocked.Exchange(ref _isAwake, 1) == 1)
        {
            return;
        }

        try
        {
            _wakeUp.Send([1]);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The loop wakes up by itself, or it has ended.
        }
    }

    private void Run()
    {
        try
        {
            while (!_stops)
            {
                Wait();
                TakePackets();
                DoWork();
                long now = Now;
                if (_core.NextDue <= now)
                {
                    _core.Advance(now);
                    Perform();
                }
            }

            _ended.SetResult();
        }
        catch (Exception e)
        {
            _context.Log.LoopFailed(e);
            _ended.SetException(e);
        }
        finally
        {
            // Callers that still wait get an answer.
            foreach (var answer in _asked.Values)
            {
                answer.TrySetResult(null);
            }

            _wakeUp.Dispose();
            _seal.Dispose();
        }
    }

    private void Wait()
    {
        long wait = Math.Clamp(_core.NextDue - Now, 0, WaitMsMax);
        if (!_inbox.IsEmpty)
        {
            wait = 0;
        }

        _ready.Clear();
        _ready.Add(_port.Packets);
        _ready.Add(_wakeUp);
        Socket.Select(_ready, null, null, (int)wait * 1000);
        if (_ready.Contains(_wakeUp))
        {
            Span<byte> one = stackalloc byte[8];
            _wakeUp.Receive(one, SocketFlags.None, out _);
        }

        // This comes before the inbox is read, so that later work wakes the loop again.
        Interlocked.Exchange(ref _isAwake, 0);
    }

    private void DoWork()
    {
        for (int done = 0; done < WorkPerRound && _inbox.TryDequeue(out var work); done++)
        {
            Interlocked.Decrement(ref _waiting);
            work(_core, Now);
            Perform();
        }
    }

    private void TakePackets()
    {
        for (int taken = 0; taken < PacketsPerRound && _port.Packets.Poll(0, SelectMode.SelectRead); taken++)
        {
            int bytes;
            try
            {
                bytes = _port.Packets.ReceiveFrom(_received, SocketFlags.None, _sender);
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock)
            {
                return;
            }
            catch (SocketException)
            {
                // Some systems report another host's refusal (ICMP) or an oversized datagram like this. It concerns
                // only one datagram.
                _context.Traffic.Refuse(PacketRefusal.Size);
                continue;
            }

            _context.Traffic.PacketReceived(bytes);
            Take(_received.AsSpan(0, bytes), Addresses.Read(_sender));
        }
    }

    private void Take(ReadOnlySpan<byte> datagram, GossipAddress from)
    {
        long now = Now;
        bool isForgeryDear = _seal.Overhead > 0;
        if (isForgeryDear && _forgeries.IsSpent(now) && !_members.Contains(from))
        {
            _context.Traffic.Drop(GossipDrop.Flood);
            return;
        }

        var refusal = _seal.Open(datagram, _opened, out int length);
        if (refusal == PacketRefusal.None)
        {
            refusal = PacketCodec.Decode(
                _opened.AsSpan(0, length),
                _context.Cluster,
                PacketCodec.DatagramBytesMax,
                _messages
            );
        }
        else if (isForgeryDear)
        {
            _forgeries.Spend();
        }

        if (refusal != PacketRefusal.None)
        {
            _context.Traffic.Refuse(refusal);
            _context.RefusedFrom(refusal, from);
            return;
        }

        _core.Receive(now, from, _messages);
        Perform();
    }

    private void Perform()
    {
        var effects = _core.TakeEffects();
        if (effects.IsEmpty)
        {
            return;
        }

        foreach (var packet in effects.Packets)
        {
            Send(packet);
        }

        foreach (var request in effects.StreamRequests)
        {
            _request(request);
        }

        foreach (var reply in effects.StreamReplies)
        {
            if (_asked.Remove(reply.Connection, out var answer))
            {
                answer.SetResult(reply.Message);
            }
        }

        foreach (var happened in effects.Events)
        {
            _members.Note(happened);
            _happened(happened, _core);
        }
    }

    private void Send(OutgoingPacket packet)
    {
        _encoded.ResetWrittenCount();
        PacketCodec.Encode(_context.Cluster, packet.Messages, _encoded);
        int bytes = _encoded.WrittenCount + _seal.Overhead;
        if (bytes > _sealed.Length)
        {
            _context.Traffic.Drop(GossipDrop.TooLarge);
            return;
        }

        if (Addresses.Socket(packet.To, _port.Packets.AddressFamily) is not { } target)
        {
            _context.Traffic.Drop(GossipDrop.Send);
            return;
        }

        _seal.Close(_encoded.WrittenSpan, _sealed.AsSpan(0, bytes));
        try
        {
            _port.Packets.SendTo(_sealed.AsSpan(0, bytes), SocketFlags.None, target);
            _context.Traffic.PacketSent(bytes);
        }
        catch (SocketException)
        {
            // Full buffers, no route or a missing host. Datagrams may be lost, so this counts as lost.
            _context.Traffic.Drop(GossipDrop.Send);
        }
    }
}
