using System.Net.Sockets;
using Concord.Connectors;
using Concord.Engines;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.ZooKeeper;

namespace Concord.Tests.Engines;

/// <summary>Tests stores that somebody else operates, and that give their users only few permissions.</summary>
[SystemTest]
public sealed class EngineSetUpTests(SharedZooKeeper zooKeeper)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("no", "Set appendonly to yes")]
    [InlineData("yes", "does not say how often it flushes")]
    public async Task A_redis_that_hides_its_settings_is_not_taken_for_a_safe_one(string appendOnly, string risk)
    {
        await using var real = await RealStore.StartAsync(
            "redis",
            ["--appendonly", appendOnly, "--rename-command", "CONFIG", "HIDDEN"]
        );
        using var store = Open(real.Url);
        Assert.Contains(risk, Assert.Single(await store.RisksAsync(Cancellation)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_of_zookeeper_needs_rights_only_on_its_own_path()
    {
        var real = await zooKeeper.Store;
        var (host, port) = ZooKeeperAddress.Parse(real.Url, out _)!.Servers[0];
        using var socket = new TcpClient();
        await socket.ConnectAsync(host, port, Cancellation);
        await using var owner = await ZooKeeperClient.OpenAsync(
            socket.GetStream(),
            TimeSpan.FromSeconds(30),
            "owner:secret",
            Cancellation
        );
        Assert.Null(
            await owner.CommitAsync(
                [
                    new CreateNode("/teams", null, AccessRule.Creator),
                    new CreateNode("/teams/ours", null, AccessRule.Open),
                ],
                Cancellation
            )
        );

        using var store = Open(real.Url + "/teams/ours");
        var record = StoreRecord.New(7, new(MemberId.FirstStore));
        Assert.IsType<StoreAnswer.Done>(await store.AskAsync(new StoreRequest.Write(0, record, null), Cancellation));
    }

    [Theory]
    [InlineData("-@dangerous", "ACL SETUSER ann +info.")]
    [InlineData("-hget", "ACL SETUSER ann +")]
    public async Task A_command_that_the_user_of_redis_lacks_is_named(string rule, string remedy)
    {
        await using var real = await RealStore.StartAsync("redis", "--user", "ann", "on", ">pw", "~*", "+@all", rule);
        using var store = Open(real.Url.Replace("://", "://ann:pw@", StringComparison.Ordinal));

        var error = await Assert.ThrowsAsync<VoterStoreException>(async () =>
        {
            await store.RisksAsync(Cancellation);
            await store.AskAsync(
                new StoreRequest.Write(0, StoreRecord.New(7, new(MemberId.FirstStore)), null),
                Cancellation
            );
        });

        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_zookeeper_that_requires_sasl_is_explained()
    {
        await using var real = RealStore.Start(
            "zookeeper",
            ReservedPorts.Next(),
            "sessionRequireClientSASLAuth=true\n"
                + "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
        );
        using var store = Open(real.Url);
        VoterStoreException? error = null;

        await Wait.UntilAsync(
            async () =>
            {
                error = await Assert.ThrowsAsync<VoterStoreException>(() =>
                    store.AskAsync(new StoreRequest.Read(), Cancellation)
                );
                return !error.IsAway;
            },
            "ZooKeeper has started"
        );

        Assert.Contains("does not support SASL", error!.Message, StringComparison.Ordinal);
    }

    private static EngineStore Open(string url) => new EngineAddress(url).Open("c", static _ => { });
}
