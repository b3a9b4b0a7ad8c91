using System.Text.Json.Nodes;
using Concord.Tests.Rollouts;

namespace Concord.Tests.Configs.Rest;

public sealed class PollPatchTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_a_poller_that_names_a_recent_typed_version_gets_a_patch()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        using var http = new HttpClient(new DescribedResponses());
        await PublishAsync($"filler={new string('x', 500)}");

        // A subscriber keeps the view in memory, with its recent versions.
        await cluster.Fleet.AddAsync(1);
        var first = await PollAsync("values=typed");
        await PublishAsync("mode=second");
        await cluster.Fleet.UntilAsync(1, "second");
        var known = $"values=typed&from={first["id"]}";

        var second = await PollAsync($"{known}&base={first["version"]}");

        Assert.Equal("""[{"path":["mode"],"value":"second"}]""", second["patch"]!.ToJsonString());
        foreach (var query in (string[])[known, $"{known}&base=other"])
        {
            var whole = (await PollAsync(query)).AsObject();
            Assert.Equal("second", (string?)whole["settings"]!["mode"]);
            whole.Remove("settings");
            whole["patch"] = second["patch"]!.DeepClone();
            Assert.True(JsonNode.DeepEquals(second, whole), $"{second} is not {whole}");
        }

        Assert.NotNull((await PollAsync($"values=text&base={first["version"]}"))["settings"]);
        await PublishAsync("mode=third");
        await cluster.Fleet.UntilAsync(1, "third");
        foreach (var earlier in (JsonNode[])[first, second])
        {
            var third = await PollAsync($"values=typed&from={second["id"]}&base={earlier["version"]}");
            Assert.Equal("""[{"path":["mode"],"value":"third"}]""", third["patch"]!.ToJsonString());
        }

        async Task PublishAsync(string setting)
        {
            await cluster.RunAsync(0, "", $"config put shop/prod {setting}");
            await cluster.RunAsync(0, "", "config publish shop/prod -m change");
        }

        async Task<JsonNode> PollAsync(string query)
        {
            var url = new Uri(new Uri(cluster.Servers.ClientUrl(0)), $"/v1/apps/shop/prod/effective/poll?{query}");
            using var response = await http.PostAsync(url, null, Cancellation);
            return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancellation))!;
        }
    }
}
