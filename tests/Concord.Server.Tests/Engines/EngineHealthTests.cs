using Concord.Protocol.Etcd;
using Concord.Server.Hosting;
using Concord.Tests.Mirrors;
using Grpc.Net.Client;

namespace Concord.Tests.Engines;

[SystemTest]
public sealed class EngineHealthTests : EngineServers
{
    /// <summary>Anybody may read the page, and a warning can name the address of the store.</summary>
    [Fact]
    public async Task With_access_control_the_readiness_page_gives_no_details_of_the_store()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var redis = await RealStore.StartAsync("redis", "--appendonly", "no");
        await using var server = await ConcordServer.StartAsync(
            Options(redis.Url, 1) with
            {
                BcryptCost = 4,
            },
            cancellation: cancellation
        );
        await PutAsync(server, "a", "1");
        using var http = new HttpClient { BaseAddress = server.ClientUrls[0] };
        Assert.Contains("appendonly", await WarningAsync(), StringComparison.Ordinal);

        using var channel = GrpcChannel.ForAddress(server.ClientUrls[0]);
        var auth = new Protocol.Etcd.Auth.AuthClient(channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" }, cancellationToken: cancellation);
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: cancellation);
        await auth.AuthEnableAsync(new AuthEnableRequest(), cancellationToken: cancellation);

        Assert.Equal("[!]engine: the store has a risk or a problem; the log says which", await WarningAsync());

        async Task<string> WarningAsync()
        {
            using var page = await http.GetAsync("/readyz?verbose", cancellation);
            var text = await page.Content.ReadAsStringAsync(cancellation);
            return string.Concat(
                text.Split('\n').Where(static line => line.StartsWith("[!]", StringComparison.Ordinal))
            );
        }
    }
}
