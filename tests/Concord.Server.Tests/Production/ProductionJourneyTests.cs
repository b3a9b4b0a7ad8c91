using System.Net;
using System.Net.NetworkInformation;
using Concord.Configuration.Encryption;
using Concord.Server.Administration;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Production;

/// <summary>Members that run from the files of <c>concord init</c>, and what <c>concord doctor</c> gathers.</summary>
public sealed class ProductionJourneyTests : IAsyncDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly Dictionary<string, ConcordServer> _servers = [];
    private readonly string[] _addresses =
    [
        $"127.0.0.1:{ReservedPorts.NextPair()}",
        $"localhost:{ReservedPorts.NextPair()}",
        $"{(HasIPv6Loopback() ? "[::1]" : "127.0.0.1")}:{ReservedPorts.NextPair()}",
    ];

    private string Root => Path.Join(_folder.Path, "cluster");

    [Fact]
    public async Task A_cluster_goes_from_init_to_a_signed_in_publish_and_grows()
    {
        await FoundAsync(TimeProvider.System);
        await RunAsync(0, "config put orders/prod Db:Password=correct-horse --secret");
        await RunAsync(0, "flag on orders/prod checkout --draft");
        var refused = await RunAsync(null, "config publish orders/prod -m first");
        Assert.Contains("requires a rollout", refused, StringComparison.Ordinal);
        await RunAsync(0, "rollout start orders/prod -m first --wait");
        await RunAsync(0, "flag off orders/prod checkout");
        Assert.Contains(
            "correct-horse",
            await RunAsync(0, "config get orders/prod --reveal"),
            StringComparison.Ordinal
        );
        await DoctorAsync(0, "3 of 3 voters are healthy");

        // The session does not go to the new member, whose address the context lacks.
        await RunAsync(0, $"init {Root} --add 127.0.0.1:{ReservedPorts.NextPair()}");
        await StartAsync("n4");
        await DoctorAsync(0, "4 of 4 voters are healthy");

        await StopAsync("n4");
        await DoctorAsync(1, "n4 is unreachable", "Not checked on n4");
    }

    [Fact]
    public async Task Doctor_finds_what_goes_wrong_later_and_its_remedies_work()
    {
        await FoundAsync(new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(-800)));
        await RunAsync(0, "role add ci");
        await RunAsync(0, "token create ci --role ci --expires 1h");
        await RunAsync(0, "config put orders/prod-eu Db:Password=correct-horse --secret");
        await RunAsync(0, "config publish orders/prod-eu -m first");
        await File.WriteAllTextAsync(Path.Join(_folder.Path, "n3/master.key"), LocalMasterKey.Generate());
        await DoctorAsync(
            1,
            "peer certificate of n2 expires in 24 days",
            "token ci expires",
            "policy set '*/prod-eu'",
            "n3 cannot use secrets"
        );

        await RunAsync(0, "token revoke ci");
        await RunAsync(0, "policy set */prod-eu --strategy canary --allow-flag-off");
        File.Copy(Path.Join(Root, "admin/master.key"), Path.Join(_folder.Path, "n3/master.key"), overwrite: true);
        await RunAsync(0, $"init {Root} --renew");
        var renewed = Directory.GetDirectories(Root, "renewed-*").Single();
        foreach (var file in Directory.GetFiles(renewed, "member.*", SearchOption.AllDirectories))
        {
            File.Copy(file, Path.Join(_folder.Path, Path.GetRelativePath(renewed, file)), overwrite: true);
        }

        await DoctorAsync(0, "expires in 824 days");

        await RunAsync(0, "user add ann:secret");
        await RunAsync(0, "login --user ann:secret");
        await DoctorAsync(1, "Sign in as a user with the role root");
    }

    [Fact]
    public async Task A_server_without_settings_is_not_fit_and_a_stopped_one_is_not_checked()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var cli = new CliStart { Endpoint = cluster.ClientUrl(0), Time = TimeProvider.System };
        var run = await cli.RunAsync("doctor");

        Assert.Equal(1, run.ExitCode);
        Assert.All(["quorum", "tls", "access", "master-key", "backups", "production"], check =>
            Assert.Matches($"problem +{check} ", run.Out)
        );

        await cluster.StopAsync(0);
        run = await cli.RunAsync("doctor", "--timeout", "500ms", "-o", "json");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("\"healthy\": false", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("\"ok\"", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_reports_a_port_that_serves_other_hosts_without_users()
    {
        await using var server = await ConcordServer.StartAsync(
            new() { ListenClientUrls = [new("http://127.0.0.1:0")] }
        );
        var open = server.Options with { ListenClientUrls = [new("https://192.0.2.1:1")], AllowsAnonymous = true };

        var facts = ActivatorUtilities.CreateInstance<OwnFacts>(server.Services, open).Read();

        Assert.Contains("access control is off", Assert.Single(facts.Exposures), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_servers.Keys.ToList().Select(StopAsync));
        _folder.Dispose();
    }

    private static bool HasIPv6Loopback() =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(static one => one.GetIPProperties().UnicastAddresses)
            .Any(static one => one.Address.Equals(IPAddress.IPv6Loopback));

    private async Task FoundAsync(TimeProvider timeOfInit)
    {
        var members = string.Join(',', _addresses);
        await new CliStart { Endpoint = "", Time = timeOfInit }.RunAsync("init", Root, "--members", members);
        await StartAsync("n1", "n2", "n3");
        var password = (await File.ReadAllTextAsync(Path.Join(Root, "admin/root-password"))).Trim();
        var login = $"login --endpoints {members} --cacert {Root}/admin/ca.crt --user root:{password}";
        await Wait.UntilAsync(
            () => _servers.Values.All(static one => one.Replica.View.Auth.IsEnabled),
            "all have joined"
        );
        await RunAsync(0, login);
    }

    /// <summary>Each folder moves first, as if to its host.</summary>
    private async Task StartAsync(params string[] names)
    {
        var starting = names.Select(name =>
        {
            Directory.Move(Path.Join(Root, name), Path.Join(_folder.Path, name));
            var flags = new Dictionary<string, string>
            {
                ["config-file"] = Path.Join(_folder.Path, name, "concord.yaml"),
            };
            var (options, problems) = ServerOptionsReader.Read(flags, static _ => null);
            Assert.Empty(problems);

            // A start blocks its thread until the others run.
            return Task
                .Factory.StartNew(
                    () => ConcordServer.StartAsync(options with { LogLevel = LogLevel.Error, BcryptCost = 4 }),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
                .Unwrap();
        });
        foreach (var server in await Task.WhenAll(starting))
        {
            _servers.Add(server.Options.Name, server);
        }
    }

    private async Task StopAsync(string name)
    {
        _servers.Remove(name, out var server);
        await server!.DisposeAsync();
    }

    /// <summary>Backups, votes and new certificates take a moment.</summary>
    private Task DoctorAsync(int exitCode, params string[] shows) =>
        Wait.UntilAsync(
            async () =>
            {
                var run = await Cli().RunAsync("doctor");
                TestContext.Current.TestOutputHelper!.WriteLine(run.Out + run.Error);
                return run.ExitCode == exitCode && shows.All(text => run.Out.Contains(text, StringComparison.Ordinal));
            },
            shows[0]
        );

    /// <param name="exitCode">Null for any failure.</param>
    private async Task<string> RunAsync(int? exitCode, string words)
    {
        var run = await Cli().RunAsync(words.Split(' '));
        Assert.True(exitCode is null ? run.ExitCode != 0 : run.ExitCode == exitCode, $"{words}: {run}");
        return run.Out + run.Error;
    }

    private CliStart Cli() =>
        new()
        {
            Endpoint = "",
            Time = TimeProvider.System,
            Variables = new Dictionary<string, string> { ["XDG_CONFIG_HOME"] = _folder.Path },
        };
}
