using System.Net;
using Concord.Client.Registry;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Tests.Client;
using Grpc.Core;
using static Concord.Tests.Etcd.EtcdServer;
using PermissionType = Concord.Protocol.Etcd.Permission.Types.Type;

namespace Concord.Tests.Auth;

/// <summary>A user who was deleted or has lost a permission keeps nothing, even if its connections stay open.</summary>
public sealed class LostRightsTests : IAsyncLifetime
{
    private const string Instances = "/concord/registry/instances/orders/";

    private AuthServer _server = null!;
    private CallInvoker _root = null!;
    private CallInvoker _alice = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private Protocol.Etcd.Auth.AuthClient Users => _server.Auth(_root);

    public async ValueTask InitializeAsync()
    {
        _server = await AuthServer.EnabledAsync(static o => o with { GossipListen = new(IPAddress.Loopback, 0) });
        _root = await _server.AsAsync("root");
        _alice = await _server.AsAsync("alice");
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_instance_goes_with_the_right_to_register_it(bool isDeleted)
    {
        await _server.GrantAsync(PermissionType.Readwrite, Instances, Instances[..^1] + "0");
        await using var root = _server.Client("root", "root");
        var registry = new Protocol.V1.Registry.RegistryClient(_alice);
        using var stream = registry.Register(cancellationToken: Cancellation);
        await stream.RequestStream.WriteAsync(
            new()
            {
                Put = new()
                {
                    Instance = new() { Service = "orders", Id = "a" },
                    TtlSeconds = 600,
                },
            },
            Cancellation
        );
        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));
        Assert.NotNull(stream.ResponseStream.Current.Registered);

        await LoseAsync(isDeleted);

        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));
        Assert.Equal(
            ("a", "permission_denied"),
            (stream.ResponseStream.Current.Id, stream.ResponseStream.Current.Refused?.Code)
        );
        Assert.Empty((await root.Registry.ListInstancesAsync(InstanceFilter.Of("orders"), Cancellation)).Instances);
        if (isDeleted)
        {
            await EndsAsync(StatusCode.PermissionDenied, stream.ResponseStream);
        }
    }

    [ResourceTest]
    [Fact]
    public async Task A_client_that_loses_its_permission_loses_its_instances_even_if_it_does_not_read()
    {
        const int Count = 400;
        await _server.GrantAsync(PermissionType.Readwrite, Instances, Instances[..^1] + "0");
        await using var root = _server.Client("root", "root");
        using var stream = new Protocol.V1.Registry.RegistryClient(_alice).Register(cancellationToken: Cancellation);
        for (var i = 0; i < Count; i++)
        {
            // Long names make the notices larger than the buffers on the way to the client.
            var id = $"{i}-{new string('x', Concord.Registry.Model.RegistryLimits.IdCharacters - 10)}";
            await stream.RequestStream.WriteAsync(
                new()
                {
                    Put = new()
                    {
                        Instance = new() { Service = "orders", Id = id },
                        TtlSeconds = 600,
                    },
                },
                Cancellation
            );
            Assert.True(await stream.ResponseStream.MoveNext(Cancellation));
        }

        await LoseAsync(isDeleted: false);

        await Wait.UntilAsync(
            async () =>
                (await root.Registry.ListInstancesAsync(InstanceFilter.Of("orders"), Cancellation)).Instances.Count
                == 0,
            "all instances are gone"
        );
    }

    /// <summary>A whole fleet is about to sign in again. To remove its instances would cause an outage.</summary>
    [Fact]
    public async Task An_instance_outlives_another_password_until_its_client_is_back()
    {
        await _server.GrantAsync(PermissionType.Readwrite, Instances, Instances[..^1] + "0");
        await using var root = _server.Client("root", "root");
        using var stream = new Protocol.V1.Registry.RegistryClient(_alice).Register(cancellationToken: Cancellation);
        await stream.RequestStream.WriteAsync(
            new()
            {
                Put = new()
                {
                    Instance = new() { Service = "orders", Id = "a" },
                    TtlSeconds = 600,
                },
            },
            Cancellation
        );
        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));

        await Users.UserChangePasswordAsync(new() { Name = "alice", Password = "new" });

        await EndsAsync(StatusCode.Unauthenticated, stream.ResponseStream);
        var left = Assert.Single(
            (await root.Registry.ListInstancesAsync(InstanceFilter.Of("orders"), Cancellation)).Instances
        );
        Assert.Equal(InstanceState.Passing, left.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_waiter_for_a_lock_or_an_election_leaves_the_queue_when_it_loses_its_permission(bool isDeleted)
    {
        await _server.GrantAsync(PermissionType.Readwrite, "q/", "q0");
        var (locks, elections) = (new Protocol.Etcd.Lock.LockClient(_root), new Election.ElectionClient(_root));
        var held = await locks.LockAsync(new() { Name = Bytes("q/lock") });
        var led = await elections.CampaignAsync(new() { Name = Bytes("q/lead") });
        var locking = new Protocol.Etcd.Lock.LockClient(_alice)
            .LockAsync(new() { Name = Bytes("q/lock") }, cancellationToken: Cancellation)
            .ResponseAsync;
        var campaigning = new Election.ElectionClient(_alice)
            .CampaignAsync(new() { Name = Bytes("q/lead"), Value = Bytes("alice") }, cancellationToken: Cancellation)
            .ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync() == 4, "two hold and two wait");

        await LoseAsync(isDeleted);

        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => locking)).StatusCode);
        Assert.Equal(
            StatusCode.PermissionDenied,
            (await Assert.ThrowsAsync<RpcException>(() => campaigning)).StatusCode
        );
        Assert.Equal(2, await CountAsync());

        // What deleted users have left behind does not delay anybody.
        await locks.UnlockAsync(new() { Key = held.Key });
        await elections.ResignAsync(new() { Leader = led.Leader });
        await locks.LockAsync(new() { Name = Bytes("q/lock") }, cancellationToken: Cancellation);
        await elections.CampaignAsync(new() { Name = Bytes("q/lead") }, cancellationToken: Cancellation);

        async Task<long> CountAsync() =>
            (
                await _server
                    .Kv(_root)
                    .RangeAsync(
                        new()
                        {
                            Key = Bytes("q/"),
                            RangeEnd = Bytes("q0"),
                            CountOnly = true,
                        }
                    )
            ).Count;
    }

    /// <summary>The lease would last for an hour.</summary>
    [Fact]
    public async Task The_locks_of_a_deleted_user_are_released_at_once()
    {
        await _server.GrantAsync(PermissionType.Readwrite, "q/", "q0");
        var (locks, elections) = (new Protocol.Etcd.Lock.LockClient(_root), new Election.ElectionClient(_root));
        var lease = (await new Lease.LeaseClient(_alice).LeaseGrantAsync(new() { TTL = 3600 })).ID;
        await new Protocol.Etcd.Lock.LockClient(_alice).LockAsync(new() { Name = Bytes("q/lock"), Lease = lease });
        await new Election.ElectionClient(_alice).CampaignAsync(
            new()
            {
                Name = Bytes("q/lead"),
                Lease = lease,
                Value = Bytes("alice"),
            }
        );
        var locking = locks.LockAsync(new() { Name = Bytes("q/lock") }, cancellationToken: Cancellation).ResponseAsync;
        var campaigning = elections
            .CampaignAsync(new() { Name = Bytes("q/lead") }, cancellationToken: Cancellation)
            .ResponseAsync;

        await LoseAsync(isDeleted: true);

        await locking.WaitAsync(Wait.Bound, Cancellation);
        await campaigning.WaitAsync(Wait.Bound, Cancellation);
    }

    /// <summary>The number of a lease contains only a checksum of the user's name.</summary>
    [Fact]
    public async Task A_lease_that_may_belong_to_another_user_stays()
    {
        var twin = Enumerable
            .Range(0, int.MaxValue)
            .Select(static number => $"user{number}")
            .First(static name => LeaseOwner.IsTwin(name, "alice"));
        await _server.GrantAsync(PermissionType.Readwrite, "q/", "q0");
        await Users.UserAddAsync(new() { Name = twin, Password = twin });
        await Users.UserGrantRoleAsync(new() { User = twin, Role = "r" });
        var lease = (await new Lease.LeaseClient(await _server.AsAsync(twin)).LeaseGrantAsync(new() { TTL = 3600 })).ID;

        await LoseAsync(isDeleted: true);

        Assert.Contains(
            lease,
            (await new Lease.LeaseClient(_root).LeaseLeasesAsync(new())).Leases.Select(static one => one.ID)
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_observer_of_an_election_is_refused_as_soon_as_it_loses_its_permission(bool isDeleted)
    {
        await _server.GrantAsync(PermissionType.Read, "q/", "q0");
        await new Election.ElectionClient(_root).CampaignAsync(new() { Name = Bytes("q") });
        using var observing = new Election.ElectionClient(_alice).Observe(
            new() { Name = Bytes("q") },
            cancellationToken: Cancellation
        );
        Assert.True(await observing.ResponseStream.MoveNext(Cancellation));
        await LoseAsync(isDeleted);
        await EndsAsync(StatusCode.PermissionDenied, observing.ResponseStream);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("revoke")]
    [InlineData("password")]
    public async Task Streams_of_administrators_end_with_their_role(string what)
    {
        await Users.UserGrantRoleAsync(new() { User = "alice", Role = "root" });
        using var events = new Protocol.V1.Gossip.GossipClient(_alice).WatchEvents(
            new(),
            cancellationToken: Cancellation
        );
        Assert.True(await events.ResponseStream.MoveNext(Cancellation));
        using var renewals = new Lease.LeaseClient(_alice).LeaseKeepAlive(cancellationToken: Cancellation);
        await renewals.RequestStream.WriteAsync(new() { ID = 1 }, Cancellation);
        Assert.True(await renewals.ResponseStream.MoveNext(Cancellation));

        await (
            what switch
            {
                "delete" => Users.UserDeleteAsync(new() { Name = "alice" }).ResponseAsync as Task,
                "revoke" => Users.UserRevokeRoleAsync(new() { Name = "alice", Role = "root" }).ResponseAsync,
                _ => Users.UserChangePasswordAsync(new() { Name = "alice", Password = "new" }).ResponseAsync,
            }
        );

        var expected = what == "password" ? StatusCode.InvalidArgument : StatusCode.PermissionDenied;
        await EndsAsync(expected, events.ResponseStream);
        if (what == "revoke")
        {
            // Any user may renew leases.
            await renewals.RequestStream.WriteAsync(new() { ID = 1 }, Cancellation);
            Assert.True(await renewals.ResponseStream.MoveNext(Cancellation));
        }
        else
        {
            await EndsAsync(expected, renewals.ResponseStream);
        }
    }

    [Fact]
    public async Task Streams_of_nobody_end_when_access_begins_to_be_checked()
    {
        await Users.AuthDisableAsync(new());
        using var renewals = new Lease.LeaseClient(_server.Anonymous).LeaseKeepAlive(cancellationToken: Cancellation);
        await renewals.RequestStream.WriteAsync(new() { ID = 1 }, Cancellation);
        Assert.True(await renewals.ResponseStream.MoveNext(Cancellation));
        await _server.Auth(_server.Anonymous).AuthEnableAsync(new());
        await EndsAsync(StatusCode.InvalidArgument, renewals.ResponseStream);
    }

    /// <summary>
    /// The client gets the reason, unless the server was writing at that moment. Then it can only reset the stream.
    /// </summary>
    private static async Task EndsAsync<T>(StatusCode expected, IAsyncStreamReader<T> answers)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => answers.MoveNext(Cancellation));
        Assert.True(
            error.StatusCode == expected || error.Status.Detail.Contains("reset the stream", StringComparison.Ordinal),
            $"{error.StatusCode} {error.Status.Detail}"
        );
    }

    private async Task LoseAsync(bool isDeleted)
    {
        if (isDeleted)
        {
            await Users.UserDeleteAsync(new() { Name = "alice" });
        }
        else
        {
            await Users.UserRevokeRoleAsync(new() { Name = "alice", Role = "r" });
        }
    }
}
