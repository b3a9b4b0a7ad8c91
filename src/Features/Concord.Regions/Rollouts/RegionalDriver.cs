using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Store;
using static Concord.Regions.Rollouts.RegionalRecords;

namespace Concord.Regions.Rollouts;

/// <summary>Runs each open rollout across regions while this member leads.</summary>
public sealed class RegionalDriver(
    RegionDirectory regions,
    IStore store,
    ConfigStore configs,
    ChangePipeline pipeline,
    TimeProvider time,
    ILoggerFactory logging
) : BackgroundService
{
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A freeze can last for days, and each attempt validates the whole change.</summary>
    private const int RetryRounds = 5;

    /// <summary>Older rollouts still show what they have done in this region.</summary>
    private const int KeptMax = 1_000;

    private readonly RegionLog _log = new(logging.CreateLogger<RegionalDriver>());
    private readonly RegionalCoordinator _coordinator = new(regions, store);
    private readonly RegionalParticipant _participant = new(
        store,
        configs,
        new(configs, time, logging.CreateLogger<ConfigReleases>()) { Pipeline = pipeline }
    );
    private long _round;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new StoreFollower(store, store.Time, error => _log.StepFailed(error.Message)).TickAsync(
            Interval,
            RoundAsync,
            stoppingToken
        );

    private async Task RoundAsync(CancellationToken stopping)
    {
        if (!store.Status.Leads)
        {
            return;
        }

        if (store.View.Raw(ManualKey) is null && regions.Here is not null)
        {
            // These keys tell the other regions that this one can take part in their rollouts.
            string[] known = [FormatKey, ManualKey];
            await WriteAsync(new([], [], [.. known.Select(static key => (key, KnownValues.Text(Format)))]), stopping);
        }

        if (store.View.Ids(Changes) is not [_, ..] open)
        {
            return;
        }

        var retries = _round++ % RetryRounds == 0;
        await Task.WhenAll(open.Select(id => StepAsync(id, retries, stopping)));
        foreach (var id in store.View.Ids(States).SkipLast(KeptMax).Except(store.View.Ids(Changes)))
        {
            string[] keys = [States + id, Parts + id, NumberKey(store.View.Part(id)!.Release)];
            await WriteAsync(new([], [], []) { Delete = keys }, stopping);
        }
    }

    private async Task StepAsync(string id, bool retries, CancellationToken stopping)
    {
        if (store.View.Change(id) is not { } change)
        {
            return;
        }

        var (rollout, own) = (store.View.Record(id)!, store.View.Part(id)!);
        if (regions.Here?.Id != own.Id || regions.List.Find(rollout.Parts[0].Id) is null)
        {
            await WriteAsync(
                new([], [], [(States + id, Encode(RegionalRules.Abandon(rollout)))]) { Delete = [Changes + id] },
                stopping
            );
            return;
        }

        try
        {
            await _participant.StepAsync(rollout, change, retries, stopping);
        }
        finally
        {
            // The others must learn of an abort even if this region fails to take its own part back.
            if (own.Id == rollout.Parts[0].Id)
            {
                await _coordinator.StepAsync(id, change, stopping);
            }
        }
    }

    private async Task WriteAsync(RegionStep step, CancellationToken stopping)
    {
        using var here = new LocalRegion(store);
        await here.RunAsync(step, stopping);
    }
}
