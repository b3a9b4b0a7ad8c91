using Concord.Api;
using Concord.Store;
using Concord.Tests.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Hosting;

public sealed class LeaderMonitorTests
{
    [Fact]
    public async Task A_member_that_is_cut_off_for_an_hour_still_sends_new_followers_away_within_seconds()
    {
        using var store = new LeaderlessStore();
        using var monitor = new LeaderMonitor(store, new(), NullLogger<LeaderMonitor>.Instance);

        // With the default election timeout, there is one check each second.
        List<int> stays = [];
        while (stays.Sum() < 3600)
        {
            var (lost, looks) = (monitor.Lost, 0);
            for (; !lost.IsCancellationRequested; looks++)
            {
                await monitor.LookAsync();
            }

            stays.Add(looks);
        }

        Assert.Equal([3, 3, 3, 4, 6, 9, 14], stays.Take(7));
        Assert.All(stays.Skip(7), static looks => Assert.Equal(15, looks));
    }

    [Fact]
    public async Task A_member_that_cannot_store_changes_sends_its_followers_away()
    {
        using var store = new BareStore(TimeProvider.System) { IsStalled = true };
        using var monitor = new LeaderMonitor(store, new(), NullLogger<LeaderMonitor>.Instance);
        var lost = monitor.Lost;
        for (var looks = 0; looks < 3; looks++)
        {
            await monitor.LookAsync();
        }

        Assert.True(lost.IsCancellationRequested);
        Assert.NotNull(monitor.BehindSince);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_cannot_store_changes_renews_leases_while_it_has_a_leader(bool knowsNoLeader)
    {
        using var store = new BareStore(TimeProvider.System) { IsStalled = true, KnowsNoLeader = knowsNoLeader };
        using var monitor = new LeaderMonitor(store, new(), NullLogger<LeaderMonitor>.Instance);
        var lost = monitor.LostForRenewals;
        for (var looks = 0; looks < 3; looks++)
        {
            await monitor.LookAsync();
        }

        Assert.Equal(knowsNoLeader, lost.IsCancellationRequested);
    }

    private sealed class LeaderlessStore() : BareStore(TimeProvider.System)
    {
        public override StoreStatus Status => base.Status with { LeaderId = 0 };
    }
}
