using System.Buffers;
using Concord.Mvcc.Encoding;

namespace Concord.Mvcc.Audit;

/// <summary>The bytes of events in commands, and of entries in memory and in backups.</summary>
internal static class AuditEncoding
{
    private const byte EntryVersion = 1;

    /// <summary>It has the same fields. The third release refuses it, as it refuses the bit in a command.</summary>
    private const byte FourthLevelVersion = 2;

    private const byte RawWriteBit = 1;
    private const byte FourthLevelBit = 2;

    public static void Write(CommandWriter writer, AuditEvent audit)
    {
        WriteFields(writer, audit);
        writer.Number(audit.Options.KeepBytes);
        writer.Number(audit.Options.KeepSinceUnixMs);
        writer.Byte(
            (byte)((audit.Options.IsRawWrite ? RawWriteBit : 0) | (audit.Options.HasFourthLevel ? FourthLevelBit : 0))
        );
    }

    public static AuditEvent Read(ref CommandReader reader)
    {
        var audit = ReadFields(ref reader);
        var (keepBytes, keepSince) = (reader.Number(), reader.Number());
        var bits = reader.Option(RawWriteBit | FourthLevelBit);
        return audit with
        {
            Options = new(keepBytes, keepSince, (bits & RawWriteBit) != 0, (bits & FourthLevelBit) != 0),
        };
    }

    public static bool HasFourthLevel(byte[] entry) => entry[0] == FourthLevelVersion;

    public static byte[] Encode(AuditEntry entry, bool hasFourthLevel)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(buffer);
        writer.Byte(hasFourthLevel ? FourthLevelVersion : EntryVersion);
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
        if (reader.Byte() is not (EntryVersion or FourthLevelVersion) and var version)
        {
            throw new FormatException(
                $"An audit entry has version {version}; this program reads up to {FourthLevelVersion}."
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
