using Concord.Engines;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.Server.Administration;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Engines;

/// <summary>A leader that was frozen, or a server that starts too early, must not damage a store.</summary>
[SystemTest]
public sealed class EngineMoveTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_store_that_decides_is_not_prepared_again()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var server = await ConcordServer.StartAsync(Options(redis.Url), cancellation: Cancellation);
        await Wait.UntilAsync(() => server.Replica.HasJoined, "the cluster is founded");
        using var engine = Open(redis.Url);

        var error = await Assert.ThrowsAsync<VoterStoreException>(() =>
            engine.PrepareAsync(server.Replica.Status.ClusterId, server.Replica.Membership, Cancellation)
        );

        Assert.Contains("already", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_server_founds_no_cluster_in_a_store_that_another_one_moves_to()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var engine = Open(redis.Url);
        await engine.PrepareAsync(7, Membership.Of(new MemberId(5)), Cancellation);

        var error = await Assert.ThrowsAsync<FoundingException>(() =>
            ConcordServer.StartAsync(Options(redis.Url), cancellation: Cancellation)
        );

        Assert.Contains("start without --engine", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_recreated_record_has_another_version()
    {
        await using var redis = await RealStore.StartAsync("redis");
        var versions = new List<long>();
        foreach (var cluster in (string[])["a", "b"])
        {
            using var store = new EngineAddress(redis.Url).Open(cluster, static _ => { });
            var record = StoreRecord.New(7, new(MemberId.FirstStore));
            var done = await store.AskAsync(new StoreRequest.Write(0, record, null), Cancellation);
            versions.Add(Assert.IsType<StoreAnswer.Done>(done).Version);
        }

        Assert.NotEqual(versions[0], versions[1]);
    }

    private static ClusterEngine Open(string url) =>
        new(new(url), new ServerOptions().InitialClusterToken, new(NullLogger.Instance));

    private static ServerOptions Options(string url)
    {
        var peers = new Uri($"http://127.0.0.1:{ReservedPorts.Next()}");
        return new()
        {
            Engine = new(url),
            AcceptsVolatileEngine = true,
            ListenClientUrls = [new("http://127.0.0.1:0")],
            HasPeerPort = true,
            ListenPeerUrls = [peers],
            InitialAdvertisePeerUrls = [peers],
            LogLevel = LogLevel.Warning,
        };
    }
}
