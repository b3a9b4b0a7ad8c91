using System.Formats.Tar;
using System.Runtime.Versioning;

namespace Concord.Client.Cache;

/// <summary>Finds a directory for cache files in which no other user can plant a configuration.</summary>
/// <remarks>
/// Kubernetes gives an <c>emptyDir</c> mode 777, and <c>fsGroup</c> makes everything in a volume writable for the
/// pod's group each time it is mounted.
/// </remarks>
internal static class PrivateDirectory
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Returns the directory itself, or a subdirectory if it is shared. Creates what is missing.</summary>
    /// <exception cref="UnauthorizedAccessException">Another user controls the directory.</exception>
    /// <exception cref="IOException">The directory cannot be created or written.</exception>
    public static string Prepare(string directory)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory);
            return directory;
        }

        var mode = Directory.CreateDirectory(directory, OwnerOnly).UnixFileMode;
        if ((mode & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) == 0)
        {
            // Only the owner may write here, so this fails in the directory of another user.
            File.Create(Path.Combine(directory, $".{Guid.NewGuid():N}"), 1, FileOptions.DeleteOnClose).Dispose();
            return directory;
        }

        // Cache files show that the directory was private. Any other one keeps its mode, because others may need it.
        if (
            !mode.HasFlag(UnixFileMode.OtherWrite)
            && Directory.EnumerateFiles(directory, "*.lkg").Any()
            && !Directory.EnumerateDirectories(directory, "concord-*").Any()
            && TryRestrict(directory)
        )
        {
            return directory;
        }

        var own = Directory.CreateDirectory(Path.Combine(directory, $"concord-{Environment.UserName}"), OwnerOnly);
        return own.LinkTarget is null && !own.UnixFileMode.HasFlag(UnixFileMode.OtherWrite) && TryRestrict(own.FullName)
            ? own.FullName
            : throw new UnauthorizedAccessException(
                $"other users may write to {own.FullName}: delete it or choose another directory"
            );
    }

    /// <summary>Takes away the access of other users. False if one of them owns the directory or a file.</summary>
    [UnsupportedOSPlatform("windows")]
    private static bool TryRestrict(string directory)
    {
        // Only the owner and root can change a mode.
        if (Environment.IsPrivilegedProcess && OwnerOf(directory) != 0)
        {
            return false;
        }

        try
        {
            // fsGroup changes groups and modes, but no owner.
            if (
                File.GetUnixFileMode(directory).HasFlag(UnixFileMode.GroupWrite)
                && Directory.EnumerateFiles(directory).Any(file => OwnerOf(file) != OwnerOf(directory))
            )
            {
                return false;
            }

            File.SetUnixFileMode(directory, OwnerOnly);
            return true;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>A tar header is the only portable way in which .NET reports the owner of a file.</summary>
    private static int OwnerOf(string path)
    {
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            writer.WriteEntry(path, "entry");
        }

        archive.Position = 0;
        using var reader = new TarReader(archive);
        return reader.GetNextEntry()!.Uid;
    }
}
