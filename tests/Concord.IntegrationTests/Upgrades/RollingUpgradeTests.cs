namespace Concord.IntegrationTests.Upgrades;

/// <summary>A cluster changes its version one server at a time, while clients write.</summary>
[SystemTest]
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Servers_of_the_previous_release_are_replaced_one_by_one_and_nothing_is_lost()
    {
        Assert.SkipUnless(Tier.IsLong, "builds the server of the previous release: CONCORD_LONG=1");
        using var folder = new TemporaryFolder();
        var earlier = await EarlierVersion.ServerAsync(EarlierVersion.Previous, folder["earlier"]);
        for (var index = 0; index < 3; index++)
        {
            File.CreateSymbolicLink(Program(index), earlier);
        }

        await using var cluster = await ClusterProcesses.StartAsync(
            3,
            index => MemberSite.Loopback with { Program = Program(index) },
            "--snapshot-count",
            "300"
        );
        await using var load = new ClusterLoad(cluster.Addresses, 6);
        await load.MoreAsync(300);
        // The first member is downgraded once. That must work while the others are not upgraded yet.
        (int Member, string Server)[] steps =
        [
            (0, Built.Server),
            (0, earlier),
            (0, Built.Server),
            (1, Built.Server),
            (2, Built.Server),
        ];
        foreach (var (step, (member, server)) in steps.Index())
        {
            await cluster.TerminateAsync(member);
            File.Delete(Program(member));
            File.CreateSymbolicLink(Program(member), server);
            await cluster.StartAsync(member);
            await cluster.LeaderAsync();
            await load.MoreAsync(300);
            // Writes through the member that has just changed its version, whichever version the leader has.
            await ConcordAsync(member, "config", "put", "orders/dev", $"Step={step}");
            await ConcordAsync(member, "config", "publish", "orders/dev", "-m", $"Step {step}");
            if (server == Built.Server)
            {
                var status = await ConcordAsync(member, "status");
                var upgrade = step == steps.Length - 1 ? "Upgrade: final." : "Upgrade: not final.";
                Assert.Contains(upgrade, status, StringComparison.Ordinal);
                output.WriteLine(status);
            }
        }

        await load.StopAsync();
        await cluster.AssertEqualAsync();
        foreach (var member in cluster.Running)
        {
            await load.VerifyAsync(member.KV);
        }

        for (var member = 0; member < 3; member++)
        {
            Assert.Equal("4\n", await ConcordAsync(member, "config", "get", "orders/dev", "Step", "-o", "value"));
        }

        output.WriteLine($"{load.Acknowledged} writes, {load.Failures.Count()} failed tries");
        Assert.True(load.MostRetries <= 1, string.Join("; ", load.Failures.Take(10)));

        string Program(int index) => folder[$"server-{index}"];

        Task<string> ConcordAsync(int member, params string[] arguments) =>
            EarlierCommandLine.RunAsync(Built.CommandLine, cluster[member].Address, arguments);
    }
}
