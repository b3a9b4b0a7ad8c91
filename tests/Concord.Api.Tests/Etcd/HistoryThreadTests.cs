using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;

namespace Concord.Tests.Etcd;

/// <summary>The thread that completes the calls of all clients must not wait for history on the disk.</summary>
public sealed class HistoryThreadTests
{
    [Theory]
    [InlineData(false, 0, true)]
    [InlineData(false, 1, false)]
    [InlineData(true, 0, true)]
    [InlineData(true, 1, false)]
    public async Task Only_a_read_of_the_newest_revision_stays_on_the_thread_that_ends_its_wait(
        bool isTransaction,
        long revision,
        bool stays
    )
    {
        using var store = new WaitingStore();
        var kv = new KvService(new(TestAdmission.Create(), store, new(new())));
        var range = new RangeRequest { Key = EtcdServer.Bytes("a"), Revision = revision };
        var transaction = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        Task read = isTransaction
            ? kv.TxnAsync(transaction, null, default).AsTask()
            : kv.RangeAsync(range, null, default).AsTask();

        var pump = new Thread(() => store.Confirmed.SetResult(store.Keys));
        pump.Start();
        await read.WaitAsync(Wait.Bound);

        Assert.Equal(stays, store.HeaderThread == pump);
    }

    private sealed class WaitingStore() : BareStore(TimeProvider.System)
    {
        public TaskCompletionSource<KeySpaceView> Confirmed { get; } = new();

        /// <summary>The thread that has made the header of the answer, which needs the status.</summary>
        public Thread? HeaderThread { get; private set; }

        public override StoreStatus Status
        {
            get
            {
                HeaderThread = Thread.CurrentThread;
                return base.Status;
            }
        }

        public override ValueTask<KeySpaceView> ReadAsync(CancellationToken cancellation) => new(Confirmed.Task);
    }
}
