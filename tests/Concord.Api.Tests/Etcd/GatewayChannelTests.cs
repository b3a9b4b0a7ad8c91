using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Api.Etcd.Json;
using Concord.Http.InProcess;
using Concord.Protocol.Etcd;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Grpc.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Concord.Tests.Etcd;

public sealed class GatewayChannelTests
{
    [Fact]
    public async Task Calls_within_the_server_ignore_the_proxy_of_the_host()
    {
        await using var server = await AuthServer.StartAsync();
        using var handler = GatewayChannel.CreateHandler(
            server.Server.Services.GetRequiredService<InProcessListener>()
        );
        handler.Proxy = new WebProxy(server.Server.ClientUrls[0]);
        using var http = new HttpClient(handler)
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        using var answer = await http.GetAsync(
            new Uri(InProcessEndPoint.Address, "version"),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task Requests_that_their_call_does_not_read_do_not_stop_other_calls()
    {
        await using var server = await AuthServer.StartAsync();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        ending.CancelAfter(TimeSpan.FromMinutes(1));
        var invoker = server.Server.Services.GetRequiredService<GatewayChannel>().Invoker;
        var plain = Marshallers.Create<byte[]>(static bytes => bytes, static bytes => bytes);
        var method = new Method<byte[], byte[]>(
            MethodType.DuplexStreaming,
            "grpc.reflection.v1.ServerReflection",
            "ServerReflectionInfo",
            plain,
            plain
        );
        byte[] request = [0x22, 15, .. "etcdserverpb.KV"u8];
        using var unread = invoker.AsyncDuplexStreamingCall(method, null, new(cancellationToken: ending.Token));

        // Nobody takes these answers, so the call stops reading. More than the window of the connection follows.
        for (var i = 0; i < 1000; i++)
        {
            await unread.RequestStream.WriteAsync(request, ending.Token);
        }

        await unread.RequestStream.WriteAsync(new byte[2 << 20], ending.Token);

        var put = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") };
        Assert.NotNull((await server.Kv(invoker).PutAsync(put, cancellationToken: ending.Token)).Header);
    }

    [Fact]
    public async Task An_answer_that_is_not_read_does_not_end_the_shared_connection()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.StartAsync();
        var services = server.Server.Services;
        var key = Google.Protobuf.ByteString.CopyFromUtf8("a");
        var put = new PutRequest { Key = key, Value = Google.Protobuf.ByteString.CopyFrom(new byte[1 << 20]) };
        await server.Kv(server.Anonymous).PutAsync(put, cancellationToken: cancellation);
        var limits = services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits;
        limits.MinResponseDataRate = new(bytesPerSecond: 1e9, TimeSpan.FromSeconds(1.1));
        var kv = server.Kv(services.GetRequiredService<GatewayChannel>().Invoker);
        using var unread = kv.RangeStream(new() { Key = key }, cancellationToken: cancellation);
        await unread.ResponseHeadersAsync;

        // The web server checks all time limits together. When it has given up these clients, the call is overdue too.
        limits.RequestHeadersTimeout = limits.MinResponseDataRate.GracePeriod;
        for (var i = 0; i < 2; i++)
        {
            using var slow = new TcpClient();
            await slow.ConnectAsync(server.Server.ClientUrls[0].Host, server.Server.ClientUrls[0].Port, cancellation);
            await slow.GetStream().WriteAsync("GET /"u8.ToArray(), cancellation);
            await slow.GetStream().CopyToAsync(Stream.Null, cancellation);
        }

        Assert.True(await unread.ResponseStream.MoveNext(cancellation));
        Assert.Equal(put.Value, unread.ResponseStream.Current.RangeResponse.Kvs[0].Value);
    }

    [Fact]
    public async Task A_low_limit_of_streams_refuses_no_call_and_ends_no_watch()
    {
        await using var server = await AuthServer.StartAsync(static options =>
            options with
            {
                MaxConcurrentStreams = 1,
            }
        );
        using var ending = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var client = new Watch.WatchClient(server.Server.Services.GetRequiredService<GatewayChannel>().Invoker);

        await Task.WhenAll(Enumerable.Range(0, 50).Select(WatchAsync));

        async Task WatchAsync(int number)
        {
            using var call = client.Watch(cancellationToken: ending.Token);
            for (var i = 0; i < 2; i++)
            {
                await call.RequestStream.WriteAsync(
                    new() { CreateRequest = new() { Key = EtcdServer.Bytes($"{number}") } },
                    ending.Token
                );
                Assert.True(await call.ResponseStream.MoveNext(ending.Token));
                Assert.True(call.ResponseStream.Current.Created);
            }
        }
    }

    [Fact]
    public async Task A_large_value_does_not_wait_for_all_calls_of_another_address()
    {
        await using var server = await AuthServer.StartAsync();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        ending.CancelAfter(TimeSpan.FromMinutes(1));
        var channel = server.Server.Services.GetRequiredService<GatewayChannel>();
        var put = new PutRequest
        {
            Key = Google.Protobuf.ByteString.CopyFromUtf8("a"),
            Value = Google.Protobuf.ByteString.CopyFrom(new byte[GatewayRange.LargeBytes]),
        };
        await server.Kv(channel.Invoker).PutAsync(put, cancellationToken: ending.Token);
        var crowd = Enumerable
            .Range(0, 100)
            .Select(_ => channel.LargeTexts.OccupyAsync("crowd", ending.Token))
            .ToList();
        using var http = new HttpClient();
        using var body = new StringContent("""{"key":"YQ=="}""", Encoding.UTF8, "application/json");

        var reading = http.PostAsync(new Uri(server.Url + "/v3/kv/range"), body, ending.Token);
        await Wait.UntilAsync(() => channel.LargeTexts.HasWaitingBesides("crowd"), "the range waits");

        channel.LargeTexts.Vacate();
        channel.LargeTexts.Vacate();

        using var answer = await reading;
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.False(crowd[^1].IsCompleted);
    }

    [Fact]
    public async Task An_error_about_members_or_regions_does_not_quote_a_long_text_whole()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.StartAsync();
        var text = new string('x', 500_000);
        var add = new Protocol.V1.ReconfigureRequest();
        add.Add.AddRange([new() { PeerUrls = { text } }]);

        Task[] calls =
        [
            new Protocol.V1.Cluster.ClusterClient(server.Anonymous)
                .ReconfigureAsync(add, cancellationToken: cancellation)
                .ResponseAsync,
            new Protocol.V1.Regions.RegionsClient(server.Anonymous)
                .ChangeRegionsAsync(new() { Remove = text }, cancellationToken: cancellation)
                .ResponseAsync,
        ];

        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
            Assert.InRange(error.Status.Detail.Length, 1, 10_000);
        }
    }

    [Theory]
    [InlineData("%")]
    [InlineData("漢")]
    [InlineData("😀")]
    public async Task An_error_with_special_characters_fits_into_the_headers(string character)
    {
        await using var server = await AuthServer.StartAsync();
        var configs = new Protocol.V1.Configs.ConfigsClient(
            server.Server.Services.GetRequiredService<GatewayChannel>().Invoker
        );
        var text = string.Concat(Enumerable.Repeat(character, 20_000));
        var request = new Protocol.V1.PutDraftRequest
        {
            Id = new()
            {
                Application = "orders",
                Environment = "prod",
                Name = "settings",
            },
            Document = new() { Format = Protocol.V1.Format.Json, Content = $"{{\"a\": t{text}}}" },
        };

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            configs.PutDraftAsync(request, cancellationToken: TestContext.Current.CancellationToken).ResponseAsync
        );

        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        Assert.EndsWith($"{character}...", error.Status.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", "/v3/kv/put", """{"lease":"#"}""")]
    [InlineData("PUT", "/v1/services/a/instances/b", """{"#":1}""")]
    [InlineData("PUT", "/v1/services/a/instances/b", """{"metadata":{"#":null}}""")]
    public async Task An_error_does_not_quote_a_long_text_whole(string method, string path, string body)
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient();
        var text = body.Replace("#", new string('x', 500_000), StringComparison.Ordinal);
        using var request = new HttpRequestMessage(new(method), server.Url + path)
        {
            Content = new StringContent(text, Encoding.UTF8, "application/json"),
        };

        using var answer = await http.SendAsync(request, cancellation);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.InRange((await answer.Content.ReadAsByteArrayAsync(cancellation)).Length, 1, 30_000);
    }
}
