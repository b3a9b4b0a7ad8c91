using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Concord.Admission;
using Concord.Api.Redis;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Redis;

/// <summary>Tests the limits on the resources that one client may use.</summary>
public sealed class BoundTests
{
    [Fact]
    public async Task A_very_long_answer_ends_when_its_client_has_closed_the_connection()
    {
        await using var server = await RedisPortServer.StartAsync();
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();
        var output = PipeWriter.Create(Stream.Null);
        var outbox = new Outbox(new Pipe().Reader, output, TimeProvider.System, TestAdmission.Scheduler(1));
        var session = new RedisSession(
            redisPort,
            new(redisPort.Callers, "", null),
            outbox,
            output,
            new(canceled: true)
        );
        ReadOnlyMemory<byte> value = new byte[RedisSession.BytesAfterCloseMax / 100];

        await session.WriteAsync(session.Reply, value);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            session.WriteAsync(session.Reply, Enumerable.Repeat(value, 100)).AsTask()
        );
    }

    [Fact]
    public async Task A_client_that_sends_without_reading_is_answered_when_it_reads()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync(
            "orders/default",
            string.Join('\n', Enumerable.Range(0, 200).Select(static i => $"key{i:D3}={new string('x', 200)}"))
        );
        using var client = await server.ConnectAsync();

        // Each answer has 40 KB. Together that is far more than the sockets and the server's buffers hold, so the
        // server has to wait.
        const int Asked = 2000;
        var sending = client.SendAsync(
            string.Concat(Enumerable.Repeat(RawRedisClient.Encode("HGETALL", "orders"), Asked))
        );
        var first = await client.ReadAsync();
        for (var i = 1; i < Asked; i++)
        {
            Assert.Equal(first.Length, (await client.ReadAsync()).Length);
        }

        await sending;
    }

    [Fact]
    public async Task A_hash_has_each_field_once_whatever_stands_between_the_parts()
    {
        await using var server = await RedisPortServer.StartAsync(static options =>
            options with
            {
                RedisSeparator = ".",
            }
        );
        await server.ReleaseAsync("orders/default", """{"a.b": 1, "a": {"b": 2, "c": 3}}""", ConfigFormat.Json);
        using var client = await server.ConnectAsync();
        var value = await client.AskAsync("HGET orders a.b");
        Assert.Equal(":2\r\n", await client.AskAsync("HLEN orders"));
        Assert.Contains(
            RawRedisClient.Encode("a.b")[4..] + value,
            await client.AskAsync("HGETALL orders"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("KEYS ")]
    [InlineData("SCAN 0 MATCH ")]
    [InlineData("HSCAN orders 0 MATCH ")]
    public async Task Patterns_that_only_cost_time_are_refused(string command)
    {
        await using var server = await RedisPortServer.StartAsync();
        using var client = await server.ConnectAsync();
        Assert.StartsWith(
            "-ERR a pattern has at most",
            await client.AskAsync(command + new string('*', 2000)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Channels_of_one_connection_are_counted()
    {
        await using var server = await RedisPortServer.StartAsync();
        using var client = await server.ConnectAsync();
        for (var i = 0; i < Subscriptions.CountMax; i++)
        {
            await client.AskAsync($"SUBSCRIBE {i}");
        }

        Assert.StartsWith(
            "-ERR a connection listens to at most",
            await client.AskAsync("SUBSCRIBE more"),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "-ERR a connection listens to at most",
            await client.AskAsync("PSUBSCRIBE more*"),
            StringComparison.Ordinal
        );
        Assert.Equal("*2\r\n$4\r\npong\r\n$0\r\n\r\n", await client.AskAsync("PING"));
    }

    [Fact]
    public async Task Channels_before_a_refused_one_get_their_messages()
    {
        await using var server = await RedisPortServer.StartAsync();
        using var client = await server.ConnectAsync();
        var channels = Enumerable.Range(0, Subscriptions.CountMax + 1).Select(static i => $"__keyspace@0__:app{i}");
        await client.SendAsync(RawRedisClient.Encode(["SUBSCRIBE", .. channels]));
        while (!(await client.ReadAsync()).StartsWith('-')) { }

        Assert.False(server.Server.Services.GetRequiredService<RedisPort>().Listeners.IsEmpty);
        await server.ReleaseAsync("app0/default", "a=1");
        Assert.EndsWith("app0\r\n$4\r\nhset\r\n", await client.ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Long_patterns_of_one_connection_are_counted_by_their_bytes()
    {
        await using var server = await RedisPortServer.StartAsync();
        using var client = await server.ConnectAsync();
        var patterns = Enumerable.Range(0, 100).Select(static i => new string('?', 1000) + i).ToArray();
        await client.SendAsync(RawRedisClient.Encode(["PSUBSCRIBE", .. patterns]));
        var last = await client.ReadAsync();
        for (var i = 1; i < patterns.Length && !last.StartsWith('-'); i++)
        {
            last = await client.ReadAsync();
        }

        Assert.StartsWith("-ERR a connection listens to at most", last, StringComparison.Ordinal);
    }

    /// <summary>
    /// A short command may ask for one value twenty thousand times. The server writes only as much as the client reads.
    /// </summary>
    [Theory]
    [InlineData("HGETALL", 1)]
    [InlineData("HVALS", 1)]
    [InlineData("HMGET", 500)]
    [InlineData("HSCAN", 1)]
    public async Task An_answer_that_nobody_takes_is_not_made(string command, int times)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync(
            "orders/default",
            string.Join('\n', Enumerable.Range(0, 6).Select(static i => $"big{i}={new string('x', 60_000)}"))
        );
        var (toServer, toClient) = (
            new Pipe(),
            new Pipe(new PipeOptions(pauseWriterThreshold: 65_536, resumeWriterThreshold: 32_768))
        );
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();
        // Time stands still, so that the command does not yield to others before it waits for its client.
        var outbox = new Outbox(toServer.Reader, toClient.Writer, new FakeTimeProvider(), TestAdmission.Scheduler(1));
        var session = new RedisSession(redisPort, new(redisPort.Callers, "", null), outbox, toClient.Writer, default);

        // The first read makes the hash, and continues on another thread for that.
        await session.RunAsync(new(["HLEN"u8.ToArray(), "orders"u8.ToArray()]));
        session.EndAnswer();

        string[] arguments =
        [
            command,
            "orders",
            .. command == "HSCAN" ? ["0"]
            : command == "HMGET" ? Enumerable.Repeat("big1", times)
            : [],
        ];
        var answer = session.RunAsync(new(arguments.Select(Encoding.UTF8.GetBytes).ToArray()));

        Assert.False(answer.IsCompleted);
        Assert.True(toClient.Reader.TryRead(out var made));
        Assert.InRange(made.Buffer.Length, 1, 200_000);
        Assert.InRange(redisPort.Memory.Used, 360_000, 400_000);
        await toClient.Reader.CompleteAsync();
        await answer;
        session.EndAnswer();
        Assert.Equal(0, redisPort.Memory.Used);
    }

    [ResourceTest]
    [Theory]
    [InlineData("KEYS *")]
    [InlineData("SCAN 0")]
    public async Task A_long_list_of_keys_is_refused_if_there_is_no_room_for_it(string command)
    {
        await using var server = await RedisPortServer.StartAsync();
        var name = new string('x', 60);
        for (var i = 0; i < 80; i++)
        {
            await server.ReleaseAsync($"{name}/{name}{i}/{name}{name}", "a=1");
        }

        using var client = await server.ConnectAsync();
        Assert.StartsWith("*", await client.AskAsync(command), StringComparison.Ordinal);
        await client.AskAsync("PING");
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        Assert.Equal(MemoryBudget.BytesPerCall, memory.Used);
        memory.Give("others", (3 * MemoryBudget.BytesPerCall) - memory.Limit);

        Assert.StartsWith($"-{RedisSession.NoMemory}", await client.AskAsync(command), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Messages_count_until_they_are_written_and_a_client_without_room_for_them_is_disconnected()
    {
        var (pipe, memory) = (new Pipe(new(pauseWriterThreshold: 0)), new MemoryBudget(150_000));
        var outbox = new Outbox(
            pipe.Reader,
            pipe.Writer,
            TimeProvider.System,
            TestAdmission.Scheduler(1),
            memory.Open("here")
        );
        Notice[] notices = [.. Enumerable.Repeat(new Notice.Message([1], [2]), 1000)];

        outbox.Post(notices);
        Assert.NotEqual(0, memory.Used);
        await outbox.WriteNoticesAsync(new(pipe.Writer, isVersion3: true), isSubscribed: true);
        Assert.Equal(0, memory.Used);

        outbox.Post(notices);
        Assert.False(outbox.IsOver);
        outbox.Post(notices);
        Assert.Equal((true, 0L), (outbox.IsOver, memory.Used));
    }

    [Fact]
    public async Task Answers_count_until_they_are_read_and_a_client_without_room_for_them_is_refused()
    {
        var (pipe, memory) = (new Pipe(), new MemoryBudget(1_000_000));
        var outbox = new Outbox(
            pipe.Reader,
            pipe.Writer,
            new FakeTimeProvider(),
            TestAdmission.Scheduler(1),
            memory.Open("here")
        );
        var reply = new Concord.Resp.ReplyWriter(pipe.Writer, isVersion3: true);

        reply.Encoded(new byte[500_000]);
        var flush = outbox.FlushAsync();
        Assert.InRange(memory.Used, 500_000, 600_000);
        pipe.Reader.AdvanceTo((await pipe.Reader.ReadAsync()).Buffer.End);
        await flush;
        Assert.Equal(0, memory.Used);

        reply.Encoded(new byte[1_000_000]);
        await Assert.ThrowsAsync<InsufficientMemoryException>(() => outbox.FlushAsync().AsTask());
    }

    [Fact]
    public async Task A_command_with_many_arguments_is_counted_before_it_runs()
    {
        await using var server = await RedisPortServer.StartAsync();
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        memory.Give("others", 400_000 - memory.Limit);
        using var client = await server.ConnectAsync();

        await client.SendAsync($"HMGET orders{string.Concat(Enumerable.Repeat(" a", 20_000))}\r\n");

        Assert.StartsWith($"-{RedisSession.NoMemory}", await client.ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_transaction_that_arrives_at_once_is_counted_before_it_runs()
    {
        await using var server = await RedisPortServer.StartAsync();
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        memory.Give("others", 100_000 - memory.Limit);
        using var client = await server.ConnectAsync();

        await client.SendAsync($"MULTI\n{string.Concat(Enumerable.Repeat("PING\n", 780))}EXEC\n");

        var answer = await client.ReadAsync();
        while (answer.StartsWith('+'))
        {
            answer = await client.ReadAsync();
        }

        Assert.StartsWith($"-{RedisSession.NoMemory}", answer, StringComparison.Ordinal);
    }

    [Fact]
    public void Short_subscriptions_count_with_their_objects()
    {
        var subscriptions = new Subscriptions();
        for (var i = 0; i < Subscriptions.CountMax; i++)
        {
            subscriptions.Change(BitConverter.GetBytes(i), isPattern: false, begins: true);
        }

        Assert.InRange(subscriptions.Bytes, 50 * Subscriptions.CountMax, 100 * Subscriptions.CountMax);
    }

    [Fact]
    public void The_table_of_tracked_keys_still_counts_when_they_are_forgotten()
    {
        const int Keys = 10_000;
        var tracking = new KeyTracking();
        tracking.Begin(new(TrackingFlags.None, 0, []));
        for (var i = 0; i < Keys; i++)
        {
            tracking.Read(BitConverter.GetBytes(i));
        }

        tracking.End();

        Assert.InRange(tracking.Bytes, 20 * Keys, 64 * Keys);
    }

    [Fact]
    public async Task Commands_that_wait_for_exec_count_with_their_size_in_memory()
    {
        await using var server = await RedisPortServer.StartAsync();
        using var client = await server.ConnectAsync();
        await client.AskAsync("MULTI");

        // Empty arguments still take some memory.
        var command = RawRedisClient.Encode(["HMGET", .. Enumerable.Repeat("", 20_000)]);
        var answer = "";
        for (var i = 0; i < 20 && !answer.StartsWith('-'); i++)
        {
            await client.SendAsync(command);
            answer = await client.ReadAsync();
        }

        Assert.StartsWith("-ERR the transaction is too long", answer, StringComparison.Ordinal);
    }

    /// <summary>One connection holds little, but there may be thousands.</summary>
    [Theory]
    [InlineData("*2\r\n$7\r\nHGETALL\r\n$1000000\r\n", 900_000)]
    [InlineData("MULTI\r\n*2\r\n$7\r\nHGETALL\r\n$300000\r\n", 300_002)]
    public async Task Connections_hold_no_more_memory_than_all_calls_may_take(string begin, int more)
    {
        await using var server = await RedisPortServer.StartAsync();
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        for (var i = 0; memory.Limit - memory.Used > 500_000; i++)
        {
            Assert.True(memory.TryTake($"{i}", (memory.Limit - memory.Used) / 2));
        }

        using var client = await server.ConnectAsync();
        await client.SendAsync(begin);
        await client.SendAsync(new('x', more));
        var answer = await client.ReadAsync();
        while (answer.StartsWith('+'))
        {
            answer = await client.ReadAsync();
        }

        Assert.StartsWith("-ERR The open calls use too much memory", answer, StringComparison.Ordinal);
        await client.WaitForEndAsync();
    }

    /// <summary>
    /// An application serves any environment with its defaults; one command may name twenty thousand, and a release
    /// concerns all of them.
    /// </summary>
    [Fact]
    public async Task Environments_that_only_the_defaults_serve_cost_no_hash_each()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        await server.ReleaseAsync("orders/prod", "a=2");
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();

        Assert.Same(
            redisPort.Hashes.Find(redisPort.View(), "orders/x"u8),
            redisPort.Hashes.Find(redisPort.View(), "orders/y"u8)
        );
        Assert.NotSame(
            redisPort.Hashes.Find(redisPort.View(), "orders/x"u8),
            redisPort.Hashes.Find(redisPort.View(), "orders/prod"u8)
        );

        var before = redisPort.Hashes.Find(redisPort.View(), "orders/x"u8);
        await server.ReleaseAsync("other/default", "a=1");
        Assert.Same(before, redisPort.Hashes.Find(redisPort.View(), "orders/z"u8));
        await server.ReleaseAsync("orders/default", "a=3");
        Assert.NotSame(before, redisPort.Hashes.Find(redisPort.View(), "orders/x"u8));
    }

    /// <summary>
    /// There are a thousand patterns that all match, and a release of settings that many environments share.
    /// </summary>
    [Fact]
    public async Task Notifications_of_a_release_for_one_client_are_limited_before_they_are_made()
    {
        await using var server = await RedisPortServer.StartAsync();
        foreach (var environment in Enumerable.Range(0, 40))
        {
            await server.ReleaseAsync($"orders/e{environment}", "a=1");
        }

        var subscriptions = new Subscriptions();
        for (var i = 0; i < Subscriptions.CountMax; i++)
        {
            Assert.True(subscriptions.Change(Encoding.UTF8.GetBytes($"*[s{(char)(0x100 + i)}]*"), true, true) > 0);
        }

        var notices = new List<Notice>();
        Assert.False(subscriptions.Tell(AllChanges(server), static _ => true, notices));
        Assert.InRange(notices.Count, Outbox.WaitingMax, Outbox.WaitingMax + (2 * Subscriptions.CountMax));

        // These patterns match nothing, but they still take a long time.
        subscriptions.Clear();
        for (var i = 0; i < 64; i++)
        {
            var slow = $"*{new string('?', Subscriptions.NameBytesMax - 4)}{i:00}!";
            Assert.True(subscriptions.Change(Encoding.UTF8.GetBytes(slow), true, true) > 0);
        }

        notices.Clear();
        Assert.False(subscriptions.Tell(AllChanges(server), static _ => true, notices));
        Assert.Empty(notices);
    }

    [ResourceTest]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_waiting_transaction_keeps_no_compacted_state(bool hasRelease)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", $"big={new string('x', 60_000)}");
        var store = server.Server.Services.GetRequiredService<IStore>();
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();
        var (time, toClient) = (new FakeTimeProvider(), new Pipe());
        var outbox = new Outbox(new Pipe().Reader, toClient.Writer, time, TestAdmission.Scheduler(1));
        var session = new RedisSession(redisPort, new(redisPort.Callers, "", null), outbox, toClient.Writer, default);
        await AskAsync("MULTI");
        for (var i = 0; i < 4; i++)
        {
            await AskAsync("HGETALL", "orders");
        }

        await PutAsync();
        var state = State();
        var answer = AskAsync("EXEC").AsTask();
        await (hasRelease ? server.ReleaseAsync("orders/default", "big=y") : Task.CompletedTask);
        await PutAsync();
        await store.ProposeAsync(new CompactCommand(store.View.Revision), CancellationToken.None);
        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(250));
                GC.Collect();
                return !state.IsAlive;
            },
            "the compacted state is gone"
        );

        var reading = toClient.Reader.CopyToAsync(Stream.Null, TestContext.Current.CancellationToken);
        await answer;
        await toClient.Writer.CompleteAsync();
        await reading;
        Assert.Equal(hasRelease, session.IsOver);

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference State() => new(store.View);

        async Task PutAsync() =>
            await store.ProposeAsync(
                new WriteCommand(new PutOperation("k"u8.ToArray(), default)),
                CancellationToken.None
            );

        ValueTask AskAsync(params string[] arguments) =>
            session.RunAsync(new(arguments.Select(Encoding.UTF8.GetBytes).ToArray()));
    }

    [Fact]
    public async Task Channels_of_configurations_that_do_not_exist_resolve_no_imports()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync(
            "shared/default",
            string.Join('\n', Enumerable.Range(0, 5000).Select(static i => $"k{i}=1"))
        );
        await server.ReleaseAsync("orders/default/imports", "shared", ConfigFormat.Text);
        var changes = AllChanges(server);
        Assert.Null(changes.Of("orders/default/first"u8));
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Null(changes.Of("orders/default/second"u8));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Subscribers_are_disconnected_when_their_work_takes_too_long_while_others_wait(bool needsList)
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();
        var clock = new FakeTimeProvider();
        var admission = TestAdmission.Create(new SlowWork());
        var scheduler = admission.Scheduler(WorkClass.RedisNotify with { WorkLimit = TimeSpan.Zero });
        var listeners = new RedisListeners(admission);
        Outbox[] subscribers = [Subscriber("one"), Subscriber("other")];
        await scheduler.OccupyAsync("test", default);

        var telling = listeners.TellAsync(AllChanges(server));
        scheduler.Vacate();
        await telling;

        // Nobody waits behind the second address.
        Assert.True(Assert.Single(subscribers, static one => !one.IsOver).HasNotices);

        Outbox Subscriber(string address)
        {
            var pipe = new Pipe();
            var outbox = new Outbox(pipe.Reader, pipe.Writer, clock, TestAdmission.Scheduler(1));
            var session = new RedisSession(
                redisPort,
                new(redisPort.Callers, address, null),
                outbox,
                pipe.Writer,
                default
            );
            session.Subscriptions.Change("__keyspace@0__:orders"u8.ToArray(), isPattern: needsList, begins: true);
            listeners.Set(session, listens: true);
            return outbox;
        }
    }

    /// <summary>A slow client must not keep the state that its transaction reads for as long as it likes.</summary>
    [Fact]
    public async Task A_transaction_whose_answers_are_taken_too_slowly_is_ended()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", $"big={new string('x', 60_000)}");
        var time = new FakeTimeProvider();
        var (toServer, toClient) = (
            new Pipe(),
            new Pipe(new PipeOptions(pauseWriterThreshold: 65_536, resumeWriterThreshold: 32_768))
        );
        var redisPort = server.Server.Services.GetRequiredService<RedisPort>();
        var session = new RedisSession(
            redisPort,
            new(redisPort.Callers, "", null),
            new Outbox(toServer.Reader, toClient.Writer, time, TestAdmission.Scheduler(1)),
            toClient.Writer,
            default
        );
        await AskAsync("MULTI");
        for (var i = 0; i < 40; i++)
        {
            await AskAsync("HGETALL", "orders");
        }

        var answer = AskAsync("EXEC").AsTask();
        while (!answer.IsCompleted)
        {
            if (toClient.Reader.TryRead(out var some))
            {
                // The client reads each part in time, but all parts together take too long.
                toClient.Reader.AdvanceTo(some.Buffer.End);
                time.Advance(Outbox.TakingMax / 4);
            }

            await Task.Yield();
        }

        await Assert.ThrowsAsync<TimeoutException>(() => answer);

        ValueTask AskAsync(params string[] arguments) =>
            session.RunAsync(new(arguments.Select(Encoding.UTF8.GetBytes).ToArray()));
    }

    private static ReleaseChanges AllChanges(RedisPortServer server)
    {
        var state = server.Server.Services.GetRequiredService<ConfigStore>().State();
        Assert.Equal(StoreError.None, state.Store.Range(new(ConfigKeys.AllHeads), out var heads));
        return new(new(state.Store.Revision, heads!.Items), server.Server.Services.GetRequiredService<RedisPort>());
    }
}
