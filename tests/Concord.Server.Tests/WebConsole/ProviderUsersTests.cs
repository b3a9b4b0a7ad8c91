using Concord.AccessControl;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Server.WebConsole;
using Concord.Settings;
using Concord.Tests.Store;
using Grpc.Core;

namespace Concord.Tests.WebConsole;

/// <summary>The operator frees a name, and another account of the provider takes it.</summary>
public sealed class ProviderUsersTests : IDisposable
{
    private readonly ObservedStore _store = new();
    private readonly ConsoleSessions _sessions;
    private readonly ProviderUsers _users;

    public ProviderUsersTests()
    {
        var keys = new TokenKeyRotation(_store, TimeProvider.System);
        _sessions = new(_store, keys, TimeProvider.System);
        _users = new(_store, _sessions, new(), new() { Issuer = new("https://provider.test"), Roles = [("*", "r")] });
        AuthChange[] changes =
        [
            new AddUser(AuthNames.Root, "", HasNoPassword: true),
            new GrantRole(AuthNames.Root, AuthNames.Root),
            new AddRole("r"),
            keys.Enabling(),
        ];
        Assert.All(changes, change => Assert.Equal(StoreError.None, _store.Apply(new AuthCommand(change)).Error));
    }

    public void Dispose()
    {
        _sessions.Dispose();
        _store.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_sessions_of_the_former_owner_end_although_a_sign_in_is_interrupted(int writes)
    {
        var former = await SignInAsync("former");
        Assert.True(await IsValidAsync(former));
        FreeName();
        _store.AfterWrite = () => --writes == 0 ? throw new OperationCanceledException() : Task.CompletedTask;

        await Assert.ThrowsAsync<OperationCanceledException>(() => SignInAsync("next"));
        var next = await SignInAsync("next");

        Assert.False(await IsValidAsync(former));
        Assert.True(await IsValidAsync(next));
    }

    [Fact]
    public async Task A_slow_sign_in_gets_no_session_after_another_account_has_taken_the_name()
    {
        _store.AfterWrite = async () =>
        {
            if (_store.View.Auth.User("oidc:ann") is not null)
            {
                _store.AfterWrite = null;
                FreeName();
                await SignInAsync("next");
            }
        };

        var error = await Assert.ThrowsAsync<RpcException>(() => SignInAsync("former"));

        Assert.Contains("another account", error.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_further_sign_in_of_the_owner_ends_no_session()
    {
        var first = await SignInAsync("owner");

        await SignInAsync("owner");
        await Assert.ThrowsAsync<RpcException>(() => SignInAsync("other"));

        Assert.True(await IsValidAsync(first));
    }

    [Fact]
    public async Task An_account_without_an_allowed_group_takes_no_name()
    {
        var options = new OidcOptions { Issuer = new("https://provider.test"), Roles = [("ops", "r")] };
        var users = new ProviderUsers(_store, _sessions, new(), options);

        await Assert.ThrowsAsync<RpcException>(async () => await users.SignInAsync(new("ann", "other", []), default));

        Assert.True(await IsValidAsync(await users.SignInAsync(new("ann", "owner", ["ops"]), default)));
    }

    private Task<string> SignInAsync(string account) => _users.SignInAsync(new("ann", account, []), default).AsTask();

    private async Task<bool> IsValidAsync(string session) =>
        (await _sessions.Tokens.RecogniseAsync(_store.View.Auth, session)).Caller is not null;

    private void FreeName()
    {
        var delete = new DeleteOperation(KeyRange.Single("/concord/console/accounts/oidc:ann"u8.ToArray()));
        Assert.Equal(StoreError.None, _store.Apply(new WriteCommand(delete) { Caller = Caller.Server }).Error);
    }

    private sealed class ObservedStore() : BareStore(TimeProvider.System)
    {
        public Func<Task>? AfterWrite { get; set; }

        public override async ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
        {
            var result = Apply(command);
            await (AfterWrite?.Invoke() ?? Task.CompletedTask);
            return result;
        }
    }
}
