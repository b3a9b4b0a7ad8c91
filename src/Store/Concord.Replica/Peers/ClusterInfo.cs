using System.Buffers;
using System.Net.Sockets;
using System.Security.Cryptography;
using Concord.Node;
using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>What a member tells about its cluster to a server that wants to join or asks for the members.</summary>
/// <param name="Member">The member that answers.</param>
/// <param name="Leader">Zero if the member knows no leader.</param>
/// <param name="Membership">The committed configuration, with names and addresses.</param>
internal sealed record ClusterInfo(
    ulong ClusterId,
    MemberId Member,
    MemberId Leader,
    LogIndex Applied,
    Membership Membership
)
{
    /// <summary>The names and addresses are by far the largest part.</summary>
    private const int BytesMax = 2 * MembershipCodec.MaxContextBytes;

    /// <summary>See <see cref="Storage.MemberIdentity.HasDefaultRetention"/>. New members inherit it.</summary>
    public bool HasDefaultRetention { get; init; }

    public void Encode(FrameBuffer output)
    {
        output.Begin();
        var writer = new PeerWriter(output);
        writer.UInt64(ClusterId);
        writer.UInt64(Member.Value);
        writer.UInt64(Leader.Value);
        writer.Int64(Applied.Value);
        writer.Bytes(Membership.Voters.Count > 0 ? MembershipCodec.Encode(Membership) : []);
        output.End();

        // A reader refuses a longer first frame, so further facts have a frame of their own.
        output.Begin();
        output.Write([HasDefaultRetention ? (byte)1 : (byte)0]);
        output.End();
    }

    /// <exception cref="PeerProtocolException">The payload is malformed.</exception>
    public static ClusterInfo Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new PeerReader(payload);
        var (cluster, member, leader, applied, bytes) = (
            reader.UInt64(),
            reader.UInt64(),
            reader.UInt64(),
            reader.Int64(),
            reader.Bytes()
        );
        reader.End();
        var membership = bytes.IsEmpty
            ? Membership.Empty
            : MembershipCodec.Decode(bytes) ?? throw new PeerProtocolException("the list of members is malformed");
        return new(cluster, new(member), new(leader), new(applied), membership);
    }

    /// <summary>Asks the member at an address. Returns null and the reason if there is no answer.</summary>
    public static (ClusterInfo? Facts, string? Problem) Ask(
        Uri url,
        PeerOptions options,
        CancellationToken cancellation
    ) => Ask(url, Question(options), options, cancellation);

    public static PeerHello Question(PeerOptions options) =>
        new(options.Versions, PeerConnectionKind.Question, 0, MemberId.None, MemberId.None, options.Identity.Name, []);

    public static (ClusterInfo? Facts, string? Problem) Ask(
        Uri url,
        PeerHello hello,
        PeerOptions options,
        CancellationToken cancellation
    )
    {
        try
        {
            using var connection = PeerConnection.Open(url, hello, options, cancellation);
            if (!connection.Reader.TryRead(out var payload, BytesMax))
            {
                return (null, "it closed the connection");
            }

            // The next read reuses the buffer.
            var facts = Decode(payload.ToArray());
            var hasDefault = connection.Reader.TryRead(out var more, BytesMax) && more.Span is [1, ..];
            return (facts with { HasDefaultRetention = hasDefault }, null);
        }
        catch (Exception error)
            when (error
                    is IOException
                        or SocketException
                        or ObjectDisposedException
                        or UnknownEntryException
                        or CryptographicException
            )
        {
            return (null, error.Message);
        }
    }
}
