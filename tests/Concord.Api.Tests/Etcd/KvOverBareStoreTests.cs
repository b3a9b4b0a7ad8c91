using Concord.Api.Etcd;
using Concord.Protocol.Etcd;
using Concord.Tests.Store;
using Google.Protobuf;

namespace Concord.Tests.Etcd;

/// <summary>The KV service needs only <c>IStore</c>, so it also works without a replica.</summary>
public sealed class KvOverBareStoreTests
{
    [Fact]
    public async Task Keys_are_written_and_read_and_the_reads_are_counted()
    {
        using var bare = new BareStore(TimeProvider.System);
        var store = new EtcdStore(TestAdmission.Create(), bare, new(new()));
        var kv = new KvService(store);
        var cancellation = TestContext.Current.CancellationToken;
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8("greeting") };
        var read = new RequestOp { RequestRange = range };

        var put = await kv.PutAsync(
            new() { Key = range.Key, Value = ByteString.CopyFromUtf8("hello") },
            null,
            cancellation
        );
        var found = (await kv.RangeAsync(range, null, cancellation)).ToMessage();
        var twice = await kv.TxnAsync(new() { Success = { read, read } }, null, cancellation);

        var pair = Assert.Single(found.Kvs);
        Assert.Equal(("hello", put.Header.Revision), (pair.Value.ToStringUtf8(), pair.ModRevision));
        Assert.Equal([pair, pair], twice.Responses.SelectMany(static one => one.ResponseRange.Kvs));
        Assert.Equal(bare.Status.MemberId, put.Header.MemberId);
        Assert.Equal((3L, 1L), (store.RangesRead, store.TransactionsRead));
    }
}
