using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Concord.Client;
using Concord.Client.Balancing.Following;
using Concord.Gateway.Backends;
using Concord.Gateway.Hosting;
using Concord.Gateway.Routes;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Gateway;

/// <summary>Gateways that start during another event.</summary>
public sealed class GatewayStartTests(RestServer server) : IClassFixture<RestServer>, IDisposable
{
    private readonly DirectoryInfo _cache = Directory.CreateTempSubdirectory("concord-gateway-");

    public void Dispose() => _cache.Delete(recursive: true);

    /// <summary>
    /// A new version is deployed while no server can be reached. A gateway without routes answers every request with
    /// 404. So it must not replace one that works.
    /// </summary>
    [Fact]
    public async Task A_gateway_that_never_received_its_routes_is_not_ready()
    {
        await using var app = GatewayHost.Build(
            new()
            {
                Endpoints = [TestClients.Dead()],
                ListenUrls = [new("http://127.0.0.1:0")],
                AdminUrl = new("http://127.0.0.1:0"),
                CacheDirectory = _cache.FullName,
                LogLevel = LogLevel.Critical,
            }
        );
        await app.StartAsync(RestServer.Patience);
        using var admin = new HttpClient { BaseAddress = GatewayHost.AddressesOf(app)[^1] };
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable,
            (await admin.GetAsync("/readyz", RestServer.Patience)).StatusCode
        );

        // An answer that there are no routes yet is enough to become ready.
        await using var told = await TestGateway.StartAsync(server, "empty");
        Assert.Equal(HttpStatusCode.OK, (await told.Admin.GetAsync("/readyz", RestServer.Patience)).StatusCode);
    }

    /// <summary>
    /// Certificates are renewed every few weeks. Clients know only the root, so the server must show the intermediate
    /// certificate too.
    /// </summary>
    [Fact]
    public async Task A_renewed_certificate_is_used_without_a_restart()
    {
        using var root = new TestAuthority("root");
        using var middle = new TestAuthority("middle", root);
        var (files, renewed) = (middle.Issue("first"), middle.Issue("second"));
        await using var app = GatewayHost.Build(
            new()
            {
                Endpoints = [TestClients.Dead()],
                ListenUrls = [new("https://127.0.0.1:0")],
                AdminUrl = new("http://127.0.0.1:0"),
                CertificateFile = files.File,
                KeyFile = files.KeyFile,
                CacheDirectory = _cache.FullName,
                LogLevel = LogLevel.Critical,
            }
        );
        await app.StartAsync(RestServer.Patience);
        var port = GatewayHost.AddressesOf(app)[0].Port;
        Assert.Equal("CN=first", await ShownAsync());

        File.Copy(renewed.File, files.File, overwrite: true);
        File.Copy(renewed.KeyFile, files.KeyFile, overwrite: true);
        await Wait.UntilAsync(async () => await ShownAsync() == "CN=second", "the new certificate is shown");

        async Task<string> ShownAsync()
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(IPAddress.Loopback, port, RestServer.Patience);
            await using var stream = new SslStream(connection.GetStream());
            await stream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "localhost",
                    CertificateChainPolicy = TlsServer.Trust(root),
                    AllowTlsResume = false,
                },
                RestServer.Patience
            );
            return stream.RemoteCertificate!.Subject;
        }
    }

    [Fact]
    public void A_certificate_stays_while_its_files_cannot_be_used()
    {
        using var authority = new TestAuthority();
        var (files, renewed) = (authority.Issue("first"), authority.Issue("second"));
        var time = new FakeTimeProvider();
        var certificate = new GatewayCertificate(files.File, files.KeyFile, time, NullLogger.Instance);

        // The key was not replaced yet.
        File.Copy(renewed.File, files.File, overwrite: true);
        time.Advance(GatewayCertificate.CheckInterval);
        Assert.Equal("CN=first", certificate.Current.TargetCertificate.Subject);

        File.Delete(files.KeyFile);
        time.Advance(GatewayCertificate.CheckInterval);
        Assert.Equal("CN=first", certificate.Current.TargetCertificate.Subject);

        File.Copy(renewed.KeyFile, files.KeyFile);
        time.Advance(GatewayCertificate.CheckInterval);
        Assert.Equal("CN=second", certificate.Current.TargetCertificate.Subject);
    }

    [Fact]
    public async Task Routes_that_change_while_the_first_ones_are_read_stay()
    {
        await using var client = new ConcordClient(TestClients.Options(TestClients.Dead()));
        await using var services = new ServiceDirectory(client, new() { CacheDirectory = null });
        await using var backends = new BackendSet(
            client,
            services,
            new() { CacheDirectory = _cache.FullName },
            TimeProvider.System,
            NullLoggerFactory.Instance
        );

        using var book = new ActiveRoutes(new ChangingDocument(), backends, NullLogger<ActiveRoutes>.Instance);

        Assert.Equal("new", Assert.Single(book.GetConfig().Routes).RouteId);
    }

    [Fact]
    public async Task The_backends_can_be_listed_while_a_new_one_waits()
    {
        await using var client = new ConcordClient(TestClients.Options(TestClients.Dead()));
        await using var services = new ServiceDirectory(client, new() { CacheDirectory = null });
        var time = new HeldTime();
        await using var backends = new BackendSet(
            client,
            services,
            new() { CacheDirectory = _cache.FullName },
            time,
            NullLoggerFactory.Instance
        );
        var adding = Task.Run(() => backends.Get(new("shop", "", default, "round_robin", 20)));
        try
        {
            await time.Asked.Task.WaitAsync(Wait.Bound);
            Assert.Empty(await Task.Run(() => backends.All).WaitAsync(Wait.Bound));
        }
        finally
        {
            time.Released.SetResult();
        }

        Assert.Same(await adding, Assert.Single(backends.All));
    }

    /// <summary>
    /// The proxy uses new routes a moment after they are published. In between, a request must not reach the service
    /// that has the name of the route now.
    /// </summary>
    [Fact]
    public async Task A_request_goes_where_the_route_led_that_it_was_matched_with()
    {
        await using var client = new ConcordClient(TestClients.Options(TestClients.Dead()));
        await using var services = new ServiceDirectory(client, new() { CacheDirectory = null });
        await using var backends = new BackendSet(
            client,
            services,
            new() { CacheDirectory = _cache.FullName },
            TimeProvider.System,
            NullLoggerFactory.Instance
        );
        var document = new ChangingDocument();
        using var book = new ActiveRoutes(document, backends, NullLogger<ActiveRoutes>.Instance);
        document.Publish("shop", "shop");
        var before = Assert.Single(book.GetConfig().Routes);

        document.Publish("shop", "accounts");
        Assert.Equal("shop", book.Find(before).Route.Service);
        var after = Assert.Single(book.GetConfig().Routes);
        Assert.Equal("accounts", book.Find(after).Route.Service);

        // This includes changes that the proxy itself does not see.
        document.Publish("shop", "accounts");
        Assert.NotEqual(after, Assert.Single(book.GetConfig().Routes));
    }

    /// <summary>Stops a new backend where a hanging disk would.</summary>
    private sealed class HeldTime : TimeProvider
    {
        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new();

        public override long GetTimestamp()
        {
            Asked.TrySetResult();
            Released.Task.Wait();
            return base.GetTimestamp();
        }
    }

    /// <summary>A release arrives while the previous one is being read.</summary>
    private sealed class ChangingDocument : IOptionsMonitor<RouteDocument>
    {
        private Action<RouteDocument, string?>? _listener;

        public RouteDocument CurrentValue
        {
            get
            {
                var before = Document("old");
                _listener!(Document("new"), null);
                return before;
            }
        }

        public RouteDocument Get(string? name) => CurrentValue;

        public IDisposable? OnChange(Action<RouteDocument, string?> listener)
        {
            _listener = listener;
            return null;
        }

        public void Publish(string route, string service) => _listener!(Document(route, service), null);

        private static RouteDocument Document(string route, string service = "orders") =>
            new()
            {
                Routes = new([
                    new()
                    {
                        Name = route,
                        Service = service,
                        Match = new() { Path = "/" },
                    },
                ]),
            };
    }
}
