using Concord.Admission;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Etcd.Compaction;

/// <summary>
/// Compacts the history automatically, according to <c>--auto-compaction-mode</c> and
/// <c>--auto-compaction-retention</c>, or otherwise <c>--history-retention</c>. Every member records the revisions, so
/// that a new leader continues where the old one stopped. Only the leader compacts.
/// </summary>
internal sealed class AutoCompactor(IStore store, ServerOptions options, ILogger<AutoCompactor> logger)
    : BackgroundService
{
    private readonly CompactionLog _log = new(logger);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var asked = Read(options.AutoCompactionMode, options.AutoCompactionRetention, "--auto-compaction-retention");
        if (!asked.IsOff)
        {
            await RunAsync(PolicyOf(asked), stoppingToken).ConfigureAwait(false);
            return;
        }

        var byItself = Read(AutoCompaction.Periodic, options.HistoryRetention, "--history-retention");
        if (!byItself.IsOff)
        {
            await Task.WhenAll(KeepAsync(byItself, stoppingToken), WatchSizeAsync(stoppingToken)).ConfigureAwait(false);
        }
    }

    private static AutoCompaction Read(string mode, string retention, string flag) =>
        AutoCompaction.Parse(mode, retention, out var compaction) is { } problem
            ? throw new InvalidOperationException($"The options were not checked: {flag}: {problem}.")
            : compaction;

    private static CompactionPolicy PolicyOf(AutoCompaction compaction) =>
        compaction.Revisions > 0 ? new RevisionPolicy(compaction.Revisions) : new PeriodicPolicy(compaction.Period);

    private async Task KeepAsync(AutoCompaction compaction, CancellationToken stop)
    {
        // An engine can be full long before the quota, and no version has kept all history in one by default.
        if (!options.IsHistoryRetentionGiven && !store.HasDefaultRetention && !options.HasEngine)
        {
            _log.KeepsOldHistory();
            return;
        }

        await RunAsync(PolicyOf(compaction), stop).ConfigureAwait(false);
    }

    private async Task RunAsync(CompactionPolicy policy, CancellationToken stop)
    {
        var started = store.Time.GetTimestamp();
        using var timer = new PeriodicTimer(policy.Interval, store.Time);
        policy.Look(store.View.Revision);
        await Runner.RepeatAsync(RoundAsync, stop).ConfigureAwait(false);

        async Task RoundAsync(CancellationToken _)
        {
            await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);
            var sinceStart = store.Time.GetElapsedTime(started);
            if (
                Leads
                && policy.Due(sinceStart, store.View.Revision) is { } revision
                && await TryCompactAsync(revision, stop).ConfigureAwait(false)
            )
            {
                policy.Done(sinceStart, revision);
            }

            policy.Look(store.View.Revision);
        }
    }

    private Task WatchSizeAsync(CancellationToken stop)
    {
        var pressure = new HistoryPressure(options.QuotaBackendBytes);
        return Runner.RepeatAsync(RoundAsync, stop);

        async Task RoundAsync(CancellationToken _)
        {
            await store.Time.NextTickAsync(pressure.Interval, stop).ConfigureAwait(false);
            var view = store.View;
            if (
                pressure.Look(view.Revision, view.SizeBytes) is { } revision
                && Leads
                && revision > view.CompactedRevision
            )
            {
                _log.ShortOfRoom(view.SizeBytes, options.QuotaBackendBytes);
                await TryCompactAsync(revision, stop).ConfigureAwait(false);
            }
        }
    }

    private bool Leads => store.Status.Leads;

    private StoreFollower Runner => new(store, store.Time, _log.Failed);

    /// <summary>False if it must be tried again.</summary>
    private async Task<bool> TryCompactAsync(long revision, CancellationToken stop)
    {
        try
        {
            // While access control is off, there is no user.
            var caller = store.View.Auth.IsEnabled ? Caller.Server : null;
            var result = await store
                .ProposeAsync(new CompactCommand(revision) { Caller = caller }, stop)
                .ConfigureAwait(false);
            if (result.IsOk)
            {
                _log.Compacted(revision);
            }

            return true;
        }
        catch (StoreException error)
        {
            _log.CannotCompact(revision, error.Message);
            return false;
        }
    }
}
