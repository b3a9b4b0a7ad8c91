using Concord.Backups;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Raft;
using Concord.Settings;
using Concord.Storage;
using Concord.Store;

namespace Concord.Operations;

/// <summary>
/// Takes a scheduled backup: stage, upload, verify, prune, record. It may stop after any step, and a deposed leader may
/// run it beside the new one. docs/design/0060-scheduled-backups.md.
/// </summary>
internal sealed class BackupJob(IStore store, IStoreMaintenance maintenance, ServerOptions options)
{
    /// <summary>The staged file must leave space for the next segments of the log.</summary>
    private const long ReserveBytes = 128 << 20;

    /// <summary>With a fixed name, the next backup replaces what a crash has left.</summary>
    private readonly string _staged =
        options.DataDir.Length > 0
            ? Path.Combine(options.DataDir, "backup.staged")
            : Path.Combine(Path.GetTempPath(), $"concord-{Guid.NewGuid():N}");

    /// <summary>A restored cluster ignores the ledger in its data, because the original may still run.</summary>
    public BackupLedger? LedgerOf(KeySpaceView view) =>
        BackupLedger.Of(view) is { } ledger && ledger.ClusterId == store.Status.ClusterId ? ledger : null;

    public bool IsDue(KeySpaceView view) =>
        LedgerOf(view)?.IsDue(store.Time.GetUtcNow(), options.Backups.Interval, options.Backups.Target) ?? true;

    /// <summary>Returns null if no backup is due.</summary>
    public async Task<BackupFile?> RunAsync(BackupFolder folder, CancellationToken cancellation)
    {
        var now = store.Time.GetUtcNow();
        if (!IsDue(await store.ReadAsync(cancellation)))
        {
            return null;
        }

        var before = LedgerOf(store.View) ?? await UpdateAsync(static first => first, audit: null, cancellation);
        var saved = await SaveAsync(folder, now, cancellation);
        var gone = new List<string>();
        try
        {
            await OnThread(() => Prune(folder, before, gone, cancellation));
        }
        catch (Exception error) when (error is BackupException or DiskException)
        {
            throw new BackupException($"The new backup is good, but old ones remain. {error.Message}", error);
        }
        finally
        {
            // A backup must not be what ends the chance to downgrade.
            var audit = store.View.Audit.Count > 0 ? new AuditEvent("backup.save", saved.Name) : null;
            await UpdateAsync(WithSaved, audit, cancellation);
        }

        return saved;

        BackupLedger WithSaved(BackupLedger ledger) =>
            ledger with
            {
                Time = now,
                Target = options.Backups.Target,
                Bytes = saved.Bytes,
                Names = [.. ledger.Names.Except(gone), saved.Name],
            };
    }

    /// <summary>The store drops no old versions during an export, so the export must not wait for the target.</summary>
    private async Task<BackupFile> SaveAsync(BackupFolder folder, DateTimeOffset now, CancellationToken cancellation)
    {
        try
        {
            var name = await StageAsync(now, cancellation);
            await OnThread(() => Upload(folder, name, cancellation));
            return new(name, new FileInfo(_staged).Length);
        }
        finally
        {
            await OnThread(() => File.Delete(_staged));
        }
    }

    private async Task<string> StageAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        using var export = await maintenance.ExportAsync(cancellation);
        await OnThread(() => Stage(export, cancellation));
        return BackupName.New(now, store.Status.ClusterId, export.View.Revision).ToString();
    }

    private void Stage(IStateExport export, CancellationToken cancellation)
    {
        var disk = new FileDisk(Path.GetDirectoryName(_staged)!);
        var status = store.Status;
        using var file = SnapshotFile.Create(
            disk,
            Path.GetFileName(_staged),
            new(new(export.Index), new(export.Term), MembershipCodec.Decode(export.EncodeMembership())!),
            new(status.ClusterId, status.MemberId, status.MemberName)
        );
        BackupContent.Write(export.View, file, (_, _) => RequireResources(), cancellation);

        void RequireResources()
        {
            if (disk.FreeBytes < ReserveBytes)
            {
                throw new BackupException($"'{disk.Root}' has no space for a temporary copy of the data.");
            }

            if (export.Outgrown.IsCancellationRequested)
            {
                throw new BackupException("Clients wrote too much while the data was copied.");
            }
        }
    }

    private void Upload(BackupFolder folder, string name, CancellationToken cancellation)
    {
        folder.Put(name, _staged, cancellation);
        try
        {
            using var copy = folder.Open(name, cancellation);
            while (copy.TryReadChunk(out _))
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }
        catch (Exception error) when (error is StorageDamagedException or BackupException or DiskException)
        {
            var cause = $"'{name}' failed verification: {(error as StorageDamagedException)?.Found ?? error.Message}";
            try
            {
                folder.Delete(name, cancellation);
            }
            catch (Exception kept) when (kept is BackupException or DiskException)
            {
                cause += $" {kept.Message}";
            }

            throw new BackupException(cause, error);
        }
    }

    /// <param name="gone">Gets the names for the ledger to drop, also if a later deletion fails.</param>
    private void Prune(BackupFolder folder, BackupLedger ledger, List<string> gone, CancellationToken cancellation)
    {
        gone.AddRange(ledger.Overflow);
        var present = folder.List(cancellation).Select(static file => file.Name).ToHashSet();
        gone.AddRange(ledger.Vanished(present, options.Backups.Keep));
        foreach (var name in ledger.Expired(present, options.Backups.Keep))
        {
            folder.Delete(name, cancellation);
            gone.Add(name);
        }
    }

    private async Task<BackupLedger> UpdateAsync(
        Func<BackupLedger, BackupLedger> change,
        AuditEvent? audit,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var view = await store.ReadAsync(cancellation);
            var ledger = change(
                LedgerOf(view)
                    ?? new(store.Status.ClusterId, store.Time.GetUtcNow(), "", 0, [], store.HasDefaultRetention)
            );
            var key = BackupLedger.Key;
            var unchanged = new Comparison(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal)
            {
                Number = view.Get(key.Span)?.ModRevision ?? 0,
            };
            var write = new TransactionOperation([unchanged], [new PutOperation(key, ledger.Encode())], []);

            // A store that has reached its quota still needs backups.
            var command = new WriteCommand(write) { Caller = Caller.Server, Audit = audit };
            var result = await store.ProposeAnywayAsync(command, cancellation);
            if (!result.IsOk)
            {
                throw new BackupException($"The store refused the ledger of backups: {result.Error}.");
            }

            if (result.Result is TransactionResult { Succeeded: true })
            {
                return ledger;
            }
        }
    }

    /// <summary>The pool has one thread for each processor, and calls need them.</summary>
    private static Task OnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
