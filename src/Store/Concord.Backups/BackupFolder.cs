using Concord.Storage;

namespace Concord.Backups;

public sealed record BackupFile(string Name, long Bytes);

/// <summary>
/// A directory, or a prefix in an S3 bucket. All methods block, like the rest of the storage. They throw
/// <see cref="BackupException"/> or <see cref="DiskException"/>.
/// </summary>
public abstract class BackupFolder : IDisposable
{
    /// <summary>Checks the address and the settings, and does no I/O.</summary>
    /// <param name="variable">Looks up the environment variables for S3.</param>
    public static BackupFolder At(string address, Func<string, string?> variable) =>
        IsUrl(address) ? new S3Folder(S3Address.Parse(address, variable)) : new DirectoryFolder(address);

    /// <summary>The folder that holds one backup, and its name there.</summary>
    public static BackupFolder Of(string file, Func<string, string?> variable, out string name)
    {
        name = Path.GetFileName(file);
        var folder = file[..^name.Length];
        var isFolder = IsUrl(file)
            ? !Path.HasExtension(name) || folder.EndsWith("://", StringComparison.Ordinal)
            : name.Length == 0 || Directory.Exists(file);
        return isFolder
            ? throw new BackupException("Name one NAME.snapshot, not a folder. 'concord snapshot list' shows them.")
            {
                Failure = BackupFailure.InvalidSettings,
            }
            : At(folder.Length > 0 ? folder : ".", variable);
    }

    public static bool IsUrl(string address) => address.Contains("://", StringComparison.Ordinal);

    public abstract string AddressOf(string name);

    public abstract IReadOnlyList<BackupFile> List(CancellationToken cancellation);

    /// <summary>Copies a local file. The name appears only when the copy is complete and durable.</summary>
    public abstract void Put(string name, string localFile, CancellationToken cancellation);

    /// <exception cref="StorageDamagedException">The file is not a backup, or it is damaged.</exception>
    public abstract SnapshotReader Open(string name, CancellationToken cancellation);

    public abstract void Delete(string name, CancellationToken cancellation);

    public virtual void Dispose() => GC.SuppressFinalize(this);
}
