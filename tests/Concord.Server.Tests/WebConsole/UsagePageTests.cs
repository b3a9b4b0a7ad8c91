using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

public sealed class UsagePageTests(RestServer server) : IClassFixture<RestServer>
{
    [Fact]
    public async Task Pages_show_how_keys_are_read_and_which_instance_must_restart()
    {
        const string Poll = "/v1/apps/shop/prod/effective/poll?instance=web&wait=1ms";
        await server.ReleaseAsync("shop/prod", "yaml", "host: a\nmode: b\ntimeuot: 5\n");
        var first = await server.OkAsync(HttpMethod.Post, Poll);
        await server.OkAsync(
            HttpMethod.Post,
            $"{Poll}&from={first.GetProperty("id")}",
            $$"""
            {
              "applied": { "version": "{{first.GetProperty("version")}}", "release": 1 },
              "changed": ["host"],
              "usage": { "atStart": ["host"], "live": ["mode", "timeout"], "missing": ["timeout"] }
            }
            """
        );
        using var visitor = new Visitor(server.Url);

        var instances = await visitor.OpenAsync("apps/shop/prod/instances");
        var usage = await visitor.OpenAsync("apps/shop/prod/usage");

        Assert.Contains(
            "restart pending",
            instances.QuerySelectorAll("td .mark").Select(static one => one.TextContent)
        );
        Assert.Equal(
            ["host: needs a restart", "mode: live", "timeout: asked for, but not set", "timeuot: unused"],
            usage
                .QuerySelectorAll("tr[data-key]")
                .Select(static row => $"{row.GetAttribute("data-key")}: {row.QuerySelector(".mark")!.TextContent}")
                .Order(StringComparer.Ordinal)
        );
    }
}
