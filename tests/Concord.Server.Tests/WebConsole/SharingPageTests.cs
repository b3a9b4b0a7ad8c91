using System.Net;
using Concord.Client.Configs;
using Concord.Tests.Auth;
using Concord.Tests.Client;

namespace Concord.Tests.WebConsole;

public sealed class SharingPageTests
{
    private const string Place = "sharing?app=platform";

    [Fact]
    public async Task An_owner_shares_and_sees_whom_the_end_locks_out_before_it_happens()
    {
        await using var server = await AuthServer.EnabledAsync();
        await using var client = server.Client("root", "root");
        await using var service = server.Client("alice", "alice");
        using var root = await RightsTests.SignedInAsync(server, "root");
        await RightsTests.SetAsync(root, "platform", "Host", "db");
        await client.Configs.PutDraftAsync(new("shop", "prod", "imports"), new(DocumentFormat.Text, "platform"), "ann");
        await client.Configs.PublishAsync([new("shop", "prod")], new() { Author = "ann", Message = "m" });
        await client.Identities.GrantRightAsync(
            new()
            {
                Role = "r",
                Right = "read",
                Target = "shop/prod",
            }
        );
        var page = await root.OpenAsync(Place);

        page = await root.SubmitAsync(
            page.Forms[^1],
            "Share",
            HttpStatusCode.UnprocessableEntity,
            ("with", "shop/prod")
        );
        Assert.Contains("does not name applications", page.Body!.TextContent, StringComparison.Ordinal);
        page = await root.SubmitAsync(page.Forms[^1], "Share", HttpStatusCode.OK, ("with", "sh*"));
        await using var settings = service.Subscribe(new("shop", "prod"));
        await Wait.UntilAsync(() => settings.Current?.Settings["Host"] == "db", "it has the shared setting");

        page = await root.SubmitAsync(page.Forms[^2], "Unshare…");
        Assert.Contains("1 connected instance would be locked out", page.Body!.TextContent, StringComparison.Ordinal);
        Assert.Single(await client.Sharing.ListAsync());
        page = await root.SubmitAsync(page.Forms[^1], "Unshare and lock them out");

        Assert.Contains("It is not shared.", page.Body!.TextContent, StringComparison.Ordinal);
        await Wait.UntilAsync(() => settings.State.Refusal is not null, "it is refused");
    }
}
