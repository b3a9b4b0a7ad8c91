namespace Concord.Cli.Sidecar;

/// <summary>The next content of a file, in a temporary file until it is installed.</summary>
internal sealed class StagedFile(string target, byte[] content) : IDisposable
{
    // On Unix, the HResult of an IOException is errno.
    private const int Busy = 16;
    private const int ReadOnlyFileSystem = 30;

    private bool _isBesideTarget = true;
    private bool _losesOwner;

    /// <summary>It has the extension of the target. It is hidden, so that <c>*.conf</c> misses it.</summary>
    public string Path { get; private set; } =
        target.Insert(target.Length - System.IO.Path.GetFileName(target).Length, $".{Guid.NewGuid():N}.");

    /// <param name="isPrivate">Only its owner may read a new file.</param>
    public void Write(bool isPrivate)
    {
        var replaces = File.Exists(target);
        using var file = Create(isPrivate, replaces);
        if (!OperatingSystem.IsWindows() && replaces && _isBesideTarget)
        {
            _losesOwner = !UnixFile.TryCopyAccess(target, file.SafeFileHandle);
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
            file.Write(content);
            file.SetLength(content.Length);
            file.Flush(flushToDisk: true);
            log.Warn($"{target} is overwritten in place. For atomic changes, mount its directory or make it writable.");
        }
        else if (_losesOwner)
        {
            log.Warn($"{target} has lost its owner or group. To keep them, run as that user and group, or as root.");
        }
    }

    public void Dispose() => File.Delete(Path);

    private FileStream Create(bool isPrivate, bool replaces)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows() && (isPrivate || replaces))
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        try
        {
            return new(Path, options);
        }
        catch (Exception error)
            when (replaces && error is UnauthorizedAccessException or IOException { HResult: ReadOnlyFileSystem })
        {
            _isBesideTarget = false;
            Path = System.IO.Path.Combine(System.IO.Path.GetTempPath(), System.IO.Path.GetFileName(Path));
            return new(Path, options);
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
