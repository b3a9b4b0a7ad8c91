using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Concord.Agent;
using Concord.Agent.Forwarding;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using ConfigsClient = Concord.Protocol.V1.Configs.ConfigsClient;

namespace Concord.Tests.Agent;

/// <summary>The limits of a running agent, as its processes see them.</summary>
public sealed class AgentPortTests : IAsyncLifetime
{
    private const int CallBytesMax = 4 << 20;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("concord-agent-");
    private AuthServer _server = null!;
    private AgentProcess _agent = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await AuthServer.StartAsync();
        _agent = await AgentProcess.StartAsync(
            new()
            {
                Name = "a",
                Endpoints = [new(_server.Url)],
                Listen = new(IPAddress.Loopback, 0),
                GossipListen = new(IPAddress.Loopback, 0),
                DataDir = _folder.FullName,
                CallBytesMax = CallBytesMax,
                StreamBytesMax = 1 << 20,
                ConnectionsMax = 2,
            },
            NullLoggerFactory.Instance,
            Stop
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        await _server.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void An_unread_stream_has_no_time_limit_that_would_close_its_connection()
    {
        var kestrel = _agent.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;

        Assert.Null(kestrel.Limits.MinResponseDataRate);
    }

    [Theory]
    [InlineData("concord.v1.Configs", "Watch")]
    [InlineData("concord.v1.Registry", "Register")]
    public async Task A_request_that_cannot_be_read_ends_its_stream(string service, string method)
    {
        var bytes = Marshallers.Create<byte[]>(static sent => sent, static received => received);
        using var channel = GrpcChannel.ForAddress($"http://{_agent.Address}");
        using var call = channel
            .CreateCallInvoker()
            .AsyncDuplexStreamingCall<byte[], byte[]>(
                new(MethodType.DuplexStreaming, service, method, bytes, bytes),
                null,
                new(cancellationToken: Stop)
            );

        // The first field announces five bytes, and has none.
        await call.RequestStream.WriteAsync([0x0A, 5], Stop);

        var refused = await Assert.ThrowsAsync<RpcException>(() =>
            call.ResponseStream.MoveNext(Stop).WaitAsync(Wait.Bound, Stop)
        );
        Assert.Equal(StatusCode.Internal, refused.StatusCode);
    }

    [Fact]
    public async Task Connections_and_their_streams_are_limited()
    {
        const byte MaxConcurrentStreams = 3;
        using var first = await ConnectAsync();
        var setting = (await GreetAsync(first)).Chunk(6).Single(static one => one[1] == MaxConcurrentStreams);
        Assert.Equal(CallBudget.StreamsMax(CallBytesMax), BinaryPrimitives.ReadInt32BigEndian(setting.AsSpan(2)));
        using var second = await ConnectAsync();
        await GreetAsync(second);

        // The reset may arrive before the client has seen that it is connected.
        var refusal = await Record.ExceptionAsync(async () =>
        {
            using var third = await ConnectAsync();
            await GreetAsync(third);
        });
        Assert.True(refusal is IOException or SocketException, $"{refusal}");
    }

    [Fact]
    public async Task Refused_streams_that_stay_open_close_only_their_connection()
    {
        using var ordinary = await ConnectAsync();
        await GreetAsync(ordinary);
        using var greedy = await ConnectAsync();
        await GreetAsync(greedy);

        await Assert.ThrowsAnyAsync<IOException>(() => CallAsync(greedy, ends: false));
        await CallAsync(ordinary, ends: true);

        static async Task CallAsync(Stream connection, bool ends)
        {
            const byte Headers = 1;
            for (var id = 1; id < 1_000; id += 2)
            {
                // The headers of "POST http://a/".
                byte[] header = [0, 0, 6, Headers, (byte)(ends ? 5 : 4), 0, 0, (byte)(id >> 8), (byte)id];
                await connection.WriteAsync((byte[])[.. header, 0x83, 0x86, 0x84, 1, 1, (byte)'a'], Stop);

                // A refused stream counts only for seconds, so a busy machine must not need a round trip for each.
                // A larger batch could exceed the limit while its streams start, before any is refused.
                for (
                    var answers =
                        ends ? 1
                        : id % 10 == 9 ? 5
                        : 0;
                    answers > 0;
                    answers--
                )
                {
                    await ReadFrameAsync(connection, Headers);
                }
            }
        }
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("gzip")]
    public async Task A_long_request_is_refused(string encoding)
    {
        using var channel = GrpcChannel.ForAddress($"http://{_agent.Address}");

        await AskAsync(100);
        await Assert.ThrowsAsync<RpcException>(() => AskAsync(CallBudget.RequestBytesMax(CallBytesMax)));

        async Task AskAsync(int fields) =>
            await new ConfigsClient(channel).ListApplicationsAsync(
                ListApplicationsRequest.Parser.ParseFrom(UnknownFields(fields)),
                new Metadata { { "grpc-internal-encoding-request", encoding } },
                cancellationToken: Stop
            );
    }

    [Fact]
    public async Task A_subscription_is_answered_before_its_end_is_passed_on()
    {
        using var channel = GrpcChannel.ForAddress($"http://{_agent.Address}");
        var configs = new ConfigsClient(channel);
        var view = await PublishAsync(configs, keys: 1);
        using var call = configs.Watch(cancellationToken: Stop);

        for (var i = 0; i < 100; i++)
        {
            var subscribe = new WatchConfigRequest.Types.Subscribe { Subscription = i, View = view };
            await call.RequestStream.WriteAsync(new() { Subscribe = subscribe }, Stop);
            await call.RequestStream.WriteAsync(new() { Unsubscribe = new() { Subscription = i } }, Stop);
        }

        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(i, (await NextAsync(call.ResponseStream)).Subscription);
        }
    }

    [Fact]
    public async Task A_configuration_stream_counts_its_window_from_the_start()
    {
        const int Fitting = CallBytesMax / 2 / (CallBudget.CallBytes + LongAnswers.ShortBytes);
        using var channel = GrpcChannel.ForAddress($"http://{_agent.Address}");
        var configs = new ConfigsClient(channel);
        var view = await PublishAsync(configs, keys: 1);
        var open = 0;

        var error = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (; open <= Fitting; open++)
            {
                var call = configs.Watch(cancellationToken: Stop);

                // A refusal may end the write. The read reports it then.
                await call
                    .RequestStream.WriteAsync(new() { Subscribe = new() { View = view } }, Stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await NextAsync(call.ResponseStream);
            }
        });

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.InRange(open, Fitting - 2, Fitting);
    }

    [Fact]
    public void A_shared_watch_counts_its_window_from_the_start()
    {
        var watches = _agent.Services.GetRequiredService<SharedWatches>();
        var counted = 0L;

        using var reader = watches.Open(new() { Service = "orders" }, tryHold: bytes => (counted = bytes) >= 0);

        Assert.InRange(counted, LongAnswers.ShortBytes, 2 * LongAnswers.ShortBytes);
    }

    [Fact]
    public void Watches_without_followers_count_their_filters()
    {
        var watches = _agent.Services.GetRequiredService<SharedWatches>();
        foreach (var service in (string[])["orders", "billing"])
        {
            var filter = new InstanceFilter { Service = service };
            filter.MergeFrom(UnknownFields(40_000));
            watches.Open(filter).Dispose();
        }

        Assert.Equal(1, watches.Count);
    }

    private static async Task<WatchConfigResponse> NextAsync(IAsyncStreamReader<WatchConfigResponse> stream)
    {
        do
        {
            Assert.True(await stream.MoveNext(Stop).WaitAsync(Wait.Bound, Stop));
        } while (stream.Current.Heartbeat is not null);
        return stream.Current;
    }

    private static async Task<ViewId> PublishAsync(ConfigsClient configs, int keys)
    {
        var id = new ConfigurationId
        {
            Application = "orders",
            Environment = "dev",
            Name = "main",
        };
        var text = string.Concat(Enumerable.Range(0, keys).Select(static i => $"k{i}=v\n"));
        await configs.PutDraftAsync(
            new()
            {
                Id = id,
                Author = "me",
                Document = new() { Format = Format.Properties, Content = text },
            },
            cancellationToken: Stop
        );
        var target = new Target { Application = id.Application, Environment = id.Environment };
        await configs.PublishAsync(new() { Targets = { target }, Author = "me" }, cancellationToken: Stop);
        return new()
        {
            Application = id.Application,
            Environment = id.Environment,
            Names = { id.Name },
        };
    }

    private static byte[] UnknownFields(int count) =>
        [.. Enumerable.Repeat<byte[]>([15 << 3, 0], count).SelectMany(static field => field)];

    /// <summary>Returns the settings of the agent.</summary>
    private static async Task<byte[]> GreetAsync(Stream connection)
    {
        const byte Settings = 4;
        await connection.WriteAsync(
            (byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, Settings, 0, 0, 0, 0, 0],
            Stop
        );
        return await ReadFrameAsync(connection, Settings);
    }

    private static async Task<byte[]> ReadFrameAsync(Stream connection, byte type)
    {
        var header = new byte[9];
        while (true)
        {
            await connection.ReadExactlyAsync(header, Stop);
            var payload = new byte[BinaryPrimitives.ReadInt32BigEndian(header) >>> 8];
            await connection.ReadExactlyAsync(payload, Stop);
            if (header[3] == type)
            {
                return payload;
            }
        }
    }

    private async Task<Stream> ConnectAsync()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(_agent.Address, Stop);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
