using System.Buffers;
using Concord.Mvcc.Encoding;

namespace Concord.Mvcc.Audit;

/// <summary>The bytes of events in commands, and of entries in memory and in backups.</summary>
internal static class AuditEncoding
{
    private const byte EntryVersion = 1;

    public static void Write(CommandWriter writer, AuditEvent audit)
    {
        WriteFields(writer, audit);
        writer.Number(audit.Options.KeepBytes);
        writer.Number(audit.Options.KeepSinceUnixMs);
        writer.Byte(audit.Options.IsRawWrite ? (byte)1 : (byte)0);
    }

    public static AuditEvent Read(ref CommandReader reader) =>
        ReadFields(ref reader) with
        {
            Options = new(reader.Number(), reader.Number(), reader.Option(1) == 1),
        };

    public static byte[] Encode(AuditEntry entry)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(buffer);
        writer.Byte(EntryVersion);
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
        if (reader.Byte() is not EntryVersion and var version)
        {
            throw new FormatException($"An audit entry has version {version}; this program reads {EntryVersion}.");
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
