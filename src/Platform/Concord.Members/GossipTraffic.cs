using Concord.Gossip;

namespace Concord.Members;

/// <summary>The reason why a datagram or a stream was dropped. Metrics use the name as a label.</summary>
public enum GossipDrop
{
    /// <summary>The packet was not decrypted, because too many packets with an unknown key came before it.</summary>
    Flood,

    /// <summary>The operating system did not accept the datagram.</summary>
    Send,

    /// <summary>The message was too large for a datagram.</summary>
    TooLarge,

    /// <summary>There were too many streams, or they had too many bytes.</summary>
    StreamsBusy,

    /// <summary>A stream broke or took too long.</summary>
    StreamFailed,

    /// <summary>A stream had a message that is not allowed on streams.</summary>
    StreamRefused,

    /// <summary>The queue of the loop was full.</summary>
    Queue,

    /// <summary>A reader of events was too slow.</summary>
    Event,
}

/// <summary>Counts the traffic of the port since the start. Any thread may read it.</summary>
public sealed class GossipTraffic
{
    private readonly long[] _refused = new long[Enum.GetValues<PacketRefusal>().Length];
    private readonly long[] _dropped = new long[Enum.GetValues<GossipDrop>().Length];
    private long _packetsIn,
        _packetsOut,
        _packetBytesIn,
        _packetBytesOut,
        _streamsIn,
        _streamsOut,
        _streamBytesIn,
        _streamBytesOut;

    public long PacketsReceived => Volatile.Read(ref _packetsIn);

    public long PacketsSent => Volatile.Read(ref _packetsOut);

    public long PacketBytesReceived => Volatile.Read(ref _packetBytesIn);

    public long PacketBytesSent => Volatile.Read(ref _packetBytesOut);

    /// <summary>The number of connections from other members.</summary>
    public long StreamsReceived => Volatile.Read(ref _streamsIn);

    /// <summary>The number of connections to other members.</summary>
    public long StreamsSent => Volatile.Read(ref _streamsOut);

    public long StreamBytesReceived => Volatile.Read(ref _streamBytesIn);

    public long StreamBytesSent => Volatile.Read(ref _streamBytesOut);

    /// <summary>The number of invalid packets and frames with this reason.</summary>
    public long Refused(PacketRefusal why) => Volatile.Read(ref _refused[(int)why]);

    public long Dropped(GossipDrop why) => Volatile.Read(ref _dropped[(int)why]);

    internal void PacketReceived(int bytes)
    {
        Interlocked.Increment(ref _packetsIn);
        Interlocked.Add(ref _packetBytesIn, bytes);
    }

    internal void PacketSent(int bytes)
    {
        Interlocked.Increment(ref _packetsOut);
        Interlocked.Add(ref _packetBytesOut, bytes);
    }

    internal void StreamReceived() => Interlocked.Increment(ref _streamsIn);

    internal void StreamSent() => Interlocked.Increment(ref _streamsOut);

    internal void StreamBytes(int received, int sent)
    {
        Interlocked.Add(ref _streamBytesIn, received);
        Interlocked.Add(ref _streamBytesOut, sent);
    }

    internal void Refuse(PacketRefusal why) => Interlocked.Increment(ref _refused[(int)why]);

    internal void Drop(GossipDrop why) => Interlocked.Increment(ref _dropped[(int)why]);
}
