using System.Net;
using Concord.Configuration.Encryption;
using Concord.Regions.Rollouts;
using Concord.Store;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Regions;

/// <summary>A rollout without instances stays at its first step, so the tests decide when a region completes.</summary>
[SystemTest]
public sealed class RegionalRolloutTests : IAsyncLifetime
{
    private const string Two = "--regions region0,region1";
    private const string Three = Two + ",region2";
    private RegionWorld _world = null!;
    private List<string> _urls = [];

    public async ValueTask InitializeAsync()
    {
        _world = await RegionWorld.StartAsync(3, configure: static (_, options) =>
            options with
            {
                CheckPrivateTargets = [new(IPAddress.Loopback, 32)],
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );
        _urls = [.. Enumerable.Range(0, 3).Select(region => _world.Region(region).Urls[0])];
    }

    public ValueTask DisposeAsync() => _world.DisposeAsync();

    [Fact]
    public async Task Each_named_region_rolls_out_the_change_and_keeps_its_own_values()
    {
        await DraftAsync("shop");
        await OkAsync(0, "config put shop/prod token=first --secret", "config publish shop/prod --key token -m m");
        await OkAsync(
            1,
            "config put shop/prod token=second --secret",
            "config put shop/prod own=kept",
            "config publish shop/prod -m m"
        );
        await using var first = await FleetAsync(0);
        await using var second = await FleetAsync(1);
        await RunAsync(0, "rollout start shop/prod -m m --regions region1,region0", 2, "Name this region first");
        await RunAsync(0, "rollout start shop/prod -m m --regions region0,mars", 2, "no region 'mars'");
        await RunAsync(0, "rollout start shop/prod -m m --regions region0,region0", 2, "repeated");
        await ShowsAsync(0, $"rollout start shop/prod -m m {Two} --dry-run", "keep their settings: region2");

        await RunAsync(
            0,
            $"rollout start shop/prod -m m {Two} --steps 100 --bake 1s --wait -o json",
            0,
            "\"hasEnded\": true"
        );

        await second.UntilAsync(1, "new");
        await RunAsync(1, "config get shop/prod own", 0, "kept");
        await RunAsync(1, "config get shop/prod token --reveal", 0, "second");
        await ModesAsync("shop", "new", "new", "old");
        await RunAsync(1, "rollout abort shop/prod", 3, "completed already");
        await OkAsync(0, "config put shop/prod token=third --secret");
        await RunAsync(0, $"rollout start shop/prod -m m {Two}", 2, "secrets stay in their region");
        await Wait.UntilAsync(
            () =>
                Enumerable
                    .Range(0, 3)
                    .All(region =>
                        _world.Services(region).GetRequiredService<IStore>().View.Ids(RegionalRecords.Changes) is []
                    ),
            "no work is left"
        );
    }

    [Fact]
    public async Task An_abort_reaches_a_region_that_was_down_and_keeps_later_releases()
    {
        await DraftAsync("shop");
        await OkAsync(1, "config put shop/prod own=1", "rollout start shop/prod -m busy");
        await StartAsync("shop", Three);
        await ShowsAsync(0, "rollout status shop/prod", "region1: starting. Release 2 is being rolled out");
        await OkAsync(0, "config put shop/prod later=kept");
        await RunAsync(0, "config publish shop/prod -m m --all-regions", 3, "has not ended");
        await RunAsync(0, $"rollout start shop/prod -m m {Two}", 3, "has not ended");
        await RunAsync(0, "rollout pause shop/prod", 3, "only an abort");
        await OkAsync(0, "config publish shop/prod -m m");
        await OkAsync(1, "rollout abort 2");
        await ShowsAsync(1, "rollout promote 4 --full", "Rollout 4 is");
        await ShowsAsync(2, "rollout status shop/prod", "is running");
        await ModesAsync("shop", "new", "new", "old");

        await _world.StopAsync(2);
        await ShowsAsync(1, "rollout abort shop/prod -m slow", "Rollout 4 is");
        await ShowsAsync(0, "rollout status shop/prod", "region1 (rollout 4): reverted");
        await RunAsync(0, "rollout list", 0, "aborting");
        await _world.RestartAsync(2);

        await RunAsync(0, "rollout status shop/prod --wait", 1, "region2 (rollout 2): aborted");
        await ModesAsync("shop", "old", "old", "old");
        await RunAsync(0, "config get shop/prod later", 0, "kept");
    }

    [Fact]
    public async Task A_secret_is_audited_before_the_release_and_a_revert_asks_for_restarts()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var gate = builder.Build();
        gate.Run(static http => http.Response.WriteAsync("""{"pass": true}"""));
        await gate.StartAsync();
        await DraftAsync("shop");
        string[] secret = ["config put gate/prod key=t0ken --secret", "config publish gate/prod -m m"];
        await OkAsync(0, secret);
        await OkAsync(1, [.. secret, "config put shop/prod own=1", "rollout start shop/prod -m busy"]);

        var hook = $"--webhook {gate.Urls.Single()} --webhook-header A=gate/prod:key";
        await StartAsync("shop", $"{Two} --strategy restart {hook}");

        await ShowsAsync(1, "audit list -o json", "secret.send");
        await ShowsAsync(0, "rollout abort shop/prod", "Rollout 3 is");
        await ShowsAsync(0, "rollout status shop/prod", "Restart its instances");
    }

    [Fact]
    public async Task The_rules_of_each_region_hold()
    {
        using var folder = new TemporaryDirectory();
        var schema = folder.Write("schema.json", """{"properties": {"mode": {"enum": ["old"]}}}""");
        await Task.WhenAll(
            RefusesAsync("a", "needs 1 approval", "policy set a/prod --approvals 1"),
            RefusesAsync("b", "strategy linear", "policy set b/prod --approvals 0 --strategy linear"),
            RefusesAsync("c", "schema", $"schema put c --file {schema}"),
            RefusesAsync("d", "in 'mode'", "config put d/prod mode=older", "config publish d/prod -m m")
        );

        async Task RefusesAsync(string application, string reason, params string[] rule)
        {
            await DraftAsync(application);
            await OkAsync(1, rule);
            await StartAsync(application, Three);
            await RunAsync(0, $"rollout status {application}/prod --wait", 1, reason);
            await RunAsync(0, $"rollout status {application}/prod", 0, "region2: skipped");
            await ModesAsync(application, "old", "old", "old");
        }
    }

    [Fact]
    public async Task An_approval_travels_and_a_revert_that_needs_one_waits()
    {
        await DraftAsync("shop");
        await OkAsync(1, "policy set shop/prod --approvals 1");
        await OkAsync(
            0,
            "policy set shop/prod --approvals 1",
            "review request shop/prod -m m",
            "review approve 1 --author max"
        );
        await StartAsync("shop", Two);
        await OkAsync(0, "config put shop/prod later=1", "config publish shop/prod -m m --emergency urgent");
        await ShowsAsync(1, "rollout abort shop/prod", "is aborted");

        await ShowsAsync(0, "rollout status shop/prod", "The revert is refused");
        await OkAsync(0, "config revert 2 -m m --emergency urgent");
        await RunAsync(0, "rollout status shop/prod --wait", 1, "region0 (rollout 2): reverted");
    }

    [Fact]
    public async Task A_release_for_all_regions_or_a_removal_aborts_it()
    {
        await DraftAsync("shop");
        await StartAsync("shop", Two);
        await OkAsync(2, "config put shop/prod mode=new", "config publish shop/prod -m m --all-regions");
        await RunAsync(0, "rollout status shop/prod --wait", 1, "has replaced it");
        await ModesAsync("shop", "new");

        await DraftAsync("pay");
        await StartAsync("pay", Two);
        await ShowsAsync(1, "rollout status pay/prod", "is running");
        await OkAsync(0, "region remove region1");
        await RunAsync(0, "rollout status pay/prod --wait", 1, "unknown. It was removed");
        await ModesAsync("pay", "old");
        await ShowsAsync(1, "rollout status pay/prod -o json", "has left the group");
    }

    [Fact]
    public async Task A_new_leader_continues()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        _urls.Add(string.Join(',', Enumerable.Range(0, 3).Select(cluster.ClientUrl)));
        await ShowsAsync(0, $"region add big {_urls[3].Replace(',', ' ')} -o json", "\"big\"");
        await OkAsync(3, "config put shop/prod mode=new");
        await StartAsync("shop", "--regions big,region0,region1", region: 3);

        await cluster.StopAsync(await cluster.LeaderAsync());

        await ShowsAsync(0, "rollout promote 1 --full", "Rollout 1 is");
        await ShowsAsync(1, "rollout promote 1 --full", "Rollout 1 is");
        await RunAsync(3, "rollout status 1 --wait", 0, "Rollout 1 is completed");
        await ModesAsync("shop", "new", "new");
    }

    private async Task<SampleFleet> FleetAsync(int region)
    {
        var fleet = new SampleFleet("shop", _ => TestClients.Options(new Uri(_urls[region])));
        await fleet.AddAsync(1);
        return fleet;
    }

    private async Task DraftAsync(string application)
    {
        for (var region = 0; region < 3; region++)
        {
            await OkAsync(region, $"config put {application}/prod mode=old", $"config publish {application}/prod -m m");
        }

        await OkAsync(0, $"config put {application}/prod mode=new");
    }

    /// <summary>Completes the first region. It repeats the start, which waits only briefly for others.</summary>
    private async Task StartAsync(string application, string regions, int region = 0)
    {
        await ShowsAsync(region, $"rollout start {application}/prod -m m {regions}", "has started");
        await OkAsync(region, $"rollout promote {application}/prod --full");
    }

    private Task ModesAsync(string application, params string[] modes) =>
        Task.WhenAll(modes.Select((mode, region) => RunAsync(region, $"config get {application}/prod mode", 0, mode)));

    private async Task OkAsync(int region, params string[] lines)
    {
        foreach (var line in lines)
        {
            await RunAsync(region, line, 0, "");
        }
    }

    private Task ShowsAsync(int region, string line, string text) =>
        Wait.UntilAsync(async () => Has(await RunAsync(region, line), text), $"'{line}' shows {text}");

    private async Task RunAsync(int region, string line, int exitCode, string text)
    {
        var run = await RunAsync(region, line);
        Assert.True(run.ExitCode == exitCode && Has(run, text), $"{line}: {run}");
    }

    private Task<CliRun> RunAsync(int region, string line) =>
        new CliStart { Endpoint = _urls[region], Time = TimeProvider.System }.RunAsync(line.Split(' '));

    private static bool Has(CliRun run, string text) => (run.Out + run.Error).Contains(text, StringComparison.Ordinal);
}
