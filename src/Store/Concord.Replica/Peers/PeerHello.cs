using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>The purpose of a connection.</summary>
internal enum PeerConnectionKind : byte
{
    /// <summary>Messages from the connecting member. The other side sends nothing on it.</summary>
    Messages = 0,

    /// <summary>One snapshot. It has its own connection, so that it does not delay heartbeats.</summary>
    Snapshot = 1,

    /// <summary>
    /// A question for the cluster's members. Any server may ask it, because one that wants to join is not a member yet.
    /// With <see cref="PeerHello.From"/>, the server also asks to be added under that id.
    /// </summary>
    Question = 2,

    /// <summary>
    /// A question for data that is in no log. It has its own connection, because a large answer would delay heartbeats.
    /// </summary>
    Inquiry = 3,
}

/// <summary>
/// The first frame of every connection, sent by the connecting side. Every version must be able to read it. So its
/// fields keep their places, new fields come at the end, and a reader ignores fields that it does not know.
/// </summary>
/// <param name="Versions">The protocol versions that the sender speaks.</param>
/// <param name="ClusterId">Zero if the connection only asks for the cluster's members.</param>
/// <param name="From">Zero if the connection only asks for the cluster's members.</param>
/// <param name="To">
/// The member that the sender wants to reach. Zero if the connection only asks for the cluster's members.
/// </param>
/// <param name="PeerUrls">The sender's addresses, for a receiver that does not know it yet.</param>
internal sealed record PeerHello(
    PeerVersions Versions,
    PeerConnectionKind Lane,
    ulong ClusterId,
    MemberId From,
    MemberId To,
    string Name,
    IReadOnlyList<string> PeerUrls
)
{
    /// <summary>The sender's gossip address. Empty if it does not gossip.</summary>
    public string GossipAddress { get; init; } = "";

    /// <summary>What an inquiry asks for. Empty asks for what the member always tells.</summary>
    public string Question { get; init; } = "";

    /// <summary>
    /// A name and some addresses are far smaller. The sender is not identified before this frame, and hundreds may
    /// connect at once.
    /// </summary>
    public const int BytesMax = 64 << 10;

    private const int Magic = 0x52504343; // "CCPR" in byte order

    public void Encode(FrameBuffer output)
    {
        output.Begin();
        var writer = new PeerWriter(output);
        writer.Int32(Magic);
        writer.Int32(Versions.Newest);
        writer.Int32(Versions.Oldest);
        writer.Byte((byte)Lane);
        writer.UInt64(ClusterId);
        writer.UInt64(From.Value);
        writer.UInt64(To.Value);
        writer.Text(Name);
        writer.Texts(PeerUrls);
        writer.Text(GossipAddress);
        if (Question.Length > 0)
        {
            writer.Text(Question);
        }

        output.End();
    }

    /// <exception cref="PeerProtocolException">The frame is not a hello.</exception>
    public static PeerHello Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new PeerReader(payload);
        if (reader.Int32() != Magic)
        {
            throw new PeerProtocolException(
                "the connection does not start with the handshake of a Concord member; "
                    + "does another program connect to the peer port?"
            );
        }

        var (newest, oldest) = (reader.Int32(), reader.Int32());
        var hello = new PeerHello(
            new(oldest, newest),
            (PeerConnectionKind)reader.Byte(),
            reader.UInt64(),
            new(reader.UInt64()),
            new(reader.UInt64()),
            reader.Text(),
            reader.Texts()
        );
        return hello with
        {
            GossipAddress = reader.HasMore ? reader.Text() : "",
            Question = reader.HasMore ? reader.Text() : "",
        };
    }
}

/// <summary>The reason why a connection was refused.</summary>
internal enum PeerRefusal : byte
{
    None = 0,
    WrongVersion = 1,
    WrongCluster = 2,
    WrongMember = 3,

    /// <summary>The connecting member was removed from the cluster.</summary>
    Removed = 4,

    /// <summary>The connecting member has the same id as the receiver.</summary>
    SameMember = 5,

    /// <summary>The connecting server asked to be added, and that is not possible now.</summary>
    NotAdded = 6,
}

/// <summary>
/// The answer to a <see cref="PeerHello"/>: accepted, or the reason for a refusal. Its fields keep their places, as
/// those of the hello do.
/// </summary>
/// <param name="Text">The cause and the remedy, for the log of the refused member.</param>
/// <param name="Version">The protocol version of this connection: the newest that both members speak. Zero if
/// refused.</param>
internal sealed record PeerWelcome(PeerRefusal Refusal, string Text, int Version = 0)
{
    /// <summary>
    /// The version of Concord that answers. Empty from a server that is no member yet, and from the releases before
    /// 0.5, which are refused.
    /// </summary>
    public string Release { get; init; } = "";

    public void Encode(FrameBuffer output)
    {
        output.Begin();
        var writer = new PeerWriter(output);
        writer.Byte((byte)Refusal);
        writer.Text(Text);
        writer.Int32(Version);
        writer.Text(Release);
        output.End();
    }

    public static PeerWelcome Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new PeerReader(payload);
        return new((PeerRefusal)reader.Byte(), reader.Text(), reader.Int32())
        {
            Release = reader.HasMore ? reader.Text() : "",
        };
    }

    /// <summary>Reads the answer to a hello.</summary>
    /// <exception cref="PeerRefusedException">The other member refused the connection.</exception>
    /// <exception cref="IOException">The connection broke, or another program answers.</exception>
    public static PeerWelcome Read(FrameReader reader)
    {
        // Any program may answer at the address, and the text of a refusal is copied several times for the log.
        if (!reader.TryRead(out var answer, PeerHello.BytesMax))
        {
            throw new PeerProtocolException(
                "the connection was closed without an answer; does one side use TLS and the other not?"
            );
        }

        var welcome = Decode(answer);
        return welcome.Refusal == PeerRefusal.None
            ? welcome
            : throw new PeerRefusedException(welcome.Refusal, welcome.Text);
    }
}
