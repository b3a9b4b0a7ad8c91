using Concord.Admission;
using Concord.Http.Http2;
using Concord.Protocol.Etcd;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

/// <summary>Kestrel keeps a stream after its call has ended, and anybody may begin any number of streams.</summary>
public sealed class HeldStreamTests
{
    private const int Streams = 64;

    private readonly FakeTimeProvider _time = new();
    private readonly HeldStreams _streams;
    private long _held;

    public HeldStreamTests() => _streams = new(bytes => (_held = bytes) >= 0, _time);

    [Fact]
    public async Task A_client_that_never_ends_its_requests_loses_its_connection_and_others_are_served()
    {
        await using var server = await AuthServer.StartAsync();
        var memory = server.Server.Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Streams);
        memory.Give("others", (2 << 20) - memory.Limit);
        var others = memory.Used;
        using var client = await ConnectAsync(new(server.Url));

        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            for (var i = 0; i < 1000; i++)
            {
                client.Begin(Block("Unknown"));
            }

            await client.PingAsync();
        });

        await Wait.UntilAsync(() => memory.Used == others, "the streams of the connection no longer count");
        using var next = await ConnectAsync(new(server.Url));
        Assert.Equal("0", (await next.CallAsync(Block("Range"), Get())).Status.Code);
    }

    [Theory]
    [InlineData(15_000, 0)]
    [InlineData(60_000, 60_000)]
    public async Task Answers_count_until_their_last_byte_is_read(int valueBytes, int window)
    {
        await using var server = await AuthServer.StartAsync();
        await new KV.KVClient(server.Anonymous).PutAsync(
            new() { Key = Get().Key, Value = ByteString.CopyFrom(new byte[valueBytes]) },
            cancellationToken: TestContext.Current.CancellationToken
        );
        var memory = server.Server.Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Streams);
        using var client = await ConnectAsync(new(server.Url), window);

        // A read of a given revision does not bypass Kestrel.
        var calls = Enumerable.Range(0, Streams).Select(_ => client.Write(Block("Range"), Get(revision: 2))).ToList();
        client.Allow(null, 2 * Streams * valueBytes);
        await client.ReadUntilAsync(() => calls.TrueForAll(call => call.Data.Count == window));
        await Wait.UntilAsync(() => memory.Used >= Streams * valueBytes, "the answers are counted");

        calls.ForEach(call => client.Allow(call, 2 * valueBytes));
        await client.ReadUntilAsync(() => calls.TrueForAll(static call => call.IsOver));
        Assert.Equal(0, memory.Used);
    }

    [ResourceTest]
    [Fact]
    public async Task The_ended_streams_of_a_silent_client_stop_counting()
    {
        await using var server = await AuthServer.StartAsync();
        var memory = server.Server.Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Streams);
        using var client = await ConnectAsync(new(server.Url));
        ForEach(_ => client.Begin(Block("Unknown")));
        await client.PingAsync();
        Assert.NotEqual(0, memory.Used);

        await Wait.UntilAsync(() => memory.Used == 0, "the streams no longer count");

        await client.PingAsync();
    }

    [Fact]
    public async Task A_body_counts_while_its_call_does_not_read_it()
    {
        await using var server = await AuthServer.StartAsync();
        var memory = server.Server.Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Streams);
        using (var client = await ConnectAsync(new(server.Url), streamWindow: 0))
        {
            // This is a GET. Its answer waits for a window, so the stream stays.
            var call = client.Begin([0x82, 0x86, 0x04, .. Text("/metrics"), 0x01, .. Text("localhost")]);
            for (var i = 0; i < 40; i++)
            {
                client.Write(FrameType.Data, FrameOptions.None, call.Stream, new byte[Frame.LengthMax]);
            }

            await client.PingAsync();
            Assert.InRange(memory.Used, 40 * Frame.LengthMax, 1 << 20);
        }

        await Wait.UntilAsync(() => memory.Used == 0, "the connection no longer counts");
    }

    /// <summary>Kestrel returns the window only after some hundred kilobytes, so the window says too little.</summary>
    [Fact]
    public async Task What_a_long_call_has_read_does_not_count()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.StartAsync();
        using var call = new Watch.WatchClient(server.Anonymous).Watch(cancellationToken: cancellation);
        for (var i = 0; i < 10; i++)
        {
            var key = ByteString.CopyFrom(new byte[30_000]);
            await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = key } }, cancellation);
            Assert.True(await call.ResponseStream.MoveNext(cancellation));
        }

        Assert.Equal(0, server.Server.Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Streams).Used);
    }

    [Fact]
    public void An_answered_stream_counts_while_Kestrel_waits_for_the_end_of_its_request()
    {
        ForEach(stream =>
        {
            _streams.Received(new(0, FrameType.Headers, FrameOptions.EndHeaders, stream));
            _streams.Weigh(stream, 100);
            _streams.Sent(new(0, FrameType.Headers, FrameOptions.EndStream, stream));
            _streams.Sent(new(4, FrameType.Reset, FrameOptions.None, stream));
        });

        _time.Advance(TimeSpan.FromSeconds(5));
        _streams.Expire();
        Assert.Equal(Streams * HeldStreams.StreamBytes, _held);
        _time.Advance(TimeSpan.FromSeconds(1));
        _streams.Expire();
        Assert.Equal(0, _held);
    }

    [Fact]
    public void A_request_that_Kestrel_refuses_itself_counts_with_the_longest_headers()
    {
        ForEach(stream =>
        {
            _streams.Received(new(0, FrameType.Headers, FrameOptions.EndHeaders, stream));
            _streams.Sent(new(4, FrameType.Reset, FrameOptions.None, stream));
        });
        Assert.InRange(_held, Streams * (64 << 10), long.MaxValue);

        ForEach(stream => _streams.Received(new(0, FrameType.Data, FrameOptions.EndStream, stream)));
        Assert.Equal(0, _held);
    }

    [Fact]
    public void A_stream_that_is_reset_at_once_counts_until_its_call_had_a_thread()
    {
        ForEach(stream =>
        {
            _streams.Received(new(0, FrameType.Headers, FrameOptions.EndHeaders, stream));
            _streams.Received(new(4, FrameType.Reset, FrameOptions.None, stream));
        });
        Assert.Equal((true, (long)Streams * HeldStreams.StreamBytes), (_streams.IsTurnOver, _held));

        _streams.BeginTurn();
        Assert.Equal((false, 0L), (_streams.IsTurnOver, _held));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Long_headers_count_while_Kestrel_keeps_their_ended_stream(bool isSentBeforeTheCallEnds)
    {
        ForEach(stream => _streams.Received(new(0, FrameType.Headers, FrameOptions.EndStream, stream)));
        ForEach(stream => EndWithLongHeaders(stream, isSentBeforeTheCallEnds));

        _time.Advance(TimeSpan.FromSeconds(5));
        _streams.Expire();
        Assert.InRange(_held, Streams * 90_000, Streams * 100_000);
        _time.Advance(TimeSpan.FromSeconds(1));
        _streams.Expire();
        Assert.Equal(0, _held);
    }

    [Fact]
    public void Calls_that_follow_each_other_count_as_one_ended_stream()
    {
        ForEach(stream =>
        {
            _streams.Received(new(0, FrameType.Headers, FrameOptions.EndStream, stream));
            EndWithLongHeaders(stream, isSentBeforeTheCallEnds: false);
        });

        Assert.InRange(_held, 1, 100_000);
    }

    private void EndWithLongHeaders(int stream, bool isSentBeforeTheCallEnds)
    {
        var end = new Frame(0, FrameType.Headers, FrameOptions.EndStream, stream);
        _streams.Weigh(stream, 50_000);
        if (isSentBeforeTheCallEnds)
        {
            _streams.Sent(end);
        }

        _streams.WeighAnswerHeaders(stream, 50_000);
        if (!isSentBeforeTheCallEnds)
        {
            _streams.Sent(end);
        }
    }

    private static RangeRequest Get(long revision = 0) =>
        new() { Key = ByteString.CopyFromUtf8("a"), Revision = revision };

    private static void ForEach(Action<int> action)
    {
        for (var i = 0; i < Streams; i++)
        {
            action((2 * i) + 1);
        }
    }
}
