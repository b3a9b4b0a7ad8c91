using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Watches the heads in the store and tells the hub what has changed. It also runs the senders of the hub.
/// </summary>
public sealed class ConfigStoreFollower(ConfigStore store, ConfigHub hub, ILogger<ConfigStoreFollower> logger)
    : BackgroundService
{
    /// <summary>Sending only copies bytes, so more senders than processors would wait for each other.</summary>
    private static readonly int SendersMax = Math.Max(2, Environment.ProcessorCount);

    private readonly ConfigsLog _log = new(logger);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        hub.Failed = (key, reason) => _log.ViewFailed(reason, key.Application, key.Environment);
        var senders = Enumerable
            .Range(0, SendersMax)
            .Select(_ => Task.Run(hub.SendAsync, CancellationToken.None))
            .ToList();
        using var stopping = stoppingToken.Register(hub.Stop);
        var changes = store.Follower(TimeProvider.System, _log.FollowFailed);

        // Followers that lose the right to read their view learn it at once, not only with its next change.
        var checking = changes.FollowAuthAsync(hub.CheckAgain, stoppingToken);
        await changes.FollowAsync([new(ConfigKeys.AllHeads, ProgressNotify: true)], Take, stoppingToken);
        hub.Stop();
        hub.Dispose();
        await checking;
        await Task.WhenAll(senders);
    }

    private void Take(WatchNotice notice)
    {
        var pause = notice switch
        {
            WatchNotice.Created => hub.Refresh(null, notice.Revision),
            WatchNotice.Events events => hub.Refresh(
                events
                    .Changes.Select(ConfigKeys.PathOfHead)
                    .OfType<ConfigPath>()
                    .Select(static path => new Scope(path.Application, path.Environment))
                    .ToHashSet(),
                events.Changes[^1].ModRevision
            ),
            WatchNotice.Progress => hub.Refresh(new HashSet<Scope>(), notice.Revision),
            _ => TimeSpan.Zero,
        };
        if (pause > TimeSpan.Zero)
        {
            // The refresh has just kept this thread for longer, so the pool does not depend on it.
            Thread.Sleep(pause);
        }
    }
}
