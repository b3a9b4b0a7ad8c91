using System.Net;
using System.Net.WebSockets;
using System.Text;
using Concord.Protocol.Etcd;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Telemetry;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Hosting.Web;

/// <summary>
/// Tests what foreign web pages can do with a server that their visitor's browser can reach. The protection must not
/// affect programs.
/// </summary>
public sealed class WebGateTests
{
    private const string Json = "application/json";

    private static readonly string Put = """{"key":"YQ==","value":"MQ=="}""";

    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("http://evil.example", "text/plain")]
    [InlineData("http://evil.example", "application/json")]
    [InlineData("http://evil.example", "application/x-www-form-urlencoded")]
    [InlineData("http://127.0.0.1:1", "text/plain")]
    [InlineData("https://127.0.0.1", "text/plain")]
    [InlineData("null", "text/plain")]
    [InlineData("nonsense", "text/plain")]
    public async Task A_page_of_another_origin_changes_nothing(string origin, string type)
    {
        await using var server = await StartAsync();
        foreach (
            var (method, path) in new[]
            {
                ("POST", "/v3/kv/put"),
                ("POST", "/v1/releases"),
                ("PUT", "/v1/apps/a/b/configurations/c/draft"),
                ("GET", "/v1/apps"),
                ("GET", "/metrics"),
                ("GET", "/health"),
                ("OPTIONS", "/v3/kv/put"),
            }
        )
        {
            using var answer = await SendAsync(server, method, path, Put, type, ("Origin", origin));
            Assert.Equal((path, HttpStatusCode.Forbidden), (path, answer.StatusCode));
            Assert.False(answer.Headers.Contains("Access-Control-Allow-Origin"));
            Assert.Contains("--cors", await answer.Content.ReadAsStringAsync(_cancellation), StringComparison.Ordinal);
        }

        Assert.Null(server.Replica.View.Get("a"u8));
        var metrics = await MetricsText.ReadAsync(server.ClientUrls[0], _cancellation);
        Assert.Equal(7, metrics["concord_web_refused_total{code=\"foreign_origin\"}"]);
    }

    [Fact]
    public async Task Programs_may_use_any_host_name()
    {
        await using var server = await StartAsync();
        (string, string)[][] programs =
        [
            [],
            [("User-Agent", "python-requests/2.32"), ("Accept-Encoding", "gzip, deflate")],
            [("User-Agent", "Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.5.0")],
            [("User-Agent", "node"), ("Accept-Language", "*"), ("Sec-Fetch-Mode", "cors")],
        ];
        foreach (var headers in programs)
        {
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(server, [("Host", "concord.prod"), .. headers]));
            using var write = await SendAsync(
                server,
                "POST",
                "/v3/kv/put",
                Put,
                Json,
                [("Host", "concord.example.com"), .. headers]
            );
            Assert.Equal(HttpStatusCode.OK, write.StatusCode);
        }
    }

    [Fact]
    public async Task One_sign_of_a_browser_is_enough_to_refuse_an_unknown_host_name()
    {
        await using var server = await StartAsync();
        (string, string)[] signs =
        [
            ("Origin", "null"),
            ("Referer", "http://evil.example/"),
            ("Sec-Fetch-Site", "same-origin"),
            ("Accept-Language", "*"),
            ("Accept-Language", ""),
            ("User-Agent", "Mozilla/5.0 AppleWebKit/537.36 (KHTML, like Gecko)"),
        ];
        foreach (var sign in signs)
        {
            Assert.Equal(
                (sign, HttpStatusCode.MisdirectedRequest),
                (sign, await StatusAsync(server, ("Host", "evil.example"), sign))
            );
        }
    }

    [Fact]
    public async Task A_page_of_another_origin_opens_no_web_socket_and_a_program_does()
    {
        await using var server = await StartAsync();
        var url = new UriBuilder(server.ClientUrls[0]) { Scheme = "ws", Path = "/v3/watch" }.Uri;
        using var foreign = new ClientWebSocket();
        foreign.Options.SetRequestHeader("Origin", "http://evil.example");
        foreign.Options.CollectHttpResponseDetails = true;
        await Assert.ThrowsAsync<WebSocketException>(() => foreign.ConnectAsync(url, _cancellation));
        Assert.Equal(HttpStatusCode.Forbidden, foreign.HttpStatusCode);

        using var program = new ClientWebSocket();
        program.Options.SetRequestHeader("Origin", server.ClientUrls[0].GetLeftPart(UriPartial.Authority));
        await program.ConnectAsync(url, _cancellation);
        await program.SendAsync(
            Encoding.UTF8.GetBytes("""{"create_request":{"key":"YQ=="}}"""),
            WebSocketMessageType.Text,
            true,
            _cancellation
        );
        var buffer = new byte[1024];
        var read = await program.ReceiveAsync(buffer, _cancellation);
        Assert.Contains("\"created\"", Encoding.UTF8.GetString(buffer.AsSpan(0, read.Count)), StringComparison.Ordinal);
    }

    /// <summary>DNS rebinding: for the browser, the page and this server have the same origin.</summary>
    [Theory]
    [InlineData("evil.example", false)]
    [InlineData("127.0.0.1.evil.example", false)]
    [InlineData("localhost.evil.example", false)]
    [InlineData("evil.local", false)]
    [InlineData("localhost", true)]
    [InlineData("127.0.0.1", true)]
    [InlineData("[::1]", true)]
    [InlineData("10.1.2.3", true)]
    [InlineData("concord", true)]
    [InlineData("concord.prod.svc.cluster.local", true)]
    [InlineData("concord.prod.svc", true)]
    [InlineData("n1.example", true)]
    [InlineData("N1.Example.", true)]
    public async Task Names_that_a_foreign_page_can_have_are_refused_in_clear_text(string host, bool isKnown)
    {
        await using var server = await StartAsync(o =>
            o with
            {
                AdvertiseClientUrls = [new("http://n1.example:2379")],
            }
        );
        foreach (var path in new[] { "/v1/apps", "/metrics", "/health", "/docs/", "/openapi/v1.json", "/version" })
        {
            using var answer = await SendAsync(
                server,
                "GET",
                path,
                null,
                null,
                ("Host", $"{host}:2379"),
                ("Accept-Language", "en")
            );
            Assert.Equal(
                (path, isKnown ? HttpStatusCode.OK : HttpStatusCode.MisdirectedRequest),
                (path, answer.StatusCode)
            );
        }

        using var write = await SendAsync(
            server,
            "POST",
            "/v3/kv/put",
            Put,
            Json,
            ("Host", $"{host}:2379"),
            ("Origin", $"http://{host}:2379")
        );
        Assert.Equal(isKnown ? HttpStatusCode.OK : HttpStatusCode.MisdirectedRequest, write.StatusCode);
    }

    [Theory]
    [InlineData("Host: xn--", "a", "421")]
    [InlineData("Host: localhost\r\nOrigin: http://", "é.", "403")]
    public async Task An_invalid_international_name_is_refused(string headers, string label, string status)
    {
        await using var server = await StartAsync(static o => o);
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, server.ClientUrls[0].Port, _cancellation);
        var request = $"GET /v1/apps HTTP/1.1\r\n{headers}{string.Concat(Enumerable.Repeat(label, 300))}\r\n\r\n";
        await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(request), _cancellation);

        using var answer = new StreamReader(client.GetStream());
        Assert.Equal(status, (await answer.ReadLineAsync(_cancellation))!.Split(' ')[1]);
    }

    [Fact]
    public async Task A_list_of_hosts_is_the_whole_list_and_a_star_is_every_host()
    {
        await using var listed = await StartAsync(o => o with { HostWhitelist = ["ops.example"] });
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(listed, ("Host", "ops.example:1")));
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await StatusAsync(listed, ("Host", "localhost")));

        // Web pages cannot send gRPC. etcd does not check its host names either.
        using var channel = GrpcChannel.ForAddress(listed.ClientUrls[0]);
        await new KV.KVClient(channel).RangeAsync(
            new() { Key = ByteString.CopyFromUtf8("a") },
            cancellationToken: _cancellation
        );

        await using var any = await StartAsync(o => o with { HostWhitelist = ["*"] });
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(any, ("Host", "evil.example"), ("Accept-Language", "en")));
    }

    [Fact]
    public async Task Listed_origins_are_allowed_and_get_the_cors_headers()
    {
        await using var server = await StartAsync(o =>
            o with
            {
                Cors = ["https://ops.example", "http://other.example:8080"],
            }
        );
        using var write = await SendAsync(
            server,
            "POST",
            "/v3/kv/put",
            Put,
            "text/plain",
            ("Origin", "https://ops.example")
        );
        Assert.Equal(
            (HttpStatusCode.OK, "https://ops.example"),
            (write.StatusCode, write.Headers.GetValues("Access-Control-Allow-Origin").Single())
        );

        // Otherwise a cache in between would give one page the answer for another.
        Assert.Equal(["Origin"], write.Headers.Vary);
        using var asked = await SendAsync(
            server,
            "OPTIONS",
            "/v3/kv/put",
            null,
            null,
            ("Origin", "http://other.example:8080"),
            ("Access-Control-Request-Method", "POST")
        );
        Assert.Equal(HttpStatusCode.OK, asked.StatusCode);
        Assert.Contains(
            "authorization",
            asked.Headers.GetValues("Access-Control-Allow-Headers").Single(),
            StringComparison.Ordinal
        );
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(server, ("Origin", "http://ops.example")));

        await using var open = await StartAsync(o => o with { Cors = ["*"] });
        using var any = await SendAsync(open, "GET", "/health", null, null, ("Origin", "http://evil.example"));
        Assert.Equal(
            (HttpStatusCode.OK, "*"),
            (any.StatusCode, any.Headers.GetValues("Access-Control-Allow-Origin").Single())
        );
    }

    /// <summary>
    /// The page is the server's own, but the browser uses another address for it than the one that arrives here.
    /// </summary>
    [Theory]
    [InlineData("https://ops.example", "X-Forwarded-Host", "ops.example")]
    [InlineData("https://ops.example:8443", "X-Forwarded-Host", "ops.example:8443, inner")]
    [InlineData("https://ops.example", "Sec-Fetch-Site", "same-origin")]
    [InlineData("https://n1.example:2379", "X-Any", "x")]
    public async Task Own_pages_work_behind_a_proxy(string origin, string header, string value)
    {
        await using var server = await StartAsync(o =>
            o with
            {
                AdvertiseClientUrls = [new("https://n1.example:2379")],
            }
        );
        using var answer = await SendAsync(
            server,
            "POST",
            "/v3/kv/put",
            Put,
            Json,
            ("Origin", origin),
            (header, value)
        );
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    /// <summary>
    /// Requests for pictures, scripts and frames have no origin. Neither have pages that a user opens by a link.
    /// </summary>
    [Theory]
    [InlineData("cross-site", "no-cors", "script", false)]
    [InlineData("same-site", "no-cors", "image", false)]
    [InlineData("cross-site", "navigate", "iframe", false)]
    [InlineData("cross-site", "navigate", "document", true)]
    [InlineData("none", "navigate", "document", true)]
    [InlineData("same-origin", "cors", "empty", true)]
    public async Task Embedded_requests_of_other_pages_are_refused_and_links_are_allowed(
        string site,
        string mode,
        string destination,
        bool isTaken
    )
    {
        await using var server = await StartAsync();
        var status = await StatusAsync(
            server,
            ("Sec-Fetch-Site", site),
            ("Sec-Fetch-Mode", mode),
            ("Sec-Fetch-Dest", destination)
        );
        Assert.Equal(isTaken ? HttpStatusCode.OK : HttpStatusCode.Forbidden, status);
    }

    [Theory]
    [InlineData("text/plain")]
    [InlineData("application/x-www-form-urlencoded")]
    [InlineData(null)]
    public async Task Programs_send_what_they_always_sent_and_pages_of_the_server_send_json(string? type)
    {
        await using var server = await StartAsync();
        using var program = await SendAsync(server, "POST", "/v3/kv/put", Put, type);
        Assert.Equal(HttpStatusCode.OK, program.StatusCode);
        using var page = await SendAsync(
            server,
            "POST",
            "/v3/kv/put",
            Put,
            type,
            ("Origin", server.ClientUrls[0].GetLeftPart(UriPartial.Authority))
        );
        Assert.Equal(type is null ? HttpStatusCode.OK : HttpStatusCode.UnsupportedMediaType, page.StatusCode);
    }

    [Fact]
    public async Task Grpc_calls_of_a_foreign_origin_are_refused_too()
    {
        await using var server = await StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrls[0]);
        var headers = new Metadata { { "origin", "http://evil.example" } };
        var error = await Assert.ThrowsAsync<RpcException>(async () =>
            await new KV.KVClient(channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8("a") },
                headers,
                cancellationToken: _cancellation
            )
        );
        Assert.Equal(StatusCode.PermissionDenied, error.StatusCode);
        Assert.Null(server.Replica.View.Get("a"u8));
    }

    [Theory]
    [InlineData("cors", "ops.example", "'ops.example' is not an origin")]
    [InlineData("cors", "https://ops.example/path", "is not an origin")]
    [InlineData("host-whitelist", "https://ops.example", "is not a host name")]
    [InlineData("host-whitelist", "ops.example:80", "is not a host name")]
    [InlineData("cors", "https://ops.example,http://a:1", null)]
    [InlineData("cors", "*", null)]
    [InlineData("cors", "", null)]
    [InlineData("host-whitelist", "ops.example,10.0.0.1,::1", null)]
    public void Settings_that_cannot_work_are_named(string flag, string value, string? expected)
    {
        var (_, problems) = ServerOptionsReader.Read(new Dictionary<string, string> { [flag] = value }, static _ =>
            null
        );
        Assert.Equal(expected is null, problems.Count == 0);
        if (expected is not null)
        {
            Assert.Contains(expected, problems[0].What, StringComparison.Ordinal);
        }
    }

    private async Task<HttpStatusCode> StatusAsync(ConcordServer server, params (string Name, string Value)[] headers)
    {
        using var answer = await SendAsync(server, "GET", "/v1/apps", null, null, headers);
        return answer.StatusCode;
    }

    private async Task<HttpResponseMessage> SendAsync(
        ConcordServer server,
        string method,
        string path,
        string? body,
        string? type,
        params (string Name, string Value)[] headers
    )
    {
        using var http = new HttpClient { BaseAddress = server.ClientUrls[0] };
        using var request = new HttpRequestMessage(new(method), path);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            request.Content.Headers.ContentType = type is null ? null : new(type);
        }

        foreach (var (name, value) in headers)
        {
            Assert.True(request.Headers.TryAddWithoutValidation(name, value));
        }

        return await http.SendAsync(request, _cancellation);
    }

    private static Task<ConcordServer> StartAsync(Func<ServerOptions, ServerOptions>? more = null)
    {
        var options = new ServerOptions { ListenClientUrls = [new("http://127.0.0.1:0")] };
        return ConcordServer.StartAsync(more?.Invoke(options) ?? options, NullLoggerFactory.Instance);
    }
}
