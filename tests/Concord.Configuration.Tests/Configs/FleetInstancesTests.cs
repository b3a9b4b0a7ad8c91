using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Replica.Peers;
using Concord.Tests.Client;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Configs;

public sealed class FleetInstancesTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [ResourceTest]
    [Fact]
    public async Task A_waiting_list_keeps_neither_ended_views_nor_old_answers_of_members()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        var connection = new Mute();
        centre.Hub.Add(connection);
        var entry = new ListInstancesResponse.Types.Entry
        {
            Instance = new() { Id = "there" },
            View = new() { Application = "orders", Environment = "prod" },
        };
        var told = new ListInstancesResponse { Entries = { entry } }.ToByteArray();
        var twin = new OtherServers(
            _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([("twin", told)]),
            static _ => { },
            static () => 0
        );
        var clock = new FakeTimeProvider();
        var fleet = new FleetInstances(centre.Hub, centre.Store, twin, clock);
        var reading = await centre.OccupyAsync(WorkClass.ConfigRead);
        var (view, answer) = (await Task.Run(FollowAsync), await Task.Run(AskAsync));
        var listing = fleet.ListAsync(centre.Store, "orders", "prod", Cancellation);
        await Wait.UntilAsync(() => reading.HasWaitingBesides("others"), "the list waits");

        await Task.Run(() => centre.Hub.Unsubscribe(connection.Subscriptions[0]), Cancellation);
        clock.Advance(TimeSpan.FromSeconds(1));
        await Task.Run(AskAsync);

        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !view.IsAlive && !answer.IsAlive;
            },
            "the view and the earlier answer are gone"
        );
        Assert.False(listing.IsCompleted);
        reading.Vacate();
        Assert.Equal(["there"], (await listing).Instances.Select(static one => one.Status.Instance.Id).Order());

        async Task<WeakReference> FollowAsync()
        {
            var key = ConfigCentre.Key("orders", "prod");
            return new((await centre.SubscribeAsync(connection, 0, key, new("here", "", 1, ""))).Group);
        }

        async Task<WeakReference> AskAsync() => new(await fleet.OthersAsync());
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(60, 0)]
    public async Task A_list_with_a_silent_member_is_reused_only_while_it_is_recent(int seconds, int silent)
    {
        await using var centre = new ConfigCentre();
        var answer = new TaskCompletionSource<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>();
        var clock = new FakeTimeProvider();
        var twin = new OtherServers(_ => answer.Task, static _ => { }, static () => 0);
        var fleet = new FleetInstances(centre.Hub, centre.Store, twin, clock);
        answer.SetResult([("twin", default(ReadOnlyMemory<byte>?))]);
        await fleet.OthersAsync();

        answer = new();
        clock.Advance(TimeSpan.FromSeconds(seconds));
        var asking = fleet.OthersAsync();
        answer.SetResult([("twin", ReadOnlyMemory<byte>.Empty)]);

        Assert.Equal(silent, (await asking).Silent.Count);
    }

    [Fact]
    public async Task The_answer_for_other_members_fits_into_a_frame_also_with_long_reasons()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        var key = ConfigCentre.Key("orders", "prod");
        var report = new ApplyReport("v", 1, Applied: false, new('語', ConfigLimits.ReasonCharacters), 0);
        for (var i = 0; i < 4500; i++)
        {
            var connection = new Mute();
            centre.Hub.Add(connection);
            (await centre.SubscribeAsync(connection, 0, key, new($"i{i}", "", 1, ""))).Take(report);
        }

        var nobody = new OtherServers(
            static _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([]),
            static _ => { },
            static () => 0
        );
        var told = new FleetInstances(centre.Hub, centre.Store, nobody, centre.Time).Tell();

        Assert.InRange(told.Length, 1 << 20, FrameBuffer.PayloadBytesMax);
    }

    [Fact]
    public async Task Lists_wait_for_a_permit_and_release_it_after_a_refusal()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        var nobody = new OtherServers(
            static _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([]),
            static _ => { },
            static () => 0
        );
        var fleet = new FleetInstances(centre.Hub, centre.Store, nobody, new FakeTimeProvider());
        var reading = await centre.OccupyAsync(WorkClass.ConfigRead);

        var refused = fleet.ListAsync(centre.Store, "unknown", "prod", Cancellation);
        var listing = fleet.ListAsync(centre.Store, "orders", "prod", Cancellation);

        Assert.False(refused.IsCompleted || listing.IsCompleted);
        reading.Vacate();
        await Assert.ThrowsAsync<ConfigException>(() => refused);
        Assert.Empty((await listing).Instances);
    }

    private sealed class Mute : WatchConnection
    {
        protected override ValueTask WriteAsync(int subscription, WatchEvent next) => default;
    }
}
