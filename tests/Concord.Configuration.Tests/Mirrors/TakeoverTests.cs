using Concord.Client;
using Concord.Client.Configs;
using Concord.Tests.Administration;
using Concord.Tests.Cli;

namespace Concord.Tests.Mirrors;

[SystemTest]
public sealed class TakeoverTests
{
    [Fact]
    public async Task Another_member_goes_on_when_the_one_that_writes_is_gone()
    {
        await using var other = await RealStore.StartAsync("redis");
        await using var cluster = await TestCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        await ReleaseAsync(cluster.ClientUrl(leader), "1");
        var run = await new CliStart { Endpoint = cluster.ClientUrl(leader) }.RunAsync(
            "mirror",
            "add",
            other.Url,
            "--app",
            "orders",
            "--env",
            "prod"
        );
        Assert.True(run.ExitCode == 0, run.Error);
        await MirrorTests.HoldsAsync(other.Url, "a=1");

        await cluster.StopAsync(leader);
        await ReleaseAsync(cluster.ClientUrl(await cluster.LeaderAsync()), "2");
        await MirrorTests.HoldsAsync(other.Url, "a=2");

        // The former leader comes back, and then the current leader ends.
        await cluster.StartAsync(leader);
        await cluster.StopAsync(await cluster.LeaderAsync());
        await ReleaseAsync(cluster.ClientUrl(await cluster.LeaderAsync()), "3");
        await MirrorTests.HoldsAsync(other.Url, "a=3");
    }

    private static async Task ReleaseAsync(string url, string value)
    {
        await using var client = new ConcordClient(new ConcordClientOptions { Endpoints = [new(url)] });
        var path = new ConfigurationPath("orders", "prod");
        await client.Configs.PutDraftAsync(path, new(DocumentFormat.Properties, $"a={value}"), "ann");
        await client.Configs.PublishAsync([ReleaseTarget.Of(path)], new PublishOptions { Author = "ann" });
    }
}
