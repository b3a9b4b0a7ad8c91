using System.Net;
using Concord.AccessControl;
using Concord.Client;
using Concord.Store;
using Concord.Tests.Administration;
using Concord.Tests.Auth;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using static System.Net.HttpStatusCode;

namespace Concord.Tests.WebConsole;

/// <summary>The forms of the Access page, and the end of sessions.</summary>
public sealed class IdentityPageTests
{
    [Fact]
    public async Task Root_makes_an_owner_who_then_grants_a_right()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var root = await RightsTests.SignedInAsync(server, "root");
        var access = await root.OpenAsync("access");
        var page = await root.SubmitAsync(access.Form("access", "[name=role-name]"), null, OK, ("role-name", "leads"));
        await root.SubmitAsync(page.Form("access/role", "#right"), null, OK, ("right", "owner"), ("target", "shop-*"));
        page = await root.SubmitAsync(
            access.Form("access", "[name=user-name]"),
            null,
            OK,
            ("user-name", "ann"),
            ("new-password", "ann")
        );
        await root.SubmitAsync(page.Form("access/user", "select"), null, OK, ("role", "leads"));

        using var ann = await RightsTests.SignedInAsync(server, "ann");
        var grant = (await ann.OpenAsync("access")).Form("access/rights", "#right");
        page = await ann.SubmitAsync(
            grant,
            null,
            Forbidden,
            ("role", "r"),
            ("right", "approve"),
            ("target", "billing")
        );
        await ann.SubmitAsync(page.Form("access/rights", "#right"), null, OK, ("target", "shop-cart"));

        page = await root.OpenAsync("access?user=alice&may=approve&place=shop-cart/prod");
        Assert.NotNull(page.QuerySelector(".note.good"));
        await root.SubmitAsync((await root.OpenAsync("access/role?name=r")).Form("access/role"), "Revoke");
        Assert.Null(
            (await root.OpenAsync("access?user=alice&may=approve&place=shop-cart")).QuerySelector(".note.good")
        );
    }

    [Fact]
    public async Task A_token_is_shown_once_and_can_be_revoked()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var root = await RightsTests.SignedInAsync(server, "root");
        var page = await root.OpenAsync("access/tokens");

        page = await root.SubmitAsync(page.Form("access/tokens"), null, OK, ("name", "ci"), ("role", "r"));
        var token = page.QuerySelector("#token")!.TextContent;
        await using var client = server.Client("token", token);
        Assert.Equal(["r"], (await client.Identities.WhoAmIAsync(new())).Roles);

        page = await root.OpenAsync("access/tokens");
        Assert.DoesNotContain(token, page.Source.Text, StringComparison.Ordinal);
        await root.SubmitAsync(page.Form("access/tokens"), "Revoke ci");
        await Assert.ThrowsAsync<ConcordServerException>(() => client.Identities.WhoAmIAsync(new()).ResponseAsync);
    }

    [Fact]
    public async Task A_new_password_needs_the_old_one_and_ends_the_other_sessions()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var alice = await RightsTests.SignedInAsync(server, "alice");
        using var other = await RightsTests.SignedInAsync(server, "alice");
        var (form, stale) = (
            (await alice.OpenAsync("account")).Form("account"),
            (await other.OpenAsync("account")).Form("account")
        );
        (string, string)[] chosen = [("new-password", "n3w-secret"), ("repeated-password", "n3w-secret")];

        await alice.SubmitAsync(form, null, UnprocessableEntity, [("password", "wrong"), .. chosen]);
        await alice.SubmitAsync(form, null, OK, [("password", "alice"), .. chosen]);

        Assert.Equal("/console/account", alice.Place.AbsolutePath);
        Assert.NotEmpty(await server.TokenAsync("alice", "n3w-secret"));
        var page = await other.SubmitAsync(stale, null, Unauthorized, chosen);
        Assert.DoesNotContain("n3w-secret", page.Source.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sign_out_ends_a_copy_of_the_cookie_on_every_member()
    {
        await using var cluster = await TestCluster.StartAsync(3, static options => options with { BcryptCost = 4 });
        var auth = new Protocol.Etcd.Auth.AuthClient(cluster[await cluster.LeaderAsync()]);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        using var root = new Visitor(cluster.Server(0));
        var page = await root.SubmitAsync(
            (await root.OpenAsync("signin")).Form("signin"),
            "Sign in",
            OK,
            ("user", "root"),
            ("password", "root")
        );
        var cookies = root.Cookies.GetCookieHeader(root.Root).Replace(';', ',');

        await AssertCopiesReachAsync("/console/access");
        await root.SubmitAsync(page.Form("signout"));
        await AssertCopiesReachAsync("/console/signin");

        async Task AssertCopiesReachAsync(string path)
        {
            for (var member = 2; member >= 0; member--)
            {
                using var copy = new Visitor(cluster.Server(member));
                copy.Cookies.SetCookies(copy.Root, cookies);
                await copy.OpenAsync("access");
                Assert.Equal(path, copy.Place.AbsolutePath);
            }
        }
    }

    [Fact]
    public async Task Sign_out_covers_renewals_and_its_record_goes_with_the_signing_keys()
    {
        await using var server = await AuthServer.EnabledAsync();
        var (store, time) = (
            server.Server.Services.GetRequiredService<IStore>(),
            new FakeTimeProvider(DateTimeOffset.UtcNow)
        );
        using var sessions = new ConsoleSessions(store, new(store, time), time);
        var alice = new Concord.Mvcc.Auth.Caller("alice", store.View.Auth.Revision);
        var keys = store.View.KeyCount;
        for (var day = 0; day < 5; day++)
        {
            var first = await sessions.IssueAsync(store.View.Auth, "alice", CancellationToken.None);
            Assert.False(sessions.IsOver(first, alice));
            await sessions.EndAsync(first, new("session.end", "alice"));
            time.Advance(TimeSpan.FromDays(1));
            Assert.True(sessions.IsOver((await sessions.RenewAsync(first, alice, CancellationToken.None))!, alice));
        }

        Assert.Equal(keys + 3, store.View.KeyCount);
    }

    [Theory]
    [InlineData("127.0.0.0/8", true, "192.0.2.7")]
    [InlineData("10.0.0.0/8", false, "127.0.0.1")]
    public async Task Cookie_and_audit_log_believe_only_a_trusted_proxy(string proxies, bool isSecure, string address)
    {
        await using var server = await AuthServer.EnabledAsync(options =>
            options with
            {
                TrustedProxies = [IPNetwork.Parse(proxies)],
            }
        );
        using var root = await RightsTests.SignedInAsync(server, "root");
        var access = await root.OpenAsync("access");

        root.Headers.Add("X-Forwarded-For", "192.0.2.7");
        await root.SubmitAsync(access.Form("access", "[name=role-name]"), null, OK, ("role-name", "leads"));
        var entries = server.Server.Replica.View.Audit.Entries();
        Assert.Equal(address, entries.Single(static one => one.Event.Target == "leads").Event.Address);

        using var browser = new Visitor(server.Server);
        var signIn = await browser.OpenAsync("signin");
        browser.Headers.Add("X-Forwarded-Proto", "https");
        await browser.SubmitAsync(signIn.Form("signin"), "Sign in", OK, ("user", "root"), ("password", "root"));
        Assert.Equal(
            isSecure,
            browser
                .Cookies.GetAllCookies()
                .Single(static one => one.Name.Contains("session", StringComparison.Ordinal))
                .Secure
        );
    }
}
