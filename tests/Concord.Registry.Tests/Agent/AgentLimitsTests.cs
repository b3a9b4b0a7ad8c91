using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Pipelines;
using Concord.Admission;
using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Agent.Forwarding;
using Concord.Protocol.V1;
using Concord.Tests.Client;
using Concord.Transport.Streams;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Compression;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Agent;

/// <summary>The parts that limit the memory and the descriptors of an agent.</summary>
public sealed class AgentLimitsTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, LongAnswers.PlacesMin)]
    [InlineData(16 * LongAnswers.BytesPerPlace, 16)]
    public async Task A_long_answer_waits_until_another_one_is_complete_or_overdue(long callBytesMax, int places)
    {
        const int Long = LongAnswers.ShortBytes + 1;
        var time = new FakeTimeProvider();
        using var answers = new LongAnswers(TestAdmission.Create(), callBytesMax, time);
        var bodies = Enumerable.Range(0, places + 2).Select(_ => Body(Long)).ToList();
        var prefixes = bodies.ConvertAll(body => body.ReadAsync(new byte[5], Stop).AsTask());
        Assert.Equal(places, prefixes.Count(static prefix => prefix.IsCompleted));
        await Body(LongAnswers.ShortBytes).CopyToAsync(Stream.Null, Stop);

        await bodies[0].ReadExactlyAsync(new byte[Long], Stop);
        await prefixes[^2];
        Assert.False(prefixes[^1].IsCompleted);

        time.Advance(LongAnswers.TurnMax);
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
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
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
    [InlineData(LongAnswers.MessageBytesPerPlace + 1, false)]
    public async Task A_first_answer_gets_a_place_before_the_changes_of_other_streams(int length, bool isAhead)
    {
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        var receiving = await TakeAllPlacesAsync(answers);
        var order = new System.Collections.Concurrent.ConcurrentQueue<string>();
        List<Task> reads = [];
        for (var i = 0; i < 3; i++)
        {
            var older = answers.Wrap(new MemoryStream([.. Framed(1), .. Framed(length)]));
            await older.ReadExactlyAsync(new byte[6], Stop);
            reads.Add(ReceiveAsync(older, "change"));
        }

        reads.Add(ReceiveAsync(answers.Wrap(new MemoryStream(Framed(length))), "first"));
        receiving.Take(isAhead ? 1 : 2).ToList().ForEach(static body => body.Dispose());
        await Task.WhenAll(reads);

        // One change has left the line already, and waits for the places themselves.
        Assert.Equal(isAhead ? 1 : 3, order.ToList().IndexOf("first"));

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
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        await Task.WhenAll(
            Enumerable.Range(0, LongAnswers.PlacesMin).Select(_ => answers.Parsing.OccupyAsync("other", Stop))
        );
        var change = answers.Parsing.OccupyAsync("other", Stop);
        var body = answers.Wrap(
            new MemoryStream([.. Framed(4096), .. Framed(4096)]),
            ServerCalls.MethodOf("/concord.v1.Registry/Watch")
        );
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
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        List<Task<Stream>> burst = [BeginAsync("a"), BeginAsync("a"), BeginAsync("a"), BeginAsync("a")];
        var other = BeginAsync("b");

        foreach (var one in burst[..^1])
        {
            await (await one).DisposeAsync();
        }

        Assert.Same(other, await Task.WhenAny(burst[^1], other));
        await (await other).DisposeAsync();
        await burst[^1];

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
        var room = new CallBudget(TestAdmission.With(WorkClass.AgentEncode, 1), 1 << 20);
        var http = new DefaultHttpContext { Connection = { Id = "one" } };
        http.Request.Body = new MemoryStream([flag, 0, 0, 0, 1, 0]);
        await room.Encoding.OccupyAsync("other", Stop);

        var serving = room.ServeAsync(http, async _ => await CallBudget.Current!.ReadAsync(Stop));

        Assert.Equal(waits, room.Encoding.HasWaitingBesides("other"));
        room.Encoding.Vacate();
        await serving;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public void The_objects_of_an_answer_are_counted_in_parts_of_any_size(int size)
    {
        var instance = new ServiceInstance { Id = new('*', 200), Weight = -1 };
        instance.Metadata["k"] = "v";
        var list = new ListServiceInstancesResponse { View = ulong.MaxValue, Next = "n" };
        list.Instances.Add([instance, new(), instance]);
        var objects = new ObjectCount(ListServiceInstancesResponse.Descriptor);

        Assert.Equal(12, list.ToByteArray().Chunk(size).Max(part => objects.Add(part)));
    }

    [Fact]
    public async Task A_very_long_answer_keeps_its_places_until_the_next_read()
    {
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        byte[] bytes = [0, 0, 48, 0, 0, .. new byte[3 << 20]];
        var body = answers.Wrap(new MemoryStream(bytes), ServerCalls.MethodOf("/concord.v1.Registry/Watch"));
        await body.ReadExactlyAsync(new byte[bytes.Length], Stop);
        var next = answers.Wrap(new MemoryStream([0, 0, 2, 0, 0])).ReadAsync(new byte[5], Stop).AsTask();
        Assert.False(next.IsCompleted);

        Assert.Equal(0, await body.ReadAsync(new byte[5], Stop));
        await next;
    }

    [Fact]
    public async Task A_very_long_answer_takes_all_places()
    {
        var time = new FakeTimeProvider();
        using var answers = new LongAnswers(TestAdmission.Create(), 0, time);
        await answers.Wrap(new MemoryStream([0, 1, 0, 0, 0])).ReadExactlyAsync(new byte[5], Stop);
        var next = answers.Wrap(new MemoryStream([0, 0, 2, 0, 0])).ReadAsync(new byte[5], Stop).AsTask();
        Assert.False(next.IsCompleted);

        time.Advance(LongAnswers.TurnMax);
        await next;
    }

    [Fact]
    public async Task A_read_that_gets_its_turn_after_the_end_of_its_call_returns_no_bytes()
    {
        var room = new CallBudget(TestAdmission.With(WorkClass.AgentEncode, 1), 1 << 20);
        var http = new DefaultHttpContext { Connection = { Id = "one" } };
        http.Request.Body = new MemoryStream([1, 0, 0, 0, 1, 0]);
        await room.Encoding.OccupyAsync("other", Stop);
        var read = Task.CompletedTask;
        await room.ServeAsync(http, _ =>
        {
            read = CallBudget.Current!.ReadAsync(Stop).AsTask();
            return Task.CompletedTask;
        });

        room.Encoding.Vacate();

        await Assert.ThrowsAsync<OperationCanceledException>(() => read);
    }

    [Fact]
    public Task A_stream_does_not_receive_a_message_that_it_has_no_room_for() =>
        new CallBudget(TestAdmission.Create(), 2 << 20).ServeAsync(
            new DefaultHttpContext { Connection = { Id = "one" } },
            async _ =>
            {
                using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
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
    public async Task A_notice_about_a_lost_instance_lets_no_long_request_pass()
    {
        using var share = new RequestWindow().Open();
        var sent = new TaskCompletionSource<RegisterRequest>(TaskCreationOptions.RunContinuationsAsynchronously);
        var window = new RegisterWindow(share, (request, _) => Task.FromResult(sent.TrySetResult(request)));
        var request = new RegisterRequest { Remove = new() { Id = new('x', RequestWindow.StreamBytesMax) } };
        await window.EnterAsync(new() { Heartbeat = new() }, Stop);
        var second = window.EnterAsync(request, Stop).AsTask();

        Assert.True(window.Answered(new() { Refused = new() }));
        Assert.Same(sent.Task, await Task.WhenAny(second, sent.Task));
        Assert.NotNull((await sent.Task).Heartbeat);

        // The process gets the answer to its own heartbeat, but not that to the agent's.
        Assert.True(window.Answered(new() { Heartbeat = new() }));
        Assert.False(second.IsCompleted);
        Assert.False(window.Answered(new() { Heartbeat = new() }));
        await second;

        var third = window.EnterAsync(request, Stop).AsTask();
        Assert.False(third.IsCompleted);
        Assert.True(window.Answered(new() { Removed = new() }));
        await third;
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

    [Fact]
    public async Task A_compressed_request_counts_with_its_real_size()
    {
        var room = new CallBudget(TestAdmission.Create(), 4 * CallBudget.CallBytes);
        var gzip = new CountedCompression(new GzipCompressionProvider(CompressionLevel.Fastest));
        const int Longest = (CallBudget.CallBytes + CallBudget.IncludedBytes) / CallBudget.RequestCopies;

        await ReadAsync(Longest);
        await Assert.ThrowsAsync<RpcException>(() => ReadAsync(Longest + 1));

        Task ReadAsync(int bytes)
        {
            var packed = new MemoryStream();
            using (var packing = gzip.CreateCompressionStream(packed, null))
            {
                packing.Write(new byte[bytes]);
            }

            packed.Position = 0;
            return room.ServeAsync(new DefaultHttpContext { Connection = { Id = "one" } }, _ =>
            {
                Assert.Equal(bytes, gzip.CreateDecompressionStream(packed).Length);
                return Task.CompletedTask;
            });
        }
    }

    [Fact]
    public async Task A_read_waits_for_room_only_while_its_connection_has_other_answers()
    {
        const int Answer = 600 << 10;
        var room = new CallBudget(TestAdmission.Create(), 2 << 20);
        var (first, second, third) = (Begin(room), Begin(room), Begin(room));
        Assert.True(first.TryHoldSingleAnswer(Answer));
        var fitting = second.HoldSingleAnswerAsync(Answer, Stop);
        var tooLong = third.HoldSingleAnswerAsync(2 * Answer, Stop);
        Assert.False(fitting.IsCompleted);

        first.End();
        Assert.True(await fitting);
        second.End();
        Assert.False(await tooLong);
    }

    [Theory]
    [InlineData("Watch", LongAnswers.TinyBytes + 1, true)]
    [InlineData("Watch", LongAnswers.TinyBytes, false)]
    [InlineData("GetEffective", LongAnswers.TinyBytes + 1, false)]
    public async Task A_message_of_a_stream_is_parsed_in_a_turn(string method, int length, bool waits)
    {
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        await Task.WhenAll(
            Enumerable.Range(0, LongAnswers.PlacesMin).Select(_ => answers.Parsing.OccupyAsync("other", Stop))
        );
        var bytes = new byte[5 + length];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), length);
        var body = answers.Wrap(new MemoryStream(bytes), ServerCalls.MethodOf($"/concord.v1.Configs/{method}"));

        var reading = body.CopyToAsync(Stream.Null, Stop);

        Assert.Equal(waits, answers.Parsing.HasWaitingBesides("other"));
        answers.Parsing.Vacate();
        await reading;
    }

    /// <summary>A read would take a buffer, and let the servers fill the window again.</summary>
    [Fact]
    public async Task A_message_stays_in_its_window_while_it_waits_for_a_turn()
    {
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        await Task.WhenAll(
            Enumerable.Range(0, LongAnswers.PlacesMin).Select(_ => answers.Parsing.OccupyAsync("other", Stop))
        );
        var window = new MemoryStream([0, 0, 0, 16, 0, .. new byte[4096]]);

        var reading = answers
            .Wrap(window, ServerCalls.MethodOf("/concord.v1.Configs/Watch"))
            .CopyToAsync(Stream.Null, Stop);

        Assert.Equal(5, window.Position);
        answers.Parsing.Vacate();
        await reading;
    }

    [Fact]
    public async Task A_message_that_arrives_in_parts_takes_another_turn()
    {
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
        var network = new Pipe();
        var body = answers.Wrap(network.Reader.AsStream(), ServerCalls.MethodOf("/concord.v1.Configs/Watch"));
        await network.Writer.WriteAsync(new byte[] { 0, 0, 0, 16, 0 }, Stop);
        await body.ReadExactlyAsync(new byte[5], Stop);
        await Task.WhenAll(
            Enumerable.Range(0, LongAnswers.PlacesMin).Select(_ => answers.Parsing.OccupyAsync("other", Stop))
        );

        var reading = body.ReadExactlyAsync(new byte[4096], Stop).AsTask();
        await network.Writer.WriteAsync(new byte[4096], Stop);

        await Wait.UntilAsync(() => answers.Parsing.HasWaitingBesides("other"), "the message waits for a turn");
        answers.Parsing.Vacate();
        await reading;
    }

    [Fact]
    public async Task A_read_of_a_cancelled_call_does_not_blame_the_server()
    {
        using var answers = new LongAnswers(TestAdmission.Create(), 0, new FakeTimeProvider());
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
                using var answers = new LongAnswers(TestAdmission.Create(), 0, time);
                List<Task<int>> prefixes = [];
                while (prefixes.Count <= LongAnswers.PlacesMin)
                {
                    prefixes.Add(answers.Wrap(new MemoryStream([0, 0, 2, 0, 0])).ReadAsync(new byte[5], Stop).AsTask());
                }

                Assert.False(CallBudget.Current!.TryHoldViews(LongAnswers.ShortBytes));

                time.Advance(LongAnswers.TurnMax);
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
        while (bodies.Count < LongAnswers.PlacesMin)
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
