using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Http.Http2;
using Concord.Protocol.Etcd;
using Concord.Tests.Client;
using Concord.Tests.Etcd;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using static Concord.Tests.Etcd.EtcdServer;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

/// <summary>
/// Concord writes the data frames of watch streams itself. The client of these tests checks each frame against both
/// windows, and that it comes between the headers and the trailers of its stream.
/// </summary>
public sealed class DirectBodyTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    private const int Large = 1 << 24;

    private static readonly byte[] WatchBlock = Block([0x04, .. Text("/etcdserverpb.Watch/Watch")]);

    private MemoryBudget Memory => server.Services.GetRequiredService<MemoryBudget>();

    private int Watches => server.Services.GetRequiredService<EtcdStore>().Raw.Watches.Count;

    [Theory]
    [InlineData(1, 3_000)]
    [InlineData(2, 65_535)]
    [InlineData(3, Large)]
    public async Task Streams_and_other_calls_share_small_windows_and_lose_nothing(int seed, int streamWindow)
    {
        var (random, key) = (new Random(seed), $"mixed/{seed}");
        int[] sizes = [0, 100, 9_000, 30_000, 100_000, 300_000];
        using var client = await ConnectAsync(streamWindow);
        var streams = Enumerable.Range(1, 4).Select(watches => Watch(client, key, watches)).ToList();
        await client.ReadUntilAsync(() => streams.Select(one => Answers(one).Count).SequenceEqual([1, 2, 3, 4]));

        List<int> written = [];
        for (var round = 0; round < 12; round++)
        {
            written.Add(sizes[random.Next(sizes.Length)]);
            await server.PutAsync(key, new string((char)('a' + round), written[^1]));
            var read = client.Write(Block("Range"), new RangeRequest { Key = Bytes(key) });
            await client.SendAsync(random);
            await ReadWithSmallStepsAsync(client, [read, .. streams], random, () => read.IsOver);
            Assert.Equal(written[^1], read.Answer(RangeResponse.Parser).Kvs.Single().Value.Length);
        }

        var expected = written.Select(static (size, round) => new string((char)('a' + round), size)).ToList();
        foreach (var (index, stream) in streams.Index())
        {
            var bytes = (index + 1L) * written.Sum();
            await ReadWithSmallStepsAsync(client, streams, random, () =>
                stream.Data.Count > bytes && Answers(stream).Sum(static one => one.Events.Count) == (index + 1) * 12
            );
            Assert.All(Answers(stream).GroupBy(static one => one.WatchId), one => Assert.Equal(expected, Values(one)));
        }

        Assert.Empty(client.GoAways);
    }

    /// <summary>gRPC's library for C sends an increment together with the headers.</summary>
    [Fact]
    public async Task An_increment_counts_even_if_it_arrives_before_the_call_begins()
    {
        using var client = await ConnectAsync(streamWindow: 0);
        var streams = new List<Call>();
        for (var i = 0; i < 20; i++)
        {
            streams.Add(client.Begin(WatchBlock));
            client.Allow(streams[^1], 1_000);
            Create(client, streams[^1], "early");
        }

        await client.ReadUntilAsync(() => streams.TrueForAll(one => Answers(one).Count == 1));

        Assert.All(streams, one => Assert.True(Answers(one)[0].Created));
    }

    [Fact]
    public async Task Data_waits_for_the_final_headers_after_a_100_Continue()
    {
        using var client = await ConnectAsync(Large);
        for (var i = 0; i < 5; i++)
        {
            var stream = client.Begin([.. WatchBlock, .. Header("expect", "100-continue")]);
            await client.ReadUntilAsync(() => stream.MayContinue);

            Create(client, stream, "continue");

            await client.ReadUntilAsync(() => Answers(stream).Count == 1);
            Assert.True(Answers(stream)[0].Created);
        }
    }

    [Fact]
    public async Task A_setting_with_a_larger_window_lets_a_waiting_stream_go_on()
    {
        using var client = await ConnectAsync(streamWindow: 1_000);
        var stream = await BlockedAsync(client, "setting", 5_000);

        client.RaiseStreamWindow(10_000);
        await client.ReadUntilAsync(() => Answers(stream).Count == 2);

        Assert.Equal([new string('x', 5_000)], Values(Answers(stream)));
    }

    /// <summary>Kestrel has sent nothing on the stream, so each increment would make its window too large.</summary>
    [Fact]
    public async Task A_client_with_the_largest_window_may_return_what_it_has_read()
    {
        using var client = await ConnectAsync(streamWindow: int.MaxValue);
        var stream = Watch(client, "largest");
        await client.ReadUntilAsync(() => Answers(stream).Count == 1);

        client.Allow(stream, stream.Data.Count);
        await client.PingAsync();
        await server.PutAsync("largest", "1");
        await client.ReadUntilAsync(() => stream.IsOver || Answers(stream).Count == 2);

        Assert.Equal(["1"], Values(Answers(stream)));
    }

    [Fact]
    public async Task A_stream_without_a_window_does_not_delay_the_others()
    {
        using var client = await ConnectAsync(streamWindow: 1_000);
        var blocked = await BlockedAsync(client, "alone", 5_000);
        var other = Watch(client, "other");
        await client.ReadUntilAsync(() => Answers(other).Count == 1);

        await server.PutAsync("other", "1");
        await client.ReadUntilAsync(() => Answers(other).Count == 2);

        Assert.Equal((1_000, "1"), (blocked.Data.Count, Values(Answers(other)).Single()));
    }

    /// <summary>The window is always used up, so each of them could keep the others waiting until its end.</summary>
    [Fact]
    public async Task Streams_and_the_answers_of_Kestrel_take_turns_on_a_slow_connection()
    {
        await server.PutAsync("turns/read", new string('r', 100_000));
        using var client = await ConnectAsync(Large);
        Call[] streams = [Watch(client, "turns/key"), Watch(client, "turns/key")];
        await client.ReadUntilAsync(() => streams.All(one => Answers(one).Count == 1));
        await server.PutAsync("turns/key", new string('x', 1_400_000));
        await client.ReadUntilAsync(() => client.Window == 0);

        var read = client.Write(Block("Range"), new RangeRequest { Key = Bytes("turns/read") });
        await client.ReadUntilAsync(() => read.Headers.Count > 0);
        while (!read.IsOver || streams.Any(static one => one.Data.Count < 200_000))
        {
            client.Allow(null, 20_000);
            await client.ReadUntilAsync(() => client.Window == 0);
        }

        Assert.All(streams, one => Assert.InRange(one.Data.Count, 200_000, 1_000_000));
    }

    /// <summary>A client that has only a part of a message could not read a status.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_that_fails_sends_its_status_unless_a_message_waits(bool waits)
    {
        using var client = await ConnectAsync(streamWindow: 1_000);
        var stream = waits ? await BlockedAsync(client, "last", 5_000) : Watch(client, "last/none");
        await client.ReadUntilAsync(() => Answers(stream).Count == 1);

        client.Write(FrameType.Data, FrameOptions.None, stream.Stream, [0, 0, 0, 0, 2, 0xff, 0xff]);
        await client.ReadUntilAsync(() => stream.IsOver);

        Assert.Equal(waits ? null : "13", stream.Status.Code);
    }

    [Fact]
    public async Task Nothing_follows_the_trailers_of_a_deadline()
    {
        using var client = await ConnectAsync(streamWindow: 0);
        var stream = client.Begin([.. WatchBlock, .. Header("grpc-timeout", "300m")]);
        Create(client, stream, "deadline");
        await client.ReadUntilAsync(() => stream.IsOver);

        client.Allow(stream, 10_000);
        await client.PingAsync();

        Assert.Equal(("4", 0), (stream.Status.Code, stream.Data.Count));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_waiting_stream_gives_its_memory_back_when_its_client_leaves(bool resets)
    {
        await Wait.UntilAsync(() => Memory.Used == 0, "the calls of other tests have ended");
        using var client = await ConnectAsync(streamWindow: 1_000);
        var stream = await BlockedAsync(client, $"leaves/{resets}", 100_000);
        Assert.InRange(Memory.Used, 100_000, long.MaxValue);

        if (resets)
        {
            client.Write(FrameType.Reset, FrameOptions.None, stream.Stream, Number(8));
            await client.PingAsync();
        }
        else
        {
            client.Dispose();
        }

        await Wait.UntilAsync(() => Memory.Used == 0, "the call has ended");
    }

    /// <summary>Kestrel reports no abort to a call whose answer it has ended, even if its trailers wait.</summary>
    [Fact]
    public async Task A_waiting_stream_ends_with_its_connection_after_its_deadline()
    {
        await Wait.UntilAsync(() => Memory.Used == 0, "the calls of other tests have ended");
        var ownWatches = Watches;
        using var client = await ConnectAsync(Large);
        var stream = client.Begin([.. WatchBlock, .. Header("grpc-timeout", "3S")]);
        Create(client, stream, "late");
        await client.ReadUntilAsync(() => Answers(stream).Count == 1);
        await server.PutAsync("late", new string('x', 100_000));
        await client.ReadUntilAsync(() => client.Window == 0);

        // The trailers of the deadline wait behind this answer.
        var read = client.Write(Block("Range"), new RangeRequest { Key = Bytes("late/none") });
        await client.ReadUntilAsync(() => read.Headers.Count > 0);
        await Wait.UntilAsync(() => Watches == ownWatches, "the deadline has ended the watch");
        client.Dispose();

        await Wait.UntilAsync(() => Memory.Used == 0, "the call has ended");
    }

    /// <summary>With the default, a thousand clients that did not read could end a server with 256 MB.</summary>
    [Fact]
    public void The_transport_keeps_little_for_a_client_that_does_not_read()
    {
        var sockets = server.Services.GetRequiredService<IOptions<SocketTransportOptions>>().Value;

        Assert.Equal(8 << 10, sockets.MaxWriteBufferSize);
    }

    private static Call Watch(StrictHttp2Client client, string key, int watches = 1)
    {
        var stream = client.Begin(WatchBlock);
        for (var i = 0; i < watches; i++)
        {
            Create(client, stream, key);
        }

        return stream;
    }

    private static void Create(StrictHttp2Client client, Call stream, string key) =>
        client.Write(
            FrameType.Data,
            FrameOptions.None,
            stream.Stream,
            Framed(new WatchRequest { CreateRequest = new() { Key = Bytes(key) } })
        );

    /// <summary>The messages that have arrived whole.</summary>
    private static List<WatchResponse> Answers(Call stream)
    {
        List<WatchResponse> answers = [];
        var rest = CollectionsMarshal.AsSpan(stream.Data);
        while (rest.Length >= 5 && 5 + BinaryPrimitives.ReadInt32BigEndian(rest[1..]) is var end && end <= rest.Length)
        {
            answers.Add(WatchResponse.Parser.ParseFrom(rest[5..end]));
            rest = rest[end..];
        }

        return answers;
    }

    private static List<string> Values(IEnumerable<WatchResponse> answers) =>
        [.. answers.SelectMany(static one => one.Events).Select(static one => one.Kv.Value.ToStringUtf8())];

    /// <summary>A window grows only when it is used up.</summary>
    private static async Task ReadWithSmallStepsAsync(
        StrictHttp2Client client,
        List<Call> calls,
        Random random,
        Func<bool> isDone
    )
    {
        while (!isDone())
        {
            if (client.Window == 0)
            {
                client.Allow(null, random.Next(1, 200_000));
            }

            calls
                .FindAll(call => !call.IsOver && client.WindowOf(call) == 0)
                .ForEach(call => client.Allow(call, random.Next(1, 40_000)));
            await client.SendAsync(random);
            await client.ReadAsync();
        }
    }

    /// <summary>Returns a stream whose window has ended within an event.</summary>
    private async Task<Call> BlockedAsync(StrictHttp2Client client, string key, int valueBytes)
    {
        var stream = Watch(client, key);
        await client.ReadUntilAsync(() => Answers(stream).Count == 1);
        await server.PutAsync(key, new string('x', valueBytes));
        await client.ReadUntilAsync(() => client.WindowOf(stream) == 0);
        return stream;
    }

    private Task<StrictHttp2Client> ConnectAsync(int streamWindow) =>
        StrictHttp2Client.ConnectAsync(new(server.Url), streamWindow);
}
