namespace Concord.Cli.Sidecar;

/// <summary>A file that is replaced only by content that its program accepts.</summary>
internal sealed class ManagedFile(SidecarContext context, string path, string? check, string? reload)
{
    /// <summary>False at the start, because an earlier run may have been killed before its check or reload.</summary>
    private bool _isVerified;

    public string Path { get; } =
        string.IsNullOrWhiteSpace(path)
            ? throw new CommandException(ExitCode.Usage, "--to is empty.", "Give the name of a file.")
        : UnixFile.IsSpecial(path)
            ? throw new CommandException(
                ExitCode.Usage,
                $"--to '{path}' is a pipe or a device.",
                "Give the name of a file. 'concord config get' prints the settings."
            )
        : System.IO.Path.GetFullPath(path);

    /// <summary>Holds for the first write only: the program may be waiting for its file before it starts.</summary>
    public bool ToleratesFailedReload { get; init; }

    /// <summary>Null if the file has no check.</summary>
    public string? Check => check;

    /// <summary>A command such as 'nginx -t' finds the file by itself, so it checks only the installed one.</summary>
    private bool ChecksCandidate => check?.Contains(ShellCommand.FileVariable, StringComparison.Ordinal) == true;

    /// <summary>Calls must not overlap. Returns false if the file has this content already.</summary>
    /// <param name="isPrivate">Only its owner may use a new file, and only owner and group an existing one.</param>
    /// <exception cref="CommandException">The file has its old content.</exception>
    public async Task<bool> WriteAsync(byte[] content, bool isPrivate, CancellationToken stop)
    {
        try
        {
            var (target, old) = await ReadAsync(stop);
            if (_isVerified && old?.SequenceEqual(content) == true && !(isPrivate && StagedFile.IsOpenToAll(target)))
            {
                return false;
            }

            await ReplaceAsync(target, content, old, isPrivate, stop);
            return _isVerified = true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failure, $"{Path} cannot be written: {error.Message}");
        }
    }

    /// <summary>Runs the check on a temporary file with this content. It replaces and reloads nothing.</summary>
    /// <returns>False if the check cannot be run.</returns>
    /// <exception cref="CommandException">The check fails.</exception>
    public async Task<bool> TryCheckAsync(byte[] content, bool isPrivate, CancellationToken stop)
    {
        try
        {
            var (target, old) = await ReadAsync(stop);
            if (check is null || (_isVerified && old?.SequenceEqual(content) == true))
            {
                return true;
            }

            if (!ChecksCandidate)
            {
                return false;
            }

            using var candidate = new StagedFile(target, content, isPrivate);
            candidate.Write();
            await CheckAsync(candidate, target, stop);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A full disk on one host says nothing about the settings, and must not stop every publisher.
            return false;
        }
    }

    /// <returns>The file that the path leads to, and its content if it exists.</returns>
    private async Task<(string Target, byte[]? Content)> ReadAsync(CancellationToken stop)
    {
        var file = new FileInfo(Path);
        var target = file.LinkTarget is null ? Path : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
        return (target, File.Exists(target) ? await File.ReadAllBytesAsync(target, stop) : null);
    }

    private async Task CheckAsync(StagedFile candidate, string target, CancellationToken stop)
    {
        try
        {
            await ShellCommand.RunAsync(ChecksCandidate ? check : null, candidate.Path, context.Time, stop);
        }
        catch (CommandException error)
        {
            // The servers compare reasons, so the random name of the candidate must not be in one.
            var (staged, name) = (System.IO.Path.GetFileName(candidate.Path), System.IO.Path.GetFileName(target));
            var message = error.Message.Replace(staged, name, StringComparison.Ordinal);
            throw new CommandException(ExitCode.Failure, message, error.Remedy);
        }
    }

    private async Task ReplaceAsync(string target, byte[] content, byte[]? old, bool isPrivate, CancellationToken stop)
    {
        using var candidate = new StagedFile(target, content, isPrivate);
        using var backup = new StagedFile(target, old ?? [], isPrivate: false);
        candidate.Write();
        backup.Write();
        await CheckAsync(candidate, target, stop);
        var isChecked = false;
        try
        {
            candidate.Install(context.Log);
            await ShellCommand.RunAsync(ChecksCandidate ? null : check, target, context.Time, stop);
            isChecked = true;
            await ReloadAsync(mayFail: ToleratesFailedReload && !_isVerified, stop);
        }
        catch when (old is null)
        {
            File.Delete(target);
            throw;
        }
        catch
        {
            backup.Install(context.Log);
            if (isChecked && !stop.IsCancellationRequested)
            {
                // The reload may have been a restart, which has left the program down.
                await ReloadAsync(mayFail: true, stop);
            }

            throw;
        }
    }

    private async Task ReloadAsync(bool mayFail, CancellationToken stop)
    {
        try
        {
            await ShellCommand.RunAsync(reload, Path, context.Time, stop);
        }
        catch (CommandException) when (mayFail)
        {
            context.Log.Warn($"'{reload}' failed. Its program may not be running.");
        }
    }
}
