using System.Buffers.Binary;
using System.Net.Sockets;
using Concord.Gossip;
using Concord.Members.Wire;

namespace Concord.Members.Streams;

internal enum FrameKind : byte
{
    /// <summary>A message of the gossip protocol (<see cref="PacketCodec"/>).</summary>
    Message = 1,

    /// <summary>Asks for a challenge.</summary>
    KeyringHello = 2,

    KeyringChallenge = 3,

    KeyringRequest = 4,

    KeyringAnswer = 5,
}

internal readonly record struct Frame(FrameKind Kind, ReadOnlyMemory<byte> Body);

/// <summary>The stream cannot continue. Its data is dropped.</summary>
internal sealed class StreamRefusedException(PacketRefusal refusal, string message) : IOException(message)
{
    public PacketRefusal Refusal { get; } = refusal;
}

/// <summary>
/// Reads and writes the frames on streams. A frame has its length (4 bytes, little-endian), a kind and a body. It is
/// encrypted like packets if there are keys. A reader allocates memory only for data that has arrived, from a budget
/// that all streams share.
/// </summary>
internal static class StreamFrame
{
    /// <summary>
    /// Enough for a full state of ten thousand members with the largest metadata. The limit of memberlist is the same.
    /// </summary>
    public const int BytesMax = 20 << 20;

    /// <summary>
    /// Real frames about keys have a few hundred bytes. The budget does not count the texts that are made of them.
    /// </summary>
    public const int KeyringBytesMax = 16 << 10;

    private const int LengthBytes = sizeof(uint);

    private const int FirstBytes = 4 << 10;

    /// <returns>The number of bytes that were sent.</returns>
    public static async Task<int> WriteAsync(
        NetworkStream stream,
        Seal seal,
        FrameKind kind,
        ReadOnlyMemory<byte> body,
        CancellationToken cancellation
    )
    {
        var plain = new byte[1 + body.Length];
        plain[0] = (byte)kind;
        body.CopyTo(plain.AsMemory(1));
        var wire = new byte[LengthBytes + plain.Length + seal.Overhead];
        BinaryPrimitives.WriteUInt32LittleEndian(wire, (uint)(wire.Length - LengthBytes));
        seal.Close(plain, wire.AsSpan(LengthBytes));
        await stream.WriteAsync(wire, cancellation).ConfigureAwait(false);
        return wire.Length;
    }

    /// <returns>The frame and the number of bytes that were received. The frame is null if the other side has closed
    /// the stream.</returns>
    /// <exception cref="StreamRefusedException">The frame is invalid, or the memory budget is used up.</exception>
    public static async Task<(Frame? Frame, int Bytes)> ReadAsync(
        NetworkStream stream,
        Seal seal,
        StreamBudget.Share share,
        CancellationToken cancellation
    )
    {
        var head = new byte[LengthBytes];
        int first = await stream
            .ReadAtLeastAsync(head, LengthBytes, throwOnEndOfStream: false, cancellation)
            .ConfigureAwait(false);
        if (first == 0)
        {
            return (null, 0);
        }

        uint length = BinaryPrimitives.ReadUInt32LittleEndian(head);
        if (first < LengthBytes || length < 1 + seal.Overhead || length > BytesMax)
        {
            throw new StreamRefusedException(PacketRefusal.Size, "the data is not a frame of a gossip stream");
        }

        var input = new byte[Math.Min((int)length, FirstBytes)];
        share.TakeForFrame(input.Length);
        for (int filled = 0; filled < length; )
        {
            if (filled == input.Length)
            {
                int larger = (int)Math.Min(length, 2L * input.Length);
                share.TakeForFrame(larger - input.Length);
                Array.Resize(ref input, larger);
            }

            int read = await stream.ReadAsync(input.AsMemory(filled), cancellation).ConfigureAwait(false);
            if (read == 0)
            {
                throw new StreamRefusedException(PacketRefusal.Size, "the stream ended in the middle of a frame");
            }

            filled += read;
        }

        share.TakeForFrame(input.Length);
        var plain = new byte[input.Length];
        var refusal = seal.Open(input, plain, out int opened);
        if (refusal != PacketRefusal.None || opened < 1)
        {
            throw new StreamRefusedException(
                refusal == PacketRefusal.None ? PacketRefusal.Size : refusal,
                "the frame is encrypted with an unknown key"
            );
        }

        var frame = new Frame((FrameKind)plain[0], plain.AsMemory(1, opened - 1));
        return frame.Kind == FrameKind.Message || frame.Body.Length <= KeyringBytesMax
            ? (frame, LengthBytes + input.Length)
            : throw new StreamRefusedException(PacketRefusal.Size, "a message about keys is too long");
    }
}
