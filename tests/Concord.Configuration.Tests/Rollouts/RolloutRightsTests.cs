using System.Net;
using System.Text.RegularExpressions;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Protocol.V1;
using Concord.Tests.Approvals;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Concord.Tests.Configs.Rest;
using Permission = Concord.Protocol.Etcd.Permission.Types.Type;

namespace Concord.Tests.Rollouts;

public sealed class RolloutRightsTests
{
    [Fact]
    public async Task Only_root_starts_across_regions_and_sees_their_reasons()
    {
        await using var team = await Approvals.Team.StartAsync();
        await team.OkAsync("pat", "config put orders/dev a=1");
        await team.RefusedAsync("pat", "rollout start orders/dev -m m --regions eu,us", "denied");
        await team.OkAsync("pat", "rollout start orders/dev -m m", "rollout promote 4 --full");
        await StoredRegions.AddAsync(team.Server.Server.Services, 4);

        await team.ShowsAsync("root", "rollout status 4", "Region us: starting. It is frozen.");
        await team.ShowsAsync("pat", "rollout status 4", "Region us: starting.\n");
        await team.RefusedAsync("eve", "rollout abort 4", "may not publish");
        await team.RefusedAsync("pat", "rollout abort 4", "has not confirmed the abort");
    }

    [Fact]
    public async Task Only_the_user_of_a_stream_reports_for_it()
    {
        await using var server = await AuthServer.EnabledAsync();
        var start = new CliStart { Endpoint = server.Url };
        await start.RunAsync("config put shop/prod mode=old --user root:root".Split(' '));
        await start.RunAsync("config publish shop/prod -m first --user root:root".Split(' '));
        await server.GrantAsync(Permission.Read, ConfigurationRight.Published + "shop/prod/application");
        using var http = new HttpClient(new DescribedResponses());

        using var stream = await SendAsync("root", HttpMethod.Get, "watch");
        using var foreign = await SendAsync("alice", HttpMethod.Post, "report");
        using var own = await SendAsync("root", HttpMethod.Post, "report");

        Assert.Equal((HttpStatusCode.NotFound, HttpStatusCode.NoContent), (foreign.StatusCode, own.StatusCode));

        async Task<HttpResponseMessage> SendAsync(string user, HttpMethod method, string route)
        {
            const string Report = """{"rejected":{"version":"a","release":1}}""";
            using var request = new HttpRequestMessage(
                method,
                $"{server.Url}/v1/apps/shop/prod/effective/{route}?instance=a"
            );
            request.Headers.Authorization = new("Bearer", await server.TokenAsync(user, user));
            request.Content = method == HttpMethod.Post ? new StringContent(Report, null, "application/json") : null;
            return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        }
    }

    [Fact]
    public async Task A_reader_sees_a_rollout_but_cannot_change_it_or_learn_of_other_layers()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.EnabledAsync();
        await using var root = server.Client("root", "root");
        await using var user = server.Client("alice", "alice");
        await using var fleet = new SampleFleet("shop", _ => root.Options);
        await RunAsync("config put shop/default mode=old");
        await RunAsync("config publish shop/default -m first");
        await fleet.AddAsync(1);
        await RunAsync("config put shop/prod mode=invalid");
        await RunAsync("rollout start shop/prod -m bad");
        await Wait.UntilAsync(async () => (await root.Rollouts.GetAsync(2, stop)).Ended is not null, "it is aborted");

        Assert.Empty((await user.Rollouts.ListAsync(cancellationToken: stop)).Rollouts);
        await DeniedAsync(user.Rollouts.GetAsync(2, stop));
        await DeniedAsync(user.Rollouts.GetOutcomeAsync(2, stop));

        await server.GrantAsync(Permission.Read, ConfigurationRight.Published + "shop/prod/application");
        var finding = Assert.Single(
            (await user.Rollouts.GetAsync(2, stop)).Gates.SelectMany(static one => one.Findings)
        );
        Assert.StartsWith("(hidden", finding.Reason, StringComparison.Ordinal);
        foreach (var action in Enum.GetValues<RolloutAction>())
        {
            await DeniedAsync(user.Rollouts.ControlAsync(2, action, "", "", stop));
        }

        async Task RunAsync(string words)
        {
            var run = await new CliStart { Endpoint = server.Url }.RunAsync([
                .. words.Split(' '),
                "--user",
                "root:root",
            ]);
            Assert.True(run.ExitCode == 0, run.Error);
        }
    }

    [Fact]
    public async Task A_blocked_publisher_may_only_abort_and_learns_nothing_of_the_rollout()
    {
        using var directory = new TemporaryDirectory();
        var imports = directory.Write("imports.json", """["shared"]""");
        await using var team = await Team.StartAsync();
        await team.OkAsync(
            "root",
            "config put shared/dev a=1",
            "config publish shared/dev -m m",
            $"config put shop/dev/imports --file \"{imports}\"",
            "config put shop/dev b=1",
            "config publish shop/dev -m m",
            "config put shop/dev b=2",
            "config publish shop/dev -m m",
            "config put shared/dev a=2",
            "rollout start shared/dev -m private --steps instance:private",
            "role add tom",
            "user add tom:tom --role tom",
            "role grant-config tom publish shop/test"
        );
        await team.RefusedAsync("tom", "rollout abort 7", "ermission");
        await team.RefusedAsync("eve", "rollout abort 7", "may not publish");

        await team.OkAsync("root", "role grant-config tom publish shop/dev");
        await team.OkAsync("root", "config put shop/dev a=3");
        await team.RefusedAsync("tom", "config publish shop/dev -m own", "concord rollout abort 7");
        foreach (var command in (string[])["status", "pause", "resume", "promote", "promote --full"])
        {
            await team.RefusedAsync("tom", $"rollout {command} 7", "ermission");
        }

        Assert.DoesNotMatch("shared|private|root", await team.OkAsync("tom", "rollout abort 7 -o json"));
        await team.ShowsAsync("root", "rollout status 7", "(as tom)");
        await team.OkAsync("tom", "config rollback shop/dev --to 5 -m back");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_canary_that_may_not_read_a_new_import_fails_the_rollout(bool polls)
    {
        using var directory = new TemporaryDirectory();
        var imports = directory.Write("imports.json", """["mail"]""");
        await using var team = await Team.StartAsync();
        await team.OkAsync(
            "root",
            "config put mail/dev host=a",
            "config put shop/dev mode=old",
            "config publish --all -m m",
            "role add tom",
            "user add tom:tom --role tom",
            "role grant-config tom read shop/dev",
            $"config put shop/dev/imports --file \"{imports}\""
        );
        await using var client = team.Server.Client("tom", "tom");
        await using var subscription = polls ? null : client.Subscribe(new("shop", "dev"), new());
        await Wait.UntilAsync(
            async () => Regex.IsMatch(await AskAsync("config instances shop/dev"), "(applied|delivered) 4"),
            "it is listed"
        );

        await team.OkAsync("root", "rollout start shop/dev -m m --steps 100 --tolerate 50 --confirm lock-out");

        await Wait.UntilAsync(
            async () => (await AskAsync("rollout status 5")).Contains("is aborted", StringComparison.Ordinal),
            "it is aborted"
        );
        Assert.Matches(
            "'authorized' failed: 1 of 1 canary got locked out.*\n.*may not read the settings.*mail/dev",
            await team.OkAsync("root", "rollout status 5")
        );

        async Task<string> AskAsync(string command)
        {
            if (polls)
            {
                await team.RestAsync("tom", "POST", "/v1/apps/shop/dev/effective/poll?instance=web");
            }

            return await team.OkAsync("root", command);
        }
    }

    private static async Task DeniedAsync(Task call) =>
        Assert.Equal("permission_denied", (await Assert.ThrowsAsync<ConcordServerException>(() => call)).Code);
}
