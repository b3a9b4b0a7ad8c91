using Concord.Shared.Files;

namespace Concord.Cli.Sidecar;

/// <summary>The next content of a file, in a temporary file until it is installed.</summary>
/// <param name="isPrivate">Only its owner may use a new file, and only owner and group an existing one.</param>
internal sealed class StagedFile(string target, byte[] content, bool isPrivate) : IDisposable
{
    // On Unix, the HResult of an IOException is errno.
    private const int Busy = 16;
    private const int ReadOnlyFileSystem = 30;

    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>The mode that the target gets. Null if it is new, and on Windows.</summary>
    private readonly UnixFileMode? _mode =
        !OperatingSystem.IsWindows() && File.Exists(target)
            ? File.GetUnixFileMode(target) & ~(isPrivate ? Others : UnixFileMode.None)
            : null;
    private bool _isBesideTarget = true;
    private bool _losesOwner;

    /// <summary>It has the extension of the target. It is hidden, so that <c>*.conf</c> misses it.</summary>
    public string Path { get; private set; } =
        target.Insert(target.Length - System.IO.Path.GetFileName(target).Length, $".{Guid.NewGuid():N}.");

    public static bool IsOpenToAll(string path) =>
        !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & Others) != 0;

    public void Write()
    {
        using var file = Create(replaces: File.Exists(target));
        if (!OperatingSystem.IsWindows() && _mode is { } mode && _isBesideTarget)
        {
            _losesOwner = !UnixFile.TryCopyAccess(target, file.SafeFileHandle, mode);
        }

        file.Write(content);
        file.Flush(flushToDisk: true);
    }

    /// <summary>Replaces the target atomically. Overwrites it in place if it cannot be replaced.</summary>
    public void Install(SidecarLog log)
    {
        if (!_isBesideTarget || !TryRename())
        {
            // Truncating comes last, so that no reader finds an empty file, which is valid in many formats.
            using var file = new FileStream(target, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);

            // The file is closed to others before a secret is in it, and opened again only after that is gone.
            if (isPrivate)
            {
                SetMode(file);
            }

            file.Write(content);
            file.SetLength(content.Length);
            file.Flush(flushToDisk: true);
            SetMode(file);
            log.Warn($"{target} is overwritten in place. For atomic changes, mount its directory or make it writable.");
        }
        else if (_losesOwner)
        {
            log.Warn($"{target} has lost its owner or group. To keep them, run as that user and group, or as root.");
        }
    }

    public void Dispose() => File.Delete(Path);

    /// <summary>Only the owner may set a mode, so an equal one is left alone.</summary>
    private void SetMode(FileStream file)
    {
        if (OperatingSystem.IsWindows() || _mode is not { } mode || File.GetUnixFileMode(file.SafeFileHandle) == mode)
        {
            return;
        }

        try
        {
            File.SetUnixFileMode(file.SafeFileHandle, mode);
        }
        catch (UnauthorizedAccessException error) when (isPrivate)
        {
            throw new IOException(
                "The settings have secrets, and every user may use the file. Let its owner run chmod o= on it.",
                error
            );
        }
    }

    private FileStream Create(bool replaces)
    {
        var mode = isPrivate || replaces ? LocalFiles.Private : LocalFiles.Unrestricted;
        try
        {
            return LocalFiles.Create(Path, FileMode.CreateNew, mode);
        }
        catch (Exception error)
            when (replaces && error is UnauthorizedAccessException or IOException { HResult: ReadOnlyFileSystem })
        {
            _isBesideTarget = false;
            Path = System.IO.Path.Combine(System.IO.Path.GetTempPath(), System.IO.Path.GetFileName(Path));
            return LocalFiles.Create(Path, FileMode.CreateNew, mode);
        }
    }

    /// <summary>False if the target is a mount point.</summary>
    private bool TryRename()
    {
        try
        {
            File.Move(Path, target, overwrite: true);
            return true;
        }
        catch (IOException error) when (error.HResult == Busy)
        {
            return false;
        }
    }
}
