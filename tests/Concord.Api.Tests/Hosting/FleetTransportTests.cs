using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using Concord.Admission;
using Concord.Api;
using Concord.Api.Errors;
using Concord.Http.Http2;
using Concord.Protocol.V1;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Transport;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

/// <summary>
/// What makes the streams of a fleet cheap, and what is left for the operator when they fill a server.
/// </summary>
public sealed class FleetTransportTests : IAsyncLifetime
{
    private const int ConnectionsMax = 256;

    private static readonly byte[] RegisterBlock = Block([0x04, .. Text("/concord.v1.Registry/Register")]);
    private static readonly byte[] Heartbeat = Framed(new RegisterRequest { Heartbeat = new() });

    private ConcordServer _server = null!;

    private Uri Url => _server.ClientUrls[0];

    public async ValueTask InitializeAsync()
    {
        Uri[] any = [new("http://127.0.0.1:0")];
        var listener = new ProtocolListener("echo", any, EndpointPolicy.Open, static routes =>
            routes.Add(EndpointPolicy.Open, static map => map.MapGet("/", EchoAsync))
        );
        var options = new ServerOptions
        {
            DataDir = "",
            ListenClientUrls = any,
            ListenPeerUrls = any,
            MaxConnections = ConnectionsMax,
        };
        _server = await ConcordServer.StartWithAsync(
            options,
            services => services.AddSingleton(listener),
            NullLoggerFactory.Instance
        );
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Heartbeats_keep_their_order_among_other_requests_however_they_are_framed(int seed)
    {
        var random = new Random(seed);
        using var client = await ConnectAsync(Url);
        var stream = client.Begin(RegisterBlock);
        List<bool> sent = [];
        for (var round = 0; round < 300; round++)
        {
            // This request contains the bytes of a heartbeat, and a frame may have just those.
            var other = Framed(
                new RegisterRequest { Remove = new() { Id = new([.. Heartbeat.Select(b => (char)b)]) } }
            );
            sent.Add(random.Next(3) > 0);
            byte[][] frames = sent[^1] ? [Heartbeat] : [other[..^Heartbeat.Length], other[^Heartbeat.Length..]];
            foreach (var frame in frames)
            {
                client.Write(FrameType.Data, FrameOptions.None, stream.Stream, frame);
                await (random.Next(2) == 0 ? client.PingAsync() : Task.CompletedTask);
            }
        }

        await client.ReadUntilAsync(() => Responses(stream).Count == sent.Count);
        Assert.Equal(sent, Responses(stream).Select(static one => one.Heartbeat is not null));
    }

    [Fact]
    public async Task A_stream_can_send_more_short_requests_than_its_first_window_holds()
    {
        using var channel = GrpcChannel.ForAddress(Url);
        using var call = new Protocol.V1.Registry.RegistryClient(channel).Register();

        // An unknown field makes each one 127 bytes long. The windows have 768 KiB and 1 MiB.
        var padded = RegisterRequest.Parser.ParseFrom((byte[])[.. Heartbeat[5..], 0x7a, 118, .. new byte[118]]);
        for (var i = 0; i < 9_000; i++)
        {
            await call.RequestStream.WriteAsync(padded);
            Assert.True(await call.ResponseStream.MoveNext());
        }
    }

    [Fact]
    public async Task Long_headers_pass_the_small_buffer()
    {
        using var http = new HttpClient
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        var text = new string('x', 20_000);
        http.DefaultRequestHeaders.Add("echo", text);

        using var response = await http.GetAsync(_server.UrlsOf("echo")[0]);

        Assert.Equal("True", await response.Content.ReadAsStringAsync());
        Assert.Equal([text], response.Headers.GetValues("echo"));
        Assert.Equal([text], response.TrailingHeaders.GetValues("echo"));
    }

    [Fact]
    public async Task One_address_gets_nearly_all_subscriptions_and_leaves_the_requests()
    {
        var budget = _server.Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Subscriptions);
        using var fleet = budget.Open(ClientAddress.Of(IPAddress.Loopback));
        while (fleet.TryGrow(1 << 20) || fleet.TryGrow(1 << 10)) { }

        Assert.InRange(fleet.Bytes, 0.96 * budget.Limit, 0.97 * budget.Limit);
        await AssertOnlySubscriptionsAreRefusedAsync();
    }

    [Fact]
    public async Task An_operator_connects_when_services_hold_all_connections()
    {
        var fleet = await Task.WhenAll(Enumerable.Range(0, ConnectionsMax).Select(_ => ConnectAsync(Url)));
        try
        {
            await Task.WhenAll(fleet.Select(static one => one.PingAsync()));
            await AssertOnlySubscriptionsAreRefusedAsync();
            Assert.Equal(0, _server.Services.GetRequiredService<ConnectionLimit>().Refused);
        }
        finally
        {
            Array.ForEach(fleet, static one => one.Dispose());
        }
    }

    [Fact]
    public void A_quiet_connection_gets_few_ticks_and_all_again_after_work()
    {
        var (second, passed) = (0, new List<int>());
        var ticks = new QuietTicks(() => second != 20);
        ticks.OnHeartbeat(_ => passed.Add(second), this);
        for (second = 1; second <= 22; second++)
        {
            ticks.Tick();
        }

        Assert.Equal([1, 2, 3, 4, 5, 6, 7, 8, 16, 20, 21, 22], passed);
    }

    private static async Task EchoAsync(HttpContext http)
    {
        http.Response.Headers["echo"] = http.Request.Headers["echo"];
        await http.Response.WriteAsync($"{HeaderBuffer.TryShrink(http)}");
        http.Response.AppendTrailer("echo", http.Request.Headers["echo"]);
    }

    private static List<RegisterResponse> Responses(Call stream)
    {
        List<RegisterResponse> all = [];
        var rest = CollectionsMarshal.AsSpan(stream.Data);
        while (rest.Length >= 5 && 5 + BinaryPrimitives.ReadInt32BigEndian(rest[1..]) is var end && end <= rest.Length)
        {
            all.Add(RegisterResponse.Parser.ParseFrom(rest[5..end]));
            rest = rest[end..];
        }

        return all;
    }

    private async Task AssertOnlySubscriptionsAreRefusedAsync()
    {
        using var http = new HttpClient { BaseAddress = Url };
        using var watch = await http.GetAsync("/v1/apps/orders/prod/effective/watch");
        Assert.Equal(HttpStatusCode.TooManyRequests, watch.StatusCode);
        Assert.Equal(TimeSpan.FromSeconds(1), watch.Headers.RetryAfter?.Delta);

        using var channel = GrpcChannel.ForAddress(Url);
        using var call = new Protocol.V1.Registry.RegistryClient(channel).Register();
        var refusal = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        Assert.Matches(@"^\d{3,4}$", refusal.Trailers.GetValue(RetryHint.GrpcTrailer));

        Assert.Contains("Applications", await http.GetStringAsync("/console/apps"));
    }
}
