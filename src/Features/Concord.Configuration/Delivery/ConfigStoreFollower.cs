using Concord.Configuration.Model;
using Concord.Configuration.Storage;

namespace Concord.Configuration.Delivery;

/// <summary>Passes the feed and the changes of rights to the hub, and runs its senders.</summary>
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
        var checking = store.FollowRightsAsync(changes, hub.Reauthorize, stoppingToken);
        await new ConfigFeed(store).FollowAsync(BeginRefresh, _log.FollowFailed, stoppingToken);
        hub.Stop();
        hub.Dispose();
        await checking;
        await Task.WhenAll(senders);
    }

    /// <summary>A slow view must not delay the next release for the others.</summary>
    private Task BeginRefresh(ConfigChange change)
    {
        _ = hub.RefreshAsync(change);
        return Task.CompletedTask;
    }
}
