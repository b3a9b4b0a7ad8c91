using Concord.Client;
using Concord.Client.Registry;
using Concord.Protocol.Etcd;
using Concord.Tests.Administration;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Tests.Etcd;

public sealed class LeaderLossTests
{
    private static readonly Metadata RequireLeader = new() { { EtcdHeaders.RequireLeader, "true" } };
    private static readonly ByteString Key = ByteString.CopyFromUtf8("k");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Calls_that_require_a_leader_wait_out_an_election()
    {
        // For the first member, the whole test is shorter than an election.
        await using var cluster = await TestCluster.StartAsync(2, static options =>
            options.Name == "n0" ? options with { ElectionTimeout = TimeSpan.FromSeconds(30) } : options
        );
        await cluster.StopAsync(0);
        await cluster.StopAsync(1);
        await cluster.StartAsync(0);

        var kv = new KV.KVClient(cluster[0]);
        using var read = kv.RangeAsync(new() { Key = Key }, RequireLeader, cancellationToken: Cancellation);
        using var watch = await WatchAsync(cluster[0]);
        await cluster.StartAsync(1);
        await read;
        await kv.PutAsync(new() { Key = Key }, cancellationToken: Cancellation);

        Assert.True(await watch.ResponseStream.MoveNext(Cancellation));
        Assert.Single(watch.ResponseStream.Current.Events);
    }

    [SystemTest]
    [Fact]
    public async Task Clients_behind_one_address_leave_a_partitioned_member()
    {
        await using var network = new PeerProxies();
        await using var cluster = await TestCluster.StartAsync(3, network.Route);
        var leader = await cluster.LeaderAsync();
        var partitioned = (leader + 1) % 3;
        await using var balancer = new FreezingProxy(new(cluster.ClientUrl(partitioned)));
        await using var client = new ConcordClient(TestClients.Options(balancer.Endpoint));
        await using var instance = await client.Registry.RegisterAsync(
            new() { Service = "orders", Id = "a" },
            cancellationToken: Cancellation
        );
        await using var instances = client
            .Registry.WatchAsync(InstanceFilter.Of("orders"), Cancellation)
            .GetAsyncEnumerator(Cancellation);
        Assert.True(await instances.MoveNextAsync());
        using var etcdClient = GrpcChannel.ForAddress(balancer.Endpoint);
        using var watch = await WatchAsync(etcdClient);

        // The member closes the connection after the status. .NET's client drops a status that it has not read by then,
        // unless it has finished sending.
        await watch.RequestStream.CompleteAsync();
        network.Of(new(cluster.PeerUrl(partitioned))).Freeze();
        balancer.Divert(new(cluster.ClientUrl(leader)));

        await EtcdServer.RefusedAsync(StatusCode.Unavailable, "etcdserver: no leader", () =>
            watch.ResponseStream.MoveNext(Cancellation)
        );
        await EtcdServer.RefusedAsync(StatusCode.Unavailable, "etcdserver: no leader", () =>
            new KV.KVClient(cluster[partitioned])
                .RangeAsync(new() { Key = Key }, RequireLeader, cancellationToken: Cancellation)
                .ResponseAsync
        );
        await Wait.UntilAsync(
            async () => await MemberOfAsync(etcdClient) == cluster.Id(leader),
            "etcd's client has moved"
        );
        await instance.SetStateAsync(InstanceState.Warning, "moved", Cancellation).WaitAsync(Wait.Bound, Cancellation);
        Assert.True(await instances.MoveNextAsync());
    }

    private static async Task<ulong> MemberOfAsync(GrpcChannel channel) =>
        (await new Maintenance.MaintenanceClient(channel).StatusAsync(new(), cancellationToken: Cancellation))
            .Header
            .MemberId;

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(GrpcChannel channel)
    {
        var watch = new Watch.WatchClient(channel).Watch(RequireLeader, cancellationToken: Cancellation);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, Cancellation);
        Assert.True(await watch.ResponseStream.MoveNext(Cancellation));
        return watch;
    }
}
