using Concord.EtcdBackend;
using Concord.Mvcc;

namespace Concord.Cli.Snapshot;

/// <summary>A backup that is an etcd database.</summary>
internal sealed class EtcdCopy : IDisposable
{
    private readonly FileStream _stream;
    private readonly BackendFile _file;

    private EtcdCopy(FileStream stream)
    {
        _stream = stream;
        _file = new(stream);
    }

    public bool HasHash => _file.HasHash;

    public long FileBytes => _stream.Length;

    /// <summary>Opens the file if it is an etcd database, even a damaged one. Otherwise returns null.</summary>
    public static EtcdCopy? TryOpen(string name)
    {
        if (!File.Exists(name))
        {
            return null;
        }

        var stream = new FileStream(name, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 1);
        if (!stream.CanSeek)
        {
            stream.Dispose();
            throw new CommandException(
                ExitCode.Usage,
                $"'{name}' is a pipe, and a backup is not read in one pass.",
                "Write it to a file first."
            );
        }

        if (BackendFile.Recognizes(stream))
        {
            return new(stream);
        }

        stream.Dispose();
        return null;
    }

    /// <exception cref="CommandException">The file has changed since it was written.</exception>
    public void CheckHash(Progress progress, CancellationToken stop)
    {
        if (!_file.HashIsRight(bytes => progress.Show(bytes, _file.Length), stop))
        {
            throw Damaged("The file has changed since etcd wrote it: its hash is wrong.");
        }
    }

    /// <exception cref="CommandException">The file is damaged, or it is not an etcd database.</exception>
    public (BackendReader Database, HistoryBuilder History) Read(Progress progress, CancellationToken stop) =>
        Guard(() =>
        {
            var database = _file.Open();
            return (database, database.ReadHistory(bytes => progress.Show(bytes, _file.Length), stop));
        });

    /// <summary>Reports every kind of damage as the same error.</summary>
    public static T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (FormatException error)
        {
            throw Damaged(error.Message);
        }
    }

    public void Dispose() => _stream.Dispose();

    private static CommandException Damaged(string found) =>
        new(ExitCode.Failure, $"The etcd database is damaged: {found}", "Save it again with 'etcdctl snapshot save'.")
        {
            Code = "damaged",
        };
}
