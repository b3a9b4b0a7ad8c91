using Concord.Mvcc.Auth;
using Grpc.Core;
using static Concord.Tests.Etcd.EtcdServer;
using PermissionType = Concord.Protocol.Etcd.Permission.Types.Type;

namespace Concord.Tests.Auth;

/// <summary>A lease without keys belongs to the user who created it, even if others know its number.</summary>
public sealed class LeaseOwnerTests
{
    private const string Denied = "etcdserver: permission denied";

    [Fact]
    public void A_number_says_whose_it_is()
    {
        var random = new Random(7);
        for (var i = 0; i < 1_000; i++)
        {
            var number = random.NextInt64(long.MinValue, long.MaxValue);
            var lease = LeaseOwner.Make(number, "alice");
            Assert.True(lease.Value > 0);
            Assert.Equal(
                (false, true, true),
                (
                    LeaseOwner.IsOfAnother(lease, "alice"),
                    LeaseOwner.IsOfAnother(lease, "bob"),
                    LeaseOwner.IsOfAnother(lease, "")
                )
            );
            Assert.False(LeaseOwner.IsOfAnother(LeaseOwner.Make(number, null), "alice"));
        }

        // A number that the client has chosen belongs to nobody.
        Assert.DoesNotContain(Enumerable.Range(1, 1_000), static number =>
            LeaseOwner.IsOfAnother(new(number), "alice")
        );
    }

    [Fact]
    public async Task Nobody_else_ends_it_keeps_it_alive_or_gives_it_keys()
    {
        await using var server = await AuthServer.EnabledAsync();
        await server.GrantAsync(PermissionType.Readwrite, "a", "b");
        var (root, alice) = (await server.AsAsync("root"), await server.AsAsync("alice"));
        await server.Auth(root).UserAddAsync(new() { Name = "bob", Password = "bob" });
        await server.Auth(root).UserGrantRoleAsync(new() { User = "bob", Role = "r" });
        var bob = await server.AsAsync("bob");
        var lease = (await new Protocol.Etcd.Lease.LeaseClient(alice).LeaseGrantAsync(new() { TTL = 600 })).ID;

        await RefusedAsync(StatusCode.PermissionDenied, Denied, async () =>
            await new Protocol.Etcd.Lease.LeaseClient(bob).LeaseRevokeAsync(new() { ID = lease })
        );
        await RefusedAsync(StatusCode.PermissionDenied, Denied, async () =>
            await server.Kv(bob).PutAsync(new() { Key = Bytes("a"), Lease = lease })
        );
        await RefusedAsync(StatusCode.PermissionDenied, Denied, async () =>
        {
            using var renewals = new Protocol.Etcd.Lease.LeaseClient(bob).LeaseKeepAlive();
            await renewals.RequestStream.WriteAsync(new() { ID = lease });
            await renewals.ResponseStream.MoveNext(default);
        });

        // With keys, the permissions on these keys decide, as in etcd.
        await server.Kv(alice).PutAsync(new() { Key = Bytes("a"), Lease = lease });
        await server.Kv(bob).PutAsync(new() { Key = Bytes("a1"), Lease = lease });
        await server.Kv(alice).DeleteRangeAsync(new() { Key = Bytes("a"), RangeEnd = Bytes("b") });
        await new Protocol.Etcd.Lease.LeaseClient(alice).LeaseRevokeAsync(new() { ID = lease });
        var other = (await new Protocol.Etcd.Lease.LeaseClient(alice).LeaseGrantAsync(new() { TTL = 600 })).ID;
        await new Protocol.Etcd.Lease.LeaseClient(root).LeaseRevokeAsync(new() { ID = other });
    }

    [Fact]
    public async Task Nobody_else_grants_its_number_again_after_its_end()
    {
        await using var server = await AuthServer.EnabledAsync();
        await server.GrantAsync(PermissionType.Readwrite, "a", "b");
        var root = new Protocol.Etcd.Lease.LeaseClient(await server.AsAsync("root"));
        var alice = new Protocol.Etcd.Lease.LeaseClient(await server.AsAsync("alice"));
        var ofRoot = (await root.LeaseGrantAsync(new() { TTL = 600 })).ID;
        var ofAlice = (await alice.LeaseGrantAsync(new() { TTL = 600 })).ID;
        await root.LeaseRevokeAsync(new() { ID = ofRoot });
        await root.LeaseRevokeAsync(new() { ID = ofAlice });

        await RefusedAsync(StatusCode.PermissionDenied, Denied, async () =>
            await alice.LeaseGrantAsync(new() { ID = ofRoot, TTL = 600 })
        );
        await alice.LeaseGrantAsync(new() { ID = ofAlice, TTL = 600 });
        await alice.LeaseGrantAsync(new() { ID = 7, TTL = 600 });
    }
}
