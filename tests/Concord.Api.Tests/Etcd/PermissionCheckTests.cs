using System.Text;
using Concord.AccessControl;
using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Tests.Auth;
using Concord.Tests.Store;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

public sealed class PermissionCheckTests
{
    private const int Many = LongReads.KeysWithoutPermit + 1;

    [Fact]
    public async Task A_write_without_permission_does_not_reach_the_log()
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
            new GrantPermission("r", new(Access.Write, KeyRange.Single(Key(0)))),
            server.Server.Services.GetRequiredService<TokenKeyRotation>().Enabling(),
        ];
        foreach (var change in changes)
        {
            Assert.True((await slow.ProposeAsync(new AuthCommand(change), default)).IsOk);
        }

        var caller = new Caller("alice", slow.View.Auth.Revision);
        var (store, before) = (new EtcdStore(TestAdmission.Create(), slow, new(new())), slow.Proposed);

        // The key space would refuse this write too, but it must not reach the log.
        var denied = new WriteCommand(new PutOperation(Key(1), default)) { Caller = caller };
        var error = await Assert.ThrowsAsync<RpcException>(() => store.ProposeAsync(denied, default).AsTask());
        Assert.Equal((StatusCode.PermissionDenied, before), (error.StatusCode, slow.Proposed));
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

        await Store()
            .LongReads.Short.AssertQueuesAsync(() =>
                server.Auth(alice).RoleGetAsync(new() { Role = "r" }).ResponseAsync
            );

        EtcdStore Store() => server.Server.Services.GetRequiredService<EtcdStore>();
    }

    private static byte[] Key(int number) => Encoding.UTF8.GetBytes($"k/{number}");
}
