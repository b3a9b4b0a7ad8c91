using Concord.Configuration.Model;
using Concord.Configuration.Storage;

namespace Concord.Configuration.Delivery;

/// <summary>Runs <see cref="FleetInstances.CheckLossesAsync"/>.</summary>
public sealed class LossChecker(ConfigStore store, FleetInstances fleet, ILogger<LossChecker> logger)
    : BackgroundService
{
    /// <summary>A check fetches the lists of all members, and pollers behind one address move all the time.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        store
            .Follower(store.Time, new ConfigsLog(logger).FollowFailed)
            .TickAsync(Interval, _ => fleet.CheckLossesAsync(), stoppingToken);
}
