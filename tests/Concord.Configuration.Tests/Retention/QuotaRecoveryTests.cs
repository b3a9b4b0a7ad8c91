using System.Net;
using Concord.Client;
using Concord.Server.Hosting;
using Concord.Store;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Retention;

public sealed class QuotaRecoveryTests
{
    private const string Configuration = "/v1/apps/shop/prod/configurations/application";
    private const string Targets = """{"targets": [{"application": "shop", "environment": "prod"}]}""";

    [Fact]
    public async Task A_full_store_can_roll_back_delete_and_prune_and_is_then_writable()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await ConcordServer.StartAsync(
            new()
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                LogLevel = LogLevel.Critical,
                QuotaBackendBytes = 1_100_000,
                HistoryRetention = "0",
            },
            cancellation: cancellation
        );
        using var http = new HttpClient { BaseAddress = server.ClientUrls[0] };
        var store = server.Services.GetRequiredService<IStoreMaintenance>();
        var answer = "";
        foreach (var letter in "abc")
        {
            Assert.Equal(HttpStatusCode.OK, await PutAsync(letter));
            Assert.Equal(HttpStatusCode.Created, await SendAsync(HttpMethod.Post, "/v1/releases", Targets));
        }

        await Wait.UntilAsync(() => store.IsOverQuota, "the store is full");
        Assert.Equal(HttpStatusCode.InsufficientStorage, await PutAsync('d'));
        Assert.Contains("concord config prune", answer, StringComparison.Ordinal);

        Assert.Equal(HttpStatusCode.Created, await SendAsync(HttpMethod.Post, "/v1/releases/1/rollback", Targets));
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Delete, Configuration, ""));
        Assert.Equal(HttpStatusCode.Created, await SendAsync(HttpMethod.Post, "/v1/releases", Targets));
        await using var client = new ConcordClient(server.ClientUrls[0].ToString());
        var pruned = await client.History.PruneAsync(new() { Keep = 1 }, cancellation);

        Assert.Equal((4, true), (Assert.Single(pruned.Configurations).Versions, pruned.Compacted));
        await Wait.UntilAsync(
            () => server.Services.GetRequiredService<IStore>().View.SizeBytes < 100_000 && !store.IsOverQuota,
            "the space is free"
        );
        Assert.Equal(HttpStatusCode.OK, await PutAsync('d'));

        Task<HttpStatusCode> PutAsync(char letter) =>
            SendAsync(HttpMethod.Put, $"{Configuration}/draft?format=text", new(letter, 200_000));

        async Task<HttpStatusCode> SendAsync(HttpMethod method, string path, string body)
        {
            using var request = new HttpRequestMessage(method, path) { Content = new StringContent(body) };
            using var response = await http.SendAsync(request, cancellation);
            answer = await response.Content.ReadAsStringAsync(cancellation);
            return response.StatusCode;
        }
    }
}
