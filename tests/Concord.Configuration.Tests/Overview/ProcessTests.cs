using System.Net.Http.Json;
using Concord.Tests.Rollouts;

namespace Concord.Tests.Overviews;

public sealed class ProcessTests
{
    /// <summary>They poll as the Python and Node clients do, with an id for each subscription.</summary>
    [Fact]
    public async Task A_process_with_flags_is_one_row_and_counts_once()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        await cluster.RunAsync(0, "", "flag on shop/prod pay");
        using var http = new HttpClient();
        await PollAsync("a", 7, "application");
        await PollAsync("b", 7, "flags");

        await cluster.RunAsync(0, "shop/prod/application+flags", "config instances shop/prod");
        await cluster.RunAsync(0, "\"id\": \"a\"", "config instances shop/prod -o json");
        await cluster.RunAsync(0, "\"id\": \"b\"", "config instances shop/prod -o json");
        Assert.Equal((1, 1), await CountAsync());
        await cluster.RunAsync(0, "", "config put shop/prod mode=new");
        await cluster.RunAsync(0, "", "config put shop/prod/flags pay:enabled=false");
        await cluster.RunAsync(0, "reaches 1 connected instance.", "config publish shop/prod --dry-run");

        // Containers on the network of their host have its name, and may have the same process id.
        await PollAsync("c", 7, "application");
        await PollAsync("d", 7, "flags");
        await PollAsync("e", 8, "flags");
        Assert.Equal((3, 3), await CountAsync());

        async Task PollAsync(string id, int process, string name)
        {
            var query = $"wait=0&instance={id}&host=web&pid={process}&name={name}";
            var url = $"{cluster.Servers.ClientUrl(0)}/v1/apps/shop/prod/effective/poll?{query}";
            using var answer = await http.PostAsJsonAsync(url, new { }, TestContext.Current.CancellationToken);
            answer.EnsureSuccessStatusCode();
        }

        async Task<(int Rows, int Total)> CountAsync()
        {
            using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.Servers.ClientUrl(0));
            var fleet = await new Protocol.V1.Overview.OverviewClient(channel).ListFleetAsync(
                new() { Application = "shop", ByProcess = true },
                cancellationToken: TestContext.Current.CancellationToken
            );
            return (fleet.Instances.Count, fleet.Counts.Total);
        }
    }
}
