using Concord.Client.Cache;
using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Store;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Rollouts;

public sealed class RolloutClusterTests
{
    [Theory]
    [InlineData("invalid", "mode must not be invalid")]
    [InlineData("unhealthy", "the database refuses")]
    public async Task A_bad_value_reaches_one_instance_at_a_follower_and_is_taken_back(string mode, string reason)
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 3);
        var follower = (await cluster.Servers.LeaderAsync() + 1) % 3;

        await cluster.RollAsync(mode, 1, reason, $"--steps instance:shop-{follower} --wait");

        var canary = Assert.Single(cluster.Fleet.Instances, one => one.Received.Contains(mode));
        await Wait.UntilAsync(() => canary.Received.SequenceEqual(["old", mode, "old"]), "the canary is back");
        await cluster.RunAsync(0, $"{mode} (aborted)", "config history shop/prod");
        await cluster.RunAsync(0, "release 2, which was aborted", "config rollback shop/prod --to 2 --dry-run");
        await cluster.RunAsync(3, "aborted already", "rollout resume 2");
    }

    [Fact]
    public async Task An_abort_by_environment_names_the_rollout_of_an_import_that_goes_on()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        await cluster.RunAsync(0, "", "config put shared/prod port=1");
        await cluster.RunAsync(0, "", "config publish shared/prod -m port");
        using var files = new TemporaryDirectory();
        await cluster.RunAsync(0, "", "config put shop/prod/imports --file", files.Write("imports.yaml", "- shared"));
        await cluster.RunAsync(0, "", "config publish shop/prod -m import");
        await cluster.RollAsync("new", 0, "", "--steps 100");
        await cluster.RunAsync(0, "Rollout 4 is aborted", "rollout abort shop/prod");
        await cluster.RunAsync(0, "", "config put shared/prod port=2");
        await cluster.RunAsync(0, "", "rollout start shared/prod -m port");

        await cluster.RunAsync(0, "Rollout 6 is", "rollout status shop/prod");
        await cluster.RunAsync(3, "The newest rollout that reaches shop/prod is 6", "rollout abort shop/prod");
        await cluster.RunAsync(0, "Drafted again", "rollout redraft 4");
        await cluster.RunAsync(0, "", "rollout abort shared/prod");
        await cluster.RunAsync(1, "Rollout 6 is aborted", "rollout status shop/prod --wait");
    }

    [Theory]
    [InlineData("new", "", 0, "Instances: 1 applied")]
    [InlineData("invalid", " --confirm rejected", 1, "Release 2 was rejected")]
    [InlineData("new", " --strategy quick --steps 100 --bake 1s", 0, "Rollout 2 is completed")]
    [InlineData("invalid", " --strategy quick", 1, "Rollout 2 is aborted")]
    public async Task A_review_is_published_and_followed(string mode, string options, int exitCode, string shows)
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        await cluster.RunAsync(0, "", $"config put shop/prod mode={mode}");
        await cluster.RunAsync(0, "", "review request shop/prod -m why");

        await cluster.RunAsync(2, "cannot be combined", "review publish 1 --wait --at 2999-01-01T00:00:00Z");
        await cluster.RunAsync(exitCode, shows, $"review publish 1 --wait{options}");
    }

    [Fact]
    public async Task A_completed_rollout_is_no_success_while_a_later_release_is_rejected()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        await cluster.RollAsync("new", 0, "is completed", "--steps 100 --bake 1s --wait");
        await cluster.RunAsync(0, "", "config put shop/prod mode=invalid");
        await cluster.RunAsync(1, "was rejected", "config publish shop/prod -m bad --wait --confirm rejected");

        await cluster.RunAsync(1, "A later release was rejected", "rollout status shop/prod --wait");
        await cluster.RunAsync(0, "", "config rollback shop/prod -m back --wait");
        await cluster.RunAsync(0, "is completed", "rollout status shop/prod --wait");
    }

    [Fact]
    public async Task A_restored_rollout_takes_no_step_until_a_person_resumes_it()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        await cluster.RollAsync("new", 0, "", "--steps 100 --bake 1s");
        var replica = cluster.Servers.Server(0).Replica;
        await replica.RecordAsync(new(Concord.Mvcc.Audit.AuditLog.RestoreAction, ""), default);
        Assert.Contains("next step: 2.", Assert.Single(RestoredWork.Warnings(replica.View)), StringComparison.Ordinal);

        await cluster.Fleet.AddAsync(1);
        await Wait.UntilAsync(() => StateOf() == RolloutState.Paused, "it pauses");
        Assert.Equal(["old"], cluster.Fleet.Instances[0].Received);

        await cluster.RunAsync(0, "", "rollout resume 2");
        await Wait.UntilAsync(() => StateOf() == RolloutState.Completed, "it continues");

        RolloutState StateOf() =>
            cluster.Servers.Server(0).Services.GetRequiredService<ConfigStore>().State().Rollout(2)!.State;
    }

    [Fact]
    public async Task A_canary_at_a_follower_that_drains_and_says_goodbye_is_replaced()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 3);
        var follower = (await cluster.Servers.LeaderAsync() + 1) % 3;
        var canary = cluster.Fleet.Instances[follower];
        var other = cluster.Fleet.Instances[(follower + 1) % 3];
        await cluster.RollAsync("new", 0, "", $"--steps instance:shop-{follower},1 --bake manual");
        await cluster.UntilAsync("is waiting", "rollout status 2");
        await cluster.RunAsync(0, "", "rollout continue 2");
        await cluster.UntilAsync(@"(?s)is waiting.*\n1% +1 of 3", "rollout status 2");

        await canary.DrainAsync();
        await cluster.UntilAsync("no canary has a healthy registration", "rollout status 2");
        await canary.Client.DisposeAsync();

        await cluster.UntilAsync("(?s)is waiting.*replaced +pass +1 canary said goodbye", "rollout status 2");
        await cluster.RunAsync(0, "begins its bake time again, because 1 canary said goodbye", "audit list -o json");
        await cluster.RunAsync(0, "has replaced 1 canary", "audit list -o json");
        await cluster.RunAsync(0, "", "rollout continue 2");
        await cluster.RunAsync(0, "is completed", "rollout status 2 --wait");
        Assert.Equal(["old", "new"], other.Received);
    }

    [Fact]
    public async Task Another_service_does_not_replace_the_health_gate_of_a_required_rollout()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        await cluster.RunAsync(0, "", "config put other/prod mode=old");
        await cluster.RunAsync(0, "", "config publish other/prod -m first");
        await using var other = new SampleFleet("other", _ => cluster.Fleet.Instances[0].Client.Options);
        await other.AddAsync(1);
        await cluster.RunAsync(0, "", "policy set shop/prod --strategy quick");

        await cluster.RollAsync("unhealthy", 1, "the database refuses", "--strategy quick --service other --wait");
    }

    [Fact]
    [SystemTest]
    public async Task A_good_value_reaches_everybody_once_although_the_leader_stops()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 6);
        await cluster.RollAsync("new", 0, "Rollout 2 has started", "--steps zone:a --bake 3s");
        await cluster.Fleet.UntilAsync(3, "new");

        await cluster.Servers.StopAsync(await cluster.Servers.LeaderAsync());

        await cluster.RunAsync(0, "is completed", "rollout status shop/prod --wait");
        await cluster.Fleet.UntilAsync(6, "new");
        Assert.All(cluster.Fleet.Instances, static one => Assert.Equal(["old", "new"], one.Received));
    }

    [Fact]
    public async Task Newcomers_and_cache_files_get_the_release_only_when_a_person_completes_it()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 2);
        using var directory = new TemporaryDirectory();
        var canary = cluster.Fleet.Instances[0].Subscription;
        var file = new ConfigCacheFile(directory.Path, canary.View, NullLogger.Instance);
        canary.Changed += file.Save;
        canary.Renewed += file.Save;
        await cluster.RollAsync("new", 0, "", "--steps instance:shop-0");
        await cluster.Fleet.UntilAsync(1, "new");
        await cluster.RunAsync(0, "is paused", "rollout pause 2");
        await cluster.RunAsync(0, "is running", "rollout resume 2");
        await cluster.RunAsync(0, "is running", "rollout promote 2");
        await cluster.Fleet.UntilAsync(2, "new");

        await cluster.Fleet.AddAsync(1);
        Assert.Equal("old", cluster.Fleet.Instances[2].Mode);
        Assert.False(file.TryLoad(out _));
        await cluster.RunAsync(3, "concord rollout abort 2", "config rollback shop/prod --to 1 -m back");

        await cluster.RunAsync(0, "\"state\": \"completed\"", "rollout promote 2 --full -o json");
        await cluster.Fleet.UntilAsync(3, "new");
        await Wait.UntilAsync(() => file.TryLoad(out _), "the release is saved");
        var actions = cluster
            .Servers.Server(0)
            .Replica.View.Audit.Entries()
            .Select(static one => one.Event.Action.Split('.'));
        Assert.Equal(
            "start step pause resume promote step promote",
            string.Join(' ', actions.Where(static one => one[0] == "rollout").Select(static one => one[1]))
        );
    }

    [Fact]
    public async Task Publish_waits_for_the_instances_of_all_members_and_the_outcome_stays()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 3);
        await cluster.RunAsync(0, "", "config put shop/prod mode=invalid");
        await cluster.RunAsync(
            1,
            "mode must not be invalid",
            "config publish shop/prod -m bad --wait --confirm rejected"
        );
        await cluster.RunAsync(0, "Instances: 3 applied.", "config rollback shop/prod --to 1 -m back --wait");

        await cluster.RunAsync(0, "bad (rejected by 3 instances)", "config history shop/prod");
        await cluster.RunAsync(0, "which was rejected by 3 instances", "config rollback shop/prod --to 2 --dry-run");
    }
}
