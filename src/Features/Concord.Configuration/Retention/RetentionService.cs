using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Configuration.Retention;

/// <summary>Prunes all applications regularly, while this member is the leader.</summary>
/// <param name="rule">Null keeps all releases.</param>
public sealed partial class RetentionService(
    RetentionRule? rule,
    IStore store,
    HistoryPruner pruner,
    ILogger<RetentionService> logger
) : BackgroundService
{
    /// <summary>It also gives services with a fixed release the time to reconnect after a restart.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromHours(1);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        rule is null
            ? Task.CompletedTask
            : new StoreFollower(store, store.Time, Failed).RepeatAsync(
                stopping => PruneAsync(rule, stopping),
                stoppingToken
            );

    private async Task PruneAsync(RetentionRule keep, CancellationToken stopping)
    {
        await Task.Delay(Interval, store.Time, stopping);
        var request = new PruneRequest { Keep = keep.Versions, OlderThanSeconds = (long)keep.Age.TotalSeconds };
        var (versions, isDone) = (0, false);
        while (!isDone && store.Status.Leads)
        {
            var response = await pruner.PruneAsync(request, stopping);
            versions += response.Configurations.Sum(static one => one.Versions);
            (request.Cursor, isDone) = (response.Next, response.Next.Length == 0);
        }

        if (versions > 0)
        {
            Pruned(versions);
        }
    }

    [LoggerMessage(9200, LogLevel.Information, "The retention rule has pruned {Versions} versions of configurations")]
    private partial void Pruned(int versions);

    [LoggerMessage(9201, LogLevel.Warning, "The retention rule could not be applied. The next attempt is in an hour")]
    private partial void Failed(Exception error);
}
