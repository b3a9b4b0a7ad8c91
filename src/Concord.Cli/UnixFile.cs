using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Concord.Cli;

/// <summary>The type and the owner of a file, which .NET does not expose. Only Linux is asked for them.</summary>
internal static partial class UnixFile
{
    private const int WorkingDirectory = -100;
    private const uint TypeUserAndGroup = 0x1 | 0x8 | 0x10;
    private const int TypeBits = 0xF000;
    private const int RegularType = 0x8000;
    private const int DirectoryType = 0x4000;
    private const uint Unchanged = uint.MaxValue;

    /// <summary>True for a pipe, a device or a socket. Renaming a file to its name would destroy it.</summary>
    public static bool IsSpecial(string path) =>
        StatusOf(path) is { } status && (status.Mode & TypeBits) is not (RegularType or DirectoryType);

    /// <summary>
    /// Gives a file a mode, and the user and the group of another. False if it keeps its user or group.
    /// </summary>
    [UnsupportedOSPlatform("windows")]
    public static bool TryCopyAccess(string from, SafeFileHandle to, UnixFileMode mode)
    {
        // Every member of a group may set that group. The user comes last, because only the owner may set the mode.
        var status = StatusOf(from);
        var hasGroup = status is null || ChangeOwner(to, Unchanged, status.Value.Group) == 0;
        File.SetUnixFileMode(to, mode);
        return (status is null || ChangeOwner(to, status.Value.User, Unchanged) == 0) && hasGroup;
    }

    /// <summary>Gives a new file the user and the group of another. Only root can do that.</summary>
    public static void GiveAsRoot(string path, string ownerOf)
    {
        // A file system that refuses has no owners, or one owner for all files.
        if (Environment.IsPrivilegedProcess && StatusOf(ownerOf) is { } status)
        {
            _ = ChangeOwner(path, status.User, status.Group);
        }
    }

    /// <summary>Null for a file, because a stream of its own would not move the position that others share.</summary>
    public static Stream? OpenOutPipe() =>
        IsSpecial("/dev/stdout")
            ? new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0)
            : null;

    private static Status? StatusOf(string path)
    {
        try
        {
            return OperatingSystem.IsLinux() && Stat(WorkingDirectory, path, 0, TypeUserAndGroup, out var status) == 0
                ? status
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            // Older C libraries lack statx.
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Stat(int directory, string path, int flags, uint fields, out Status status);

    [LibraryImport("libc", EntryPoint = "fchown")]
    private static partial int ChangeOwner(SafeFileHandle file, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "lchown", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint user, uint group);

    /// <summary>struct statx, which is the same on all processors.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Status
    {
        [FieldOffset(20)]
        public uint User;

        [FieldOffset(24)]
        public uint Group;

        [FieldOffset(28)]
        public ushort Mode;
    }
}
