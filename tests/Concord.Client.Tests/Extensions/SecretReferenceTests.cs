using Concord.Client;
using Concord.Extensions;
using Concord.Extensions.References;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Secrets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Outcome = Concord.Protocol.V1.WatchConfigRequest.Types.Outcome;

namespace Concord.Tests.Extensions;

public sealed class SecretReferenceTests : IDisposable
{
    private readonly TestHost _test = new();
    private readonly TemporaryDirectory _secrets = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Password => $"ref{{file:{Path.Combine(_secrets.Path, "db")}}}";

    public void Dispose()
    {
        _test.Dispose();
        _secrets.Dispose();
    }

    [Fact]
    public async Task A_service_that_allows_no_source_gets_the_text()
    {
        _secrets.Write("db", "hunter2");
        await using var server = await FakeConfigServer.StartAsync(("Db:Password", Password));
        using var settings = _test.Manager(server.Endpoint);

        Assert.Equal(Password, settings["Db:Password"]);
    }

    [Fact]
    public async Task The_file_keeps_the_references_and_a_start_without_a_server_resolves_them()
    {
        var variable = $"ORDERS_{Guid.NewGuid():N}";
        Environment.SetEnvironmentVariable(variable, "ann");
        _secrets.Write("db", "hunter2$1\r\n");
        var server = await FakeConfigServer.StartAsync(("Db", $"User=ref{{env:{variable}}};Password={Password}"));
        await using (server)
        {
            using var first = _test.Manager(server.Endpoint, Allow);
            Assert.Equal("User=ann;Password=hunter2$1", first["Db"]);
        }

        var saved = await File.ReadAllTextAsync(_test.File!, Stop);
        Assert.Contains(variable, saved, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", saved, StringComparison.Ordinal);
        _secrets.Write("db", "rotated");
        using var second = _test.Manager(server.Endpoint, Allow);
        Assert.Equal("User=ann;Password=rotated", second["Db"]);
    }

    [Theory]
    [InlineData("ref{file:DIR/allowed/../allowed-not}")]
    [InlineData("ref{file:DIR/allowed-not}")]
    [InlineData("ref{env:ORDERS}")]
    [InlineData("ref{vault:secret/orders#password}")]
    public async Task Other_sources_are_refused(string reference)
    {
        _secrets.Write("allowed-not", "hunter2");
        await using var server = await FakeConfigServer.StartAsync(
            ("Url", reference.Replace("DIR", _secrets.Path, StringComparison.Ordinal))
        );

        var error = Assert.Throws<ConcordUnavailableException>(() =>
            _test.Manager(server.Endpoint, options => options.References.Files.Add($"{_secrets.Path}/allowed"))
        );

        Assert.Matches("Url: ref.* does not allow it", error.Message);
    }

    [Fact]
    public async Task A_refresh_is_validated_and_announced_and_no_reason_quotes_the_secret()
    {
        var file = _secrets.Write("db", "hunter2");
        await using var server = await FakeConfigServer.StartAsync(("Db:Password", Password));
        var builder = _test.Builder(server.Endpoint, Allow);
        builder
            .Services.AddOptions<Db>()
            .BindConfiguration("Db")
            .PostConfigure(db =>
            {
                if (db.Password.Length > 10)
                {
                    throw new FormatException($"Password {db.Password[..8].ToUpperInvariant()}… is too long.");
                }
            });
        using var host = builder.Build();
        await host.StartAsync(Stop);
        var (follower, status) = (
            TestHost.FollowerOf(builder.Configuration),
            host.Services.GetRequiredService<ConcordStatus>()
        );
        var announced = new List<string>();
        using var listener = host
            .Services.GetRequiredService<IOptionsMonitor<Db>>()
            .OnChange(db => announced.Add(db.Password));

        _secrets.Write("db", "hunter2-too-long");
        await follower.RefreshReferencesAsync();
        AssertWithheld(Assert.Single(status.Views[0].ReferenceFaults), "Db:Password");

        File.Delete(file);
        await follower.RefreshReferencesAsync();
        Assert.False(status.Views[0].IsHealthy);
        server.Publish(("Db:Password", Password), ("Other", "1"));
        await server.NextAsync(request => request.Report is { Release: 2, Outcome: Outcome.Applied });
        Assert.Equal("hunter2", builder.Configuration["Db:Password"]);

        _secrets.Write("db", "hunter3");
        await follower.RefreshReferencesAsync();
        await follower.RefreshReferencesAsync();
        Assert.Equal(["hunter3"], announced);
        Assert.True(status.Views[0].IsHealthy);

        server.Publish(("Db:Password", Password), ("Db:Port", Password));
        AssertWithheld((await server.NextAsync(request => request.Report?.Release == 3)).Report.Reason, "Db:Port");
        AssertWithheld(
            WithheldMessages.OfListener(new FormatException("hunter3"), follower).ToString(),
            "FormatException"
        );

        static void AssertWithheld(string reason, string named)
        {
            Assert.Contains(named, reason, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter", reason, StringComparison.OrdinalIgnoreCase);
        }
    }

    [Fact]
    public async Task A_rejected_release_is_applied_when_its_secret_appears()
    {
        await using var server = await FakeConfigServer.StartAsync(("Db:Password", "plain"));
        using var settings = _test.Manager(server.Endpoint, options =>
        {
            Allow(options);
            options.References.RefreshInterval = TimeSpan.FromMilliseconds(20);
        });

        server.Publish(("Db:Password", Password));
        await server.NextAsync(request => request.Report is { Release: 2, Outcome: Outcome.Rejected });
        Assert.Equal("plain", settings["Db:Password"]);

        _secrets.Write("db", "hunter2");
        await server.NextAsync(request => request.Report is { Release: 2, Outcome: Outcome.Applied });
        Assert.Equal("hunter2", settings["Db:Password"]);
    }

    [Fact]
    [SystemTest]
    public async Task Secrets_of_a_real_Vault_are_read_rotated_and_kept_while_it_is_sealed()
    {
        await using var vault = await RealVault.StartAsync();
        await vault.PostAsync("sys/mounts/teams/shop", """{"type": "kv-v2"}""");
        await vault.PostAsync("teams/shop/data/db", """{"data": {"port": 5432}}""");
        await vault.PostAsync("secret/data/orders/db", """{"data": {"password": "hunter2"}}""");
        await vault.PostAsync("secret/data/orders-old", """{"data": {"password": "other"}}""");
        await using var server = await FakeConfigServer.StartAsync(
            ("Db", "ref{vault:secret/orders/db#password}:ref{vault:teams/shop//db#port}")
        );
        var token = RealVault.Token;
        using var settings = _test.Manager(server.Endpoint, options =>
        {
            options.References.VaultAddress = vault.Address;
            options.References.VaultToken = _ => Task.FromResult(token);
            options.References.VaultPaths.Add("secret/orders");
            options.References.VaultPaths.Add("teams/shop");
        });
        var follower = TestHost.FollowerOf(settings);
        Assert.Equal("hunter2:5432", settings["Db"]);

        await AssertRejectedAsync("secret/orders-old#password", "does not allow it");
        await AssertRejectedAsync("secret/orders/../orders-old#password", "without '.' or '..'");
        await AssertRejectedAsync("secret/orders/%2e%2e/orders-old#password", "no such secret");
        await AssertRejectedAsync("secret/orders/db#user", "no such field");
        await AssertRejectedAsync("secret/orders/db", "Name a field");

        await vault.PostAsync("secret/data/orders/db", """{"data": {"password": "hunter3"}}""");
        await follower.RefreshReferencesAsync();
        token = "expired";
        await follower.RefreshReferencesAsync();
        Assert.Contains("denies access", follower.ReferenceFaults[0], StringComparison.Ordinal);
        await vault.PostAsync("sys/seal", "{}");
        await follower.RefreshReferencesAsync();
        Assert.Contains("503", follower.ReferenceFaults[0], StringComparison.Ordinal);
        Assert.Equal("hunter3:5432", settings["Db"]);

        async Task AssertRejectedAsync(string address, string reason)
        {
            var release = server.Publish(("Db", $"ref{{vault:{address}}}"));
            var request = await server.NextAsync(request => request.Report?.Release == release);
            Assert.Contains(reason, request.Report.Reason, StringComparison.Ordinal);
        }
    }

    private void Allow(ConcordConfigurationOptions options)
    {
        options.References.Files.Add(_secrets.Path);
        options.References.Variables.Add("ORDERS_*");
    }

    private sealed class Db
    {
        public string Password { get; set; } = "";

        public int Port { get; set; }
    }
}
