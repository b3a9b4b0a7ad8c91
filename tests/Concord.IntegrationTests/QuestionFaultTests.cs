using Concord.Client;
using Concord.Client.Configs;
using Concord.Tests.Client;

namespace Concord.IntegrationTests;

public sealed class QuestionFaultTests
{
    /// <summary>The answer dies with the leader. That must not pass for the silence of a frozen instance.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_that_dies_during_a_question_publishes_nothing(bool isPublishedAtLeader)
    {
        await using var cluster = await ClusterProcesses.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var urls = cluster.Addresses.ToList();
        await using var survivor = new ConcordClient(
            new ConcordClientOptions { Endpoints = [new(urls[(leader + 1) % 3])] }
        );
        await using var doomed = new ConcordClient(new ConcordClientOptions { Endpoints = [new(urls[leader])] });
        var publisher = isPublishedAtLeader ? doomed : survivor;
        await PutAsync("limit=1");
        await PublishAsync();
        await using var web = await new AskedPoller("shop/prod", "web", urls[leader]).StartAsync();
        await PutAsync("limit=10");
        var killed = new TaskCompletionSource();
        web.BeforeAnswer = async () =>
        {
            await cluster.KillAsync(leader);
            killed.SetResult();
        };

        await Assert.ThrowsAnyAsync<ConcordException>(PublishAsync);

        await killed.Task.WaitAsync(Wait.Bound);
        await cluster.StartAsync(leader);
        await cluster.LeaderAsync();
        Assert.Single((await survivor.Configs.ListReleasesAsync()).Releases);

        Task PutAsync(string text) =>
            publisher.Configs.PutDraftAsync(new("shop", "prod"), new(DocumentFormat.Properties, text), "ann");

        Task PublishAsync() => publisher.Configs.PublishAsync([new("shop", "prod")], new() { Author = "ann" });
    }
}
