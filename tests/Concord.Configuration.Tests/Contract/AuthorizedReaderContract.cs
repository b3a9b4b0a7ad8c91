using Concord.Protocol.Etcd;

namespace Concord.Tests.Contract;

/// <summary>The further contract of protocols whose clients sign in.</summary>
public abstract class AuthorizedReaderContract : ReaderContract
{
    protected const string Denied = "(denied)";

    [Fact]
    public async Task A_cached_view_needs_the_rights_for_all_its_layers()
    {
        Assert.Equal(Missing, await ReadAsync());
        Assert.Equal(Denied, await ReadAsync("alice"));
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

        await (isRevoked ? Root.Users.RevokeRoleAsync("alice", "r") : ImportSharedAsync());

        Assert.Equal(Denied, await NextAsync(views));
    }

    private Task GrantAsync(string application) =>
        Server.GrantAsync(
            Permission.Types.Type.Read,
            $"/concord/config/heads/{application}/",
            $"/concord/config/heads/{application}0"
        );
}
