using Concord.Api.Native.Configs.Rest;
using Concord.Configuration.Delivery;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Configs;

public sealed class RefreshGateTests
{
    [Fact]
    public async Task Calls_wait_for_a_refresh_and_the_next_one_pauses_only_for_them()
    {
        var time = new FakeTimeProvider();
        var gate = new RefreshGate(time);
        gate.Close();
        var passing = gate.PassAsync().AsTask();
        time.Advance(TimeSpan.FromMilliseconds(400));
        Assert.False(passing.IsCompleted);
        Assert.Equal(TimeSpan.FromMilliseconds(200), gate.Open());
        await passing;

        gate.Close();
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.Zero, gate.Open());
    }

    [Fact]
    public async Task A_subscriber_leaves_the_refresh_of_slow_views_to_the_hub()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        var time = new FakeTimeProvider();
        using var hub = new ConfigHub(centre.Store, time);
        var connection = new SseConnection(new System.IO.Pipelines.Pipe().Writer, null, default);
        hub.Add(connection);
        var key = ConfigCentre.Key("orders", "prod");
        var entry = hub.Subscribe(connection, centre.Store, 1, key, "", null).Entry;
        entry.Family.IsSlow = true;
        await centre.ReleaseAsync("orders/prod", "a=2\n");

        var refused = JoinAsync();
        time.Advance(TimeSpan.FromMinutes(1));
        await Assert.ThrowsAsync<Concord.Store.StoreException>(() => refused);

        var joining = JoinAsync();
        hub.Refresh(null, centre.Store.View().Revision);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("2", Assert.Single((await joining).Entry.Published.View.Settings).Value);

        Task<ViewSubscription> JoinAsync() =>
            hub.SubscribeAsync(
                connection,
                centre.Store,
                2,
                key,
                new(0, ""),
                null,
                TestContext.Current.CancellationToken
            );
    }
}
