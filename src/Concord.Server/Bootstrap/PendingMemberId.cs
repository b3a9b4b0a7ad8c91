using System.Buffers.Binary;
using Concord.Operations;
using Concord.Server.Administration;
using Concord.Storage;

namespace Concord.Server.Bootstrap;

/// <summary>
/// The member id of a data directory that has no cluster yet. It is durable before anybody hears it, because a new
/// cluster needs the votes of the ids that its founder has heard. The file has a version byte and the id.
/// </summary>
internal static class PendingMemberId
{
    private const string Name = "member.id";
    private const byte Version = 1;

    public static ulong Random() => MemberEditor.NewId([]).Value;

    /// <summary>Reads the id, or creates it.</summary>
    /// <exception cref="FoundingException">The directory has data, so it must not count as empty.</exception>
    public static ulong Of(FileDisk disk)
    {
        var bytes = new byte[1 + sizeof(ulong)];
        if (disk.Exists(Name))
        {
            using var stored = disk.Open(Name, writable: true);
            if (stored.Read(bytes, 0) == bytes.Length && bytes[0] == Version)
            {
                return Durable(stored);
            }
        }

        if (Directory.Exists(Path.Combine(disk.Root, "log")) && disk.List("log").Count > 0)
        {
            throw new FoundingException(
                $"'{disk.Root}' has a log but no {MemberFile.Path}. Put the file back, or empty the directory."
            );
        }

        // A crash may have left an incomplete file.
        Remove(disk);
        bytes[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), Random());
        using var created = disk.Create(Name);
        created.Write(bytes, 0);
        return Durable(created);

        ulong Durable(IDiskFile file)
        {
            file.Flush();
            disk.FlushDirectory("");
            return BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(1));
        }
    }

    /// <summary>Call this before the member votes. The id must not outlive the record of its votes.</summary>
    public static void Remove(FileDisk disk)
    {
        if (disk.Exists(Name))
        {
            disk.Delete(Name);
            disk.FlushDirectory("");
        }
    }
}
