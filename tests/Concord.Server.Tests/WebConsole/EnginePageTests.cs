using Concord.Tests.Client;
using Concord.Tests.Engines;
using Concord.Tests.Mirrors;

namespace Concord.Tests.WebConsole;

/// <summary>Servers on an engine need neither a majority nor their disks.</summary>
[SystemTest]
public sealed class EnginePageTests : EngineServers
{
    [Fact]
    public async Task A_single_server_on_an_engine_does_not_warn_of_lost_data()
    {
        await using var etcd = await RealStore.StartAsync("etcd");
        await using var server = await StartAsync(etcd.Url, 1);
        await PutAsync(server, "a", "1");
        using var visitor = new Visitor(server);

        await Wait.UntilAsync(
            async () =>
                (await visitor.OpenAsync("cluster"))
                    .QuerySelector(".state")!
                    .TextContent.Contains("an engine keeps the data", StringComparison.Ordinal),
            "the page names the engine"
        );
    }
}
