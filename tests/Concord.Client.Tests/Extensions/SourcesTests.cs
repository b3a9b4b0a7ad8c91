using Concord.Client;
using Concord.Extensions;
using Concord.Tests.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Concord.Tests.Extensions;

/// <summary>Concord together with other configuration sources of a service.</summary>
public sealed class SourcesTests : IDisposable
{
    private readonly TestHost _test = new();

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task A_published_list_replaces_the_services_own()
    {
        await using var server = await FakeConfigServer.StartAsync(
            ("Hosts:0", "x"),
            ("None", ""),
            ("Rules:0:Name", "new"),
            ("Errors:404", "gone"),
            ("Tree:Leaf", "1")
        );
        using var manager = new ConfigurationManager();
        manager.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["Hosts:0"] = "a",
                ["Hosts:1"] = "b",
                ["Hosts:2"] = "c",
                ["None:0"] = "a",
                ["Rules:0:Name"] = "old",
                ["Rules:0:Port"] = "5",
                ["Rules:1:Name"] = "older",
                ["Errors:500"] = "broken",
                ["Tree:Other"] = "2",
            }
        );
        ((IConfigurationBuilder)manager).AddConcord(options => _test.Configure(options, server.Endpoint));

        Assert.Equal(["x"], manager.GetSection("Hosts").Get<string[]>()!);
        Assert.Null(manager["Hosts:1"]);
        Assert.Empty(manager.GetSection("None").Get<string[]>() ?? []);
        var rule = Assert.Single(manager.GetSection("Rules").Get<Rule[]>()!);
        Assert.Equal("new", rule.Name);
        Assert.NotEqual(5, rule.Port);
        // Neither file has this setting, so the default of the type stays.
        Assert.Equal(80, rule.Weight);
        // Objects are merged, also if their keys are numbers.
        Assert.Equal(["404", "500"], manager.GetSection("Errors").GetChildren().Select(child => child.Key));
        Assert.Equal("2", manager["Tree:Other"]);

        // As always in .NET, the last source wins.
        manager.AddInMemoryCollection(new Dictionary<string, string?> { ["Hosts:1"] = "late" });
        Assert.Equal(["x", "late"], manager.GetSection("Hosts").Get<string[]>()!);
    }

    [Theory]
    [InlineData(null, "published")]
    [InlineData("OverAll", "published")]
    [InlineData("overfiles", "argument")]
    [InlineData("OverFiles", "argument", "orders.settings.json")]
    public async Task Its_place_among_the_sources_is_a_choice(
        string? precedence,
        string expected,
        string file = "appsettings.json"
    )
    {
        await using var server = await FakeConfigServer.StartAsync(("Price", "published"), ("Name", "published"));
        var folder = Directory.CreateTempSubdirectory("concord-sources-");
        try
        {
            await File.WriteAllTextAsync(
                Path.Combine(folder.FullName, file),
                """{ "Price": "file", "Name": "file" }""",
                TestContext.Current.CancellationToken
            );
            var builder = Host.CreateApplicationBuilder(
                new HostApplicationBuilderSettings
                {
                    ApplicationName = "orders",
                    ContentRootPath = folder.FullName,
                    Args =
                    [
                        "--Price=argument",
                        .. precedence is null ? (string[])[] : [$"--Concord:Precedence={precedence}"],
                    ],
                }
            );
            Assert.Equal("file", builder.Configuration["Name"]);

            builder.AddConcord(options => _test.Configure(options, server.Endpoint));

            Assert.Equal(expected, builder.Configuration["Price"]);
            Assert.Equal("published", builder.Configuration["Name"]);
            builder.Configuration.Dispose();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void Switched_off_a_service_starts_at_once_and_connects_to_nothing()
    {
        var builder = _test.Builder(TestClients.Dead(), options => options.Enabled = false);
        builder.Services.AddLeaderElected<Never>("off");
        builder.Services.AddHttpClient("plain").AddConcordBalancing();
        using var host = builder.Build();
        host.Start();

        Assert.Equal("false", builder.Configuration["Concord:Enabled"]);
        Assert.NotNull(host.Services.GetRequiredService<IHttpClientFactory>().CreateClient("plain"));
        Assert.Empty(host.Services.GetRequiredService<ConcordStatus>().Views);
    }

    [Fact]
    public void A_required_source_never_starts_empty_because_another_one_may()
    {
        var dead = TestClients.Dead();
        using var optional = _test.Manager(dead, options => options.Optional = true);

        var error = Assert.Throws<ConcordUnavailableException>(() =>
            _test.Manager(dead, options => options.StartupBudget = TimeSpan.FromMilliseconds(50))
        );

        Assert.Contains("No configuration for orders/dev", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sections_are_chosen_and_values_are_mapped()
    {
        await using var server = await FakeConfigServer.StartAsync(
            ("Pricing:Secret", "terces"),
            ("PricingOld", "1"),
            ("Logging:Level", "x")
        );
        using var manager = _test.Manager(server.Endpoint, options =>
        {
            options.Sections.Add("pricing");
            options.MapValue = (key, value) => key == "Pricing:Secret" ? new string([.. value!.Reverse()]) : value;
        });

        Assert.Equal("secret", manager["Pricing:Secret"]);
        Assert.Null(manager["PricingOld"]);
        Assert.Null(manager["Logging:Level"]);
    }

    [Fact]
    public async Task A_release_whose_values_cannot_be_mapped_is_rejected_by_name()
    {
        await using var server = await FakeConfigServer.StartAsync(("Secret", "good"));
        using var manager = _test.Manager(server.Endpoint, options =>
            options.MapValue = (_, value) => value == "bad" ? throw new FormatException("it is not encrypted") : value
        );

        server.Publish(("Secret", "bad"));

        var report = await server.NextReportAsync();
        while (report.Reason.Length == 0)
        {
            report = await server.NextReportAsync();
        }

        Assert.Equal("MapValue failed for the key 'Secret': it is not encrypted", report.Reason);
        Assert.Equal("good", manager["Secret"]);
    }

    [Fact]
    public async Task A_required_source_does_not_start_empty_if_its_first_values_cannot_be_mapped()
    {
        await using var server = await FakeConfigServer.StartAsync(("Secret", "bad"));

        var error = Assert.Throws<ConcordUnavailableException>(() =>
            _test.Manager(server.Endpoint, options =>
                options.MapValue = (_, _) => throw new FormatException("the key is missing")
            )
        );

        Assert.Contains("MapValue failed for the key 'Secret'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_values_that_were_accepted_are_not_mapped_again()
    {
        await using var server = await FakeConfigServer.StartAsync(("Secret", "good"));
        var calls = 0;

        using var manager = _test.Manager(server.Endpoint, options =>
            options.MapValue = (_, value) =>
                Interlocked.Increment(ref calls) == 1 ? value : throw new TimeoutException()
        );

        Assert.Equal("good", manager["Secret"]);
    }

    [Fact]
    public async Task A_published_list_replaces_that_of_a_file_in_a_plain_builder_too()
    {
        await using var server = await FakeConfigServer.StartAsync(("Rules:0:Name", "new"), ("None", ""));
        using var directory = new Cli.TemporaryDirectory();
        var file = directory.Write("own.json", """{ "Rules": [{ "Port": 5 }], "None": [{ "Port": 5 }] }""");

        using var root = (ConfigurationRoot)
            new ConfigurationBuilder()
                .AddJsonFile(file)
                .AddConcord(options => _test.Configure(options, server.Endpoint))
                .Build();

        Assert.Null(root["Rules:0:Port"]);
        Assert.Null(root["None:0:Port"]);
        var rule = Assert.Single(root.GetSection("Rules").Get<Rule[]>()!);
        Assert.Equal(("new", 0, 80), (rule.Name, rule.Port, rule.Weight));
    }

    [Fact]
    public async Task A_configuration_that_is_disposed_twice_does_not_end_another_one()
    {
        await using var server = await FakeConfigServer.StartAsync(("Price", "1"));
        using var staying = _test.Manager(server.Endpoint);
        var root = (ConfigurationRoot)
            new ConfigurationBuilder().AddConcord(options => _test.Configure(options, server.Endpoint)).Build();

        root.Dispose();
        root.Dispose();

        Assert.Contains(TestHost.FollowerOf(staying), Concord.Extensions.Following.FollowerPool.All);
    }

    private sealed class Rule
    {
        public string Name { get; set; } = "";

        public int Port { get; set; }

        public int Weight { get; set; } = 80;
    }

    private sealed class Never : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            throw new InvalidOperationException("Nobody leads without servers.");
    }
}
