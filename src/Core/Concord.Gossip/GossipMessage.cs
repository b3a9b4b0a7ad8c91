namespace Concord.Gossip;

/// <summary>
/// A message between members. Packets carry probes and rumours, several in one packet. Streams carry full states and
/// probes, one at a time. Lost, repeated and reordered messages do no harm. Immutable. There are no kinds besides those
/// below.
/// </summary>
public abstract record GossipMessage
{
    private GossipMessage() { }

    /// <summary>Asks whether a member is alive (SWIM section 3.1).</summary>
    /// <param name="Sequence">The answer repeats it.</param>
    /// <param name="Target">The member that is meant. A process that has taken over its address must not
    /// answer.</param>
    public sealed record Ping(uint Sequence, string Target) : GossipMessage;

    public sealed record Ack(uint Sequence) : GossipMessage;

    /// <summary>
    /// Asks a helper to ping <paramref name="Target"/> (SWIM section 3.1, ping-req). The helper pings the address that
    /// it knows, so an attacker cannot choose the address.
    /// </summary>
    /// <param name="WantsNack">
    /// The helper must answer also if the target does not (Lifeguard, local health aware probe).
    /// </param>
    public sealed record PingRequest(uint Sequence, string Target, bool WantsNack) : GossipMessage;

    /// <summary>The helper is alive, but the target did not answer it.</summary>
    public sealed record Nack(uint Sequence) : GossipMessage;

    /// <summary>A rumour: a member at this incarnation did not answer <paramref name="From"/>.</summary>
    public sealed record Suspect(uint Incarnation, string Name, string From) : GossipMessage;

    /// <summary>A rumour with what a member tells about itself.</summary>
    public sealed record Alive(uint Incarnation, MemberInfo Member) : GossipMessage;

    /// <summary>A rumour: a member is gone. If the rumour comes from the member itself, it has left.</summary>
    public sealed record Dead(uint Incarnation, string Name, string From) : GossipMessage;

    /// <summary>Everything that the sender knows. The answer has the same form. Only streams carry it.</summary>
    /// <param name="Clock">The sender's Lamport time of user events.</param>
    public sealed record PushPull(ulong Clock, ReadOnlyMemory<MemberState> Members) : GossipMessage;

    /// <summary>A named payload for every member.</summary>
    /// <param name="Time">Lamport time at which it was sent.</param>
    /// <param name="Origin">
    /// The member that sent it. It is needed because two members may send at the same Lamport time.
    /// </param>
    public sealed record UserEvent(ulong Time, string Origin, string Name, ReadOnlyMemory<byte> Payload) : GossipMessage
    {
        /// <summary>The most bytes of a name in UTF-8.</summary>
        public const int NameBytesMax = 64;

        /// <summary>An event only says that something has changed. It does not carry the data.</summary>
        public const int PayloadBytesMax = 512;

        /// <summary>
        /// Far above any real Lamport time, and below an overflow. A forged time must not stop the clock.
        /// </summary>
        public const ulong TimeMax = ulong.MaxValue / 2;

        public bool Repeats(UserEvent other)
        {
            ArgumentNullException.ThrowIfNull(other);
            return Time == other.Time
                && Origin == other.Origin
                && Name == other.Name
                && Payload.Span.SequenceEqual(other.Payload.Span);
        }
    }
}
