using System.Net;
using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Kv;
using Concord.Members.Keys;
using Concord.Protocol.Etcd;
using Concord.Tests.Administration;
using Google.Protobuf;
using Grpc.Core;
using static Concord.Tests.Etcd.EtcdServer;

namespace Concord.Tests.Auth;

/// <summary>A cluster of three has the same users everywhere, and accepts the same tokens.</summary>
public sealed class ClusterAccessTests
{
    [Fact]
    public async Task A_member_that_restarts_without_a_majority_still_checks_access()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var follower = (await cluster.LeaderAsync() + 1) % 3;
        var auth = new Protocol.Etcd.Auth.AuthClient(cluster[follower]);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        for (var i = 0; i < 3; i++)
        {
            await cluster.StopAsync((follower + i) % 3);
        }

        await cluster.StartAsync(follower);

        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", () =>
            new KV.KVClient(cluster[follower]).RangeAsync(new() { Key = Bytes("a"), Serializable = true }).ResponseAsync
        );
    }

    [SystemTest]
    [Fact]
    public async Task A_member_that_missed_the_start_of_access_control_does_not_act_for_nobody()
    {
        await using var cluster = await TestCluster.StartAsync(3, static options =>
        {
            var keys = new KeyringFile(Path.Combine(options.DataDir, "gossip.keys"));
            keys.Write(GossipKeys.Of([GossipKey.Of(new byte[32])]));
            return options with { GossipListen = new(IPAddress.Loopback, 0), GossipKeyFile = keys.Path };
        });
        await cluster.StopAsync(2);
        await EnableAsync(cluster[await cluster.LeaderAsync()]);
        await cluster.StopAsync(0);
        await cluster.StopAsync(1);
        await cluster.StartAsync(2);

        // These calls reach other servers without the leader.
        var regions = new Protocol.V1.Regions.RegionsClient(cluster[2]);
        Task[] alone =
        [
            new Protocol.V1.Gossip.GossipClient(cluster[2])
                .ChangeKeyringAsync(
                    new() { Operation = Protocol.V1.KeyringOperation.Add, Key = ByteString.CopyFrom(new byte[16]) }
                )
                .ResponseAsync,
            regions.SetGlobalAsync(new() { Key = "a" }).ResponseAsync,
            regions.GetGlobalAsync(new() { Key = "a" }).ResponseAsync,
            regions.ChangeRegionsAsync(new() { Remove = "eu" }).ResponseAsync,
        ];
        foreach (var call in alone)
        {
            Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);
        }

        // These calls wait for the leader, and would then get the newest state.
        var auth = new Protocol.Etcd.Auth.AuthClient(cluster[2]);
        using var backup = cluster.Administration(2).SaveSnapshot(new());
        Task[] waiting =
        [
            auth.UserListAsync(new()).ResponseAsync,
            auth.RoleListAsync(new()).ResponseAsync,
            cluster
                .Cluster(2)
                .MemberAddAsync(new() { PeerURLs = { cluster.PeerUrl(cluster.Add()) }, IsLearner = true })
                .ResponseAsync,
            backup.ResponseStream.MoveNext(),
        ];
        await cluster.StartAsync(0);
        foreach (var call in waiting)
        {
            // On a slow machine, the call times out before there is a leader.
            var refusal = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.True(refusal.StatusCode is StatusCode.InvalidArgument or StatusCode.Unavailable, refusal.Message);
        }
    }

    [Fact]
    public async Task A_new_member_shows_only_its_status_before_it_knows_the_users()
    {
        await using var cluster = await TestCluster.StartAsync(1, static options =>
            options.Name == "n0" ? options : options with { ListenPeerUrls = [new("http://127.0.0.1:0")] }
        );
        var added = cluster.Add();
        await cluster.Cluster(0).MemberAddAsync(new() { PeerURLs = { cluster.PeerUrl(added) } });
        await EnableAsync(cluster[0]);

        // It listens on another port than it was added with, so the leader cannot send it the log.
        await cluster.StartAsync(added, "existing");

        var key = Bytes("password");
        using var watch = new Watch.WatchClient(cluster[added]).Watch();
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = key } });
        Task[] calls =
        [
            cluster.Maintenance(added).HashAsync(new()).ResponseAsync,
            new KV.KVClient(cluster[added]).RangeAsync(new() { Key = key, Serializable = true }).ResponseAsync,
            watch.ResponseStream.MoveNext(),
        ];

        foreach (var call in calls)
        {
            Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);
        }

        Assert.Equal(0UL, (await cluster.Maintenance(added).StatusAsync(new())).RaftAppliedIndex);
    }

    [Fact]
    public async Task The_list_of_instances_has_no_hash_of_settings_that_the_user_may_not_read()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        await EnableAsync(cluster[0]);
        await using var root = Client(cluster, 0, "root");
        Assert.True(ConfigurationPath.TryParse("billing/prod", out var path, out _));
        await root.Configs.PutDraftAsync(path, new ConfigurationDocument(DocumentFormat.Properties, "pin=1234"), "t");
        await root.Configs.PublishAsync([new ReleaseTarget("billing", "prod")], new() { Author = "t", Message = "m" });
        await root.Auth.UserAddAsync(new() { Name = "alice", Password = "alice" });
        await root.Auth.RoleAddAsync(new() { Name = "r" });
        var other = KeyRange.Prefix("/concord/config/heads/billing/prod/other");
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, other));
        await root.Auth.UserGrantRoleAsync(new() { User = "alice", Role = "r" });
        await using var service = root.Subscribe(new ConfigurationView("billing", "prod"));

        // The first member has the connection of the service, and the second one asks it.
        foreach (var index in (int[])[0, 1])
        {
            await using var administrator = Client(cluster, index, "root");
            await using var alice = Client(cluster, index, "alice");
            var (whole, shown) = (await AppliedAsync(administrator), await AppliedAsync(alice));

            Assert.Matches("^[0-9a-f]{16}$", whole.SentVersion);
            Assert.Equal(("hidden", "hidden"), (shown.SentVersion, shown.AppliedVersion));
            Assert.Equal(["application"], whole.View.Names);
            Assert.Equal(["hidden"], shown.View.Names);
        }

        static async Task<ConnectedInstance> AppliedAsync(ConcordClient client)
        {
            while (true)
            {
                var all = await client.Configs.ListInstancesAsync(
                    "billing",
                    "prod",
                    TestContext.Current.CancellationToken
                );
                if (all is [{ AppliedVersion.Length: > 0 } one])
                {
                    return one;
                }
            }
        }
    }

    [SystemTest]
    [Fact]
    public async Task A_member_without_a_leader_does_not_confirm_a_guess_of_hidden_settings()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        await EnableAsync(cluster[0]);
        await using var root = Client(cluster, 0, "root");
        Assert.True(ConfigurationPath.TryParse("billing/prod", out var path, out _));
        await root.Configs.PutDraftAsync(path, new ConfigurationDocument(DocumentFormat.Properties, "pin=1234"), "t");
        await root.Configs.PublishAsync([new ReleaseTarget("billing", "prod")], new() { Author = "t", Message = "m" });
        await root.Auth.UserAddAsync(new() { Name = "alice", Password = "alice" });
        var view = new Protocol.V1.ViewId { Application = "billing", Environment = "prod" };
        var real = await new Protocol.V1.Configs.ConfigsClient(root.Invoker).GetEffectiveAsync(new() { View = view });
        var alice = await new Protocol.Etcd.Auth.AuthClient(cluster[0]).AuthenticateAsync(
            new() { Name = "alice", Password = "alice" }
        );
        await cluster.StopAsync(1);

        foreach (var guess in (string[])["0123456789abcdef", real.Version])
        {
            using var call = new Protocol.V1.Configs.ConfigsClient(cluster[0]).Watch(
                new Metadata { { "token", alice.Token } }
            );
            await call.RequestStream.WriteAsync(
                new()
                {
                    Subscribe = new()
                    {
                        View = view,
                        KnownVersion = guess,
                        KnownRevision = long.MaxValue,
                    },
                }
            );

            var refusal = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
            Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        }
    }

    [Fact]
    public async Task A_token_is_good_at_every_member_also_when_the_one_that_gave_it_and_the_leader_are_gone()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var others = Enumerable.Range(0, 3).Where(index => index != leader).ToArray();
        var auth = new Protocol.Etcd.Auth.AuthClient(cluster[others[0]]);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.UserAddAsync(new() { Name = "alice", Password = "alice" });
        await auth.RoleAddAsync(new() { Name = "r" });
        await auth.RoleGrantPermissionAsync(
            new()
            {
                Name = "r",
                Perm = new() { PermType = Permission.Types.Type.Readwrite, Key = Bytes("a") },
            }
        );
        await auth.UserGrantRoleAsync(new() { User = "alice", Role = "r" });
        await auth.AuthEnableAsync(new());

        // Signs in at the leader and uses the token at once on members that may not know the user yet.
        var token = (
            await new Protocol.Etcd.Auth.AuthClient(cluster[leader]).AuthenticateAsync(
                new() { Name = "alice", Password = "alice" }
            )
        ).Token;
        var headers = new Metadata { { "token", token } };
        foreach (var index in Enumerable.Range(0, 3))
        {
            await new KV.KVClient(cluster[index]).PutAsync(
                new() { Key = Bytes("a"), Value = Bytes($"{index}") },
                headers
            );
            await RefusedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", () =>
                new KV.KVClient(cluster[index]).PutAsync(new() { Key = Bytes("b") }, headers).ResponseAsync
            );
            await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", () =>
                new KV.KVClient(cluster[index]).PutAsync(new() { Key = Bytes("a") }).ResponseAsync
            );
        }

        await cluster.StopAsync(leader);
        await cluster.LeaderAsync();
        Assert.Equal(
            "2",
            (await new KV.KVClient(cluster[others[0]]).RangeAsync(new() { Key = Bytes("a") }, headers))
                .Kvs[0]
                .Value.ToStringUtf8()
        );
        await new KV.KVClient(cluster[others[1]]).PutAsync(new() { Key = Bytes("a"), Value = Bytes("after") }, headers);

        // The member that was down returns with the same users and accepts the same token.
        await cluster.StartAsync(leader);
        await cluster.LeaderAsync();
        Assert.Equal(
            "after",
            (await new KV.KVClient(cluster[leader]).RangeAsync(new() { Key = Bytes("a") }, headers))
                .Kvs[0]
                .Value.ToStringUtf8()
        );

        // A permission that was revoked at one member is gone on all members, for every later call.
        var root = (
            await new Protocol.Etcd.Auth.AuthClient(cluster[leader]).AuthenticateAsync(
                new() { Name = "root", Password = "root" }
            )
        ).Token;
        await new Protocol.Etcd.Auth.AuthClient(cluster[others[0]]).UserRevokeRoleAsync(
            new() { Name = "alice", Role = "r" },
            new Metadata { { "token", root } }
        );
        foreach (var index in Enumerable.Range(0, 3))
        {
            await RefusedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", () =>
                new KV.KVClient(cluster[index]).RangeAsync(new() { Key = Bytes("a") }, headers).ResponseAsync
            );
            await RefusedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", () =>
                new KV.KVClient(cluster[index]).PutAsync(new() { Key = Bytes("a") }, headers).ResponseAsync
            );
        }
    }

    private static async Task EnableAsync(ChannelBase member)
    {
        var auth = new Protocol.Etcd.Auth.AuthClient(member);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
    }

    private static ConcordClient Client(TestCluster cluster, int index, string user) =>
        new(new ConcordClientOptions { Endpoints = [new(cluster.ClientUrl(index))], Credentials = new(user, user) });
}
