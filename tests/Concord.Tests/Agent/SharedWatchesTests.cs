using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Agent.Forwarding;
using Concord.Client;
using Concord.Protocol.V1;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Agent;

/// <summary>The memory of shared watches. The tests write the stream of the server themselves.</summary>
public sealed class SharedWatchesTests : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("concord-agent-");
    private readonly CancellationTokenSource _patience = new(Wait.Bound);
    private readonly Pipe _stream = new(new(pauseWriterThreshold: 0));
    private readonly TaskCompletionSource<CallRoom.Call?> _caller = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly LongAnswers _answers = new(0, new FakeTimeProvider());
    private readonly ConcordClient _client;
    private readonly AnswerStore _store;
    private readonly SharedWatches _watches;

    public SharedWatchesTests()
    {
        var log = new AgentLog(NullLogger.Instance);
        var options = new AgentOptions
        {
            Name = "a",
            Endpoints = [TestClients.Dead()],
            Listen = new(IPAddress.Loopback, 0),
            GossipListen = new(IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
        };
        _client = new(
            new ConcordClientOptions
            {
                Endpoints = options.Endpoints,
                CallTimeout = Wait.Bound,
                WrapHandler = _ => _answers.Wrap(new Server(this)),
            }
        );
        _store = new(options, log);
        _watches = new(new(_client, options, _store, log), _store, new FakeTimeProvider());
    }

    private CancellationToken Stop => _patience.Token;

    public async ValueTask DisposeAsync()
    {
        _watches.Dispose();
        await _client.DisposeAsync();
        _answers.Dispose();
        _patience.Dispose();
        _store.Finish();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public Task A_watch_does_not_run_as_the_call_of_its_first_follower() =>
        new CallRoom(1 << 20).ServeAsync(new DefaultHttpContext { Connection = { Id = "one" } }, async _ =>
        {
            using var reader = _watches.Open(new());
            Assert.Null(await _caller.Task.WaitAsync(Stop));
        });

    [Fact]
    public async Task A_message_that_waits_for_a_place_counts_for_a_present_follower()
    {
        await _answers.Wrap(new MemoryStream([0, 1, 0, 0, 0])).ReadExactlyAsync(new byte[5], Stop);
        var counted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _watches.Open(new()).Dispose();
        using var reader = _watches.Open(new(), tryHold: bytes => bytes == 0 || counted.TrySetResult());

        await AnnounceAsync(LongAnswers.ShortBytes + 1);

        await counted.Task.WaitAsync(Stop);
    }

    [Fact]
    public async Task A_view_that_is_too_long_is_refused_before_it_is_received()
    {
        using var reader = _watches.Open(new());

        await AnnounceAsync(20 << 20);

        var refusal = await Assert.ThrowsAsync<RpcException>(() => reader.NextAsync(Stop));
        Assert.Equal(CallRoom.NoRoom().Status, refusal.Status);
    }

    [Theory]
    [InlineData(1_000, true)]
    [InlineData(10_000, false)]
    public async Task The_whole_view_replaces_waiting_changes_without_room(int room, bool isWhole)
    {
        using var slow = _watches.Open(new(), tryHoldWaiting: bytes => bytes <= room);
        using var fast = _watches.Open(new());
        await SendAsync(new() { Full = new() });
        await Task.WhenAll(slow.NextAsync(Stop), fast.NextAsync(Stop));

        await SendAsync(new() { Delta = new() { Set = { new ServiceInstance { Id = new('i', 1000) } } } });
        await fast.NextAsync(Stop);

        Assert.Equal(isWhole, (await slow.NextAsync(Stop)).Full is not null);
    }

    [Fact]
    public async Task Watches_without_followers_are_limited_when_they_grow()
    {
        var reader = _watches.Open(new());
        var ended = new TaskCompletionSource().Task.WaitAsync(reader.Shared.Stop.Token);
        reader.Dispose();
        await _caller.Task.WaitAsync(Stop);
        _watches.Open(new() { Service = "other" }).Dispose();

        await SendAsync(new() { Full = new() { Instances = { new ServiceInstance { Id = new('i', 9 << 20) } } } });

        await Task.WhenAny(ended).WaitAsync(Stop);
        Assert.Equal(1, _watches.Count);
    }

    private async Task AnnounceAsync(int length)
    {
        var prefix = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(prefix.AsSpan(1), length);
        await _stream.Writer.WriteAsync(prefix, Stop);
    }

    private async Task SendAsync(WatchServicesResponse message)
    {
        await AnnounceAsync(message.CalculateSize());
        await _stream.Writer.WriteAsync(message.ToByteArray(), Stop);
    }

    /// <summary>Answers only the first call.</summary>
    private sealed class Server(SharedWatchesTests test) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            if (!test._caller.TrySetResult(CallRoom.Current))
            {
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            }

            var content = new StreamContent(test._stream.Reader.AsStream(leaveOpen: true));
            content.Headers.ContentType = new("application/grpc");
            return new() { Version = HttpVersion.Version20, Content = content };
        }
    }
}
