using System.Buffers;
using Concord.Mvcc.Encoding;

namespace Concord.Mvcc;

/// <summary>
/// Encodes commands for the log: version, kind, then the fields of the kind. Numbers are varints, byte strings follow
/// their length, and lease ids have eight bytes. Each command has exactly one encoding, and decoding accepts no other.
/// </summary>
/// <remarks>
/// The version stands for the encoding and for the effect of the command. Replicas of two releases apply the same log,
/// and a restart applies it again. So the meaning of a version never changes, not even to correct a mistake. A
/// correction needs a new version:
/// <list type="number">
/// <item>One release reads the new version but still writes the old one: <see cref="NewestVersion"/> increases, and
/// <see cref="KeySpace.Apply"/> checks <see cref="Command.Version"/> where the two differ.</item>
/// <item>The next release writes it: <see cref="WrittenVersion"/> increases.</item>
/// </list>
/// The reasons are in docs/design/0025-what-a-command-means.md.
/// </remarks>
public static class CommandCodec
{
    /// <summary>The newest version that this program reads. It also reads all earlier ones.</summary>
    public const byte NewestVersion = 1;

    /// <summary>The version of new commands. It must be one that the previous release can read.</summary>
    public const byte WrittenVersion = 1;

    /// <exception cref="ArgumentException">The command has an unknown kind or option, or is nested too
    /// deeply.</exception>
    public static void Encode(Command command, IBufferWriter<byte> output)
    {
        ArgumentNullException.ThrowIfNull(command);
        var writer = new CommandWriter(output);
        writer.Byte(command.Version);
        writer.Command(command);
    }

    /// <inheritdoc cref="Encode(Command, IBufferWriter{byte})"/>
    public static byte[] Encode(Command command)
    {
        var buffer = CommandBuffer.Take();
        Encode(command, buffer);
        return buffer.Finish();
    }

    /// <summary>Decodes a command without copying: its keys and values refer to <paramref name="data"/>.</summary>
    /// <exception cref="FormatException">The bytes are not a command of a known version.</exception>
    public static Command Decode(ReadOnlyMemory<byte> data)
    {
        var reader = new CommandReader(data);
        var version = reader.Byte();
        if (version is 0 or > NewestVersion)
        {
            throw new FormatException(
                $"A command has version {version}; this program reads up to version {NewestVersion}. "
                    + $"A newer program wrote it."
            );
        }

        var command = reader.Command();
        reader.End();
        return version == command.Version ? command : command with { Version = version };
    }

    /// <summary>
    /// The lease that an encoded command revokes, or none if it is another command. It reads only the start of the
    /// command, so it is fast enough for a whole log.
    /// </summary>
    public static LeaseId RevokedLease(ReadOnlyMemory<byte> data)
    {
        const int KindAt = 1;
        if (
            data.Length <= KindAt
            || data.Span[KindAt] is not (CommandTags.LeaseRevoke or CommandTags.OnBehalf or CommandTags.Audited)
        )
        {
            return LeaseId.None;
        }

        try
        {
            var reader = new CommandReader(data[KindAt..]);
            return reader.RevokedLease();
        }
        catch (FormatException)
        {
            // The error is reported when the command is applied.
            return LeaseId.None;
        }
    }

    /// <summary>The user of an encoded command, or an empty text. It reads only the start of the command.</summary>
    public static string UserOf(ReadOnlyMemory<byte> data)
    {
        try
        {
            var reader = new CommandReader(data);
            reader.Byte();
            return reader.Byte() == CommandTags.OnBehalf ? reader.Text() : "";
        }
        catch (FormatException)
        {
            // The error is reported when the command is applied.
            return "";
        }
    }
}
