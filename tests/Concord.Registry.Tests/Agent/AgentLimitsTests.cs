using System.Buffers.Binary;
using System.IO.Pipelines;
using Concord.Admission;
using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Agent.Forwarding;
using Concord.Protocol.V1;
using Concord.Tests.Client;
using Concord.Transport.Streams;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Agent;

/// <summary>The parts that limit the memory and the descriptors of an agent.</summary>
public sealed class AgentLimitsTests
{
    /// <summary>For each class of messages up to 1 MiB, in an agent with little memory.</summary>
    private const int Permits = 4;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, Permits)]
    [InlineData(512 << 20, 16)]
    public async Task A_long_answer_waits_until_another_one_is_complete_or_overdue(long callBytesMax, int places)
    {
        const int Long = LongAnswers.ShortBytes + 1;
        var time = new FakeTimeProvider();
        var answers = new LongAnswers(TestAdmission.Create(), callBytesMax, time);
        var bodies = Enumerable.Range(0, places + 2).Select(_ => Body(Long)).ToList();
        var prefixes = bodies.ConvertAll(body => body.ReadAsync(new byte[5], Stop).AsTask());
        Assert.Equal(places, prefixes.Count(static prefix => prefix.IsCompleted));
        await Body(LongAnswers.ShortBytes).CopyToAsync(Stream.Null, Stop);

        await bodies[0].ReadExactlyAsync(new byte[Long], Stop);
        await prefixes[^2];
        Assert.False(prefixes[^1].IsCompleted);

        time.Advance(LongAnswers.PermitTimeLimit);
        await prefixes[^1];

        Stream Body(int length)
        {
            var bytes = new byte[5 + length];
            BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), length);
            return answers.Wrap(new MemoryStream(bytes));
        }
    }

    [Fact]
    public async Task A_stream_that_ends_while_it_gets_its_place_gives_it_back()
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        var receiving = await TakeAllPlacesAsync(answers);
        var ended = answers.Wrap(new MemoryStream(Framed(LongAnswers.ShortBytes + 1)));
        var prefix = ended.ReadExactlyAsync(new byte[5], Stop).AsTask();

        await ended.DisposeAsync();
        await receiving[0].DisposeAsync();
        await prefix;

        var next = answers.Wrap(new MemoryStream(Framed(LongAnswers.ShortBytes + 1)));
        Assert.True(next.ReadExactlyAsync(new byte[5], Stop).AsTask().IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(LongAnswers.ShortBytes + 1, true)]
    [InlineData(LongAnswers.UsualBytes + 1, false)]
    public async Task A_first_answer_gets_a_place_before_the_changes_of_other_streams(int length, bool isAhead)
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        var receiving = await TakeAllPlacesAsync(answers);
        var veryLong = answers.Wrap(new MemoryStream(Framed(LongAnswers.UsualBytes + 1)));
        await veryLong.ReadExactlyAsync(new byte[5], Stop);
        var order = new System.Collections.Concurrent.ConcurrentQueue<string>();
        List<Task> reads = [];
        for (var i = 0; i < 3; i++)
        {
            var older = answers.Wrap(new MemoryStream([.. Framed(1), .. Framed(length)]));
            await older.ReadExactlyAsync(new byte[6], Stop);
            reads.Add(ReceiveAsync(older, "change"));
        }

        reads.Add(ReceiveAsync(answers.Wrap(new MemoryStream(Framed(length))), "first"));
        await (isAhead ? receiving[0] : veryLong).DisposeAsync();
        await Task.WhenAll(reads);

        Assert.Equal(isAhead ? 0 : 3, order.ToList().IndexOf("first"));

        async Task ReceiveAsync(Stream body, string name)
        {
            await body.ReadExactlyAsync(new byte[5], Stop);
            order.Enqueue(name);
            await body.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_first_answer_is_parsed_before_the_changes_of_other_streams()
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        await Task.WhenAll(Enumerable.Range(0, Permits).Select(_ => answers.Parsing.OccupyAsync("other", Stop)));
        var change = answers.Parsing.OccupyAsync("other", Stop);
        var body = answers.Wrap(new MemoryStream([.. Framed(4096), .. Framed(4096)]));
        var first = body.ReadExactlyAsync(new byte[5 + 4096], Stop).AsTask();
        var otherChange = answers.Parsing.OccupyAsync("third", Stop);

        // The test keeps each place that it gets, so the stream can only have had its turn before.
        answers.Parsing.Vacate();
        await change;
        Assert.False(answers.Parsing.HasWaitingBesides("third"));
        await first;

        var second = body.ReadExactlyAsync(new byte[5 + 4096], Stop).AsTask();
        answers.Parsing.Vacate();
        await otherChange;
        Assert.False(second.IsCompleted);
        answers.Parsing.Vacate();
        await second;
    }

    [Fact]
    public void A_difference_adds_replaces_and_removes_settings_in_the_order_of_their_keys()
    {
        var table = new ConfigTable();
        table.Asked(new() { Subscribe = new() });
        table.Answered(new() { Full = new() { Settings = { Of("bdfh", "1") } } }, static _ => null);

        var changed = table.Answered(
            new()
            {
                Delta = new() { Set = { Of("zdca", "2") }, Removed = { "f" } },
            },
            static _ => null
        );

        Assert.Equal(
            "a2b1c2d2h1z2",
            string.Concat(changed!.Value.Content.Settings.Select(static one => one.Key + one.Value))
        );

        static IEnumerable<Setting> Of(string keys, string value) =>
            keys.Select(key => new Setting { Key = $"{key}", Value = value });
    }

    [Fact]
    public async Task Connections_take_turns_for_long_answers()
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        List<Task<Stream>> burst = [BeginAsync("a"), BeginAsync("a"), BeginAsync("a"), BeginAsync("a")];
        var other = BeginAsync("b");

        foreach (var one in burst[..^2])
        {
            await (await one).DisposeAsync();
        }

        Assert.Same(other, await Task.WhenAny(burst[^2], other));
        await (await other).DisposeAsync();
        await burst[^2];

        async Task<Stream> BeginAsync(string connection)
        {
            var body = answers.Wrap(new MemoryStream([0, 1, 0, 0, 0]));
            await new CallBudget(TestAdmission.Create(), 1 << 20).ServeAsync(
                new DefaultHttpContext { Connection = { Id = connection } },
                _ => body.ReadExactlyAsync(new byte[5], Stop).AsTask()
            );
            return body;
        }
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task Only_a_compressed_request_waits_for_a_turn(byte flag, bool waits)
    {
        var admission = TestAdmission.With(WorkClass.Parsing, 1);
        var (room, parsing) = (new CallBudget(admission, 1 << 20), admission.Scheduler(WorkClass.Parsing));
        var http = new DefaultHttpContext { Connection = { Id = "one" } };
        http.Request.Body = new MemoryStream([flag, 0, 0, 0, 1, 0]);
        await parsing.OccupyAsync("other", Stop);

        var serving = room.ServeAsync(http, async _ => await http.Request.BodyReader.ReadAsync(Stop));

        Assert.Equal(waits, parsing.HasWaitingBesides("other"));
        parsing.Vacate();
        await serving;
    }

    [Fact]
    public async Task Only_very_long_answers_wait_for_a_very_long_one()
    {
        var time = new FakeTimeProvider();
        var answers = new LongAnswers(TestAdmission.Create(), 0, time);
        await BeginAsync(LongAnswers.UsualBytes + 1);
        var next = BeginAsync(LongAnswers.UsualBytes + 1);
        await BeginAsync(LongAnswers.UsualBytes);
        Assert.False(next.IsCompleted);

        time.Advance(LongAnswers.PermitTimeLimit);
        await next;

        Task BeginAsync(int length) =>
            answers.Wrap(new MemoryStream(Framed(length))).ReadExactlyAsync(new byte[5], Stop).AsTask();
    }

    [Fact]
    public async Task A_read_that_gets_its_turn_after_the_end_of_its_call_returns_no_bytes()
    {
        var admission = TestAdmission.With(WorkClass.Parsing, 1);
        var (room, parsing) = (new CallBudget(admission, 1 << 20), admission.Scheduler(WorkClass.Parsing));
        var http = new DefaultHttpContext { Connection = { Id = "one" } };
        http.Request.Body = new MemoryStream([1, 0, 0, 0, 1, 0]);
        await parsing.OccupyAsync("other", Stop);
        var read = Task.CompletedTask;
        await room.ServeAsync(http, _ =>
        {
            read = http.Request.BodyReader.ReadAsync(Stop).AsTask();
            return Task.CompletedTask;
        });

        parsing.Vacate();

        await Assert.ThrowsAsync<OperationCanceledException>(() => read);
    }

    [Fact]
    public Task A_stream_does_not_receive_a_message_that_it_has_no_room_for() =>
        new CallBudget(TestAdmission.Create(), 2 << 20).ServeAsync(
            new DefaultHttpContext { Connection = { Id = "one" } },
            async _ =>
            {
                var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
                CallBudget.Current!.PassesMessages = true;
                await answers.Wrap(new MemoryStream([0, 0, 2, 0, 0])).ReadExactlyAsync(new byte[5], Stop);

                var longer = answers.Wrap(new MemoryStream([0, 0, 8, 0, 0]));
                await Assert.ThrowsAsync<RpcException>(async () => await longer.ReadExactlyAsync(new byte[5], Stop));
            }
        );

    [Fact]
    public void A_view_of_instances_counts_the_tags_of_its_services()
    {
        var table = new InstanceTable();
        var service = new ServiceSummary { Total = 1, Tags = { new string('t', 1000) } };
        table.Set(new() { Services = { service } });
        table.Apply(new() { Services = { service } });
        Assert.InRange(table.Bytes, 2000, 3000);

        table.Apply(new() { Services = { new ServiceSummary() } });
        Assert.Equal(0, table.Bytes);
    }

    [Fact]
    public async Task A_stream_keeps_a_place_of_its_connection_until_its_subscriptions_are_answered()
    {
        var (window, places) = (new RequestWindow(), TestAdmission.Scheduler(1));
        using var first = window.Open(places);
        using var second = window.Open(places);
        await first.EnterAsync(1, getsAnswer: true, 1, Stop);
        await first.EnterAsync(1, getsAnswer: true, 2, Stop);

        var waiting = second.EnterAsync(1, getsAnswer: true, 1, Stop).AsTask();
        first.Answered(1);
        Assert.True(places.HasWaitingBesides("none"));

        first.Answered(2);
        await waiting;
    }

    [Fact]
    public async Task A_request_without_room_at_the_servers_waits_for_the_answers_of_its_stream()
    {
        var window = new RequestWindow();
        List<RequestWindow.Share> stalled = [];
        while (stalled.Count < RequestWindow.BytesMax / RequestWindow.StreamBytesMax)
        {
            stalled.Add(window.Open());
            Assert.True(Send(stalled[^1], 1 << 20).IsCompleted);
            Assert.True(Send(stalled[^1], RequestWindow.StreamBytesMax - RequestWindow.PrefixBytes).IsCompleted);
            Assert.False(Send(stalled[^1]).IsCompleted);
        }

        using var other = window.Open();
        Assert.True(Send(other).IsCompleted);
        var second = Send(other);
        Assert.False(second.IsCompleted);
        other.Answered(null);
        await second;

        stalled[0].Dispose();
        Assert.True(Send(other).IsCompleted);

        static Task Send(RequestWindow.Share stream, int bytes = 0) =>
            stream.EnterAsync(bytes, getsAnswer: true, null, Stop).AsTask();
    }

    [Fact]
    public void A_view_counts_until_its_subscription_ends()
    {
        var table = new ConfigTable();
        var view = new EffectiveConfiguration { Settings = { new Setting { Key = new('k', 1000) } } };
        table.Asked(new() { Subscribe = new() { Subscription = 1 } });
        table.Answered(new() { Subscription = 1, Full = view }, static _ => null);
        Assert.InRange(table.Bytes, 2000, 3000);

        table.Asked(new() { Unsubscribe = new() { Subscription = 1 } });
        Assert.Equal(0, table.Bytes);
    }

    [Theory]
    [InlineData(LongAnswers.TinyBytes + 1, true)]
    [InlineData(LongAnswers.TinyBytes, false)]
    public async Task A_message_of_a_stream_is_parsed_in_a_turn(int length, bool waits)
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        await Task.WhenAll(Enumerable.Range(0, Permits).Select(_ => answers.Parsing.OccupyAsync("other", Stop)));
        var bytes = new byte[5 + length];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), length);
        var body = answers.Wrap(new MemoryStream(bytes));

        var reading = body.CopyToAsync(Stream.Null, Stop);

        Assert.Equal(waits, answers.Parsing.HasWaitingBesides("other"));
        answers.Parsing.Vacate();
        await reading;
    }

    /// <summary>A read would take a buffer, and let the servers fill the window again.</summary>
    [Fact]
    public async Task A_message_stays_in_its_window_while_it_waits_for_a_turn()
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        await Task.WhenAll(Enumerable.Range(0, Permits).Select(_ => answers.Parsing.OccupyAsync("other", Stop)));
        var window = new MemoryStream([0, 0, 0, 16, 0, .. new byte[4096]]);

        var reading = answers.Wrap(window).CopyToAsync(Stream.Null, Stop);

        Assert.Equal(5, window.Position);
        answers.Parsing.Vacate();
        await reading;
    }

    [Fact]
    public async Task A_message_that_arrives_in_parts_keeps_its_permit_until_it_is_complete()
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        var body = answers.Wrap(new MemoryStream(Framed(4096)));

        await body.ReadExactlyAsync(new byte[4096], Stop);
        Assert.Equal(1, answers.Parsing.InUse);

        await body.ReadExactlyAsync(new byte[5], Stop);
        Assert.Equal(0, answers.Parsing.InUse);
    }

    [Fact]
    public async Task A_read_of_a_cancelled_call_does_not_blame_the_server()
    {
        var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        var body = answers.Wrap(new AbortedStream());

        await Assert.ThrowsAsync<IOException>(() => body.ReadAsync(new byte[5], Stop).AsTask());
        await Assert.ThrowsAsync<OperationCanceledException>(() => body.ReadAsync(new byte[5], new(true)).AsTask());
    }

    [Fact]
    public async Task Only_calls_that_do_not_read_give_way_to_a_process_without_room()
    {
        var (time, reported) = (new FakeTimeProvider(), new TaskCompletionSource<int>());
        var room = new CallBudget(TestAdmission.Create(), 1 << 20)
        {
            Time = time,
            ReportStalled = count => reported.SetResult(count),
        };
        List<string> reset = [];
        _ = Hold("frozen", 400 << 10).WaitForProcessAsync(new TaskCompletionSource().Task, 0);
        await Hold("reading", 200 << 10).WaitForProcessAsync(Task.CompletedTask, 0);
        var late = new TaskCompletionSource();
        var writing = Hold("waits for the agent", 0).WaitForProcessAsync(late.Task, 0);
        time.Advance(CallBudget.StalledAfter);
        _ = Hold("slow", 0).WaitForProcessAsync(new TaskCompletionSource().Task, 0);

        Assert.False(Hold("new", 0).TryHoldViews(300 << 10));
        late.SetResult();
        await writing;
        time.Advance(CallBudget.LastChance);

        Assert.Equal(1, await reported.Task.WaitAsync(Wait.Bound, Stop));
        Assert.Equal(["frozen"], reset);

        CallBudget.Call Hold(string connection, int bytes)
        {
            var http = new DefaultHttpContext { Connection = { Id = connection } };
            http.Features.Set<IHttpRequestLifetimeFeature>(new Lifetime(() => reset.Add(connection)));
            var call = new CallBudget.Call(room, http);
            Assert.True(call.TryHoldViews(bytes));
            call.Begin();
            return call;
        }
    }

    [Fact]
    public async Task An_answer_counts_after_its_call_until_its_blocked_connection_is_closed()
    {
        var (time, socket) = (new FakeTimeProvider(), new Pipe());
        var room = new CallBudget(TestAdmission.Create(), 1 << 20) { Time = time };
        var outlet = new SocketOutput(socket.Writer, () => socket.Reader.Complete(), time);
        var http = new DefaultHttpContext { Connection = { Id = "frozen" } };
        http.Features.Set(outlet);
        var sending = outlet.WriteAsync(new byte[600 << 10], Stop).AsTask();
        await room.ServeAsync(http, _ => CallBudget.Current!.WaitForProcessAsync(Task.CompletedTask, 600 << 10));

        var other = Begin(room);
        time.Advance(CallBudget.StalledAfter - CallBudget.LastChance);
        Assert.False(other.TryHoldViews(300 << 10));

        time.Advance(CallBudget.LastChance);
        await Wait.UntilAsync(() => other.TryHoldViews(300 << 10), "the other process has room");
        await sending;
    }

    [Fact]
    public async Task An_open_connection_leaves_less_room_for_calls()
    {
        var (room, closing) = (
            new CallBudget(TestAdmission.Create(), 2 * CallBudget.CallBytes),
            new TaskCompletionSource()
        );
        var call = new CallBudget.Call(room, new DefaultHttpContext { Connection = { Id = "one" } });

        var connection = room.CountConnection(_ => closing.Task)(null!);
        Assert.False(call.TryHoldRequest(0));

        closing.SetResult();
        await connection;
        Assert.True(call.TryHoldRequest(0));
    }

    [Fact]
    public async Task A_full_heap_ends_the_calls_of_the_busiest_connection()
    {
        var (room, ending) = (new CallBudget(TestAdmission.Create(), 1 << 20), new TaskCompletionSource());
        List<string> reset = [];
        Task[] calls = [Serve("quiet"), Serve("busy"), Serve("busy")];

        room.ResetBusiest();

        Assert.Equal(["busy", "busy"], reset);
        ending.SetResult();
        await Task.WhenAll(calls);
        Assert.Equal(0, room.ResetBusiest());

        Task Serve(string connection)
        {
            var http = new DefaultHttpContext { Connection = { Id = connection } };
            http.Features.Set<IHttpRequestLifetimeFeature>(new Lifetime(() => reset.Add(connection)));
            return room.ServeAsync(http, _ => ending.Task);
        }
    }

    [Fact]
    public Task A_long_answer_counts_while_it_waits_for_a_place() =>
        new CallBudget(TestAdmission.Create(), 2 * (CallBudget.CallBytes + LongAnswers.ShortBytes)).ServeAsync(
            new DefaultHttpContext { Connection = { Id = "one" } },
            async _ =>
            {
                var time = new FakeTimeProvider();
                var answers = new LongAnswers(TestAdmission.Create(), 0, time);
                List<Task<int>> prefixes = [];
                while (prefixes.Count <= Permits)
                {
                    prefixes.Add(answers.Wrap(new MemoryStream([0, 0, 2, 0, 0])).ReadAsync(new byte[5], Stop).AsTask());
                }

                Assert.False(CallBudget.Current!.TryHoldViews(LongAnswers.ShortBytes));

                time.Advance(LongAnswers.PermitTimeLimit);
                await Task.WhenAll(prefixes);
                Assert.True(CallBudget.Current.TryHoldViews(LongAnswers.ShortBytes));
            }
        );

    [Theory]
    [InlineData(false, "refused")]
    [InlineData(true, "")]
    public void Refused_streams_make_room_for_open_calls(bool haveExpired, string expected)
    {
        var (time, closed) = (new FakeTimeProvider(), "");
        var room = new StreamRoom(StreamRoom.UnseenBytes + (10 * StreamRoom.StreamBytes), time);
        using var watching = room.Open(() => closed += "watching");
        using var refused = room.Open(() => closed += "refused");
        for (var id = 1; id <= 3; id++)
        {
            var stream = Call(refused, id);
            stream.Answered();
            stream.EndCall(0);
        }

        time.Advance(haveExpired ? 2 * StreamRoom.KeepTime : StreamRoom.KeepTime);
        for (var id = 1; id <= 10; id++)
        {
            Call(watching, id);
        }

        Assert.Equal(expected, closed);

        static StreamRoom.Held Call(StreamRoom.Connection connection, int id)
        {
            Assert.True(connection.Received(new(Length: 0, Type: 1, Flags: 0, id)));
            var stream = connection.Find(id)!;
            stream.BeginCall(0);
            return stream;
        }
    }

    [Theory]
    [InlineData(null, 2048)]
    [InlineData(1024L, 480)]
    [InlineData(512L, 128)]
    public void Connections_leave_memory_and_descriptors(long? descriptors, long connections) =>
        Assert.Equal(connections, ConnectionShare.Of(256 << 20, descriptors));

    /// <summary>A message of zeros with the prefix of gRPC.</summary>
    private static byte[] Framed(int length)
    {
        var bytes = new byte[5 + length];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), length);
        return bytes;
    }

    private static async Task<List<Stream>> TakeAllPlacesAsync(LongAnswers answers)
    {
        List<Stream> bodies = [];
        while (bodies.Count < Permits)
        {
            bodies.Add(answers.Wrap(new MemoryStream(Framed(LongAnswers.ShortBytes + 1))));
            await bodies[^1].ReadExactlyAsync(new byte[5], Stop);
        }

        return bodies;
    }

    private static CallBudget.Call Begin(CallBudget room)
    {
        var call = new CallBudget.Call(room, new DefaultHttpContext { Connection = { Id = "one" } });
        Assert.True(call.TryHoldRequest(0));
        return call;
    }

    /// <summary>An HTTP/2 stream of .NET fails like this, whatever its token says.</summary>
    private sealed class AbortedStream : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            ValueTask.FromException<int>(new IOException("The request was aborted."));
    }

    private sealed class Lifetime(Action abort) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public void Abort() => abort();
    }
}
