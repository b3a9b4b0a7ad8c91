using System.Buffers.Binary;
using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// The format of a snapshot file: header, chunks and trailer. Every part has a CRC-32C that continues from the part
/// before, so the last one is a checksum of the whole file.
/// </summary>
/// <remarks>
/// Little-endian. Header: u64 magic, u32 version, u32 size of the rest, u64 cluster, u64 member, i64 index, i64 term,
/// membership (u32 count and u64 ids, four times: voters, outgoing voters, learners, next learners; u8 auto leave;
/// u32 length and bytes of the context), u32
/// CRC. Chunk: u32 length &gt; 0, u32 CRC, bytes. Trailer: u32 0, u64 body bytes, u32 CRC of the body alone, u32 CRC.
/// </remarks>
internal static class SnapshotFormat
{
    /// <summary>The largest chunk. Chunks are read and checked one by one.</summary>
    public const int ChunkBytesMax = 256 << 10;

    public const int ChunkHeadSize = 8;
    public const int TrailerSize = 20;
    public const int PreludeSize = 16;

    private const ulong Magic = 0x5041_4E53_4E4F_4343; // "CCONSNAP" in byte order
    private const uint FormatVersion = 2;
    private const int RestBytesMax = 1 << 20;

    public static byte[] WriteHeader(SnapshotMetadata metadata, MemberIdentity identity)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Magic);
        writer.Write(FormatVersion);
        writer.Write(0u);
        writer.Write(identity.ClusterId);
        writer.Write(identity.MemberId);
        writer.Write(metadata.Index.Value);
        writer.Write(metadata.Term.Value);
        WriteIds(writer, metadata.Membership.Voters);
        WriteIds(writer, metadata.Membership.OutgoingVoters);
        WriteIds(writer, metadata.Membership.Learners);
        WriteIds(writer, metadata.Membership.NextLearners);
        writer.Write(metadata.Membership.AutoLeave);
        writer.Write(metadata.Membership.Context.Length);
        writer.Write(metadata.Membership.Context.Span);
        writer.Write(0u);
        byte[] header = stream.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(12), header.Length - PreludeSize);
        BinaryPrimitives.WriteUInt32LittleEndian(
            header.AsSpan(header.Length - 4),
            Crc32C.Compute(header.AsSpan(0, header.Length - 4))
        );
        return header;
    }

    /// <summary>
    /// Reads the size of the rest of the header, or returns what is wrong. These first bytes, and the checksum at the
    /// end of the header, are the same in every format version.
    /// </summary>
    public static string? ReadPrelude(ReadOnlySpan<byte> prelude, out int rest)
    {
        rest = 0;
        if (BinaryPrimitives.ReadUInt64LittleEndian(prelude) != Magic)
        {
            return "this is not a snapshot file.";
        }

        rest = BinaryPrimitives.ReadInt32LittleEndian(prelude[12..]);
        return rest is >= 40 and <= RestBytesMax ? null : $"the header has the impossible size {rest}.";
    }

    /// <summary>
    /// Returns the problem and the remedy if a valid header has another format version. Null if this program can read
    /// it.
    /// </summary>
    public static string? FindMismatch(ReadOnlySpan<byte> header)
    {
        uint version = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]);
        return version == FormatVersion
            ? null
            : $"has format version {version}; this program reads version {FormatVersion}. "
                + $"Use the program version that wrote it, or a newer one.";
    }

    /// <summary>Reads a header whose checksum and version are right.</summary>
    public static SnapshotMetadata ReadHeader(byte[] header, out ulong clusterId, out ulong memberId)
    {
        using var reader = new BinaryReader(new MemoryStream(header, PreludeSize, header.Length - PreludeSize));
        clusterId = reader.ReadUInt64();
        memberId = reader.ReadUInt64();
        var index = new LogIndex(reader.ReadInt64());
        var term = new Term(reader.ReadInt64());
        return new SnapshotMetadata(
            index,
            term,
            new Membership(ReadIds(reader), ReadIds(reader), ReadIds(reader), ReadIds(reader), reader.ReadBoolean())
            {
                Context = reader.ReadBytes(reader.ReadInt32()),
            }
        );
    }

    private static void WriteIds(BinaryWriter writer, IReadOnlyList<MemberId> ids)
    {
        writer.Write(ids.Count);
        foreach (MemberId id in ids)
        {
            writer.Write(id.Value);
        }
    }

    private static MemberId[] ReadIds(BinaryReader reader)
    {
        var ids = new MemberId[reader.ReadInt32()];
        for (int i = 0; i < ids.Length; i++)
        {
            ids[i] = new MemberId(reader.ReadUInt64());
        }

        return ids;
    }
}
