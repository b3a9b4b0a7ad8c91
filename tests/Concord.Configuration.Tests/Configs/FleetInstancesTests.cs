using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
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
        var limiter = new ConfigCallLimiter(clock);
        for (var i = 0; i < limiter.Places; i++)
        {
            await limiter.Reading.EnterAsync("others", Cancellation);
        }

        using var turn = new ConfigCallLimiter.Turn(limiter, "ann");
        var asker = centre.Store.For(caller: null);
        asker.Turn = turn;
        var (view, answer) = (await Task.Run(Follow), await Task.Run(AskAsync));
        var listing = fleet.ListAsync(asker, "orders", "prod", Cancellation);
        await Wait.UntilAsync(() => limiter.Reading.HasWaitingBesides("others"), "the list has its own instances");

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
        limiter.Reading.Leave();
        Assert.Equal(["here", "there"], (await listing).Instances.Select(static one => one.Status.Instance.Id).Order());

        WeakReference Follow()
        {
            var key = ConfigCentre.Key("orders", "prod");
            return new(centre.Hub.Subscribe(connection, centre.Store, 0, key, "", new("here", "", 1, "")).Entry);
        }

        async Task<WeakReference> AskAsync() => new(await fleet.OthersAsync());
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
            centre.Hub.Subscribe(connection, centre.Store, 0, key, "", new($"i{i}", "", 1, "")).Take(report);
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
    public async Task Lists_take_turns_and_give_their_place_back_after_a_refusal()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        var nobody = new OtherServers(
            static _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([]),
            static _ => { },
            static () => 0
        );
        var fleet = new FleetInstances(centre.Hub, centre.Store, nobody, new FakeTimeProvider());
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await fleet.Listing.EnterAsync("others", Cancellation);
        }

        var refused = fleet.ListAsync(centre.Store.For(caller: null), "unknown", "prod", Cancellation);
        var listing = fleet.ListAsync(centre.Store.For(caller: null), "orders", "prod", Cancellation);

        Assert.False(refused.IsCompleted || listing.IsCompleted);
        fleet.Listing.Leave();
        await Assert.ThrowsAsync<ConfigException>(() => refused);
        Assert.Empty((await listing).Instances);
    }

    private sealed class Mute : WatchConnection
    {
        protected override ValueTask WriteAsync(int subscription, WatchEvent next) => default;
    }
}
