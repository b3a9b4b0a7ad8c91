using Concord.Extensions;
using Concord.Extensions.Following;
using Microsoft.Extensions.Configuration;

namespace Concord.Tests.Extensions;

public sealed class SettingsResolverTests
{
    [Theory]
    [InlineData("Orders", "orders")]
    [InlineData("Shop.Orders.Api", "shop-orders-api")]
    [InlineData("_Orders!", "orders")]
    [InlineData("orders_v2", "orders_v2")]
    public void The_application_is_the_hosts_name_in_the_servers_form(string host, string expected) =>
        Assert.Equal(expected, ServerNames.Application(host));

    [Theory]
    [InlineData("Development", "dev")]
    [InlineData("production", "prod")]
    [InlineData("Staging", "staging")]
    [InlineData("QA.2", "qa-2")]
    public void The_environment_is_the_hosts_by_its_usual_short_name(string host, string expected) =>
        Assert.Equal(expected, ServerNames.Environment(host));

    [Fact]
    public void Without_any_word_the_host_decides()
    {
        var settings = SettingsResolver.Resolve(new(), Configuration(), "Shop.Orders", "Development");

        Assert.Equal("shop-orders/dev", settings.View.ToString());
        Assert.False(settings.Optional);
        Assert.Equal(TimeSpan.FromSeconds(10), settings.StartupBudget);
        Assert.NotNull(settings.CacheDirectory);
    }

    [Fact]
    public void The_longest_startup_budget_is_shortened_to_what_a_thread_can_wait()
    {
        var settings = SettingsResolver.Resolve(new() { StartupBudget = TimeSpan.MaxValue }, Configuration(), "a", "b");

        Assert.Equal(TimeSpan.FromDays(24), settings.StartupBudget);
    }

    [Fact]
    public void Credentials_come_with_the_connection_string_or_the_section()
    {
        var connected = SettingsResolver.Resolve(
            new(),
            Configuration(("ConnectionStrings:concord", "http://a:1,http://b:2;User=orders;Password=s3 cret,=")),
            "a",
            "b"
        );
        Assert.Equal(["http://a:1/", "http://b:2/"], connected.Endpoints.Select(endpoint => endpoint.ToString()));
        Assert.Equal(("orders", "s3 cret,="), (connected.Credentials!.User, connected.Credentials.Password));

        var section = SettingsResolver.Resolve(
            new(),
            Configuration(("Concord:User", "orders"), ("Concord:Password", "x")),
            "a",
            "b"
        );
        Assert.Equal("orders", section.Credentials!.User);
        var code = SettingsResolver.Resolve(
            new() { Credentials = new("own", "y") },
            Configuration(("Concord:User", "orders:x")),
            "a",
            "b"
        );
        Assert.Equal("own", code.Credentials!.User);
        var error = Assert.Throws<ArgumentException>(() =>
            SettingsResolver.Resolve(new(), Configuration(("Concord:User", "orders")), "a", "b")
        );
        Assert.Contains("has no password", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_section_fills_what_code_left_open()
    {
        var configuration = Configuration(
            ("Concord:Endpoints:0", "http://a:1"),
            ("Concord:Endpoints:1", "http://b:2"),
            ("Concord:Application", "billing"),
            ("Concord:Environment", "qa"),
            ("Concord:Names:0", "application"),
            ("Concord:Names:1", "secrets"),
            ("Concord:Labels:zone", "eu"),
            ("Concord:Labels:tier", "gold"),
            ("Concord:Optional", "true"),
            ("Concord:StartupBudget", "00:00:03"),
            ("Concord:Release", "12"),
            ("Concord:TrimKeyPrefix", "app"),
            ("Concord:KeyPrefix", "Remote"),
            ("Concord:Cache:Enabled", "false")
        );
        var options = new ConcordConfigurationOptions { Environment = "prod" };
        options.Labels["zone"] = "us";

        var settings = SettingsResolver.Resolve(options, configuration, "Shop.Orders", "Development");

        Assert.Equal("http://a:1, http://b:2", settings.EndpointNames);
        Assert.Equal(("billing", "prod"), (settings.View.Application, settings.View.Environment));
        Assert.Equal(["application", "secrets"], settings.View.Names);
        Assert.Equal(12, settings.View.Release);
        Assert.Equal(("us", "gold"), (settings.View.Labels["zone"], settings.View.Labels["tier"]));
        Assert.Equal(
            (true, TimeSpan.FromSeconds(3), (string?)null),
            (settings.Optional, settings.StartupBudget, settings.CacheDirectory)
        );
        Assert.Equal(new KeyMapping("app", "Remote"), settings.Mapping);
    }

    /// <summary>As an environment variable is written: <c>Concord__Names=application,secrets</c>.</summary>
    [Fact]
    public void A_list_may_be_one_text_with_commas()
    {
        var settings = SettingsResolver.Resolve(
            new(),
            Configuration(("Concord:Names", "application, secrets"), ("Concord:Sections", "Pricing,Logging:LogLevel")),
            "orders",
            "prod"
        );

        Assert.Equal(["application", "secrets"], settings.View.Names);
        Assert.Equal("Pricing\nLogging:LogLevel", settings.Mapping.Sections);
    }

    [Theory]
    [InlineData("3", 3_000)]
    [InlineData("3s", 3_000)]
    [InlineData("1.5s", 1_500)]
    [InlineData("250ms", 250)]
    [InlineData("2m", 120_000)]
    [InlineData("1h", 3_600_000)]
    [InlineData("00:00:03", 3_000)]
    [InlineData("1.00:00:00", 86_400_000)]
    public void A_time_is_written_as_in_dotnet_or_as_on_the_command_line(string text, int milliseconds) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(milliseconds),
            SettingsResolver.Resolve(new(), Configuration(("Concord:StartupBudget", text)), "a", "b").StartupBudget
        );

    [Fact]
    public void Certificates_come_from_the_section_and_make_endpoints_without_a_scheme_https()
    {
        var configuration = Configuration(
            ("Concord:Endpoints:0", "db1"),
            ("Concord:Tls:CaFile", "/ca"),
            ("Concord:Tls:CertificateFile", "/crt"),
            ("Concord:Tls:KeyFile", "/key"),
            ("Concord:Tls:SkipVerification", "false")
        );
        var options = new ConcordConfigurationOptions { Tls = new() { CaFile = "/other" } };

        var settings = SettingsResolver.Resolve(options, configuration, "a", "b");

        Assert.Equal(
            new()
            {
                CaFile = "/other",
                CertificateFile = "/crt",
                KeyFile = "/key",
            },
            settings.Tls
        );
        Assert.Equal("https://db1:2379", settings.EndpointNames);
    }

    [Fact]
    public void The_connection_string_goes_before_the_section_and_code_before_both()
    {
        var configuration = Configuration(
            ("ConnectionStrings:concord", "http://c:3"),
            ("Concord:Endpoints", "http://a:1,http://b:2")
        );
        var options = new ConcordConfigurationOptions();
        Assert.Equal("http://c:3", SettingsResolver.Resolve(options, configuration, "a", "b").EndpointNames);

        options.Endpoints.Add("d:4");
        Assert.Equal("http://d:4", SettingsResolver.Resolve(options, configuration, "a", "b").EndpointNames);
    }

    [Fact]
    public void Names_are_the_same_in_upper_and_lower_case() =>
        Assert.Equal(
            "orders/production/limits",
            SettingsResolver
                .Resolve(
                    new() { Application = "Orders" },
                    Configuration(("Concord:Environment", "Production"), ("Concord:Names", "Limits")),
                    "a",
                    "b"
                )
                .View.ToString()
        );

    [Fact]
    public void An_invalid_time_is_refused() =>
        Assert.Contains(
            "Concord:StartupBudget is 'soon': write a time such as 00:00:10 or 10s.",
            Assert
                .Throws<ArgumentException>(() =>
                    SettingsResolver.Resolve(new(), Configuration(("Concord:StartupBudget", "soon")), "a", "b")
                )
                .Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Everything_wrong_is_named_at_once_with_what_to_do()
    {
        var options = new ConcordConfigurationOptions { Application = "My App", StartupBudget = TimeSpan.Zero };
        options.Endpoints.Add("ftp://x");
        options.Names.Add("a/b");

        var error = Assert.Throws<ArgumentException>(() =>
            SettingsResolver.Resolve(options, Configuration(("Concord:Optional", "maybe")), "a", "b")
        );

        Assert.All(
            [
                "Application 'My App'",
                "StartupBudget",
                "ftp://x",
                "Names 'a/b'",
                "Concord:Optional is 'maybe'",
                "letters a-z",
            ],
            part => Assert.Contains(part, error.Message, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_host_name_with_nothing_usable_in_it_asks_for_an_explicit_one()
    {
        var error = Assert.Throws<ArgumentException>(() =>
            SettingsResolver.Resolve(new(), Configuration(), "***", "b")
        );

        Assert.Contains("Application ''", error.Message, StringComparison.Ordinal);
    }

    private static IConfigurationRoot Configuration(params (string Key, string Value)[] values) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(values.ToDictionary(pair => pair.Key, pair => (string?)pair.Value))
            .Build();
}
