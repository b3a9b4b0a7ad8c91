using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Tests.Store;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

public sealed class AuthChangePlaceTests
{
    [Fact]
    public async Task A_put_gets_into_the_log_before_most_of_a_crowd_of_new_roles()
    {
        using var slow = new SlowStore(new FakeTimeProvider());
        var store = new EtcdStore(TestAdmission.Create(), slow, new(new()));

        Task[] calls =
        [
            .. Enumerable
                .Range(0, 100)
                .Select(i => store.ProposeAsync(new AuthCommand(new AddRole($"r{i}")), default).AsTask()),
            new KvService(store).PutAsync(new() { Key = ByteString.CopyFromUtf8("a") }, null, default).AsTask(),
        ];

        Assert.Equal(WorkClass.AuthChange.Concurrency + 1, slow.Proposed);
        slow.Answers.SetResult();
        await Task.WhenAll(calls);
        Assert.Equal(calls.Length, slow.Proposed);
    }
}
