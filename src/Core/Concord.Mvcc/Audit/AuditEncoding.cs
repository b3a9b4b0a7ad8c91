using System.Buffers;
using Concord.Mvcc.Encoding;

namespace Concord.Mvcc.Audit;

/// <summary>The bytes of events in commands, and of entries in memory and in backups.</summary>
internal static class AuditEncoding
{
    /// <summary>The lowest bit of a command's options. The other bits have the level.</summary>
    private const int RawWriteBit = 1;

    private static readonly FeatureLevel NewestLevel = Enum.GetValues<FeatureLevel>()[^1];

    public static void Write(CommandWriter writer, AuditEvent audit)
    {
        WriteFields(writer, audit);
        writer.Number(audit.Options.KeepBytes);
        writer.Number(audit.Options.KeepSinceUnixMs);
        writer.Byte((byte)((audit.Options.IsRawWrite ? RawWriteBit : 0) | ((int)audit.Options.Level << 1)));
    }

    public static AuditEvent Read(ref CommandReader reader)
    {
        var audit = ReadFields(ref reader);
        var (keepBytes, keepSince) = (reader.Number(), reader.Number());
        var bits = reader.Option((byte)(RawWriteBit | ((int)NewestLevel << 1)));
        return audit with { Options = new(keepBytes, keepSince, (bits & RawWriteBit) != 0, (FeatureLevel)(bits >> 1)) };
    }

    public static FeatureLevel LevelOf(byte[] entry) => (FeatureLevel)(entry[0] - 1);

    public static byte[] Encode(AuditEntry entry, FeatureLevel level)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(buffer);
        writer.Byte(VersionOf(level));
        writer.Number(entry.Sequence);
        writer.Number(entry.Oldest);
        writer.Number(entry.Revision);
        WriteFields(writer, entry.Event);
        writer.Bytes(Convert.FromHexString(entry.Previous));
        writer.Bytes(Convert.FromHexString(entry.Hash));
        return buffer.WrittenSpan.ToArray();
    }

    /// <exception cref="FormatException">The bytes are not an entry of a known version.</exception>
    public static AuditEntry Decode(ReadOnlyMemory<byte> data)
    {
        var reader = new CommandReader(data);
        var version = reader.Byte();
        if (version == 0 || version > VersionOf(NewestLevel))
        {
            throw new FormatException(
                $"An audit entry has version {version}; this program reads up to {VersionOf(NewestLevel)}."
            );
        }

        var entry = new AuditEntry(
            reader.Number(),
            reader.Number(),
            reader.Number(),
            ReadFields(ref reader),
            Convert.ToHexStringLower(reader.Bytes().Span),
            Convert.ToHexStringLower(reader.Bytes().Span)
        );
        reader.End();
        return entry;
    }

    /// <summary>All versions have the same fields. A version only stops the releases that lack its level.</summary>
    private static byte VersionOf(FeatureLevel level) => (byte)(level + 1);

    private static void WriteFields(CommandWriter writer, AuditEvent audit)
    {
        writer.Text(audit.Action);
        writer.Text(audit.Target);
        writer.Text(audit.Detail);
        writer.Text(audit.Reason);
        writer.Text(audit.User);
        writer.Text(audit.Author);
        writer.Text(audit.Address);
        writer.Text(audit.Member);
        writer.Number(audit.TimeUnixMs);
    }

    private static AuditEvent ReadFields(ref CommandReader reader) =>
        new(reader.Text(), reader.Text())
        {
            Detail = reader.Text(),
            Reason = reader.Text(),
            User = reader.Text(),
            Author = reader.Text(),
            Address = reader.Text(),
            Member = reader.Text(),
            TimeUnixMs = reader.Number(),
        };
}
