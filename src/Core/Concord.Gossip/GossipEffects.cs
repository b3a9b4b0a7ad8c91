namespace Concord.Gossip;

/// <summary>
/// What the host has to do after an input. The order of the lists does not matter to the protocol. A later
/// <see cref="GossipCore.TakeEffects"/> reuses the object and its lists. Their elements are immutable and may be kept.
/// </summary>
public sealed class GossipEffects
{
    /// <summary>Lists that grew beyond this are released, because only a join brings thousands of events.</summary>
    private const int KeptMax = 64;

    internal List<OutgoingPacket> PacketsList { get; } = [];

    internal List<StreamRequest> StreamRequestsList { get; } = [];

    internal List<StreamReply> StreamRepliesList { get; } = [];

    internal List<GossipEvent> EventsList { get; } = [];

    /// <summary>The packets to send at once, each as one datagram.</summary>
    public IReadOnlyList<OutgoingPacket> Packets => PacketsList;

    public IReadOnlyList<StreamRequest> StreamRequests => StreamRequestsList;

    public IReadOnlyList<StreamReply> StreamReplies => StreamRepliesList;

    public IReadOnlyList<GossipEvent> Events => EventsList;

    public bool IsEmpty =>
        PacketsList.Count == 0
        && StreamRequestsList.Count == 0
        && StreamRepliesList.Count == 0
        && EventsList.Count == 0;

    internal void Clear()
    {
        Clear(PacketsList);
        Clear(StreamRequestsList);
        Clear(StreamRepliesList);
        Clear(EventsList);
    }

    private static void Clear<T>(List<T> list)
    {
        list.Clear();
        if (list.Capacity > KeptMax)
        {
            list.Capacity = 0;
        }
    }
}

/// <param name="Messages">The messages. They all go into one datagram.</param>
/// <param name="Bytes">The size after encoding by <see cref="PacketCodec"/>, before encryption.</param>
public readonly record struct OutgoingPacket(GossipAddress To, IReadOnlyList<GossipMessage> Messages, int Bytes);

/// <summary>
/// Connect, send the message, and give the answer to <see cref="GossipCore.StreamAnswered"/>, or call
/// <see cref="GossipCore.StreamFailed"/> if that fails. An answer later than <see cref="GossipOptions.StreamTimeout"/>
/// is too late.
/// </summary>
public readonly record struct StreamRequest(ulong Id, GossipAddress To, GossipMessage Message);

/// <summary>The answer to the request that <see cref="GossipCore.StreamReceived"/> got on this connection.</summary>
public readonly record struct StreamReply(ulong Connection, GossipMessage Message);
