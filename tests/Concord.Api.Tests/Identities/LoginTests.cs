using System.Buffers.Text;
using System.Text;
using Concord.AccessControl;
using Concord.AccessControl.Logins;
using Concord.Client;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Tests.MachineAccess;

/// <summary>Each step gets new objects, as if it had reached another member.</summary>
public sealed class LoginTests : IdentityTestBase
{
    private LoginSessions Sessions => new(Store, Service<TokenKeyRotation>(), Time);

    private LoginRequests Requests => new(Store, Sessions, Service<TokenKeyRotation>(), Time);

    private Approver Alice => new(new("alice", Store.View.Auth.Revision), "browser", Time.GetUtcNow().AddHours(10));

    [Fact]
    public async Task A_token_stands_for_the_person_who_confirms_its_code_until_it_expires()
    {
        var start = await StartAsync();
        var asking = await Requests.DescribeAsync(start.Request, Cancellation);
        Assert.Equal(("ada@desk", "10.0.0.7"), (asking.Machine, asking.Address));
        Assert.Matches("^[B-DF-HJ-NP-TV-XZ]{4}-[B-DF-HJ-NP-TV-XZ]{4}$", start.UserCode);
        Assert.Null(await UserAsync(start.Token));

        await Requests.ConfirmAsync(
            start.Request,
            start.UserCode.ToLowerInvariant().Replace('-', ' '),
            Alice,
            Cancellation
        );

        Assert.Equal("alice", Requests.Poll(start.Token).Session.User);
        Time.Advance(TimeSpan.FromHours(9));
        Assert.Equal("alice", await UserAsync(start.Token));
        Time.Advance(TimeSpan.FromHours(1));
        Assert.Null(await UserAsync(start.Token));
    }

    [Fact]
    public async Task A_guessed_or_expired_code_signs_nobody_in_and_nothing_is_stored()
    {
        var revision = Store.View.Revision;
        var (start, other) = (await StartAsync(), await StartAsync());

        await RefusedAsync("wrong", start.Request, other.UserCode);
        await RefusedAsync("wrong", start.Request, "");
        Time.Advance(TimeSpan.FromSeconds(start.ExpiresInSeconds));
        await RefusedAsync("expired", start.Request, start.UserCode);

        Assert.Equal(new PollLoginResponse(), Requests.Poll(start.Token));
        Assert.Null(await UserAsync(start.Token));
        Assert.Equal(revision, Store.View.Revision);
    }

    [Fact]
    public async Task A_link_with_any_changed_or_missing_byte_is_refused()
    {
        var start = await StartAsync();
        var genuine = Base64Url.DecodeFromChars(start.Request);
        for (var at = 0; at < genuine.Length; at++)
        {
            var changed = genuine.ToArray();
            changed[at] ^= 1;
            await RefusedAsync("incomplete", Base64Url.EncodeToString(changed), start.UserCode);
            await RefusedAsync("incomplete", start.Request[..at], start.UserCode);
        }
    }

    [Fact]
    public async Task A_code_works_once_also_after_a_denial_or_a_revocation()
    {
        var (confirmed, denied) = (await ConfirmedAsync(), await StartAsync());
        await RefusedAsync("used", confirmed.Request, confirmed.UserCode);

        await Requests.DenyAsync(denied.Request, Alice, Cancellation);
        await RevokeAsync("alice", Requests.Poll(confirmed.Token).Session.Id);
        await ConfirmedAsync();

        foreach (var start in new[] { confirmed, denied })
        {
            await RefusedAsync("used", start.Request, start.UserCode);
            Assert.True(Requests.Poll(start.Token).Denied);
            Assert.Null(await UserAsync(start.Token));
        }
    }

    [Fact]
    public async Task A_session_has_the_present_rights_of_its_user_and_cannot_get_another_session()
    {
        var token = (await ConfirmedAsync()).Token;
        await using var client = Connect(ConcordCredentials.FromToken(token));
        var api = new Identities.IdentitiesClient(Server.With(token));
        Assert.Equal(["r"], (await client.Identities.WhoAmIAsync(new(), cancellationToken: Cancellation)).Roles);
        await RefusedAsync(
            StatusCode.PermissionDenied,
            client.Identities.ListTokensAsync(new(), cancellationToken: Cancellation).ResponseAsync
        );

        var again = new LoginRequest
        {
            User = "alice",
            Password = token,
            Machine = "desk",
        };
        var refused = await Assert.ThrowsAsync<RpcException>(() =>
            api.LoginAsync(again, cancellationToken: Cancellation).ResponseAsync
        );
        Assert.Equal(StatusCode.Unauthenticated, refused.StatusCode);
        Assert.Equal(token, await Server.TokenAsync("alice", token));

        await Root.Auth.UserChangePasswordAsync(
            new() { Name = "alice", Password = "new" },
            cancellationToken: Cancellation
        );
        Assert.Null(await UserAsync(token));
    }

    [Fact]
    public async Task Only_its_user_and_root_see_and_revoke_a_session()
    {
        var request = new LoginRequest
        {
            User = "root",
            Password = "root",
            Machine = "desk",
        };
        var roots = await new Identities.IdentitiesClient(Server.Anonymous).LoginAsync(
            request,
            cancellationToken: Cancellation
        );
        var alices = await ConfirmedAsync();
        var ended = 0;
        var (caller, _) = await Sessions.IdentifyAsync(alices.Token, Cancellation);
        using var watch = Sessions.Watch(caller, () => ended++);

        Assert.Equal(["alice"], await UsersAsync("alice"));
        Assert.Equal(["alice", "root"], (await UsersAsync("root")).Order(StringComparer.Ordinal));
        var refused = await Assert.ThrowsAsync<RpcException>(() => RevokeAsync("alice", roots.Session.Id));
        Assert.Equal(StatusCode.NotFound, refused.StatusCode);
        Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(0, ended);

        await RevokeAsync("root", Requests.Poll(alices.Token).Session.Id);
        Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(1, ended);
        Assert.Equal(["root"], await UsersAsync("root"));
    }

    [Fact]
    public async Task Writing_the_key_of_a_session_makes_no_session()
    {
        var (genuine, forged) = (await ConfirmedAsync(), await StartAsync());
        var id = (await Requests.DescribeAsync(forged.Request, Cancellation)).Id;
        var key = Encoding.UTF8.GetBytes($"/concord/sessions/{id}");
        foreach (var value in new[] { Records()[0].Value, Base64Url.DecodeFromChars(forged.Request) })
        {
            var put = new WriteCommand(new PutOperation(key, value)) { Caller = Concord.Mvcc.Auth.Caller.Server };
            Assert.True((await Store.ProposeAsync(put, Cancellation)).IsOk);
            Assert.Null(await UserAsync(forged.Token));
        }

        Assert.Equal("alice", await UserAsync(genuine.Token));
    }

    [Fact]
    public async Task A_new_session_removes_the_expired_ones_and_the_oldest_of_too_many()
    {
        var first = await ConfirmedAsync();
        for (var count = 0; count < LoginSessions.PerUserMax; count++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            await ConfirmedAsync();
        }

        Assert.Equal(LoginSessions.PerUserMax, Records().Count);
        Assert.Null(await UserAsync(first.Token));
        Time.Advance(TimeSpan.FromHours(10));
        await ConfirmedAsync();
        Assert.Single(Records());
    }

    [Fact]
    public async Task The_logins_of_one_user_do_not_end_the_session_of_another()
    {
        var roots = await StartAsync();
        var root = new Approver(new("root", Store.View.Auth.Revision), "browser", Time.GetUtcNow().AddHours(10));
        await Requests.ConfirmAsync(roots.Request, roots.UserCode, root, Cancellation);

        for (var count = 0; count < LoginSessions.PerUserMax; count++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            await ConfirmedAsync();
        }

        Assert.Equal("root", await UserAsync(roots.Token));
    }

    [Theory]
    [InlineData("oidc:ada", 1)]
    [InlineData("alice", 10)]
    public async Task A_login_through_a_provider_ends_ten_hours_after_the_sign_in_there(string user, int hoursLeft)
    {
        // Tokens count in whole seconds.
        Time.SetUtcNow(DateTimeOffset.FromUnixTimeSeconds(Time.GetUtcNow().ToUnixTimeSeconds() + 1));
        using var console = new ConsoleSessions(Store, Service<TokenKeyRotation>(), Time);
        var session = await console.IssueAsync(Store.View.Auth, user, Cancellation);

        Time.Advance(TimeSpan.FromHours(9));

        Assert.Equal(Time.GetUtcNow().AddHours(hoursLeft), console.EndOf(session, new(user, Store.View.Auth.Revision)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("desk\nAddress: 10.0.0.1")]
    [InlineData("desk\u202e")]
    public async Task A_machine_name_that_could_mislead_is_refused(string machine) =>
        await Assert.ThrowsAsync<IdentityException>(() => Requests.StartAsync(machine, "test", Cancellation));

    private Task<StartLoginResponse> StartAsync() => Requests.StartAsync("ada@desk", "10.0.0.7", Cancellation);

    private async Task<StartLoginResponse> ConfirmedAsync()
    {
        var start = await StartAsync();
        await Requests.ConfirmAsync(start.Request, start.UserCode, Alice, Cancellation);
        return start;
    }

    private async Task<string?> UserAsync(string token) =>
        (await Sessions.IdentifyAsync(token, Cancellation)).Caller?.User;

    private async Task RefusedAsync(string reason, string request, string code)
    {
        var error = await Assert.ThrowsAsync<IdentityException>(() =>
            Requests.ConfirmAsync(request, code, Alice, Cancellation)
        );
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    private async Task RevokeAsync(string user, string id) =>
        await new Identities.IdentitiesClient(await Server.AsAsync(user)).RevokeSessionAsync(
            new() { Id = id },
            cancellationToken: Cancellation
        );

    private async Task<IEnumerable<string>> UsersAsync(string user)
    {
        var api = new Identities.IdentitiesClient(await Server.AsAsync(user));
        return (await api.ListSessionsAsync(new(), cancellationToken: Cancellation)).Sessions.Select(static one =>
            one.User
        );
    }

    private IReadOnlyList<KeyVersion> Records()
    {
        Store.View.Range(new RangeOperation(KeyRange.Prefix("/concord/sessions/"u8.ToArray())), out var found);
        return found!.Items;
    }
}
