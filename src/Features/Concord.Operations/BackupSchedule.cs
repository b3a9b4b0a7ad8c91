using Concord.Backups;
using Concord.Protocol;
using Concord.Settings;
using Concord.Store;

namespace Concord.Operations;

/// <summary>Runs a <see cref="BackupJob"/> on the leader whenever one is due, and reports the results.</summary>
public sealed partial class BackupSchedule(
    IStore store,
    IStoreMaintenance maintenance,
    ServerOptions options,
    ILogger<BackupSchedule> logger
) : BackgroundService
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(5);

    /// <summary>Each attempt writes all data to the disk.</summary>
    private static readonly TimeSpan RetryMax = TimeSpan.FromMinutes(5);

    private readonly BackupJob _job = new(store, maintenance, options);
    private readonly DateTimeOffset _started = store.Time.GetUtcNow();
    private long _failures;

    public TimeSpan Interval => options.Backups.Interval;

    public TimeSpan Age => (store.Time.GetUtcNow() - (_job.LedgerOf(store.View)?.Time ?? _started)).Duration();

    /// <summary>When the newest verified backup was taken. Null before the first one.</summary>
    public DateTimeOffset? Newest => _job.LedgerOf(store.View) is { Target.Length: > 0 } ledger ? ledger.Time : null;

    public long NewestBytes => _job.LedgerOf(store.View)?.Bytes ?? 0;

    public long Failures => Volatile.Read(ref _failures);

    /// <summary>Why the last attempt failed. Only the leader knows it.</summary>
    public string? LastError { get; private set; }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var failures = 0;
        return new StoreFollower(store, store.Time, Note).RepeatAsync(RoundAsync, stoppingToken);

        async Task RoundAsync(CancellationToken stopping)
        {
            var pause =
                failures == 0 ? Tick : RetryDelay.After(failures, RetryMin, Interval < RetryMax ? Interval : RetryMax);
            await Task.Delay(pause, store.Time, stopping).ConfigureAwait(false);
            failures++;
            await StepAsync(stopping).ConfigureAwait(false);
            failures = 0;
        }
    }

    private async Task StepAsync(CancellationToken stopping)
    {
        if (store.Status.Leads && _job.IsDue(store.View))
        {
            using var folder = BackupFolder.At(options.Backups.Target, Environment.GetEnvironmentVariable);
            if (await _job.RunAsync(folder, stopping).ConfigureAwait(false) is { } saved)
            {
                Saved(logger, saved.Name, options.Backups.Target, saved.Bytes);
            }

            LastError = null;
        }
        else if (!store.Status.Leads)
        {
            LastError = null;
        }
    }

    private void Note(Exception error)
    {
        LastError = error.Message;
        Interlocked.Increment(ref _failures);
        Failed(logger, options.Backups.Target, error.Message);
    }

    [LoggerMessage(11100, LogLevel.Information, "Saved and verified the backup {Name} in {Target}, {Bytes} bytes")]
    private static partial void Saved(ILogger logger, string name, string target, long bytes);

    [LoggerMessage(11101, LogLevel.Error, "The backup to {Target} failed: {Cause}")]
    private static partial void Failed(ILogger logger, string target, string cause);
}
