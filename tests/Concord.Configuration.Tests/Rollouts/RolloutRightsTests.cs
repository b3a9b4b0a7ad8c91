using Concord.Client;
using Concord.Client.Configs;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Permission = Concord.Protocol.Etcd.Permission.Types.Type;

namespace Concord.Tests.Rollouts;

public sealed class RolloutRightsTests
{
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

    private static async Task DeniedAsync(Task call) =>
        Assert.Equal("permission_denied", (await Assert.ThrowsAsync<ConcordServerException>(() => call)).Code);
}
