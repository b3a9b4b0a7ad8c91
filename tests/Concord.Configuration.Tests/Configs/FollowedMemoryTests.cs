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

        Assert.InRange(staying.Subscriptions[0].Entry.Subscribers.Capacity, 1, 12);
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
            _centre.Hub.Subscribe(
                leaving,
                _centre.Store,
                i,
                ConfigCentre.Key("orders", "prod", $"host=h{i}"),
                "",
                null
            );
        }

        await _centre.Hub.RemoveAsync(leaving);

        Assert.InRange(staying.Subscriptions[0].Entry.Family.ViewCapacity, 1, 12);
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
        Assert.Equal(20_000, Assert.Single(modest.Subscriptions).Entry.Published.View.Settings[0].Value.Length);
        await _centre.Hub.RemoveAsync(greedy);
        await _centre.Hub.RemoveAsync(modest);
        _calls.ForEach(static call => call.Dispose());
        Assert.Equal((0L, 0), (_memory.Used, _centre.Hub.ViewCount));
        Assert.True(_memory.Cache.TryTake("other", _memory.Limit / 4));
    }

    [Theory]
    [InlineData("orders/default")]
    [InlineData("orders/default@zone=eu")]
    public async Task Views_that_take_too_long_end_only_the_connections_of_their_address(string path)
    {
        using var hub = new ConfigHub(_centre.Store, new SlowWork());
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var (modest, greedy) = (Connect("there", hub: hub), Connect("here", hub: hub));
        for (var i = 0; i < 60; i++)
        {
            await SubscribeAsync(greedy, i, $"e{i}");
        }

        await SubscribeAsync(modest, 0, "prod");

        await _centre.ReleaseAsync(path, "a=2\n");
        hub.Refresh(null, _centre.Revision);

        Assert.True(greedy.Completion.IsCompleted);
        Assert.False(modest.Completion.IsCompleted);
        Assert.Equal("2", Assert.Single(modest.Subscriptions).Entry.Published.View.Settings[0].Value);
        await hub.RemoveAsync(greedy);
        var again = Connect("here", hub: hub);
        await SubscribeAsync(again, 0, "e59");
        Assert.Equal("2", Assert.Single(again.Subscriptions).Entry.Published.View.Settings[0].Value);
        await hub.RemoveAsync(again);
        await hub.RemoveAsync(modest);
        _calls.ForEach(static call => call.Dispose());
        Assert.Equal((0L, 0), (_memory.Used, hub.ViewCount));
    }

    [Fact]
    public async Task A_followed_view_does_not_wait_for_new_ones()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        await SubscribeAsync(Connect("here"), 0, "prod");
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await _centre.Hub.Resolving.EnterAsync("others", TestContext.Current.CancellationToken);
        }

        var first = SubscribeAsync(Connect("here"), 0, "test").AsTask();
        await SubscribeAsync(Connect("here"), 0, "prod");

        Assert.False(first.IsCompleted);
        _centre.Hub.Resolving.Leave();
        await first;
        Assert.Equal(2, _centre.Hub.ViewCount);
    }

    [Fact]
    public async Task Subscriptions_to_a_followed_view_take_turns()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        await SubscribeAsync(Connect("here"), 0, "prod");
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await _centre.Hub.Joining.EnterAsync("others", TestContext.Current.CancellationToken);
        }

        var second = SubscribeAsync(Connect("here"), 0, "prod").AsTask();

        Assert.False(second.IsCompleted);
        _centre.Hub.Joining.Leave();
        await second;
        Assert.Equal(2, _centre.Hub.SubscriptionCount);
    }

    [Fact]
    public async Task A_view_that_is_left_during_the_wait_is_resolved_as_a_new_one()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var (hub, cancellation) = (_centre.Hub, TestContext.Current.CancellationToken);
        var first = Connect("here");
        await SubscribeAsync(first, 0, "prod");
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await hub.Joining.EnterAsync("others", cancellation);
            await hub.Resolving.EnterAsync("others", cancellation);
        }

        var second = SubscribeAsync(Connect("here"), 0, "prod").AsTask();
        var next = hub.Joining.EnterAsync("others", cancellation);
        hub.Unsubscribe(first.Subscriptions[0]);
        hub.Joining.Leave();
        await next;

        Assert.Equal(0, hub.ViewCount);
        hub.Resolving.Leave();
        await second;
        Assert.Equal(1, hub.ViewCount);
    }

    [Fact]
    public async Task A_view_that_is_too_large_takes_only_one_turn_to_be_refused()
    {
        foreach (var label in "abcde")
        {
            var keys = Enumerable.Range(0, 9_900).Select(i => $"{label}{i}=1\n");
            await _centre.ReleaseAsync($"orders/prod@{label}=1", string.Concat(keys));
        }

        var (hub, cancellation) = (_centre.Hub, TestContext.Current.CancellationToken);
        for (var i = 0; i < ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes); i++)
        {
            await hub.Resolving.EnterAsync("others", cancellation);
        }

        var key = ConfigCentre.Key("orders", "prod", "a=1,b=1,c=1,d=1,e=1");
        var refused = hub.SubscribeAsync(
            Connect("here"),
            _centre.Store,
            0,
            key,
            ResumePoint.Nothing,
            null,
            cancellation
        );
        var next = hub.Resolving.EnterAsync("others", cancellation);
        hub.Resolving.Leave();
        await next;

        var refusal = await Assert.ThrowsAsync<ConfigException>(() =>
            refused.WaitAsync(TimeSpan.FromMinutes(1), cancellation)
        );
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
        Subscribe(large, "a=1,b=1,c=1,d=1,e=1");
        Subscribe(small, "e=1");

        await _centre.ReleaseAsync("orders/prod@e=1", Keys('e'));
        _centre.Hub.Refresh(null, _centre.Revision);

        Assert.True(large.LacksMemory);
        Assert.Equal(9_901, Assert.Single(small.Subscriptions).Entry.Published.View.Settings.Count);
        Subscribe(Connect("there"), "");
        ConfigErrors.Of(() => Subscribe(Connect("here"), "a=1,b=1,c=1,d=1,e=1"), ConfigErrorCode.TooLarge, "view");

        static string Keys(char first) => string.Concat(Enumerable.Range(0, 9_900).Select(i => $"{first}{i}=1\n"));

        void Subscribe(WatchConnection connection, string labels) =>
            _centre.Hub.Subscribe(connection, _centre.Store, 0, ConfigCentre.Key("orders", "prod", labels), "", null);
    }

    [Fact]
    public async Task Earlier_versions_are_kept_only_while_there_is_room()
    {
        await _centre.ReleaseAsync("orders/default", "a=1\n");
        var connection = Connect("here");
        await SubscribeAsync(connection, 0, "prod");
        var entry = connection.Subscriptions[0].Entry;
        var versions = new List<string>();

        foreach (var letter in "abcd")
        {
            await ReleaseAsync("orders/default", new string(letter, 40_000));
            versions.Add(entry.Published.Version);
        }

        Assert.IsType<WatchEvent.Delta>(entry.Published.From(versions[^2]));
        Assert.IsType<WatchEvent.Full>(entry.Published.From(versions[^3]));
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
        new(connection.Subscriptions[0].Entry.Published.View);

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
        _centre.Hub.Refresh(null, _centre.Revision);
    }

    private GrpcWatchConnection Connect(string address, Pipe? pipe = null, ConfigHub? hub = null)
    {
        hub ??= _centre.Hub;
        _calls.Add(new(_memory, address));
        var store = _centre.Store.For(null, _calls[^1]);
        var connection = new GrpcWatchConnection(hub, store, TimeProvider.System, (pipe ?? new()).Writer);
        hub.Add(connection);
        return connection;
    }
}
