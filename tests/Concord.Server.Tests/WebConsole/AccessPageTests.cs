using AngleSharp.Html.Dom;
using Concord.Protocol.Etcd;
using Concord.Tests.Auth;

namespace Concord.Tests.WebConsole;

/// <summary>Tests that permissions are shown in words, with the users who have them.</summary>
public sealed class AccessPageTests
{
    [Fact]
    public async Task It_says_who_may_do_what_and_which_line_grants_more()
    {
        await using var server = await AuthServer.EnabledAsync();
        await RightsTests.GrantAsync(server, Permission.Types.Type.Readwrite, "/concord/config/heads/orders/");
        using var root = await RightsTests.SignedInAsync(server, "root");

        var page = await root.OpenAsync("access");
        Assert.Contains("publish orders", Text(page), StringComparison.Ordinal);

        Assert.StartsWith(
            "Yes.",
            Status(await root.OpenAsync("access?user=alice&may=publish&place=orders/prod")),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "Yes.",
            Status(await root.OpenAsync("access?user=root&may=edit&place=orders/prod")),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "No.",
            Status(await root.OpenAsync("access?user=alice&may=publish&place=order")),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "concord role grant-config ROLE edit orders/prod",
            Status(await root.OpenAsync("access?user=alice&may=edit&place=orders/prod")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_user_who_may_read_some_keys_starts_at_those_keys()
    {
        await using var server = await AuthServer.EnabledAsync();
        await RightsTests.GrantAsync(server, Permission.Types.Type.Read, "mine/");
        using var alice = await RightsTests.SignedInAsync(server, "alice");

        var page = await alice.OpenAsync("keys");

        var link = page.QuerySelectorAll("#results td a")
            .OfType<IHtmlAnchorElement>()
            .Single(static one => one.TextContent == "mine/");
        Assert.Contains("No key begins with 'mine/'", Text(await alice.OpenAsync(link.Href)), StringComparison.Ordinal);
        Assert.Contains(
            "None of your roles",
            Text(await alice.OpenAsync("keys?prefix=other/")),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "Only the role root",
            Text(await alice.OpenAsync("access", System.Net.HttpStatusCode.Forbidden)),
            StringComparison.Ordinal
        );
    }

    private static string Text(IHtmlDocument page) => page.QuerySelector("main")!.TextContent;

    private static string Status(IHtmlDocument page) => page.QuerySelector(".note[role=status]")!.TextContent.Trim();
}
