using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>
/// The frames of a connection for one snapshot. The sender offers the snapshot with the Raft message. The receiver
/// answers how many bytes it has from an earlier try. The sender sends the body in pieces, then the checksum of the
/// whole. The receiver confirms.
/// </summary>
internal static class SnapshotFrames
{
    /// <summary>The receiver does not need the snapshot, because its state is as new or newer.</summary>
    public const long NotWanted = -1;

    private const byte Piece = 1;
    private const byte End = 2;

    /// <summary>
    /// The receiver loads and flushes the whole state before it confirms. For a very large one that takes a minute.
    /// </summary>
    public static readonly TimeSpan ConfirmTimeout = TimeSpan.FromMinutes(2);

    public static void WriteOffer(RaftMessage.InstallSnapshot offer, FrameBuffer output)
    {
        output.Begin();
        MessageCodec.Encode(offer, output);
        output.End();
    }

    public static RaftMessage.InstallSnapshot ReadOffer(MemberId from, ReadOnlyMemory<byte> payload) =>
        MessageCodec.Decode(payload.ToArray()) is RaftMessage.InstallSnapshot offer && offer.From == from
            ? offer
            : throw new PeerProtocolException("the offer of a snapshot is malformed");

    public static void WriteNumber(long number, FrameBuffer output)
    {
        output.Begin();
        new PeerWriter(output).Int64(number);
        output.End();
    }

    public static long ReadNumber(FrameReader reader)
    {
        if (!reader.TryRead(out var payload, PeerHello.BytesMax))
        {
            throw new PeerProtocolException("the other side closed the connection");
        }

        var bytes = new PeerReader(payload);
        return bytes.Int64();
    }

    public static void WritePiece(ReadOnlySpan<byte> body, FrameBuffer output)
    {
        output.Begin();
        var writer = new PeerWriter(output);
        writer.Byte(Piece);
        writer.Bytes(body);
        output.End();
    }

    public static void WriteEnd(long bytes, uint checksum, FrameBuffer output)
    {
        output.Begin();
        var writer = new PeerWriter(output);
        writer.Byte(End);
        writer.Int64(bytes);
        writer.Int32(unchecked((int)checksum));
        output.End();
    }

    /// <summary>Reads the next piece. False at the end, with the size and the checksum of the whole body.</summary>
    public static bool TryReadPiece(
        FrameReader reader,
        out ReadOnlyMemory<byte> piece,
        out long bytes,
        out uint checksum
    )
    {
        (piece, bytes, checksum) = (default, 0, 0);
        if (!reader.TryRead(out var payload))
        {
            throw new PeerProtocolException("the connection ended in the middle of a snapshot");
        }

        var fields = new PeerReader(payload);
        switch (fields.Byte())
        {
            case Piece:
                piece = fields.Bytes();
                return true;
            case End:
                (bytes, checksum) = (fields.Int64(), unchecked((uint)fields.Int32()));
                return false;
            default:
                throw new PeerProtocolException("a snapshot is malformed");
        }
    }
}
