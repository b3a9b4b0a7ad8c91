using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;

namespace Concord.Tests.Regions;

[SystemTest]
public sealed class RegionCommandTests : IAsyncLifetime
{
    private RegionWorld _world = null!;

    public async ValueTask InitializeAsync() => _world = await RegionWorld.StartAsync(2);

    public ValueTask DisposeAsync() => _world.DisposeAsync();

    [Fact]
    public async Task A_rollback_warns_only_if_the_regions_will_differ()
    {
        await PublishAsync("1", "");
        await PublishAsync("2", "");
        Assert.Empty((await RunAsync(0, "config rollback orders/prod --dry-run")).Error);
        await PublishAsync("3");
        await PublishAsync("hotfix", "");
        Assert.Empty((await RunAsync(0, "config rollback orders/prod -m m")).Error);
        Assert.Contains(
            "will differ",
            (await RunAsync(0, "config rollback orders/prod --to 4 --dry-run")).Error,
            StringComparison.Ordinal
        );
        await ShowsAsync(1, "config get orders/prod", "v3");

        var warning = (await RunAsync(0, "config rollback orders/prod --to 1 -m m")).Error;
        await RunAsync(0, "config rollback orders/prod --all-regions -m m", exitCode: 3);
        await RunAsync(0, warning.Split("concord ")[1].Trim());

        await ShowsAsync(1, "config get orders/prod", "v1");
    }

    [Fact]
    public async Task A_rollback_of_all_regions_can_be_repeated_after_an_outage()
    {
        await PublishAsync("1");
        await PublishAsync("2");
        await PublishAsync("3");
        await ShowsAsync(1, "config get orders/prod", "v3");
        await RunAsync(0, "config rollback --to 1 --all-regions -m m", exitCode: 2);
        Assert.Empty((await RunAsync(0, "config rollback orders/prod --all-regions -m m")).Error);
        await ShowsAsync(1, "config get orders/prod", "v2");

        await _world.StopAsync(1);
        await RunAsync(0, "config rollback orders/prod --to 3 --all-regions --dry-run");
        var failed = await RunAsync(0, "config rollback orders/prod --to 3 --all-regions -m m", exitCode: 5);
        Assert.Contains("with --to 3", failed.Error, StringComparison.Ordinal);
        await ShowsAsync(0, "status", "The region region1 is failing");
        await _world.RestartAsync(1);
        await ShowsAsync(0, "status -o json", "\"warnings\": []");
        await RunAsync(0, "config rollback orders/prod --to 3 --all-regions -m m");

        await ShowsAsync(1, "config get orders/prod", "v3");
    }

    [Fact]
    public async Task A_refused_release_shows_until_a_later_one_is_published()
    {
        using var folder = new TemporaryDirectory();
        var schema = folder.Write("schema.json", """{"properties": {"limit": {"enum": ["v2"]}}}""");
        await RunAsync(1, $"schema put orders --file {schema}");

        await PublishAsync("1", exitCode: 1);
        await ShowsAsync(1, "status", "The shared release orders/prod is failing");
        await PublishAsync("2");
        await ShowsAsync(1, "status -o json", "\"warnings\": []");
    }

    [Theory]
    [InlineData("--approvals 1", "needs 1 approval, and this one has 0. Have it approved in the first region")]
    [InlineData("--freeze 2000-01-01..2999-01-01", "It is published when the freeze ends.")]
    public async Task A_policy_of_another_region_fails_the_command_until_it_is_lifted(string rule, string reason)
    {
        await PublishAsync("1");
        await RunAsync(1, $"policy set orders/prod {rule}");

        var refused = await PublishAsync("2", exitCode: 1);

        Assert.Matches($"Region region1 has refused orders/prod.*{reason}", refused.Error);
        Assert.Contains("v1", (await RunAsync(1, "config get orders/prod")).Out, StringComparison.Ordinal);
        await RunAsync(1, "policy delete orders/prod");
        await RunAsync(0, "config publish orders/prod -m m --all-regions");
        Assert.Contains("v2", (await RunAsync(1, "config get orders/prod")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_release_that_a_service_has_rejected_is_not_published_once_the_service_is_away()
    {
        await PublishAsync("1");
        await using (
            var web = new AskedPoller("orders/prod", "web", _world.Region(1).Urls[0])
            {
                Validate = static settings => settings["limit"]!.ToString() == "v2" ? "Not that one." : null,
            }
        )
        {
            await web.StartAsync();
            Assert.Matches("region1 has refused .* web: Not that one", (await PublishAsync("2", exitCode: 1)).Error);
        }

        await _world.StopAsync(1);
        await _world.RestartAsync(1);
        await RunAsync(0, "config put stock/prod limit=v1");
        await RunAsync(0, "config publish stock/prod -m m --all-regions");

        Assert.Contains("v1", (await RunAsync(1, "config get orders/prod")).Out, StringComparison.Ordinal);
        await RunAsync(0, "config publish orders/prod -m m --all-regions");
        Assert.Contains("v2", (await RunAsync(1, "config get orders/prod")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_region_rolls_the_release_out_if_its_policy_requires_that()
    {
        await PublishAsync("1");
        await RunAsync(1, "policy set orders/prod --strategy canary");
        await using var fleet = new SampleFleet("orders", _ => TestClients.Options(new Uri(_world.Region(1).Urls[0])));
        await fleet.AddAsync(1);

        Assert.Matches("Region region1 is rolling orders/prod out.*number 2", (await PublishAsync("2")).Out);
        Assert.Contains("v1", (await RunAsync(1, "config get orders/prod")).Out, StringComparison.Ordinal);

        // The rollback changes no published document there, but must end the rollout.
        await RunAsync(0, "config rollback orders/prod --all-regions -m m");
        await ShowsAsync(1, "rollout status 2", "A later release for all regions has replaced it");

        var aborted = PublishAsync("3", " --all-regions --wait", exitCode: 1);
        await ShowsAsync(1, "rollout status orders/prod", "is running");
        await RunAsync(1, "rollout abort orders/prod");
        Assert.Matches("has refused .* Its rollout 4 is aborted", (await aborted).Error);
        await ShowsAsync(1, "status", "The shared release orders/prod is failing");

        var completed = PublishAsync("4", " --all-regions --wait");
        await ShowsAsync(1, "rollout status orders/prod", "is running");
        await RunAsync(1, "rollout promote orders/prod --full");
        await completed;
        Assert.Contains("v4", (await RunAsync(1, "config get orders/prod")).Out, StringComparison.Ordinal);
        await ShowsAsync(1, "status -o json", "\"warnings\": []");
    }

    [Fact]
    public async Task A_region_that_waits_for_its_own_rollout_has_not_refused()
    {
        await PublishAsync("1");
        await RunAsync(1, "config put orders/prod limit=local");
        await RunAsync(1, "rollout start orders/prod -m m");

        var published = PublishAsync("2");
        await ShowsAsync(1, "status", "The shared release orders/prod is failing");
        await RunAsync(1, "rollout abort orders/prod");

        Assert.Contains("All regions have published", (await published).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shared_release_does_not_undo_the_kill_switch_of_one_region()
    {
        await RunAsync(0, "flag on orders/prod pay");
        await PublishAsync("1");
        await RunAsync(1, "flag off orders/prod pay");

        Assert.Contains(
            "would switch on the flag 'pay'",
            (await PublishAsync("2", exitCode: 1)).Error,
            StringComparison.Ordinal
        );

        await RunAsync(0, "flag off orders/prod pay");
        await PublishAsync("3");
        await RunAsync(0, "flag on orders/prod pay");
        await PublishAsync("4");
        Assert.Equal("true", (await RunAsync(1, "config get orders/prod/flags pay:enabled -o value")).Out.Trim());
    }

    [Fact]
    public async Task A_kill_switch_for_all_regions_needs_no_rollout_where_a_policy_allows_that()
    {
        await RunAsync(0, "flag on orders/prod pay");
        await PublishAsync("1");
        await RunAsync(1, "policy set orders/prod --strategy canary --allow-flag-off");

        await RunAsync(0, "flag off orders/prod pay");
        await RunAsync(0, "config publish orders/prod -m m --all-regions");

        Assert.Equal("false", (await RunAsync(1, "config get orders/prod/flags pay:enabled -o value")).Out.Trim());
    }

    [Fact]
    public async Task A_region_that_does_not_answer_is_no_success_and_catches_up()
    {
        await using var world = await RegionWorld.StartAsync(3);
        var cli = new CliStart { Endpoint = world.Region(0).Urls[0], Time = TimeProvider.System };
        await cli.RunAsync("config put orders/prod limit=1".Split(' '));
        await world.StopAsync(2);

        var run = await cli.RunAsync("config publish orders/prod -m m --all-regions".Split(' '));

        Assert.Equal(5, run.ExitCode);
        Assert.Contains("Region region2 has not published orders/prod yet", run.Error, StringComparison.Ordinal);
        await world.RestartAsync(2);
        await Wait.UntilAsync(
            async () => (await world[2].Configs.ListReleasesAsync()).Releases.Count == 1,
            "the region has the release"
        );
    }

    [Fact]
    public async Task A_region_that_has_left_goes_on_alone_and_brings_its_values_into_a_new_group()
    {
        await RunAsync(1, "global set switch together");
        await _world.ReplaceAsync(1);
        await RunAsync(0, "region leave");

        Assert.Equal("together\n", (await RunAsync(0, "global get switch")).Out);
        await RunAsync(0, "global set switch alone --expect 1");
        await _world.StopAsync(0);
        await _world.RestartAsync(0);
        await RunAsync(0, "global set switch twice --expect 1", exitCode: 3);

        await _world.AddAsync(0, 1);
        Assert.Equal("alone\n", (await RunAsync(1, "global get switch")).Out);

        // The other region goes on deciding, so one that is merely removed must not.
        await RunAsync(1, "region remove region0");
        await ShowsAsync(0, "global set switch removed", "concord region leave");
    }

    private async Task<CliRun> PublishAsync(string version, string option = " --all-regions", int exitCode = 0)
    {
        await RunAsync(0, $"config put orders/prod limit=v{version}");
        return await RunAsync(0, $"config publish orders/prod -m m{option}", exitCode);
    }

    private Task ShowsAsync(int region, string line, string text) =>
        Wait.UntilAsync(
            async () => $"{await RunAsync(region, line, exitCode: null)}".Contains(text, StringComparison.Ordinal),
            $"'{line}' shows {text}"
        );

    private async Task<CliRun> RunAsync(int region, string line, int? exitCode = 0)
    {
        var cli = new CliStart { Endpoint = _world.Region(region).Urls[0], Time = TimeProvider.System };
        var run = await cli.RunAsync(line.Split(' '));
        Assert.True(exitCode is null || run.ExitCode == exitCode, $"{line}: {run}");
        return run;
    }
}
