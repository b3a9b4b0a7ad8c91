using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Server.Etcd;
using Concord.Tests.Client;
using Concord.Tests.Store;

namespace Concord.Tests.Etcd;

public sealed class GrownRangeTests
{
    [Fact]
    public async Task A_range_that_becomes_long_during_the_wait_for_the_leader_takes_a_place()
    {
        using var growing = new GrowingStore();
        var store = new EtcdStore(growing, new(new()));
        for (var i = 0; i < LongReads.Count; i++)
        {
            await store.LongReads.Places.EnterAsync("other", default);
        }

        var range = new RangeRequest { Key = EtcdServer.Bytes("a/"), RangeEnd = EtcdServer.Bytes("a0") };
        var read = new KvService(store).RangeAsync(range, null, default).AsTask();

        Assert.False(read.IsCompleted);
        store.LongReads.Places.Leave();
        Assert.Equal(LongReads.FewKeys + 1, (await read.WaitAsync(Wait.Bound)).Result.Count);
    }

    private sealed class GrowingStore() : BareStore(TimeProvider.System)
    {
        public override ValueTask<KeySpaceView> ReadAsync(CancellationToken cancellation)
        {
            var puts = Enumerable
                .Range(0, LongReads.FewKeys + 1)
                .Select(static n => new PutOperation(EtcdServer.Bytes($"a/{n}").Memory, default));
            Apply(new WriteCommand(new TransactionOperation([], [.. puts], [])));
            return base.ReadAsync(cancellation);
        }
    }
}
