using System.Net;
using System.Net.Sockets;
using Concord.Gateway.Admission;

namespace Concord.Tests.Gateway;

public sealed class ConnectFailuresTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void A_failure_concerns_only_the_earlier_requests_to_that_instance()
    {
        var (failures, instance) = (new ConnectFailures(), new DnsEndPoint("a.test", 80));
        using var request = Stamped(new("http://a.test"));
        using var withTls = Stamped(new("https://a.test:80"));

        failures.BeginAttempt(instance, request, Cancellation)!();

        Assert.IsType<IOException>(ErrorOf(instance));
        Assert.Null(ErrorOf(new("b.test", 80)));
        Assert.NotNull(failures.BeginAttempt(instance, withTls, Cancellation));
        ConnectFailures.Stamp(request);
        Assert.Null(ErrorOf(instance));

        Exception? ErrorOf(DnsEndPoint target) =>
            Record.Exception(() => failures.BeginAttempt(target, request, Cancellation));
    }

    [Fact]
    public void A_failed_handshake_does_not_concern_the_requests_for_another_name()
    {
        var (failures, instance) = (new ConnectFailures(), new DnsEndPoint("a.test", 443));
        using var right = Named("shop.example.com");
        using var wrong = Named("other.example.com");

        failures.BeginAttempt(instance, wrong, Cancellation)!();

        Assert.Throws<IOException>(() => failures.BeginAttempt(instance, wrong, Cancellation));
        Assert.NotNull(failures.BeginAttempt(instance, right, Cancellation));

        static HttpRequestMessage Named(string host)
        {
            var request = Stamped(new("https://a.test"));
            request.Headers.Host = host;
            new TlsNames().Begin("https://a.test", request)!.Dispose();
            return request;
        }
    }

    [Fact]
    public async Task All_waiting_requests_fail_with_one_handshake()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var http = ClientOf(new(TestAdmission.Create(), 10));
        var waiting = Task.WhenAll(Enumerable.Range(0, 5).Select(_ => FailAsync()).ToList());

        var handshakes = 0;
        while (await Task.WhenAny(waiting, listener.AcceptSocketAsync(Cancellation).AsTask()) is Task<Socket> accepted)
        {
            handshakes++;
            (await accepted).Dispose();
        }

        await waiting;
        Assert.Equal(1, handshakes);

        async Task FailAsync()
        {
            using var request = Stamped(new($"https://{listener.LocalEndpoint}"));
            var error = await Assert.ThrowsAsync<HttpRequestException>(() => http.SendAsync(request, Cancellation));

            // The gateway repeats every kind of request after these errors.
            Assert.True(
                error.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
            );
        }
    }

    [Fact]
    public async Task A_refused_handshake_for_a_WebSocket_leaves_HTTP_1_to_all_waiting_requests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = new Uri($"https://{listener.LocalEndpoint}");
        using var http = ClientOf(new(TestAdmission.Create(), 10));
        using var ordinary = Stamped(address);
        using var first = WebSocket();
        using var second = WebSocket();

        var refused = FailAsync(first);
        (await listener.AcceptSocketAsync(Cancellation)).Dispose();

        // The proxy asks again with HTTP/1 only after an error with this mark.
        Assert.True((await refused).Data.Contains("HTTP2_ENABLED"));
        Assert.True((await FailAsync(second)).Data.Contains("HTTP2_ENABLED"));
        Assert.False(listener.Pending());

        var (own, accepted) = (FailAsync(ordinary), listener.AcceptSocketAsync(Cancellation).AsTask());
        Assert.Same(accepted, await Task.WhenAny(own, accepted));
        (await accepted).Dispose();
        await own;

        Task<HttpRequestException> FailAsync(HttpRequestMessage request) =>
            Assert.ThrowsAsync<HttpRequestException>(() => http.SendAsync(request, Cancellation));

        HttpRequestMessage WebSocket()
        {
            var request = Stamped(address);
            (request.Method, request.VersionPolicy) = (HttpMethod.Connect, HttpVersionPolicy.RequestVersionExact);
            request.Headers.Protocol = "websocket";
            return request;
        }
    }

    [Fact]
    public void A_timeout_for_a_WebSocket_concerns_all_waiting_requests()
    {
        var (failures, instance) = (new ConnectFailures(), new DnsEndPoint("a.test", 443));
        using var ordinary = Stamped(new("https://a.test"));
        using var webSocket = Stamped(new("https://a.test"));
        webSocket.Method = HttpMethod.Connect;

        failures.BeginAttempt(instance, webSocket, new(canceled: true))!();

        Assert.Throws<IOException>(() => failures.BeginAttempt(instance, ordinary, Cancellation));
        Assert.Throws<IOException>(() => failures.BeginAttempt(instance, webSocket, Cancellation));
    }

    [Fact]
    public async Task The_end_of_a_working_connection_is_no_failure()
    {
        await using var backend = await TestBackend.StartAsync("a");
        var sockets = new InstanceSockets(TestAdmission.Create(), 10);
        using var first = Stamped(backend.Url);
        using var second = Stamped(backend.Url);
        using (var closing = ClientOf(sockets))
        {
            (await closing.SendAsync(first, Cancellation)).Dispose();
        }

        using var http = ClientOf(sockets);
        using var answer = await http.SendAsync(second, Cancellation);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    private static HttpClient ClientOf(InstanceSockets sockets)
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        sockets.Serve(handler);
        return new(handler);
    }

    private static HttpRequestMessage Stamped(Uri address)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, address) { Version = HttpVersion.Version20 };
        ConnectFailures.Stamp(request);
        return request;
    }
}
