using System.IO.Pipelines;
using Concord.Admission;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Configs.Rpc;
using Concord.Configuration.Delivery;
using Concord.Http.Calls;

namespace Concord.Tests.Configs;

/// <summary>A release gives all followers an event at once, so their copies must not come before the count.</summary>
public sealed class LongEventTests
{
    private const int ValueBytes = 400_000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_follower_without_room_gets_no_copy_of_a_long_event(bool isGrpc)
    {
        await using var centre = new ConfigCentre();
        using var call = new RequestMemory(new(ValueBytes), "a");
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var connection = await FollowAsync(centre, pipe, call, isGrpc);

        await connection.WriteAllAsync(TimeProvider.System);

        Assert.True(connection.LacksMemory);
        Assert.True(connection.Completion.IsCompletedSuccessfully);
        Assert.Equal(0, pipe.Writer.UnflushedBytes);
        Assert.False(pipe.Reader.TryRead(out _));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_long_event_counts_whole_and_is_copied_as_fast_as_it_is_read(bool isGrpc)
    {
        await using var centre = new ConfigCentre();
        var memory = new MemoryBudget(10 * ValueBytes);
        using var call = new RequestMemory(memory, "a");
        var pipe = new Pipe();
        var connection = await FollowAsync(centre, pipe, call, isGrpc);

        var writing = connection.WriteAllAsync(TimeProvider.System);

        Assert.True(memory.Used > ValueBytes);
        Assert.True(pipe.Reader.TryRead(out var read));
        Assert.True(read.Buffer.Length < ValueBytes / 2);
        await pipe.Reader.CompleteAsync();
        await writing;
        Assert.True(memory.Used < ValueBytes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public async Task A_long_event_counts_once_for_all_its_followers(int addresses)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "a=" + new string('x', ValueBytes));
        var memory = new MemoryBudget(5 * ValueBytes);
        var followers = new List<(RequestMemory Call, Pipe Pipe, SseConnection Connection, Task Writing)>();
        for (var i = 0; i < 20; i++)
        {
            var (call, pipe) = (new RequestMemory(memory, $"a{i % addresses}"), new Pipe());
            var connection = new SseConnection(pipe.Writer, call, CancellationToken.None);
            centre.Hub.Add(connection);
            await centre.SubscribeAsync(connection, 0, centre.View("shop", "prod").Key);
            followers.Add((call, pipe, connection, connection.WriteAllAsync(TimeProvider.System)));
        }

        Assert.DoesNotContain(followers, static one => one.Connection.LacksMemory);
        foreach (var (call, pipe, _, writing) in followers)
        {
            Assert.InRange(memory.Used, ValueBytes, 2 * ValueBytes);
            Assert.InRange(memory.UsedBy(call.Address), ValueBytes, 2 * ValueBytes);
            await pipe.Reader.CompleteAsync();
            await writing;
            call.Dispose();
        }

        Assert.Equal((0, 0), (memory.Used, memory.UsedBy("a0")));
    }

    [Fact]
    public void A_client_that_keeps_the_events_of_others_uses_up_only_its_own_share()
    {
        var memory = new MemoryBudget(10 * ValueBytes);
        var slow = new List<RequestMemory>();
        for (var i = 0; i < 20; i++)
        {
            var message = new byte[ValueBytes];
            using var fast = new RequestMemory(memory, "fast");
            slow.Add(new(memory, "slow"));
            Assert.True(SharedMessage.TryHold(message, fast));
            Assert.Equal(i < 5, SharedMessage.TryHold(message, slow[^1]));
        }

        slow.ForEach(static call => call.Dispose());
        Assert.Equal(0, memory.Used);
    }

    private static async Task<WatchConnection> FollowAsync(
        ConfigCentre centre,
        Pipe pipe,
        RequestMemory call,
        bool isGrpc
    )
    {
        await centre.ReleaseAsync("shop/prod", "a=" + new string('x', ValueBytes));
        WatchConnection connection = isGrpc
            ? new GrpcWatchConnection(centre.Hub, centre.Reader, call, TimeProvider.System, pipe.Writer)
            : new SseConnection(pipe.Writer, call, CancellationToken.None);
        centre.Hub.Add(connection);
        await centre.SubscribeAsync(connection, 0, centre.View("shop", "prod").Key);
        return connection;
    }
}
