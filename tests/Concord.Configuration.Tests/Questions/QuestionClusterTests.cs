using Concord.Configuration.Delivery;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Rollouts;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Questions;

public sealed class QuestionClusterTests
{
    [Fact]
    public async Task Questions_reach_the_instances_of_other_members()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 0);
        var urls = Enumerable.Range(0, 3).Select(cluster.Servers.ClientUrl).ToArray();
        foreach (var index in Enumerable.Range(0, 3))
        {
            cluster.Servers.Server(index).Services.GetRequiredService<ConfigHub>().Questions.TimeLimit = Wait.Bound;
        }

        // The stream is at the first member. Each poll of the other instance reaches the next member.
        await cluster.Fleet.AddAsync(1);
        await using var poller = await new AskedPoller("shop/prod", "web", urls).StartAsync();
        await cluster.RunAsync(0, "", "config put shop/prod mode=invalid limit=10");

        foreach (var url in urls.Concat(urls))
        {
            var run = await new CliStart { Endpoint = url, Time = TimeProvider.System }.RunAsync(
                "config publish shop/prod -m m".Split(' ')
            );
            Assert.Contains("web: The limit is too high.", run.Error);
            Assert.Contains("mode must not be invalid", run.Error);
        }

        Assert.Single(poller.Received);
        Assert.Equal("old", cluster.Fleet.Instances[0].Mode);
    }
}
