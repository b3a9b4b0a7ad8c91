using System.Security.Cryptography;

namespace Concord.Shared.Files;

/// <summary>
/// Creates and replaces files outside the store. A mode applies from the creation on, so no other user can open a
/// private file in between. The umask narrows it, and Windows ignores it.
/// </summary>
internal static class LocalFiles
{
    public const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    public const UnixFileMode Readable = Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>The mode of <see cref="File.Create(string)"/>: only the umask decides.</summary>
    public const UnixFileMode Unrestricted = Readable | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    public static FileStream Create(string path, FileMode creation, UnixFileMode mode = Private)
    {
        var options = new FileStreamOptions { Mode = creation, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = mode;
        }

        return new(path, options);
    }

    /// <summary>An existing directory keeps its mode, and missing parents get the default one.</summary>
    public static DirectoryInfo CreatePrivateDirectory(string path) =>
        OperatingSystem.IsWindows()
            ? Directory.CreateDirectory(path)
            : Directory.CreateDirectory(path, Private | UnixFileMode.UserExecute);

    /// <summary>
    /// Writes a temporary file and renames it, so that readers find either the old or the new content.
    /// </summary>
    /// <param name="flush">Without a flush, a power failure can leave an empty or incomplete file.</param>
    /// <param name="isOnlyWriter">The temporary file can then have a fixed name, so crashes leave at most one.</param>
    public static void Replace(
        string path,
        Action<Stream> write,
        UnixFileMode mode = Private,
        bool flush = true,
        bool isOnlyWriter = false
    )
    {
        var temporary = isOnlyWriter ? $"{path}.new" : $"{path}.{RandomNumberGenerator.GetHexString(12, true)}.tmp";
        var file = Create(temporary, isOnlyWriter ? FileMode.Create : FileMode.CreateNew, mode);
        try
        {
            using (file)
            {
                write(file);
                file.Flush(flushToDisk: flush);
            }

            File.Move(temporary, path, overwrite: true);
        }
        catch
        {
            DeleteQuietly(temporary);
            throw;
        }
    }

    /// <summary>For cleaning up after a failure that the caller reports, which a second one must not hide.</summary>
    public static void DeleteQuietly(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The file stays.
        }
    }
}
