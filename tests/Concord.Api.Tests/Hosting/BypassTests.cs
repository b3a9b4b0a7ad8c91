using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Concord.Api.Etcd;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Protocol.Etcd;
using Concord.Server.Hosting;
using Concord.Tests.Etcd;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using static Concord.Tests.Etcd.EtcdServer;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

/// <summary>
/// Calls that repeat an earlier one are answered without Kestrel. Clients must not notice any difference.
/// </summary>
public sealed class BypassTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    private static readonly byte[] Range = Block("Range");
    private static readonly byte[] Put = Block("Put");

    [Fact]
    public async Task A_repeated_call_gets_the_answer_that_Kestrel_gives()
    {
        await server.PutAsync("same/a", "1");
        await server.PutAsync("same/b", new string('x', 20_000));
        var compare = new Compare { Key = Bytes("same/a"), Version = 99 };
        (string Method, IMessage Request, string Code)[] calls =
        [
            ("Range", Get("same/a"), "0"),
            ("Range", new RangeRequest { Key = Bytes("same/"), RangeEnd = Bytes("same0") }, "0"),
            ("Range", new RangeRequest(), "3"),
            ("Put", new PutRequest { Key = Bytes("same/c"), Lease = 12_345 }, "5"),
            ("DeleteRange", new DeleteRangeRequest { Key = Bytes("same/none") }, "0"),
            ("Txn", new TxnRequest { Compare = { compare }, Failure = { Op(Get("same/a")) } }, "0"),
        ];
        foreach (var (method, request, code) in calls)
        {
            using var client = await ConnectAsync();
            var first = await client.CallAsync(Block(method), request);
            var second = await client.CallAsync(Block(method), request);

            Assert.Equal((false, true, code), (first.HasBypassed, second.HasBypassed, first.Status.Code));
            Assert.Equal(first.Status, second.Status);
            Assert.Equal(first.Data, second.Data);
        }
    }

    [Fact]
    public async Task A_priority_is_ignored_unless_the_stream_depends_on_itself()
    {
        using var client = await ConnectAsync();
        client.HasPriorities = true;
        await client.CallAsync(Range, Get("priority"));
        var repeated = await client.CallAsync(Range, Get("priority"));
        Assert.Equal((true, "0"), (repeated.HasBypassed, repeated.Status.Code));

        var next = repeated.Stream + 2;
        client.Write(
            FrameType.Headers,
            FrameOptions.EndHeaders | FrameOptions.Priority,
            next,
            [.. Number(next), 0, .. Range]
        );
        await client.ReadUntilAsync(() => client.GoAways.Count > 0);
        Assert.Equal(1, client.GoAways[0].Code);
    }

    [Fact]
    public async Task Calls_that_may_have_long_answers_and_invalid_ones_go_to_Kestrel()
    {
        await server.PutAsync("long/a", new string('x', 70_000));
        using var client = await ConnectAsync(streamWindow: 1 << 20);
        client.Allow(null, 1 << 20);
        var prefix = new RangeRequest { Key = Bytes("long/"), RangeEnd = Bytes("long0") };
        foreach (
            var (method, request) in ((string, IMessage)[])
                [
                    ("Range", Get("long/a")),
                    ("Range", prefix),
                    ("Range", new RangeRequest { Key = Bytes("long/none"), Revision = 1 }),
                    ("Put", new PutRequest { Key = Bytes("long/b"), PrevKv = true }),
                    ("Txn", new TxnRequest { Success = { Op(prefix) } }),
                    ("Txn", new TxnRequest { Success = { Op(Get("long/a")) } }),
                ]
        )
        {
            await client.CallAsync(Block(method), request);
            var second = await client.CallAsync(Block(method), request);
            Assert.Equal((false, "0"), (second.HasBypassed, second.Status.Code));
        }

        var invalid = client.Begin(Range);
        client.Write(FrameType.Data, FrameOptions.EndStream, invalid.Stream, [0, 0, 0, 0, 2, 0xff, 0xff]);
        await client.ReadUntilAsync(() => invalid.IsOver);
        Assert.Equal((false, "13"), (invalid.HasBypassed, invalid.Status.Code));
    }

    /// <summary>
    /// The first bytes of a range request and of a delete are the same, so a mistake would delete the key.
    /// </summary>
    [Fact]
    public async Task The_same_bytes_mean_another_method_after_the_header_table_has_changed()
    {
        await server.PutAsync("table/kept", "1");
        using var client = await ConnectAsync();
        var newest = Block([0x80 | 62]);
        await client.CallAsync(Block([0x44, .. Text("/etcdserverpb.KV/DeleteRange")]), Get("table/none"));
        await client.CallAsync(newest, Get("table/none"));
        Assert.True((await client.CallAsync(newest, Get("table/none"))).HasBypassed);

        await client.CallAsync(Block([0x44, .. Text("/etcdserverpb.KV/Range")]), Get("table/none"));
        for (var i = 0; i < 2; i++)
        {
            var read = await client.CallAsync(newest, Get("table/kept"));
            Assert.Equal(i == 1, read.HasBypassed);
            Assert.Equal("1", read.Answer(RangeResponse.Parser).Kvs.Single().Value.ToStringUtf8());
        }
    }

    /// <summary>
    /// Calls for both ways are mixed on one connection with small windows. Their frames are interleaved and arrive in
    /// pieces. Each ping comes before the increment that the server waits for.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Mixed_calls_stay_within_the_windows_and_each_write_is_applied_once(int seed)
    {
        var random = new Random(seed);
        int[] sizes = [0, 100, 9_000, 30_000, 100_000];
        foreach (var size in sizes)
        {
            await server.PutAsync($"mixed/{size}", new string('x', size));
        }

        using var client = await ConnectAsync(streamWindow: seed % 2 == 0 ? 5_000 : 1 << 20);
        var (puts, bypassed) = (0, 0);
        for (var round = 0; round < 40; round++)
        {
            List<(Call Call, int? Size)> calls = [];
            List<Queue<Action>> frames = [];
            for (var left = random.Next(1, 12); left > 0 || frames.Count > 0; )
            {
                if (left > 0 && (frames.Count == 0 || random.Next(3) == 0))
                {
                    left--;
                    int? size = random.Next(3) == 0 ? null : sizes[random.Next(sizes.Length)];
                    var call = client.Begin(size is null ? Put : Range);
                    var data = Framed(
                        size is null ? new PutRequest { Key = Bytes($"count/{seed}") } : Get($"mixed/{size}")
                    );
                    calls.Add((call, size));
                    frames.Add(DataFrames(client, call, data, random.Next(4)));
                    continue;
                }

                frames[random.Next(frames.Count)].Dequeue()();
                frames.RemoveAll(static queue => queue.Count == 0);
            }

            await client.SendAsync(random);
            while (calls.Exists(static one => !one.Call.IsOver))
            {
                await client.ReadAsync();
                AllowMore(client, calls.Select(static one => one.Call), random);
                await client.SendAsync(random);
            }

            foreach (var (call, size) in calls)
            {
                bypassed += call.HasBypassed ? 1 : 0;
                puts += size is null ? 1 : 0;
                Assert.Equal("0", call.Status.Code);
                Assert.Equal(size, size is null ? null : call.Answer(RangeResponse.Parser).Kvs.Single().Value.Length);
            }
        }

        Assert.Equal(puts, (await server.GetAsync($"count/{seed}")).Kvs.Single().Version);
        Assert.NotEqual(0, bypassed);
        Assert.Empty(client.GoAways);
    }

    [Fact]
    public async Task Frames_of_Kestrel_wait_for_the_window_that_other_answers_have_used()
    {
        await server.PutAsync("debt/short", new string('x', 10_000));
        await server.PutAsync("debt/long", new string('y', 100_000));
        using var client = await ConnectAsync(streamWindow: 1 << 20);
        for (var i = 0; i < 6; i++)
        {
            Assert.Equal(i > 0, (await client.CallAsync(Range, Get("debt/short"))).HasBypassed);
        }

        var call = client.Write(Range, Get("debt/long"));
        await client.ReadUntilAsync(() => client.Window == 0);

        // Clients that measure the bandwidth send a ping before the increment.
        await client.PingAsync();
        for (; !call.IsOver; await client.ReadUntilAsync(() => client.Window == 0 || call.IsOver))
        {
            client.Allow(null, 7_000);
        }

        Assert.Equal(new string('y', 100_000), call.Answer(RangeResponse.Parser).Kvs.Single().Value.ToStringUtf8());
    }

    [Fact]
    public async Task A_client_may_send_more_than_one_window_of_repeated_calls()
    {
        using var client = await ConnectAsync();
        var put = new PutRequest { Key = Bytes("window/a"), Value = ByteString.CopyFrom(new byte[15_000]) };
        await client.CallAsync(Put, put);
        for (var i = 0; i < 150; i++)
        {
            await client.ReadUntilAsync(() => client.SendWindow > 16_000);
            Assert.Equal("0", (await client.CallAsync(Put, put)).Status.Code);
        }
    }

    [Fact]
    public async Task An_answer_waits_for_its_window_until_it_is_sent_or_cancelled()
    {
        await server.PutAsync("waits/a", new string('x', 40_000));
        using var client = await ConnectAsync(streamWindow: 100);
        await client.CallAsync(Range, Get("waits/none"));
        var cancelled = client.Write(Range, Get("waits/a"));
        await client.PingAsync();
        Assert.True(cancelled.HasBypassed);

        client.Write(FrameType.Reset, FrameOptions.None, cancelled.Stream, Number(8));
        var sent = client.Write(Range, Get("waits/a"));
        client.RaiseStreamWindow(50_000);
        await client.ReadUntilAsync(() => sent.IsOver);
        Assert.Equal((true, 100), (sent.HasBypassed, cancelled.Data.Count));
        Assert.Empty(client.GoAways);
    }

    /// <summary>gRPC's library for C does this in each call. The answer needs the increments.</summary>
    [Theory]
    [InlineData(1, 1_000, true)]
    [InlineData(2, 1_000, false)]
    [InlineData(1, 70_000, false)]
    public async Task An_increment_before_the_message_counts_for_the_answer(int increments, int bytes, bool bypasses)
    {
        await server.PutAsync($"early/{bytes}", new string('x', bytes));
        using var client = await ConnectAsync(streamWindow: 100);
        client.Allow(null, bytes);
        await client.CallAsync(Range, Get("early/none"));

        var call = client.Begin(Range);
        for (var i = 0; i < increments; i++)
        {
            client.Allow(call, bytes / increments);
        }

        client.Write(FrameType.Data, FrameOptions.EndStream, call.Stream, Framed(Get($"early/{bytes}")));
        await client.ReadUntilAsync(() => call.IsOver);
        Assert.Equal(
            (bypasses, bytes),
            (call.HasBypassed, call.Answer(RangeResponse.Parser).Kvs.Single().Value.Length)
        );
    }

    [Fact]
    public async Task One_ping_after_a_bypassed_call_is_answered_without_Kestrel()
    {
        var wire = new Wire();
        byte[] ping = [0, 0, 8, (byte)FrameType.Ping, 0, 0, 0, 0, 0, .. "12345678"u8];
        byte[] pong = [.. ping[..4], 1, .. ping[5..]];
        await wire.LearnAsync();
        Assert.True(wire.Passes(ping));
        Assert.False(wire.Call(3));

        // The answer to a ping of Kestrel must reach it.
        Assert.Equal((true, false, true), (wire.Passes(pong), wire.Passes(ping), wire.Passes(ping)));

        var sent = await wire.ToClient.Reader.ReadAtLeastAsync(10 + pong.Length).AsTask().WaitAsync(Patience);
        Assert.Equal(pong, sent.Buffer.ToArray()[10..]);
    }

    [Fact]
    public async Task Kestrel_gets_the_ping_of_a_client_that_does_not_read()
    {
        var wire = new Wire();
        byte[] ping = [0, 0, 8, (byte)FrameType.Ping, 0, 0, 0, 0, 0, .. "12345678"u8];
        await wire.LearnAsync();
        Assert.False(wire.Call(3));

        var unread = wire.Output.WriteAsync(Enumerable.Repeat(ping, 5_000).SelectMany(bytes => bytes).ToArray());

        Assert.Equal((false, true), (unread.AsTask().IsCompleted, wire.Passes(ping)));
    }

    [Fact]
    public void The_table_is_not_forbidden_before_Kestrel_has_sent_its_settings()
    {
        var wire = new Wire();

        wire.Output.ForbidHeaderTable();
        wire.Output.EndBatch();

        Assert.False(wire.ToClient.Reader.TryRead(out _));
    }

    [Fact]
    public async Task The_headers_of_calls_without_a_message_are_kept_up_to_20_KiB()
    {
        byte[] block = [.. Range, .. Header("grpc-timeout", "5S"), .. Header("x-long", new string('x', 900))];
        var wire = new Wire();
        await wire.LearnAsync(block);
        var stream = 1;

        // The room of a finished call is free again.
        Assert.All(Enumerable.Range(0, 50), _ => Assert.False(wire.Call(stream += 2, block)));
        var kept = 0;
        while (!wire.Passes([.. Number((block.Length << 8) | 1), 4, .. Number(stream += 2), .. block]))
        {
            kept++;
        }

        Assert.Equal(20_480 / block.Length, kept);
    }

    [Fact]
    public async Task Late_frames_for_an_answered_stream_are_ignored_and_its_number_cannot_be_used_again()
    {
        using var client = await ConnectAsync();
        await client.CallAsync(Range, Get("late"));
        var call = await client.CallAsync(Range, Get("late"));
        client.Allow(call, 10);
        client.Write(FrameType.Reset, FrameOptions.None, call.Stream, Number(8));
        await client.PingAsync();
        Assert.Empty(client.GoAways);

        client.Write(FrameType.Headers, FrameOptions.EndHeaders, call.Stream, Range);
        await Assert.ThrowsAnyAsync<IOException>(() => client.ReadUntilAsync(static () => false));
    }

    [Fact]
    public async Task A_repeated_call_is_refused_when_access_control_has_begun()
    {
        await using var own = new EtcdServer();
        await own.InitializeAsync();
        using var client = await StrictHttp2Client.ConnectAsync(new(own.Url));
        await client.CallAsync(Range, Get("a"));
        Assert.True((await client.CallAsync(Range, Get("a"))).HasBypassed);

        await own.Auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await own.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await own.Auth.AuthEnableAsync(new());

        var refused = await client.CallAsync(Range, Get("a"));
        Assert.Equal((false, "etcdserver: user name is empty"), (refused.HasBypassed, refused.Status.Text));
    }

    /// <summary>
    /// A client repeats the calls after the stream that the server names, so a write would count twice.
    /// </summary>
    [Fact]
    public async Task A_server_that_stops_names_the_last_call_that_it_has_taken()
    {
        var own = await ConcordServer.StartAsync(new() { ListenClientUrls = [new("http://127.0.0.1:0")] });
        using var client = await StrictHttp2Client.ConnectAsync(own.ClientUrls[0]);
        await client.CallAsync(Put, new PutRequest { Key = Bytes("a") });
        var last = await client.CallAsync(Put, new PutRequest { Key = Bytes("a") });

        await own.DisposeAsync();

        await Assert.ThrowsAnyAsync<IOException>(() => client.ReadUntilAsync(static () => false));
        Assert.Equal((true, (last.Stream, 0)), (last.HasBypassed, client.GoAways[^1]));
    }

    /// <summary>A socket closes when it receives bytes for a pipe without a reader.</summary>
    [Fact]
    public async Task The_transport_takes_frames_after_Kestrel_has_stopped_reading()
    {
        var fromClient = new Pipe();
        var bypass = new Bypass(fromClient.Reader, new Wire().Output, TimeProvider.System);

        await bypass.CompleteAsync();

        Assert.False((await fromClient.Writer.WriteAsync(new byte[Frame.HeaderBytes])).IsCompleted);
    }

    [Fact]
    public async Task The_end_of_a_connection_waits_for_the_calls_that_were_taken()
    {
        var wire = new Wire();
        await wire.LearnAsync();
        Assert.False(wire.Call(3));

        var end = wire.Output.EndAsync(Patience);
        Assert.False(end.IsCompleted);
        wire.Output.Refuse(3, new(Grpc.Core.StatusCode.Aborted, "the last answer"));
        await end;

        Assert.True(wire.ToClient.Reader.TryRead(out var sent));
        Assert.EndsWith("the last answer", Encoding.ASCII.GetString(sent.Buffer), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Long_answers_that_wait_are_counted_and_one_without_room_ends_only_its_stream()
    {
        var wire = new Wire { Room = 100_000 };
        wire.Output.ApplySettings(streamWindow: 0);
        await wire.LearnAsync();
        Assert.False(wire.Call(3) || wire.Call(5));

        var answer = new PutRequest { Value = ByteString.CopyFrom(new byte[100_000]) };
        wire.Output.Answer<PutRequest, MessageWriter<PutRequest>>(3, answer, answer.CalculateSize());
        wire.Output.Answer<PutRequest, MessageWriter<PutRequest>>(5, answer, answer.CalculateSize());
        Assert.Equal(131_072 - 65_536, wire.Held);
        wire.Output.Cancel(3);
        Assert.Equal(0, wire.Held);

        await wire.Output.EndAsync(Patience);
        Assert.True(wire.ToClient.Reader.TryRead(out var sent));
        Assert.Equal([0, 0, 4, (byte)FrameType.Reset, 0, .. Number(5), .. Number(2)], sent.Buffer.ToArray()[^13..]);
    }

    [Theory]
    [InlineData("Range")]
    [InlineData("Txn")]
    public async Task A_read_whose_range_has_grown_is_refused_if_its_answer_has_no_room(string method)
    {
        using var store = new GrownRangeTests.GrowingStore(valueBytes: 30_000, keys: 10);
        var reads = new EtcdBypass(
            new(new(TestAdmission.Create(), store, new(new()))),
            null!,
            store,
            null!,
            1,
            int.MaxValue,
            NullLogger.Instance
        );
        var count = new GrpcCallCount();
        var wire = new Wire();
        await wire.LearnAsync();
        var range = new RangeRequest { Key = Bytes("a/"), RangeEnd = Bytes("a0") };
        IMessage request = method == "Txn" ? new TxnRequest { Success = { Op(range) } } : range;

        Assert.True(reads.For(method, count)(null).TryBegin(request.ToByteArray(), wire.Output, 3));

        await wire.Output.EndAsync(Patience);
        Assert.True(wire.ToClient.Reader.TryRead(out var sent));
        Assert.EndsWith(
            "etcdserver: too many requests",
            Encoding.ASCII.GetString(sent.Buffer),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_transaction_that_writes_says_that_it_was_applied_if_its_answer_has_no_room()
    {
        using var store = new GrownRangeTests.GrowingStore(valueBytes: 30_000, keys: 2);
        await store.ReadAsync(default);
        var calls = new KvService(new(TestAdmission.Create(), store, new(new())));
        var bypass = new EtcdBypass(calls, null!, store, null!, 1, int.MaxValue, NullLogger.Instance);
        var wire = new Wire();
        await wire.LearnAsync();
        var page = Op(
            new RangeRequest
            {
                Key = Bytes("a/"),
                RangeEnd = Bytes("a0"),
                Limit = 16,
            }
        );
        var put = new RequestOp { RequestPut = new() { Key = Bytes("b") } };
        var request = new TxnRequest { Success = { put, page, page } };

        var method = bypass.For("Txn", new())(null);
        Assert.True(method.TryBegin(request.ToByteArray(), wire.Output, 3));

        await wire.Output.EndAsync(Patience);
        Assert.NotNull(store.View.Get("b"u8));
        Assert.True(wire.ToClient.Reader.TryRead(out var sent));
        Assert.Contains("the transaction was applied", Encoding.ASCII.GetString(sent.Buffer), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Short_answers_that_wait_count_with_their_buffers()
    {
        var wire = new Wire { Room = long.MaxValue };
        wire.Output.ApplySettings(streamWindow: 0);
        await wire.LearnAsync();
        var streams = Enumerable.Range(1, 100).Select(static i => (2 * i) + 1).ToList();
        Assert.All(streams, stream => Assert.False(wire.Call(stream)));

        streams.ForEach(stream => wire.Output.Answer<PutResponse, MessageWriter<PutResponse>>(stream, new(), 0));

        Assert.Equal((100 * 4096) - 65_536, wire.Held);
    }

    [Fact]
    public async Task Frames_that_were_held_back_count_until_the_client_has_read_them()
    {
        var wire = new Wire { Room = long.MaxValue };
        var frames = new PooledBytes();
        for (var i = 0; i < 100; i++)
        {
            Frame.Write(frames, FrameType.Data, FrameOptions.None, 1, new byte[Frame.LengthMax]);
        }

        var flush = wire.Output.WriteAsync(frames.Memory, TestContext.Current.CancellationToken);
        wire.Output.GrowWindow(1 << 30);
        wire.Output.EndBatch();
        Assert.InRange(wire.Held, 90 * Frame.LengthMax, 100 * Frame.LengthMax);

        var read = wire.ToClient.Reader.CopyToAsync(Stream.Null, TestContext.Current.CancellationToken);
        await flush;
        await wire.Output.EndAsync(Patience);
        await wire.ToClient.Writer.CompleteAsync();
        await read;
        Assert.Equal(0, wire.Held);
    }

    [Fact]
    public void Kestrel_gets_a_burst_of_calls_in_turns()
    {
        var wire = new Wire();
        var frames = new PooledBytes();
        for (var i = 0; i < 100; i++)
        {
            Frame.Write(frames, FrameType.Headers, FrameOptions.EndHeaders, (2 * i) + 1, Range);
        }

        wire.Send(frames);

        var turns = new List<long>();
        while (wire.Bypass.TryRead(out var read))
        {
            turns.Add(read.Buffer.Length / (Frame.HeaderBytes + Range.Length));
            wire.Bypass.AdvanceTo(read.Buffer.End);
        }

        Assert.Equal([32L, 32, 32, 4], turns);
    }

    [Theory]
    [InlineData((int)FrameType.Ping, 0, 8, 128)]
    [InlineData((int)FrameType.Data, 1, 0, 128)]
    [InlineData((int)FrameType.Settings, 0, 6, 8)]
    public void Kestrel_gets_a_burst_of_frames_without_calls_in_turns(int type, int stream, int bytes, long perTurn)
    {
        var wire = new Wire();
        var frames = new PooledBytes();
        for (var i = 0; i <= 2 * perTurn; i++)
        {
            Frame.Write(frames, (FrameType)type, FrameOptions.None, stream, new byte[bytes]);
        }

        wire.Send(frames);

        var turns = new List<long>();
        while (wire.Bypass.TryRead(out var read))
        {
            var preface = turns.Count == 0 ? Frame.PrefaceBytes : 0;
            turns.Add((read.Buffer.Length - preface) / (Frame.HeaderBytes + bytes));
            wire.Bypass.AdvanceTo(read.Buffer.End);
        }

        Assert.Equal([perTurn, perTurn, 1], turns);
    }

    /// <summary>Kestrel closes a connection on which it sees no requests.</summary>
    [Fact]
    public async Task Kestrel_gets_a_call_every_ten_seconds()
    {
        var wire = new Wire();
        await wire.LearnAsync();

        wire.Time.Advance(TimeSpan.FromSeconds(9));
        Assert.False(wire.Call(3));
        wire.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(wire.Call(5));
        Assert.False(wire.Call(7));
    }

    private static RangeRequest Get(string key) => new() { Key = Bytes(key) };

    private static RequestOp Op(RangeRequest range) => new() { RequestRange = range };

    private static Queue<Action> DataFrames(StrictHttp2Client client, Call call, byte[] data, int kind)
    {
        byte[][] parts = kind switch
        {
            0 => [data, []],
            1 => [data[..7], data[7..]],
            _ => [data],
        };
        return new(
            parts.Select<byte[], Action>(
                (part, i) =>
                    () =>
                        client.Write(
                            FrameType.Data,
                            i == parts.Length - 1 ? FrameOptions.EndStream : FrameOptions.None,
                            call.Stream,
                            part
                        )
            )
        );
    }

    /// <summary>Increases only the windows that are used up.</summary>
    private static void AllowMore(StrictHttp2Client client, IEnumerable<Call> calls, Random random)
    {
        if (client.Window == 0)
        {
            client.Write(FrameType.Ping, FrameOptions.None, 0, new byte[8]);
            client.Allow(null, random.Next(1, 200_000));
        }

        foreach (var call in calls.Where(call => !call.IsOver && client.WindowOf(call) == 0))
        {
            client.Allow(call, random.Next(1, 40_000));
        }
    }

    private Task<StrictHttp2Client> ConnectAsync(int streamWindow = 65_535) =>
        StrictHttp2Client.ConnectAsync(new(server.Url), streamWindow);

    /// <summary>A connection without a web server, and a method that takes each call and never answers.</summary>
    internal sealed class Wire : IBypassMethod, IDuplexPipe
    {
        private readonly Pipe _fromClient = new();

        public Wire()
        {
            Output = new(
                new DefaultConnectionContext { Transport = this },
                bytes => bytes <= Room && (Held = bytes) >= 0,
                static _ => true,
                new(static _ => true, Time)
            );
            Bypass = new(_fromClient.Reader, Output, Time);
            _fromClient.Writer.Write(new byte[Frame.PrefaceBytes]);
        }

        public long Room { get; init; }

        public long Held { get; private set; }

        public Pipe ToClient { get; } = new();

        public FakeTimeProvider Time { get; } = new();

        public Bypass Bypass { get; }

        public BypassOutput Output { get; }

        PipeReader IDuplexPipe.Input => _fromClient.Reader;

        PipeWriter IDuplexPipe.Output => ToClient.Writer;

        /// <summary>The web server gets the first call, names its method and answers it.</summary>
        public async Task LearnAsync(byte[]? block = null)
        {
            Assert.True(Call(1, block));
            Bypass.Learn(1, this);
            await Output.WriteAsync((byte[])[0, 0, 1, 1, 5, 0, 0, 0, 1, 0x88]);
        }

        /// <summary>True if the web server would get the call.</summary>
        public bool Call(int stream, byte[]? block = null)
        {
            var frames = new PooledBytes();
            Frame.Write(frames, FrameType.Headers, FrameOptions.EndHeaders, stream, block ?? Range);
            Frame.Write(frames, FrameType.Data, FrameOptions.EndStream, stream, Framed(Get("a")));
            return Passes(frames.Span);
        }

        /// <summary>True if the web server would get some of the bytes.</summary>
        public bool Passes(ReadOnlySpan<byte> bytes)
        {
            var frames = new PooledBytes();
            frames.Add(bytes);
            Send(frames);
            if (!Bypass.TryRead(out var read))
            {
                return false;
            }

            Bypass.AdvanceTo(read.Buffer.End);
            return true;
        }

        public void Send(PooledBytes frames) =>
            Assert.True(_fromClient.Writer.WriteAsync(frames.Memory).AsTask().IsCompleted);

        public bool TryBegin(ReadOnlySpan<byte> message, BypassOutput output, int stream) => output.TryOpen(stream);
    }
}
