using System.Text;
using Concord.AccessControl;
using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

/// <summary>The keys of a lease may lie in thousands of permissions, and each call checks all of them.</summary>
public sealed class LeaseCheckTests
{
    private const int Many = LongReads.KeysWithoutPlace + 1;

    [Theory]
    [InlineData(Many, 1, LeaseChecks.AtOnceMax)]
    [InlineData(20, 20, LeaseChecks.AtOnceMax)]
    [InlineData(20, 1, 100)]
    public async Task Only_a_few_writes_with_long_checks_are_in_progress(int permissions, int leases, int expected)
    {
        await using var server = await AuthServer.EnabledAsync();
        using var slow = new SlowStore(new FakeTimeProvider());
        slow.Answers.SetResult();
        AuthChange[] changes =
        [
            new AddUser("root", "", HasNoPassword: true),
            new GrantRole("root", "root"),
            new AddUser("alice", "", HasNoPassword: true),
            new AddRole("r"),
            new GrantRole("alice", "r"),
            .. Enumerable
                .Range(0, permissions)
                .Select(static i => new GrantPermission("r", new(Access.Write, KeyRange.Single(Key(i))))),
            server.Server.Services.GetRequiredService<TokenKeyRotation>().Enabling(),
        ];
        foreach (var change in changes)
        {
            Assert.True((await slow.ProposeAsync(new AuthCommand(change), default)).IsOk);
        }

        var caller = new Caller("alice", slow.View.Auth.Revision);
        Operation[] puts =
        [
            .. Enumerable.Range(0, leases).Select(static i => new PutOperation(Key(i), default) { Lease = new(i + 1) }),
        ];
        for (var i = 1; i <= leases; i++)
        {
            await slow.ProposeAsync(new LeaseGrantCommand(new(i), 60) { Caller = caller }, default);
        }

        var write = new WriteCommand(leases == 1 ? puts[0] : new TransactionOperation([], puts, []))
        {
            Caller = caller,
        };
        var (store, before) = (new EtcdStore(slow, new(new())), slow.Proposed);
        slow.Answers = new();

        Task[] calls = [.. Enumerable.Range(0, 100).Select(_ => store.ProposeAsync(write, default).AsTask())];
        await store.WaitToCheckAsync(caller, default);
        await Wait.UntilAsync(() => slow.Proposed >= before + expected, "the writes are proposed");

        Assert.Equal(before + expected, slow.Proposed);
        slow.Answers.SetResult();
        await Task.WhenAll(calls);

        // The key space would refuse this write too, but it must not reach the log.
        var denied = write with { Operation = new PutOperation(Key(-1), default) { Lease = new(1) } };
        var error = await Assert.ThrowsAsync<RpcException>(() => store.ProposeAsync(denied, default).AsTask());
        Assert.Equal((StatusCode.PermissionDenied, before + calls.Length), (error.StatusCode, slow.Proposed));
    }

    [Fact]
    public async Task Calls_that_read_many_permissions_take_turns()
    {
        await using var server = await AuthServer.EnabledAsync();
        await Task.WhenAll(
            Enumerable
                .Range(0, Many)
                .Select(i => new GrantPermission("r", new(Access.ReadWrite, KeyRange.Single(Key(i)))))
                .Select(change =>
                    Store().ProposeAsync(new AuthCommand(change) { Caller = Caller.Server }, default).AsTask()
                )
        );
        var alice = await server.AsAsync("alice");
        var leases = new Protocol.Etcd.Lease.LeaseClient(alice);
        var id = (await leases.LeaseGrantAsync(new() { TTL = 600 })).ID;
        await Task.WhenAll(Enumerable.Range(0, Many).Select(PutAsync));
        using var renewals = leases.LeaseKeepAlive();

        await AssertWaitsAsync(() => server.Auth(alice).RoleGetAsync(new() { Role = "r" }).ResponseAsync);
        await AssertWaitsAsync(() => PutAsync(0));
        await AssertWaitsAsync(async () =>
        {
            await renewals.RequestStream.WriteAsync(new() { ID = id });
            Assert.True(await renewals.ResponseStream.MoveNext());
        });
        await AssertWaitsAsync(() => leases.LeaseRevokeAsync(new() { ID = id }).ResponseAsync);

        EtcdStore Store() => server.Server.Services.GetRequiredService<EtcdStore>();

        Task<PutResponse> PutAsync(int i) =>
            server.Kv(alice).PutAsync(new() { Key = EtcdServer.Bytes($"k/{i}"), Lease = id }).ResponseAsync;

        async Task AssertWaitsAsync(Func<Task> begin)
        {
            var places = Store().LongReads.OfFewKeys;
            for (var i = 0; i < Environment.ProcessorCount; i++)
            {
                await places.EnterAsync("other", default);
            }

            var call = begin();
            await Wait.UntilAsync(() => places.HasWaitingBesides("other") || call.IsCompleted, "the call arrives");
            Assert.False(call.IsCompleted);
            for (var i = 0; i < Environment.ProcessorCount; i++)
            {
                places.Leave();
            }

            await call.WaitAsync(Wait.Bound);
        }
    }

    private static byte[] Key(int number) => Encoding.UTF8.GetBytes($"k/{number}");
}
