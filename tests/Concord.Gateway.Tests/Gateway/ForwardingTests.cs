using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Gateway.Admission;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Yarp.ReverseProxy;

namespace Concord.Tests.Gateway;

/// <summary>
/// What the service receives of a request: path, host and address of the user. Also how long a request may take.
/// </summary>
public sealed class ForwardingTests(RestServer server) : IClassFixture<RestServer>
{
    private static CancellationToken Patience => RestServer.Patience;

    [Fact]
    public async Task The_path_arrives_as_it_was_written_also_without_the_prefix()
    {
        await using var backend = await TestBackend.StartAsync(context =>
            context.Response.WriteAsync(context.Features.Get<IHttpRequestFeature>()!.RawTarget)
        );
        await using var gateway = await TestGateway.StartAsync(server, "paths");
        await gateway.RegisterAsync("paths", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              plain: { service: paths, match: { path: "/plain/{**rest}" } }
              strip: { service: paths, match: { path: "/strip/{**rest}" }, stripPrefix: /strip }
              moved: { service: paths, match: { path: "/two/parts/{**rest}" }, stripPrefix: /two/parts, addPrefix: "/neu ß" }
            """
        );

        foreach (
            var path in (string[])
                [
                    "/a%2Fb",
                    "/x%2520y",
                    "/a%20b",
                    "/a+b",
                    "/list%5B0%5D",
                    "/gr%C3%BC%C3%9Fe",
                    "/a;v=1,2",
                    "/a:b@c",
                    "/100%25",
                    "/a%3Fb%23c",
                    "/it's(1)!*",
                    "/~a//b/?q=%2F&r=a+b",
                ]
        )
        {
            Assert.Equal("/plain" + path, await GetAsync(gateway, "/plain" + path));
            Assert.Equal(path, await GetAsync(gateway, "/strip" + path));
            Assert.Equal("/neu%20%C3%9F" + path, await GetAsync(gateway, "/two/parts" + path));
        }

        Assert.Equal("/", await GetAsync(gateway, "/strip"));
        Assert.Equal("/?a=1", await GetAsync(gateway, "/strip?a=1"));
        // The service must not receive a path that belongs to another route.
        Assert.Equal("/plain/c", await GetAsync(gateway, "/plain/a/%2e%2E/b/../c"));
        Assert.Equal("/plain/", await GetAsync(gateway, "/plain/a/.."));
        Assert.Equal("/plain/a%2Fb?q=1", await GetAsync(gateway, "http://h/plain/a%2Fb?q=1"));
        Assert.Equal("/plain/a", await GetAsync(gateway, "http://h/plain/a#/../../private"));
        Assert.Equal("/plain/a", await GetAsync(gateway, @"http://h/private/a\..\..\plain/a"));
        Assert.Equal("/plain/..%23/..%5Cprivate", await GetAsync(gateway, @"/plain/..#/..\private"));
        Assert.Equal("/a%252Fb", await GetAsync(gateway, "http://h/%73trip/a%252Fb"));
        foreach (var target in (string[])["/two%2Fparts/a", "http://h/two%2Fparts/a", "http://h/plain%2f..%2fprivate"])
        {
            Assert.StartsWith("HTTP/1.1 404", await SendAsync(gateway, target), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Characters_that_a_request_line_must_not_have_arrive_encoded()
    {
        await using var backend = await TestBackend.StartAsync(context =>
            context.Response.WriteAsync(context.Features.Get<IHttpRequestFeature>()!.RawTarget)
        );
        await using var gateway = await TestGateway.StartAsync(server, "encoded");
        await gateway.RegisterAsync("encoded", "a", backend.Url);
        await gateway.RouteAsync("""routes: { all: { service: encoded, match: { path: "/{**rest}" } } }""");

        Assert.Equal("/a%0Db?%09%7F", await GetAsync(gateway, "/a\rb?\t\u007f"));

        // Only HTTP/2 can bring the others. They once made the gateway send parts of an earlier request.
        Assert.Equal("/a%20b?%C3%A9%20c", await GetWithHttp2Async(gateway, "/a b?é c"));
    }

    [Fact]
    public async Task A_path_with_letters_beyond_ascii_takes_the_route_of_its_encoded_form()
    {
        await using var backend = await TestBackend.StartAsync(context =>
            context.Response.WriteAsync(context.Request.Headers["x-route"].ToString())
        );
        await using var gateway = await TestGateway.StartAsync(server, "raw-letters");
        await gateway.RegisterAsync("raw-letters", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              office: { service: raw-letters, match: { path: "/büro/{**rest}" }, setHeaders: { x-route: office } }
              other: { service: raw-letters, match: { path: "/{**rest}" }, setHeaders: { x-route: other } }
            """
        );

        foreach (var path in (string[])["/b%C3%BCro/a", "/büro/a", "/büro/%61", "/x/../b%C3%BCro/a?é"])
        {
            Assert.Equal("office", await GetWithHttp2Async(gateway, path));
        }

        Assert.Equal("other", await GetWithHttp2Async(gateway, "/bÃ¼ro/%61"));
        Assert.Equal("other", await GetWithHttp2Async(gateway, "/büro%2Fa"));
    }

    [Fact]
    public async Task A_request_without_a_path_gets_the_prefix_too()
    {
        await using var backend = await TestBackend.StartAsync(context =>
            context.Response.WriteAsync($"<{context.Request.Path}>")
        );
        await using var gateway = await TestGateway.StartAsync(server, "asterisk");
        await gateway.RegisterAsync("asterisk", "a", backend.Url);
        await gateway.RouteAsync("routes: { all: { service: asterisk, match: { hosts: [h] }, addPrefix: /inner } }");

        Assert.Contains("</inner/>", await SendAsync(gateway, "*", method: "OPTIONS"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http", HttpProtocols.Http1, "<100-continue body>")]
    [InlineData("grpc", HttpProtocols.Http2, "< body>")]
    public async Task Only_an_instance_with_HTTP_1_decides_when_the_body_begins(
        string protocol,
        HttpProtocols offered,
        string expected
    )
    {
        await using var backend = await TestBackend.StartAsync(
            static async context =>
            {
                using var reader = new StreamReader(context.Request.Body);
                var body = await reader.ReadToEndAsync(context.RequestAborted);
                await context.Response.WriteAsync($"<{context.Request.Headers.Expect} {body}>");
            },
            offered
        );
        var name = $"expect-{protocol}";
        await using var gateway = await TestGateway.StartAsync(server, name);
        await gateway.RegisterAsync(name, "a", backend.Url, scheme: protocol);
        await gateway.RouteAsync(
            $"routes: {{ all: {{ service: {name}, protocol: {protocol}, match: {{ path: /a }} }} }}"
        );
        await gateway.UntilAsync("/a", static text => text == "< >", "the route works");

        using var request = new HttpRequestMessage(HttpMethod.Put, "/a") { Content = new StringContent("body") };
        request.Headers.ExpectContinue = true;
        using var answer = await gateway.Http.SendAsync(request, Patience);

        Assert.Equal(expected, await answer.Content.ReadAsStringAsync(Patience));
    }

    /// <summary>The stream once ended as usual, and the instance stored the part as the whole.</summary>
    [Fact]
    public async Task An_instance_with_HTTP_2_learns_that_the_idle_timeout_has_cut_a_body()
    {
        var pause = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var backend = await TestBackend.StartAsync(
            async context =>
            {
                if (HttpMethods.IsGet(context.Request.Method))
                {
                    await context.Response.WriteAsync("ready");
                    return;
                }

                await context.Response.CompleteAsync();
                await pause.Task.WaitAsync(Patience);
                reading.SetResult(await Record.ExceptionAsync(() => context.Request.Body.CopyToAsync(Stream.Null)));
            },
            HttpProtocols.Http2
        );
        await using var gateway = await TestGateway.StartAsync(server, "cut");
        await gateway.RegisterAsync("cut", "a", backend.Url, scheme: "grpc");
        await gateway.RouteAsync(
            "routes: { all: { service: cut, protocol: grpc, match: { path: /a }, idleTimeout: 1s } }"
        );
        await gateway.UntilAsync("/a", static text => text == "ready", "the route works");

        // The body is longer than the window of the instance.
        using var request = new HttpRequestMessage(HttpMethod.Put, "/a")
        {
            Content = new ByteArrayContent(new byte[2 << 20]),
        };
        request.Headers.TransferEncodingChunked = true;
        using var answer = await gateway.Http.SendAsync(request, Patience);
        var requests = gateway.Services.GetRequiredService<GatewayLimits>().Requests;
        await Client.Wait.UntilAsync(() => Task.FromResult(requests.Open == 0), "the request has ended");
        pause.SetResult();

        Assert.NotNull(await reading.Task.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_POST_without_a_body_is_not_repeated_when_the_instance_closes_the_connection()
    {
        using var instance = new TcpListener(IPAddress.Loopback, 0);
        instance.Start();
        await using var gateway = await TestGateway.StartAsync(server, "once");
        await gateway.RegisterAsync("once", "a", new($"http://{instance.LocalEndpoint}"));
        await gateway.RouteAsync("routes: { all: { service: once, match: { path: /pay } } }");

        var accepted = instance.AcceptTcpClientAsync(Patience).AsTask();
        foreach (var headers in (string[])["", "Content-Length: 0\r\nExpect: 100-continue\r\n"])
        {
            var answer = SendAsync(gateway, "/pay", headers, "POST");
            var arrivals = 0;
            while (await Task.WhenAny(answer, accepted) != answer)
            {
                // Unread bytes would reset the connection, and the HTTP client repeats nothing then.
                using var connection = await accepted;
                using var reader = new StreamReader(connection.GetStream());
                while (await reader.ReadLineAsync(Patience) is { Length: > 0 } line)
                {
                    arrivals += line.StartsWith("POST", StringComparison.Ordinal) ? 1 : 0;
                }

                accepted = instance.AcceptTcpClientAsync(Patience).AsTask();
            }

            Assert.StartsWith("HTTP/1.1 502", await answer, StringComparison.Ordinal);
            Assert.Equal(1, arrivals);
        }
    }

    [Fact]
    public async Task A_host_that_is_longer_than_any_name_is_not_passed_on()
    {
        await using var backend = await TestBackend.StartAsync("a");
        await using var gateway = await TestGateway.StartAsync(server, "hosts");
        await gateway.RegisterAsync("hosts", "a", backend.Url);
        await gateway.RouteAsync("routes: { all: { service: hosts, match: { path: / }, preserveHost: true } }");

        foreach (var (labels, status) in new[] { (50, HttpStatusCode.OK), (60, HttpStatusCode.BadRequest) })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/");
            request.Headers.Host = string.Join('.', Enumerable.Repeat("shop", labels));
            using var answer = await gateway.Http.SendAsync(request, Patience);
            Assert.Equal(status, answer.StatusCode);
        }
    }

    [Fact]
    public async Task The_gateway_itself_refuses_a_malformed_host()
    {
        await using var backend = await TestBackend.StartAsync("a");
        await using var gateway = await TestGateway.StartAsync(server, "malformed");
        await gateway.RegisterAsync("malformed", "a", backend.Url);
        await gateway.RouteAsync("routes: { all: { service: malformed, match: { path: / }, preserveHost: true } }");

        Assert.StartsWith("HTTP/1.1 200", await AskAsync("shop.example.com:65535"), StringComparison.Ordinal);
        Assert.Contains("The host is invalid.", await AskAsync("shop.example.com:65536"), StringComparison.Ordinal);
        Assert.Contains("The host is invalid.", await AskAsync("a..example.com"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 400", await AskAsync("xn--shop-.example.com"), StringComparison.Ordinal);

        Task<string> AskAsync(string host) => SendWithHostAsync(gateway, "/", host);
    }

    [Fact]
    public async Task The_host_of_the_user_arrives_only_if_the_route_preserves_it()
    {
        await using var backend = await TestBackend.StartAsync(context =>
            context.Response.WriteAsync($"<{context.Request.Headers.Host}>")
        );
        await using var gateway = await TestGateway.StartAsync(server, "encoded-host");
        await gateway.RegisterAsync("encoded-host", "a", backend.Url);
        await gateway.RouteAsync(
            """
            routes:
              plain: { service: encoded-host, match: { path: /plain } }
              kept: { service: encoded-host, match: { path: /kept }, preserveHost: true }
              set: { service: encoded-host, match: { path: /set }, setHeaders: { host: inner.example } }
            """
        );

        const string Encoded = "xn--bcher-kva.example";
        foreach (
            var (path, sent, expected) in new[]
            {
                ("/plain", Encoded, backend.Url.Authority),
                ("/plain", Encoded + ":99999", backend.Url.Authority),
                ("/plain", "", backend.Url.Authority),
                ("/kept", Encoded, Encoded),
                ("/kept", "", backend.Url.Authority),
                ("/set", Encoded, "inner.example"),
            }
        )
        {
            Assert.Contains($"<{expected}>", await SendWithHostAsync(gateway, path, sent), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Headers_with_letters_beyond_ascii_pass_in_both_directions()
    {
        await using var backend = await TestBackend.StartAsync(context =>
        {
            context.Response.Headers["x-file"] = $"Grüße an {context.Request.Headers["x-name"]}";
            return Task.CompletedTask;
        });
        await using var gateway = await TestGateway.StartAsync(server, "letters");
        await gateway.RegisterAsync("letters", "a", backend.Url);
        await gateway.RouteAsync("routes: { all: { service: letters, match: { path: / } } }");

        var answer = await SendAsync(gateway, "/", "x-name: Łucja\r\n");

        Assert.Contains("x-file: Grüße an Łucja\r\n", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_undecodable_host_is_also_refused_from_a_load_balancer_and_for_health()
    {
        await using var gateway = await TestGateway.StartAsync(
            server,
            "undecodable",
            trusted: new IPNetwork(IPAddress.Loopback, 32)
        );

        foreach (var (client, header) in new[] { (gateway.Http, "X-Forwarded-Host"), (gateway.Admin, "Host") })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/livez");
            request.Headers.TryAddWithoutValidation(header, "xn--shop-.example.com");
            using var answer = await client.SendAsync(request, Patience);
            Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        }
    }

    [Fact]
    public async Task A_trusted_load_balancer_says_who_the_user_is_and_nobody_else()
    {
        await using var backend = await TestBackend.StartAsync(context =>
            context.Response.WriteAsync(
                string.Join(
                    ' ',
                    context.Request.Host,
                    context.Request.Headers["X-Forwarded-Proto"],
                    context.Request.Headers["X-Forwarded-For"],
                    context.Request.Headers["X-Forwarded-Host"]
                )
            )
        );
        await using var trusting = await TestGateway.StartAsync(
            server,
            "trusting",
            trusted: new IPNetwork(IPAddress.Loopback, 32)
        );
        await using var wary = await TestGateway.StartAsync(server, "wary");
        foreach (var gateway in (TestGateway[])[trusting, wary])
        {
            await gateway.RegisterAsync(gateway.Environment, "a", backend.Url);
            await gateway.RouteAsync(
                $$"""
                routes:
                  host: { service: {{gateway.Environment}}, match: { path: /host }, preserveHost: true }
                  plain: { service: {{gateway.Environment}}, match: { path: /plain } }
                  own: { service: {{gateway.Environment}}, match: { path: /own }, setHeaders: { x-forwarded-proto: gopher } }
                """
            );
        }

        Assert.Equal("shop.example.com https 203.0.113.9 shop.example.com", await AskAsync(trusting, "/host"));
        Assert.Equal($"{backend.Url.Authority} https 203.0.113.9 shop.example.com", await AskAsync(trusting, "/plain"));
        Assert.Equal($"{backend.Url.Authority} gopher 203.0.113.9 shop.example.com", await AskAsync(trusting, "/own"));
        var itself = wary.Http.BaseAddress!.Authority;
        Assert.Equal($"{itself} http 127.0.0.1 {itself}", await AskAsync(wary, "/host"));

        static async Task<string> AskAsync(TestGateway gateway, string path)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path)
            {
                Headers =
                {
                    { "X-Forwarded-Proto", "https" },
                    { "X-Forwarded-For", "203.0.113.9" },
                    { "X-Forwarded-Host", "shop.example.com" },
                },
            };
            using var answer = await gateway.Http.SendAsync(request, Patience);
            return await answer.Content.ReadAsStringAsync(Patience);
        }
    }

    [Fact]
    public async Task How_long_nothing_may_be_heard_is_the_routes_choice()
    {
        await using var silent = await TestBackend.StartAsync(async context =>
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted)
        );
        await using var gateway = await TestGateway.StartAsync(server, "idle");
        await gateway.RegisterAsync("idle", "a", silent.Url);
        await gateway.RegisterAsync("idle", "b", silent.Url);
        await gateway.RouteAsync(
            """
            routes:
              usual: { service: idle, match: { path: /usual } }
              short: { service: idle, match: { path: /short }, idleTimeout: 1s }
            """
        );

        // The gateway does not repeat the request. The instance may still work on it, and another one would have to do
        // the same work again.
        Assert.Equal(HttpStatusCode.GatewayTimeout, (await gateway.Http.GetAsync("/short", Patience)).StatusCode);
        Assert.Equal(1, silent.Calls);
        var clusters = gateway
            .Services.GetRequiredService<IProxyStateLookup>()
            .GetClusters()
            .Select(cluster => cluster.Model.Config.HttpRequest!.ActivityTimeout);
        Assert.Equal([TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)], clusters.Order());
        var limits = gateway.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits;
        Assert.Null(limits.MinRequestBodyDataRate);
        Assert.Null(limits.MinResponseDataRate);
    }

    /// <summary>The HTTP client would encode the path.</summary>
    private static async Task<string> GetWithHttp2Async(TestGateway gateway, string path)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, gateway.Http2Url.Port, Patience);
        var stream = client.GetStream();
        var target = Encoding.UTF8.GetBytes(path);
        // HPACK: GET, http, the authority and the path.
        byte[] headers = [0x82, 0x86, 1, 1, (byte)'h', 4, (byte)target.Length, .. target];
        byte[] settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        byte[] head = [0, 0, (byte)headers.Length, 1, 5, 0, 0, 0, 1];
        await stream.WriteAsync(
            (byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. settings, .. head, .. headers],
            Patience
        );
        byte[] content;
        do
        {
            await stream.ReadExactlyAsync(head, Patience);
            content = new byte[(head[1] << 8) + head[2]];
            await stream.ReadExactlyAsync(content, Patience);
        } while (head[3] is not (0 or 3) && (head[3], head[4] & 1) != (1, 1));

        return Encoding.UTF8.GetString(content);
    }

    private static async Task<string> SendWithHostAsync(TestGateway gateway, string path, string host)
    {
        using var user = new TcpClient();
        await user.ConnectAsync(IPAddress.Loopback, gateway.Http.BaseAddress!.Port, Patience);
        var request = $"GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n";
        await user.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), Patience);
        using var reader = new StreamReader(user.GetStream());
        return await reader.ReadToEndAsync(Patience);
    }

    /// <summary>Sends the address exactly as it is written.</summary>
    private static async Task<string> SendAsync(
        TestGateway gateway,
        string target,
        string headers = "",
        string method = "GET"
    )
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, gateway.Http.BaseAddress!.Port, Patience);
        var stream = client.GetStream();
        await stream.WriteAsync(
            Encoding.UTF8.GetBytes($"{method} {target} HTTP/1.1\r\nHost: h\r\n{headers}Connection: close\r\n\r\n"),
            Patience
        );
        return await new StreamReader(stream).ReadToEndAsync(Patience);
    }

    private static async Task<string> GetAsync(TestGateway gateway, string target)
    {
        var answer = await SendAsync(gateway, target);
        var body = answer[(answer.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4)..];
        // One chunk, and then the end.
        return answer.Contains("chunked", StringComparison.OrdinalIgnoreCase) ? body.Split("\r\n")[1] : body;
    }
}
