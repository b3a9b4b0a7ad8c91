using Concord.Client.Configs;
using Concord.Protocol.Etcd;

namespace Concord.Tests.Contract;

/// <summary>The further contract of protocols whose clients sign in.</summary>
public abstract class AuthorizedReaderContract : ReaderContract
{
    protected const string Denied = "(denied)";

    /// <summary>What a user without rights gets for an application that does not exist.</summary>
    protected virtual string UnknownWithoutRights => Denied;

    [Fact]
    public async Task A_cached_view_needs_the_rights_for_all_its_layers()
    {
        Assert.Equal(Missing, await ReadAsync());
        Assert.Equal(UnknownWithoutRights, await ReadAsync("alice"));
        await PublishAsync("shared/default", "s=1");
        await PublishAsync("orders/default", "a=1");
        await ImportSharedAsync();
        Assert.Equal("a=1 s=1", await ReadAsync());

        await GrantAsync("orders");
        Assert.Equal(Denied, await ReadAsync("alice"));
        await GrantAsync("shared");
        Assert.Equal("a=1 s=1", await ReadAsync("alice"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_follower_is_refused_when_it_loses_a_right_or_needs_a_new_one(bool isRevoked)
    {
        await PublishAsync("shared/default", "s=1");
        await PublishAsync("orders/default", "a=1");
        await GrantAsync("orders");
        await using var views = FollowAsync("alice").GetAsyncEnumerator(Cancellation);
        Assert.Equal("a=1", await NextAsync(views));

        await (
            isRevoked
                ? Root.Auth.UserRevokeRoleAsync(new() { Name = "alice", Role = "r" }).ResponseAsync
                : ImportSharedAsync()
        );

        Assert.Equal(Denied, await NextAsync(views));
    }

    [Fact]
    public async Task A_secret_needs_its_own_right_and_never_arrives_as_a_mask()
    {
        await PublishAsync("orders/prod", "a=1");
        await GrantAsync("orders");
        await using var views = FollowAsync("alice").GetAsyncEnumerator(Cancellation);
        Assert.Equal("a=1", await NextAsync(views));

        await PublishSecretAsync("2");

        Assert.Equal((Denied, "a=2", Denied), (await NextAsync(views), await ReadAsync(), await ReadAsync("alice")));
        var grant = new Protocol.V1.ConfigurationGrant(Protocol.V1.ConfigurationRight.ReadSecrets, "orders", "prod");
        await Server.GrantAsync(Permission.Types.Type.Readwrite, grant.Key);
        Assert.Equal("a=2", await ReadAsync("alice"));
    }

    [Fact]
    public async Task The_audit_log_has_each_secret_that_a_person_has_read_or_was_sent()
    {
        await PublishSecretAsync("2");
        var grant = new Protocol.V1.ConfigurationGrant(Protocol.V1.ConfigurationRight.ReadSecrets, "orders", "prod");
        await Server.GrantAsync(Permission.Types.Type.Readwrite, grant.Key);

        Assert.Equal("a=2", await ReadAsync("alice"));
        await Client.Wait.UntilAsync(() => Reads().Count == 1, "the read is recorded");

        await using var views = FollowAsync("alice").GetAsyncEnumerator(Cancellation);
        Assert.Equal("a=2", await NextAsync(views));
        await PublishSecretAsync("3");
        Assert.Equal("a=3", await NextAsync(views));
        await Client.Wait.UntilAsync(() => Reads().Contains("orders/prod release 2: a"), "the new value is recorded");
        Assert.Equal(["orders/prod release 1: a", "orders/prod release 2: a"], Reads());

        List<string> Reads() =>
            [
                .. from entry in Server.Server.Replica.View.Audit.Entries()
                where entry.Event is { Action: "secret.reveal", User: "alice" }
                select $"{entry.Event.Target} {entry.Event.Detail}",
            ];
    }

    [Fact]
    public async Task A_share_opens_the_imported_layers_until_it_ends()
    {
        await PublishAsync("shared/default", "s=1");
        await PublishAsync("shared/prod", "t=2");
        await PublishAsync("orders/default", "a=1");
        await ImportInProdAsync();
        await GrantAsync("orders");
        await Root.Sharing.ShareAsync("shared", "cart-*", "ann");
        Assert.Equal(Denied, await ReadAsync("alice"));

        await Root.Sharing.ShareAsync("shared", "ord*", "ann");

        Assert.Equal("a=1 s=1 t=2", await ReadAsync("alice"));
        await using var views = FollowAsync("alice").GetAsyncEnumerator(Cancellation);
        Assert.Equal("a=1 s=1 t=2", await NextAsync(views));
        await PublishAsync("shared/prod", "t=3");
        Assert.Equal("a=1 s=1 t=3", await NextAsync(views));

        await Root.Sharing.UnshareAsync("shared", "ord*", "ann");

        Assert.Equal((Denied, Denied), (await NextAsync(views), await ReadAsync("alice")));
    }

    [Fact]
    public async Task A_share_gives_an_environment_only_to_its_own_readers()
    {
        await PublishAsync("shared/default", "s=1");
        await PublishAsync("shared/prod", "s=2");
        await PublishAsync("orders/default", "a=1");
        await ImportInProdAsync();
        await Root.Sharing.ShareAsync("shared", "orders", "ann");
        await GrantAsync("orders/default");
        await GrantAsync("orders/dev");
        Assert.Equal(("a=1 s=2", Denied), (await ReadAsync(), await ReadAsync("alice")));

        await GrantAsync("orders/prod");

        Assert.Equal("a=1 s=2", await ReadAsync("alice"));
    }

    [Fact]
    public async Task A_shared_secret_needs_the_right_for_the_secrets_of_the_importer()
    {
        await PublishSecretAsync("2", "shared");
        await PublishAsync("shared/default", "s=1");
        await PublishAsync("orders/default", "b=1");
        await ImportInProdAsync();
        await GrantAsync("orders");
        await Root.Sharing.ShareAsync("shared", "orders", "ann");
        Assert.Equal(Denied, await ReadAsync("alice"));

        var grant = new Protocol.V1.ConfigurationGrant(Protocol.V1.ConfigurationRight.ReadSecrets, "orders", "prod");
        await Server.GrantAsync(Permission.Types.Type.Readwrite, grant.Key);

        Assert.Equal("a=2 b=1 s=1", await ReadAsync("alice"));
    }

    /// <summary>The environment exists then, but has no layer that would need a right.</summary>
    private Task ImportInProdAsync() => PublishAsync("orders/prod/imports", "shared", DocumentFormat.Text);

    private Task GrantAsync(string application) =>
        Server.GrantAsync(
            Permission.Types.Type.Read,
            $"/concord/config/heads/{application}/",
            $"/concord/config/heads/{application}0"
        );
}
