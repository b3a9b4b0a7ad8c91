using System.Net;
using System.Text;
using Concord.Protocol.Etcd;
using Concord.Tests.Auth;
using Google.Protobuf;

namespace Concord.Tests.WebConsole;

/// <summary>A page shows what its reader may see, and says who can grant more permissions.</summary>
public sealed class RightsTests
{
    private const string Value = "hunter2";

    [Fact]
    public async Task Values_that_a_person_may_not_read_are_not_in_the_page()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var root = await SignedInAsync(server, "root");
        await SetAsync(root, "shop", "Password", Value);
        await SetAsync(root, "open", "Colour", "green");
        await GrantAsync(server, Permission.Types.Type.Read, "/concord/config/heads/open/");
        using var alice = await SignedInAsync(server, "alice");

        var refused = await alice.OpenAsync("apps/shop/prod", HttpStatusCode.Forbidden);
        Assert.Contains("This user can grant it: root", refused.Body!.TextContent, StringComparison.Ordinal);
        foreach (
            var place in new[]
            {
                "",
                "apps",
                "releases",
                "releases/1",
                "apps/open/prod",
                "apps/shop/prod/changes",
                "apps/shop/prod/documents/application",
                "releases/1/rollback",
            }
        )
        {
            var page = await alice.OpenAsync(
                place,
                place.Contains("shop", StringComparison.Ordinal) ? HttpStatusCode.Forbidden : HttpStatusCode.OK
            );
            Assert.DoesNotContain(Value, page.DocumentElement.OuterHtml, StringComparison.Ordinal);
        }

        Assert.Contains("green", (await alice.OpenAsync("apps/open/prod")).Body!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_editor_who_may_not_publish_sees_the_difference_and_can_request_a_review()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var root = await SignedInAsync(server, "root");
        await SetAsync(root, "shop", "Price", "1");
        await GrantAsync(server, Permission.Types.Type.Read, "/concord/config/heads/shop/");
        await GrantAsync(server, Permission.Types.Type.Readwrite, "/concord/config/drafts/shop/");
        using var alice = await SignedInAsync(server, "alice");

        var page = await alice.OpenAsync("apps/shop/prod/key?key=Price");
        page = await alice.SubmitAsync(
            page.Form("apps/shop/prod/key"),
            "Save draft",
            HttpStatusCode.OK,
            ("value", "2")
        );

        Assert.Equal("2", page.QuerySelector(".diff ins")!.TextContent.Trim());
        Assert.Equal("Request review", Assert.Single(page.QuerySelectorAll("form.publish button")).TextContent);
        Assert.Empty(page.QuerySelectorAll("main [role=alert]"));
    }

    internal static async Task<Visitor> SignedInAsync(AuthServer server, string user)
    {
        var visitor = new Visitor(server.Server);
        await visitor.SubmitAsync(
            (await visitor.OpenAsync("")).Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", user),
            ("password", user)
        );
        return visitor;
    }

    internal static async Task SetAsync(Visitor visitor, string application, string key, string value)
    {
        await visitor.SubmitAsync(
            (await visitor.OpenAsync("new")).Form("new"),
            null,
            HttpStatusCode.OK,
            ("app", application),
            ("env", "prod"),
            ("key", key),
            ("value", value)
        );
        var place = $"apps/{application}/prod/changes";
        await visitor.SubmitAsync((await visitor.OpenAsync(place)).Form(place));
    }

    internal static async Task GrantAsync(AuthServer server, Permission.Types.Type type, string prefix)
    {
        var (key, end) = (Encoding.UTF8.GetBytes(prefix), Encoding.UTF8.GetBytes(prefix));
        end[^1]++;
        await server
            .Auth(await server.AsAsync("root"))
            .RoleGrantPermissionAsync(
                new()
                {
                    Name = "r",
                    Perm = new()
                    {
                        PermType = type,
                        Key = ByteString.CopyFrom(key),
                        RangeEnd = ByteString.CopyFrom(end),
                    },
                }
            );
    }
}
