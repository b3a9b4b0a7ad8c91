using Concord.Backups;
using Concord.Configuration.Rollouts;
using Concord.Mvcc;
using Concord.Settings;
using Concord.Storage;

namespace Concord.Server.Administration;

/// <summary>
/// <c>--restore-from</c>. Only a member that would otherwise found an empty cluster restores. So one that loses its
/// volume later does not come back with its old identity and without its votes.
/// </summary>
internal static partial class BackupFounding
{
    /// <param name="isRunning">Whether another member answers with this cluster id.</param>
    /// <param name="prepare">Changes the data before it is written.</param>
    /// <exception cref="FoundingException">The backup cannot be restored.</exception>
    public static Founding Restore(
        Founding founding,
        FileDisk disk,
        BackupOptions options,
        Predicate<ulong> isRunning,
        ILoggerFactory logging,
        CancellationToken cancellation,
        Action<KeySpace>? prepare = null
    )
    {
        var logger = logging.CreateLogger(typeof(BackupFounding));
        if (disk.Exists(MemberFile.Path) || founding.First.Voters.Count == 0)
        {
            NotRestored(logger);
            return founding;
        }

        try
        {
            using var folder = BackupFolder.Of(options.RestoreFrom, Environment.GetEnvironmentVariable, out var name);
            Restoring(logger, options.RestoreFrom);
            using var file = folder.Open(name, cancellation);
            var space = BackupContent.Read(
                file,
                KeySpaceView.DefaultRevisionBump,
                markCompacted: true,
                progress: null,
                cancellation
            );
            prepare?.Invoke(space);
            var member = RestoredMember.Of(space, file.ClusterId, founding.Identity, founding.First);

            // Founders that have restored the same data earlier may have taken a backup already.
            if (!isRunning(member.Identity.ClusterId))
            {
                RequireNoBackupsSince(member.View.Revision, options.Target, cancellation);
            }

            new NewDataDirectory(disk.Root).Fill(member, progress: null, cancellation);
            Restored(logger, member.Identity.ClusterId, member.View.Revision);
            foreach (var warning in RestoredWork.Warnings(member.View))
            {
                Waiting(logger, warning);
            }

            return founding with
            {
                Identity = member.Identity,
            };
        }
        catch (StorageDamagedException error)
        {
            throw new FoundingException(
                $"--restore-from: '{error.Path}' is damaged at byte {error.Offset}: {error.Found} "
                    + "Use another backup, or 'concord snapshot restore' for a file in etcd's format."
            );
        }
        catch (Exception error) when (error is BackupException or DiskException or IOException)
        {
            throw new FoundingException($"--restore-from: {error.Message}");
        }
    }

    /// <summary>
    /// When all volumes are lost, only the backups show that there was a cluster. A restore raises the revision, so
    /// they also show that <c>--restore-from</c> is left over from an earlier recovery.
    /// </summary>
    public static void RequireNoBackupsSince(long revision, string address, CancellationToken cancellation)
    {
        if (address.Length == 0)
        {
            return;
        }

        try
        {
            using var folder = BackupFolder.At(address, Environment.GetEnvironmentVariable);
            var newest = folder
                .List(cancellation)
                .Select(static file => file.Name)
                .Where(name => BackupName.Parse(name)?.Revision >= revision)
                .Max(StringComparer.Ordinal);
            if (newest is not null)
            {
                throw new FoundingException(
                    "the data directory is empty, but --backup-to has backups of a cluster with newer data. "
                        + $"Set --restore-from {folder.AddressOf(newest)} to restore the newest. "
                        + "To start without that data, choose another --backup-to."
                );
            }
        }
        catch (BackupException error) when (error.Failure == BackupFailure.NotFound)
        {
            // The first backup creates the directory.
        }
        catch (Exception error) when (error is BackupException or DiskException)
        {
            throw new FoundingException($"cannot check --backup-to for backups of a lost cluster: {error.Message}");
        }
    }

    [LoggerMessage(11110, LogLevel.Information, "Restoring {Backup}")]
    private static partial void Restoring(ILogger logger, string backup);

    [LoggerMessage(11111, LogLevel.Information, "Restored the backup as cluster {Cluster:x}, at revision {Revision}")]
    private static partial void Restored(ILogger logger, ulong cluster, long revision);

    [LoggerMessage(11112, LogLevel.Warning, "--restore-from has no effect: this member has data, or joins a cluster")]
    private static partial void NotRestored(ILogger logger);

    [LoggerMessage(11113, LogLevel.Warning, "{Warning}")]
    private static partial void Waiting(ILogger logger, string warning);
}
