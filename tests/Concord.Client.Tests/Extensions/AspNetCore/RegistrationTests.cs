using System.Net;
using Concord.Agent;
using Concord.Client;
using Concord.Client.Registry;
using Concord.Extensions.AspNetCore;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Concord.Tests.Extensions.AspNetCore;

/// <summary>Web applications that register themselves at a whole server. Each test has its own services.</summary>
public sealed class RegistrationTests(RestServer server) : IClassFixture<RestServer>, IAsyncLifetime
{
    private ConcordClient? _client;

    private static CancellationToken Patience => RestServer.Patience;

    public ValueTask InitializeAsync()
    {
        _client = new(server.Url.ToString());
        return default;
    }

    public ValueTask DisposeAsync() => _client!.DisposeAsync();

    [Fact]
    public async Task An_application_is_registered_where_it_listens_and_says_how_it_does()
    {
        var health = new Probe { Status = HealthStatus.Unhealthy };
        await using var app = Build("web", health, options => options.Zone = "eu-1");
        await using var watch = Watch("web");
        Assert.Empty((await NextAsync<ServiceWatchEvent.Full>(watch)).View.Instances);
        await app.StartAsync(Patience);

        // An application that is not ready yet is not faulty.
        var one = await ChangeAsync(watch);
        Assert.Equal((InstanceState.Starting, "probe: not well", "eu-1"), (one.State, one.Reason, one.Zone));
        Assert.Equal(new Uri(app.Urls.First()), new Uri(Assert.Single(one.Endpoints).Url));
        health.Status = HealthStatus.Healthy;
        Assert.Equal((InstanceState.Passing, ""), StateOf(await ChangeAsync(watch)));
        health.Status = HealthStatus.Degraded;
        Assert.Equal((InstanceState.Warning, "probe: not well"), StateOf(await ChangeAsync(watch)));
        health.Status = HealthStatus.Unhealthy;
        Assert.Equal(InstanceState.Critical, (await ChangeAsync(watch)).State);
    }

    [Fact]
    public async Task Configuration_and_registration_share_one_connection_that_outlives_the_client_of_the_host()
    {
        var connections = 0;
        await PublishAsync("1");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddConcord(options =>
        {
            options.Endpoints.Add(server.Url.ToString());
            (options.Application, options.Environment, options.Cache.Enabled) = ("single", "prod", false);
            options.ConfigureClient = client => client with { ConnectTimeout = Wait.Bound, ConfigureHandler = Count };
        });
        builder.AddConcordRegistration(static options => options.Service = "single");
        await using var app = builder.Build();
        await app.StartAsync(Patience);
        await ThereAsync(_client!, "single", InstanceState.Passing);

        await app.StopAsync(Patience);
        await app.Services.GetRequiredService<ConcordClient>().DisposeAsync();
        await PublishAsync("2");

        await Wait.UntilAsync(() => app.Configuration["n"] == "2", "the release arrives");
        Assert.Equal(1, connections);

        void Count(SocketsHttpHandler handler) =>
            handler.PlaintextStreamFilter = (context, _) =>
            {
                Interlocked.Increment(ref connections);
                return new(context.PlaintextStream);
            };

        async Task PublishAsync(string value)
        {
            var configs = new Protocol.V1.Configs.ConfigsClient(_client!.Invoker);
            var draft = new Protocol.V1.PutDraftRequest
            {
                Id = new() { Application = "single", Environment = "prod" },
                Document = new() { Format = Protocol.V1.Format.Yaml, Content = $"n: {value}" },
                Author = "ann",
            };
            await configs.PutDraftAsync(draft, cancellationToken: Patience);
            var target = new Protocol.V1.Target { Application = "single", Environment = "prod" };
            await configs.PublishAsync(new() { Targets = { target }, Author = "ann" }, cancellationToken: Patience);
        }
    }

    [Fact]
    public async Task An_application_reports_its_health_although_its_logger_throws()
    {
        var health = new Probe();
        await using var app = Build("unlogged", health);
        using var log = new FullLog();
        app.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        await app.StartAsync(Patience);
        await ThereAsync(_client!, "unlogged", InstanceState.Passing);

        health.Status = HealthStatus.Unhealthy;

        await ThereAsync(_client!, "unlogged", InstanceState.Critical);
        await app.StopAsync(Patience);
    }

    [Fact]
    public async Task A_port_that_speaks_http2_alone_is_registered_for_grpc()
    {
        await using var app = Build("mixed", new Probe(), kestrel: kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.Listen(IPAddress.Loopback, 0);
        });
        await using var watch = Watch("mixed");
        await NextAsync<ServiceWatchEvent.Full>(watch);
        await app.StartAsync(Patience);

        Assert.Equal(["grpc", "http"], (await ChangeAsync(watch)).Endpoints.Select(one => one.Scheme));
    }

    [Fact]
    public async Task At_a_stop_the_instance_drains_first_and_answers_until_it_is_deregistered()
    {
        var drain = new HeldDelay();
        await using var app = Build(
            "stopping",
            new Probe(),
            options => options.DrainTime = HeldDelay.Duration,
            limits: client => client with { TimeProvider = drain }
        );
        await using var watch = Watch("stopping");
        await NextAsync<ServiceWatchEvent.Full>(watch);
        await app.StartAsync(Patience);
        await ChangeAsync(watch);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };

        var stopping = app.StopAsync(Patience);

        Assert.Equal(InstanceState.Draining, (await ChangeAsync(watch)).State);
        Assert.Equal("here", await http.GetStringAsync("/", Patience));
        drain.End();
        Assert.Single((await NextAsync<ServiceWatchEvent.Changed>(watch)).Removed);
        await stopping;
    }

    [Fact]
    public async Task Without_a_registry_an_application_starts_works_and_stops()
    {
        await using var app = Build("alone", new Probe(), endpoint: TestClients.Dead());
        await app.StartAsync(Patience);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };

        Assert.Equal("here", await http.GetStringAsync("/", Patience));
        await app.StopAsync(Patience);
    }

    [Fact]
    public async Task A_drain_time_that_leaves_nothing_of_the_hosts_time_out_is_refused_by_name()
    {
        await using var app = Build("drain", new Probe(), options => options.DrainTime = TimeSpan.FromSeconds(30));

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync(Patience));

        Assert.Contains("DrainTime", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("ShutdownTimeout", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_come_from_code_then_configuration_then_the_host()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                new Dictionary<string, string?>
                {
                    ["Concord:Registration:Zone"] = "eu-1",
                    ["Concord:Registration:Tags"] = "blue, new",
                    ["Concord:Registration:Weight"] = "50",
                    ["Concord:Registration:Metadata:track"] = "canary",
                    ["Concord:Registration:DrainTime"] = "2",
                }
            )
            .Build();

        var settings = RegistrationSettings.Resolve(new() { Zone = "eu-2" }, configuration, "Shop.Orders")!;

        Assert.Equal(
            ("shop-orders", "eu-2", 50, "canary", TimeSpan.FromSeconds(2)),
            (settings.Service, settings.Zone, settings.Weight, settings.Metadata["track"], settings.DrainTime)
        );
        Assert.Equal(["blue", "new"], settings.Tags);
        Assert.Null(RegistrationSettings.Resolve(new() { Enabled = false }, configuration, "x"));
    }

    [Fact]
    public void All_options_that_cannot_work_are_named_at_once()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(new Dictionary<string, string?> { ["Concord:Registration:Weight"] = "heavy" })
            .Build();

        var refusal = Assert.Throws<ArgumentException>(() =>
            RegistrationSettings.Resolve(
                new() { TimeToLive = TimeSpan.Zero, DrainTime = TimeSpan.FromSeconds(-1) },
                configuration,
                ""
            )
        );

        Assert.All(["Service", "TimeToLive", "DrainTime", "Concord:Registration:Weight"], name =>
            Assert.Contains(name, refusal.Message, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("http://127.0.0.1:80", null, "http://127.0.0.1:80")]
    [InlineData("http://+:8080", null, "http://10.0.0.7:8080")]
    [InlineData("http://[::]:8080", null, "http://10.0.0.7:8080")]
    [InlineData("http://0.0.0.0:8080;https://*:8443", null, "http://10.0.0.4:8080 https=https://10.0.0.7:8443")]
    [InlineData("http://[::]:8080", "shop.example.com", "http://shop.example.com:8080")]
    [InlineData("http://localhost:5000", null, "http://localhost:5000")]
    [InlineData(
        "http://[fe80::1]:5000;http://10.1.1.1:5001;http://10.1.1.1:5002",
        null,
        "http://[fe80::1]:5000 http=http://10.1.1.1:5001 http-5002=http://10.1.1.1:5002"
    )]
    [InlineData("http://unix:/tmp/app.sock", null, "")]
    public async Task Bound_addresses_become_ones_that_others_reach(string bound, string? advertised, string expected)
    {
        var endpoints = await AdvertisedEndpoints.OfAsync(
            bound.Split(';'),
            _ => false,
            advertised,
            isIPv4Only => Task.FromResult(isIPv4Only ? "10.0.0.4" : "10.0.0.7")
        );

        Assert.Equal(expected, string.Join(' ', endpoints));
    }

    [Theory]
    [InlineData("127.0.0.1", "::1", "127.0.0.1")]
    [InlineData("127.0.0.1", "::1")]
    [InlineData("10.0.0.4", "fd00::4", "10.0.0.4")]
    [InlineData("10.0.0.7", "fd00::4")]
    [InlineData(null)]
    public void An_application_that_listens_only_on_ipv4_gets_no_ipv6_address(
        string? expected,
        params string[] sources
    ) => Assert.Equal(expected, LocalAddress.ChooseIPv4([.. sources.Select(IPAddress.Parse)], () => "10.0.0.7"));

    [Fact]
    public async Task The_address_towards_the_registry_is_the_systems_choice() =>
        Assert.Equal("127.0.0.1", await LocalAddress.TowardsAsync(new Uri("http://127.0.0.1:2379")));

    [Fact]
    public async Task Behind_an_agent_an_application_is_registered_where_other_hosts_reach_it()
    {
        var folder = Directory.CreateTempSubdirectory("concord-agent-");
        var options = new AgentOptions
        {
            Name = "a",
            Endpoints = [server.Url],
            Listen = new(IPAddress.Loopback, 0),
            GossipListen = new(IPAddress.Loopback, 0),
            DataDir = folder.FullName,
        };
        await using (var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, Patience))
        {
            await using var process = new ConcordClient($"http://{agent.Address}");

            Assert.Equal(
                "10.0.0.7",
                await new LocalAddress(process, LocalAddress.TowardsAsync, () => "10.0.0.7").FindAsync(Patience)
            );
            Assert.Equal(
                "127.0.0.1",
                await new LocalAddress(_client!, LocalAddress.TowardsAsync, () => "10.0.0.7").FindAsync(Patience)
            );
        }

        folder.Delete(recursive: true);
    }

    /// <summary>
    /// After a power failure, everything starts at once, and the name of the registry may not be known yet. If the
    /// application chose its address then, a wrong one would stay in the registry as long as it runs.
    /// </summary>
    [Fact]
    public async Task As_long_as_there_is_no_way_to_the_registry_the_address_is_not_guessed()
    {
        await using var away = new ConcordClient(TestClients.Options(TestClients.Dead()));
        await Assert.ThrowsAsync<ConcordUnavailableException>(() =>
            new LocalAddress(away, _ => Task.FromResult<string?>(null), () => null).FindAsync(Patience)
        );

        // It has become healthy again in between.
        var answers = new Queue<string?>([null, "10.0.0.7"]);
        Assert.Equal(
            "10.0.0.7",
            await new LocalAddress(_client!, _ => Task.FromResult(answers.Dequeue()), () => null).FindAsync(Patience)
        );
    }

    [Fact]
    public async Task An_application_whose_health_check_hangs_stops_all_the_same()
    {
        var health = new Probe { Hangs = new() };
        await using var app = Build("hanging", health);
        await app.StartAsync(Patience);
        await health.Asked.Task.WaitAsync(Patience);

        await app.StopAsync(Patience).WaitAsync(Patience);
    }

    /// <summary>
    /// A database is down for a moment while no server can be reached. When a server is back, the application must not
    /// be reported as faulty.
    /// </summary>
    [SystemTest]
    [Fact]
    public async Task An_application_that_nobody_hears_goes_on_looking_how_it_does()
    {
        var network = new FreezingProxy(server.Url);
        var health = new Probe();
        await using var app = Build("unheard", health, endpoint: network.Endpoint);
        await using var end = network;
        await using var watch = Watch("unheard");
        await NextAsync<ServiceWatchEvent.Full>(watch);
        await app.StartAsync(Patience);
        await ChangeAsync(watch);

        // The second check comes when the application knows that it is registered.
        await Wait.UntilAsync(() => health.Looks > 1, "it is registered");
        network.Freeze();
        health.Status = HealthStatus.Unhealthy;

        var looks = health.Looks;
        await Wait.UntilAsync(() => health.Looks >= looks + 5, "it looks on");
    }

    [Fact]
    public async Task An_application_that_waited_for_the_registry_is_registered_with_its_present_state()
    {
        await using var network = new FreezingProxy(TestClients.Dead());
        var health = new Probe { Status = HealthStatus.Unhealthy };
        await using var app = Build("waited", health, OnlyFirstLook, network.Endpoint);
        await app.StartAsync(Patience);
        await health.Asked.Task.WaitAsync(Patience);

        health.Status = HealthStatus.Healthy;
        network.LeadTo(server.Url);

        await ThereAsync(_client!, "waited", InstanceState.Passing);
    }

    /// <summary>
    /// The machine of the registry was lost with its data. A new one without any data has its address.
    /// </summary>
    [Fact]
    public async Task An_empty_registry_in_the_place_of_the_former_one_gets_the_application_as_it_is_now()
    {
        var empty = new RestServer();
        await using var end = empty;
        await empty.InitializeAsync();
        await using var client = new ConcordClient(empty.Url.ToString());
        await using var network = new FreezingProxy(server.Url);
        var health = new Probe();
        await using var app = Build("moved", health, endpoint: network.Endpoint);
        await app.StartAsync(Patience);
        await ThereAsync(_client!, "moved", InstanceState.Passing);

        // A report proves that the application has got the answer to its registration, with the generation.
        health.Status = HealthStatus.Unhealthy;
        await ThereAsync(_client!, "moved", InstanceState.Critical);

        health.Status = HealthStatus.Degraded;
        network.LeadTo(empty.Url);
        await ThereAsync(client, "moved", InstanceState.Warning);

        // It moves back to a server that may still have its earlier entry.
        network.LeadTo(server.Url);
        await ThereAsync(_client!, "moved", InstanceState.Warning);
    }

    /// <summary>In a container, the address for others is only known when there is a route to the registry.</summary>
    [Fact]
    public async Task An_application_that_starts_before_the_registry_retries_soon()
    {
        var looks = 0;
        await using var app = Build(
            "early",
            new Probe(),
            options =>
                options.MapEndpoints = endpoints =>
                    ++looks < 4 ? throw new ConcordUnavailableException("The registry starts.") : endpoints,
            limits: client => client with { BackoffMax = TimeSpan.FromHours(1) }
        );
        await app.StartAsync(Patience);

        await ThereAsync(_client!, "early", InstanceState.Passing);
    }

    [Fact]
    public async Task An_application_may_have_no_time_limit_for_its_shutdown()
    {
        await using var app = Build("patient", new Probe());
        app.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout = Timeout.InfiniteTimeSpan;

        await app.StartAsync(Patience);

        await ThereAsync(_client!, "patient", InstanceState.Passing);
    }

    private static void OnlyFirstLook(ConcordRegistrationOptions options) => options.HealthPeriod = TimeSpan.MaxValue;

    private static Task ThereAsync(ConcordClient client, string service, InstanceState state) =>
        Wait.UntilAsync(
            async () =>
                (await client.Registry.ListInstancesAsync(InstanceFilter.Of(service), Patience)).Instances is [var one]
                && one.State == state,
            $"{service} is there, {state}"
        );

    private WebApplication Build(
        string service,
        Probe health,
        Action<ConcordRegistrationOptions>? configure = null,
        Uri? endpoint = null,
        Action<KestrelServerOptions>? kestrel = null,
        Func<ConcordClientOptions, ConcordClientOptions>? limits = null
    )
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        if (kestrel is null)
        {
            builder.WebHost.UseUrls("http://127.0.0.1:0");
        }
        else
        {
            builder.WebHost.ConfigureKestrel(kestrel);
        }

        var client = TestClients.Options(endpoint ?? server.Url);
        builder.Services.AddConcordClient(limits?.Invoke(client) ?? client);
        builder.Services.AddHealthChecks().AddCheck("probe", health);
        builder.AddConcordRegistration(options =>
        {
            options.Service = service;
            options.HealthPeriod = TimeSpan.FromMilliseconds(100);
            options.DrainTime = TimeSpan.Zero;
            configure?.Invoke(options);
        });
        var app = builder.Build();
        app.MapGet("/", (HttpContext context) => context.Response.WriteAsync("here"));
        return app;
    }

    private IAsyncEnumerator<ServiceWatchEvent> Watch(string service) =>
        _client!.Registry.WatchAsync(InstanceFilter.Of(service), Patience).GetAsyncEnumerator(Patience);

    private static (InstanceState, string) StateOf(ServiceInstance instance) => (instance.State, instance.Reason);

    private static async Task<ServiceInstance> ChangeAsync(IAsyncEnumerator<ServiceWatchEvent> watch) =>
        Assert.Single((await NextAsync<ServiceWatchEvent.Changed>(watch)).Set);

    private static async Task<T> NextAsync<T>(IAsyncEnumerator<ServiceWatchEvent> watch)
        where T : ServiceWatchEvent
    {
        Assert.True(await watch.MoveNextAsync());
        return Assert.IsType<T>(watch.Current);
    }

    private sealed class FullLog : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) =>
            categoryName == "Concord.Registration" ? this : NullLogger.Instance;

        public void Dispose() { }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => throw new IOException("The disk of the log is full.");
    }

    private sealed class Probe : IHealthCheck
    {
        public volatile HealthStatus Status = HealthStatus.Healthy;
        private int _looks;

        public int Looks => Volatile.Read(ref _looks);

        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The health check waits for this task, until it succeeds or is cancelled.</summary>
        public TaskCompletionSource? Hangs { get; init; }

        public async Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context,
            CancellationToken cancellationToken = default
        )
        {
            Asked.TrySetResult();
            Interlocked.Increment(ref _looks);
            await (Hangs?.Task ?? Task.CompletedTask);
            return new(Status, "not well");
        }
    }
}
