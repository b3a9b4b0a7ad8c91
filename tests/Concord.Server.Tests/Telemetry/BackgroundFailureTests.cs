using System.Text.Json.Nodes;
using Concord.Tests.Administration;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.WebConsole;

namespace Concord.Tests.Telemetry;

/// <summary>Only the leader works on mirrors and regions, but operators reach any member.</summary>
public sealed class BackgroundFailureTests
{
    [Fact]
    [SystemTest]
    public async Task A_wrong_password_fails_mirror_add_and_shows_on_every_member_until_it_is_corrected()
    {
        await using var store = await AuthServer.EnabledAsync();
        await using var cluster = await TestCluster.StartAsync(3);
        var follower = cluster.ClientUrl((await cluster.LeaderAsync() + 1) % 3);
        var rest = $"{store.Server.ClientUrls[0].Authority} --app orders --env prod";
        await RunAsync(follower, "config put orders/prod a=1");
        await RunAsync(follower, "config publish orders/prod -m m");

        var failed = await RunAsync(follower, $"mirror add etcd://root:hunter@{rest}", exitCode: 1);

        Assert.Contains("password", failed.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", failed.Error, StringComparison.Ordinal);
        await ShowsAsync(cluster, [0, 1, 2], "mirror", "orders-prod", isFailing: true);

        var added = await RunAsync(follower, $"mirror add etcd://root:root@{rest}");

        Assert.Contains("has the newest release", added.Out, StringComparison.Ordinal);
        await ShowsAsync(cluster, [0, 1, 2], "mirror", "orders-prod", isFailing: false);
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task A_store_that_is_down_is_a_warning_whose_details_only_root_sees(string kind)
    {
        await using var server = await AuthServer.EnabledAsync(static options =>
            options with
            {
                MirrorTargets = ["127.0.0.1"],
            }
        );
        await RunAsync(server.Url, "config put orders/prod a=1 --user root:root");
        await RunAsync(server.Url, "config publish orders/prod -m m --user root:root");

        var added = await RunAsync(
            server.Url,
            $"mirror add {kind}://127.0.0.1:{ReservedPorts.Next()} --app orders --env prod --user root:root"
        );

        Assert.Contains("keeps trying", added.Error, StringComparison.Ordinal);
        Assert.Contains(
            "orders-prod",
            (await RunAsync(server.Url, "status --user root:root")).Out,
            StringComparison.Ordinal
        );
        Assert.Equal(
            """
            [{"kind":"mirror","name":"","summary":"A mirror is failing","detail":"The root role can see the cause."}]
            """,
            JsonNode.Parse((await RunAsync(server.Url, "status -o json --user alice:alice")).Out)![
                "warnings"
            ]!.ToJsonString()
        );
    }

    [Fact]
    [SystemTest]
    public async Task A_lost_region_shows_on_every_member_also_after_an_election()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using (var other = await AuthServer.StartAsync())
        {
            var cli = new CliStart
            {
                Endpoint = cluster.ClientUrl(await cluster.LeaderAsync()),
                Time = TimeProvider.System,
            };
            await Wait.UntilAsync(
                async () =>
                    (
                        await cli.RunAsync(
                            "region",
                            "add",
                            "eu",
                            $"http://ann:hunter@{other.Server.ClientUrls[0].Authority}",
                            "--here",
                            "us"
                        )
                    ).ExitCode == 0,
                "the region is added"
            );
        }

        await ShowsAsync(cluster, [0, 1, 2], "region", "eu", isFailing: true);
        var leader = await cluster.LeaderAsync();
        int[] others = [(leader + 1) % 3, (leader + 2) % 3];
        Assert.Contains(
            "Region 'eu'",
            (await RunAsync(cluster.ClientUrl(others[0]), "region list")).Error,
            StringComparison.Ordinal
        );

        await cluster.StopAsync(leader);
        await cluster.LeaderAsync();
        await ShowsAsync(cluster, others, "region", "eu", isFailing: true);

        await RunAsync(cluster.ClientUrl(others[0]), "region leave");
        await RunAsync(cluster.ClientUrl(others[1]), "global set switch on");
        await ShowsAsync(cluster, others, "region", "eu", isFailing: false);
    }

    [Fact]
    public async Task Only_root_reads_the_stored_failures_of_regions()
    {
        const string Key = Protocol.V1.RegionKeys.Health;
        await using var server = await AuthServer.EnabledAsync();
        await server.GrantAsync(Protocol.Etcd.Permission.Types.Type.Read, Key);
        await RunAsync(server.Url, $"kv put {Key} reason --user root:root");

        Assert.DoesNotContain(
            "reason",
            (await RunAsync(server.Url, $"kv get {Key} --user alice:alice")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [SystemTest]
    public async Task Overdue_backups_show_on_a_follower()
    {
        using var folder = new TemporaryDirectory();
        var target = folder.Write("not-a-directory", "");
        await using var cluster = await TestCluster.StartAsync(2, options => options with { Backups = new()
                {
                    Target = target,
                    Interval = TimeSpan.FromSeconds(1),
                } });
        var follower = cluster.Administration(1 - await cluster.LeaderAsync());

        await Wait.UntilAsync(
            async () => (await follower.ListProblemsAsync(new())).Problems is [{ Kind: "backup" }],
            "the backup is overdue"
        );
    }

    private static async Task ShowsAsync(TestCluster cluster, int[] members, string kind, string name, bool isFailing)
    {
        var text = $"The {kind} {name} is failing";
        foreach (var url in members.Select(cluster.ClientUrl))
        {
            await MetricsText.UntilAsync(
                new(url),
                metrics =>
                    metrics[$"concord_{kind}s_failing"] == (isFailing ? 1 : 0)
                    && metrics["etcd_server_has_leader"] == 1,
                TestContext.Current.CancellationToken
            );
            using var visitor = new Visitor(new Uri(url));
            Assert.Equal(isFailing, (await visitor.OpenAsync("")).Source.Text.Contains(text, StringComparison.Ordinal));
            var status = (await RunAsync(url, "status")).Out;
            Assert.Equal(isFailing, status.Contains(text, StringComparison.Ordinal));
            Assert.DoesNotContain("hunter", status, StringComparison.Ordinal);
        }
    }

    private static async Task<CliRun> RunAsync(string url, string line, int exitCode = 0)
    {
        var run = await new CliStart { Endpoint = url, Time = TimeProvider.System }.RunAsync(line.Split(' '));
        Assert.True(run.ExitCode == exitCode, $"{line}: {run}");
        return run;
    }
}
