using Concord.Tests.Cli;
using Concord.Tests.Redis;

namespace Concord.Tests.Mirrors;

/// <summary>For a mistyped input, the answer says what is wrong and what to do, and nothing is stored.</summary>
public sealed class MirrorInputTests
{
    private static readonly string[] Orders = ["--app", "orders", "--env", "prod"];

    [Theory]
    [InlineData("http://127.0.0.1", "redis://HOST:PORT")]
    [InlineData("redis://127.0.0.1/settings", "write its number")]
    [InlineData("zookeeper://ann@127.0.0.1", "USER:PASSWORD@")]
    public async Task An_invalid_address_is_refused_with_a_remedy(string url, string remedy)
    {
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "a=1");
        await RefusesAsync(concord, remedy, ["mirror", "add", url, .. Orders]);
        await RefusesAsync(concord, remedy, ["config", "import", url, "orders/dev"]);
    }

    [Fact]
    public async Task An_application_that_does_not_exist_and_a_store_that_holds_nothing()
    {
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "a=1");
        await RefusesAsync(
            concord,
            "There is no application 'nosuch'",
            ["mirror", "add", "redis://127.0.0.1", "--app", "nosuch"]
        );
        await RefusesAsync(
            concord,
            "--document is for zookeeper://",
            ["mirror", "add", "redis://127.0.0.1", "--document", "json", .. Orders]
        );

        // Concord itself speaks Redis' protocol, and holds nothing under this name.
        var store = concord.Url.GetLeftPart(UriPartial.Authority);
        await RefusesAsync(
            concord,
            "There is no data in 'nosuch'",
            ["config", "import", store, "orders/dev", "--store-key", "nosuch"]
        );
    }

    private static async Task RefusesAsync(RedisPortServer concord, string reason, string[] command)
    {
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        var run = await cli.RunAsync(command);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(reason, run.Error, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("redis://", (await cli.RunAsync("mirror", "list")).Out, StringComparison.Ordinal);
        Assert.Contains("no drafts", (await cli.RunAsync("config", "drafts")).Out, StringComparison.OrdinalIgnoreCase);
    }
}
