using Concord.Shared.Files;

namespace Concord.Cli.Contexts;

/// <summary>
/// The only writer of a context file, until it is disposed. What root creates belongs to the owner of the file or its
/// folder. Otherwise a command under <c>sudo</c> would lock the user out.
/// </summary>
internal sealed class ContextFileWriter : IDisposable
{
    /// <summary>Each writer needs milliseconds, and a script may start dozens.</summary>
    private static readonly TimeSpan LockWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(20);

    private readonly string _path;
    private readonly FileStream _lock;

    private ContextFileWriter(string path, FileStream held)
    {
        (_path, _lock) = (path, held);
        UnixFile.GiveAsRoot(held.Name, OwnerSource);
    }

    private string OwnerSource => File.Exists(_path) ? _path : Path.GetDirectoryName(_path)!;

    /// <summary>Waits for other writers. The system releases the lock of a process that dies.</summary>
    /// <param name="path">The file itself, not a link to it.</param>
    public static async Task<ContextFileWriter> OpenAsync(string path, CancellationToken stop)
    {
        CreateFolder(Path.GetDirectoryName(path)!);
        for (var waited = TimeSpan.Zero; ; waited += LockPause)
        {
            try
            {
                var held = new FileStream(
                    $"{path}.lock",
                    FileMode.OpenOrCreate,
                    FileAccess.Write,
                    FileShare.None,
                    bufferSize: 0,
                    FileOptions.DeleteOnClose
                );
                return new(path, held);
            }
            catch (IOException) when (waited < LockWait)
            {
                await Task.Delay(LockPause, stop);
            }
        }
    }

    /// <summary>Replaces the file atomically. No other user can read the new one at any time.</summary>
    public void Write(byte[] content) => LocalFiles.Replace(_path, file =>
        {
            UnixFile.GiveAsRoot(((FileStream)file).Name, OwnerSource);
            file.Write(content);
        });

    public void Dispose() => _lock.Dispose();

    private static void CreateFolder(string folder)
    {
        if (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
        {
            CreateFolder(parent);
            LocalFiles.CreatePrivateDirectory(folder);
            UnixFile.GiveAsRoot(folder, parent);
        }
    }
}
