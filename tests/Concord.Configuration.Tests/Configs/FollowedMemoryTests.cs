using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Concord.Admission;
using Concord.Api.Native.Configs.Rpc;
using Concord.Configuration.Delivery;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Protocol.V1;
using Concord.Tests.Client;
using Grpc.Core;

namespace Concord.Tests.Configs;

/// <summary>
/// The defaults of an application serve any environment. So a user who may read them can follow any number of views.
/// </summary>
public sealed class FollowedMemoryTests : IAsyncDisposable
{
    private readonly ConfigCentre _centre = new();
    private readonly MemoryBudget _memory = new(1_000_000);
    private readonly List<RequestMemory> _calls = [];

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task Small_views_count_with_their_fixed_cost()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var connection = Connect("here");

        for (var i = 0; i < 60; i++)
        {
            await SubscribeAsync(connection, i, $"e{i}");
        }

        Assert.InRange(_memory.Used, 60 * 4096, _memory.Limit);
    }

    [Fact]
    public async Task A_view_keeps_no_room_for_subscribers_that_have_left()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var (staying, leaving) = (Connect("here"), Connect("here"));
        await SubscribeAsync(staying, 0, "prod");
        for (var i = 0; i < 64; i++)
        {
            await SubscribeAsync(leaving, i, "prod");
        }

        await _centre.Hub.RemoveAsync(leaving);

        Assert.InRange(staying.Subscriptions[0].Group.Subscribers.Capacity, 1, 12);
    }

    [Fact]
    public async Task A_view_keeps_no_room_for_ended_views_with_other_labels()
    {
        await _centre.ReleaseAsync("orders/prod", "a=1\n");
        var (staying, leaving) = (Connect("here"), Connect("here"));
        await SubscribeAsync(staying, 0, "prod");
        for (var i = 0; i < 30; i++)
        {
            await _centre.ReleaseAsync($"orders/prod@host=h{i}", "a=2\n");
        }

        for (var i = 0; i < 30; i++)
        {
            await _centre.SubscribeAsync(leaving, i, ConfigCentre.Key("orders", "prod", $"host=h{i}"));
        }

        await _centre.Hub.RemoveAsync(leaving);

        Assert.InRange(_centre.Hub.Resolver.Cache.Capacity, 1, 12);
    }

    [Fact]
    public async Task Refusals_count_while_they_wait_for_their_client()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var connection = Connect("here");

        for (var i = 0; i < 60; i++)
        {
            await SubscribeAsync(connection, i, "no name");
        }

        Assert.InRange(_memory.Used, MemoryBudget.BytesPerCall + (60 * 256), _memory.Limit);
    }

    [Fact]
    public async Task The_texts_of_subscriptions_count()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var connection = Connect("here");

        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (var i = 0; i < 64; i++)
            {
                await SubscribeAsync(connection, i, "prod");
                var report = new WatchConfigRequest.Types.Report
                {
                    Subscription = i,
                    Outcome = WatchConfigRequest.Types.Outcome.Applied,
                    Reason = new('x', 2000),
                };
                await connection.TakeAsync(new() { Report = report }, CancellationToken.None);
            }
        });

        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
    }

    [Theory]
    [InlineData("orders/default")]
    [InlineData("orders/default@zone=eu")]
    public async Task Views_that_grow_beyond_the_limit_end_only_the_connections_of_their_address(string path)
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var (modest, greedy) = (Connect("there"), Connect("here"));
        for (var i = 0; i < 40; i++)
        {
            await SubscribeAsync(greedy, i, $"e{i}");
        }

        await SubscribeAsync(modest, 0, "prod");

        await ReleaseAsync(path, new string('x', 20_000));

        Assert.InRange(_memory.Used, 1, _memory.Limit);
        Assert.True(greedy.LacksMemory && greedy.Completion.IsCompleted);
        Assert.False(modest.Completion.IsCompleted);
        Assert.Equal(20_000, Assert.Single(modest.Subscriptions).Group.Published.View.Settings[0].Value.Length);
        await _centre.Hub.RemoveAsync(greedy);
        await _centre.Hub.RemoveAsync(modest);
        _calls.ForEach(static call => call.Dispose());
        Assert.Equal((0L, 0), (_memory.Used, _centre.Hub.ViewCount));
        Assert.True(_memory.Cache.TryTake("other", _memory.Limit / 4));
    }

    [Theory]
    [InlineData("orders/default")]
    [InlineData("orders/default@zone=eu")]
    public async Task The_many_views_of_one_address_do_not_delay_the_refresh_for_another(string path)
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        await _centre.ReleaseAsync("orders/prod", "b=modest\n");
        var (modest, greedy) = (Connect("there"), Connect("here"));
        for (var i = 0; i < 40; i++)
        {
            await SubscribeAsync(greedy, i, $"e{i}");
        }

        await SubscribeAsync(modest, 0, "prod");
        await _centre.ReleaseAsync(path, "a=2\n");
        List<string> resolved = [];
        _centre.OnValue(resolved.Add);
        var scheduler = await _centre.OccupyAsync(WorkClass.ConfigRefresh with { Concurrency = 1 });

        var refreshing = _centre.RefreshAsync();
        await Wait.UntilAsync(() => scheduler.QueueLength == 41, "all views wait");
        scheduler.Vacate();
        await refreshing;

        Assert.InRange(resolved.IndexOf("modest"), 1, 2);
        Assert.Equal(40, greedy.Subscriptions.Count(static one => one.Group.Published.View.Settings[0].Value == "2"));
    }

    [Fact]
    public async Task A_refresh_that_is_ended_closes_its_connections_so_that_they_miss_no_release()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var connection = Connect("here");
        await SubscribeAsync(connection, 0, "prod");
        await _centre.ReleaseAsync("orders/default", "a=2\n");
        var scheduler = await _centre.OccupyAsync(WorkClass.ConfigRefresh);

        var refreshing = _centre.RefreshAsync();
        _centre.BeforeLook = _centre.Admission.ReportHeapShortage;
        scheduler.Vacate();
        await refreshing;

        Assert.True(connection.LacksMemory && connection.Completion.IsCompleted);
        _calls.ForEach(static call => call.Dispose());
        Assert.Equal((0L, 0), (_memory.Used, _centre.Hub.ViewCount));
    }

    [Fact]
    public async Task A_followed_view_does_not_wait_for_new_ones()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        await SubscribeAsync(Connect("here"), 0, "prod");
        var resolving = await _centre.OccupyAsync(WorkClass.ConfigResolve);

        var first = SubscribeAsync(Connect("here"), 0, "test").AsTask();
        await SubscribeAsync(Connect("here"), 0, "prod");

        Assert.False(first.IsCompleted);
        resolving.Vacate();
        await first;
        Assert.Equal(2, _centre.Hub.ViewCount);
    }

    [ResourceTest]
    [Fact]
    public async Task A_view_that_is_too_large_takes_only_one_permit_to_be_refused()
    {
        foreach (var label in "abcde")
        {
            var keys = Enumerable.Range(0, 9_900).Select(i => $"{label}{i}=1\n");
            await _centre.ReleaseAsync($"orders/prod@{label}=1", string.Concat(keys));
        }

        var resolving = await _centre.OccupyAsync(WorkClass.ConfigResolve);

        var key = ConfigCentre.Key("orders", "prod", "a=1,b=1,c=1,d=1,e=1");
        var refused = _centre.SubscribeAsync(Connect("here"), 0, key);
        var next = resolving.OccupyAsync("others", default);
        resolving.Vacate();
        await next;

        var refusal = await Assert.ThrowsAsync<ConfigException>(() => refused);
        Assert.Equal(ConfigErrorCode.TooLarge, refusal.Error.Code);
    }

    [ResourceTest]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_view_that_becomes_too_large_does_not_hold_up_those_with_other_labels(bool isOverlayNew)
    {
        await _centre.ReleaseAsync("orders/prod", "a=1\n");
        foreach (var label in "abcd")
        {
            await _centre.ReleaseAsync($"orders/prod@{label}=1", Keys(label));
        }

        if (!isOverlayNew)
        {
            await _centre.ReleaseAsync("orders/prod@e=1", "e=1\n");
        }

        var (large, small) = (Connect("here"), Connect("there"));
        await JoinAsync(large, "a=1,b=1,c=1,d=1,e=1");
        await JoinAsync(small, "e=1");

        await _centre.ReleaseAsync("orders/prod@e=1", Keys('e'));
        await _centre.RefreshAsync();

        Assert.True(large.LacksMemory);
        Assert.Equal(9_901, Assert.Single(small.Subscriptions).Group.Published.View.Settings.Count);
        await JoinAsync(Connect("there"), "");
        await ConfigErrors.Of(
            () => JoinAsync(Connect("here"), "a=1,b=1,c=1,d=1,e=1"),
            ConfigErrorCode.TooLarge,
            "view"
        );

        static string Keys(char first) => string.Concat(Enumerable.Range(0, 9_900).Select(i => $"{first}{i}=1\n"));

        Task JoinAsync(WatchConnection connection, string labels) =>
            _centre.SubscribeAsync(connection, 0, ConfigCentre.Key("orders", "prod", labels));
    }

    [Fact]
    public async Task Earlier_versions_are_kept_only_while_there_is_room()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var connection = Connect("here");
        await SubscribeAsync(connection, 0, "prod");
        var subscription = connection.Subscriptions[0];
        var versions = new List<string>();

        foreach (var letter in "abcd")
        {
            await ReleaseAsync("orders/default", new string(letter, 40_000));
            versions.Add(subscription.Group.Published.Version);
        }

        Assert.IsType<WatchEvent.Delta>(subscription.Group.Published.From(versions[^2]));
        Assert.IsType<WatchEvent.Full>(subscription.Group.Published.From(versions[^3]));
    }

    [ResourceTest]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_that_waits_for_its_client_keeps_no_view(bool endsStream)
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var pipe = new Pipe(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var connection = Connect("here", pipe);
        await SubscribeAsync(connection, 0, "prod");
        var view = ViewOf(connection);
        var writing = connection.WriteAllAsync(TimeProvider.System);

        var ending = endsStream
            ? _centre.Hub.RemoveAsync(connection)
            : connection.TakeAsync(new() { Unsubscribe = new() }, CancellationToken.None).AsTask();

        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !view.IsAlive;
            },
            "the view has left the memory"
        );
        Assert.False(writing.IsCompleted);
        await pipe.Reader.CompleteAsync();
        await Task.WhenAll(writing, ending);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference ViewOf(WatchConnection connection) =>
        new(connection.Subscriptions[0].Group.Published.View);

    private static ValueTask SubscribeAsync(GrpcWatchConnection connection, int number, string environment) =>
        connection.TakeAsync(
            new()
            {
                Subscribe = new()
                {
                    Subscription = number,
                    View = new()
                    {
                        Application = "orders",
                        Environment = environment,
                        Labels = { ["zone"] = "eu" },
                    },
                },
            },
            CancellationToken.None
        );

    private async Task ReleaseAsync(string path, string value)
    {
        await _centre.ReleaseAsync(path, $"a={value}\n");
        await _centre.RefreshAsync();
    }

    private GrpcWatchConnection Connect(string address, Pipe? pipe = null)
    {
        _calls.Add(new(_memory, address));
        var reader = _centre.ReaderFor(_memory, address);
        var connection = new GrpcWatchConnection(
            _centre.Hub,
            reader,
            _calls[^1],
            TimeProvider.System,
            (pipe ?? new()).Writer
        );
        _centre.Hub.Add(connection);
        return connection;
    }
}
