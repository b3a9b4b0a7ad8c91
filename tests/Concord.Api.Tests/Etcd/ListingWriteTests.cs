using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;
using Concord.Tests.Store;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Etcd;

/// <summary>Each transaction behind a large write lists its keys, so only a few may be in progress.</summary>
public sealed class ListingWriteTests
{
    private const int Calls = 200;

    [Theory]
    [InlineData("abcd", 0)]
    [InlineData("abaa", 3)]
    public void Reads_of_an_earlier_revision_overlap_only_at_the_same_key(string keys, int passes)
    {
        var reads = keys.Select(static key => new RangeOperation(KeyRange.Single(new[] { (byte)key }))
        {
            Revision = 1,
        });

        Assert.Equal(passes, UnseenWrites.Passes(new([], [.. reads], [])));
    }

    [Theory]
    [InlineData(1, 0, 32)]
    [InlineData(2, 1000, 32)]
    [InlineData(16, 0, 2)]
    [InlineData(1, 1, 128)]
    [InlineData(2, 1, 128)]
    [InlineData(0, 0, 128, 0, 2)]
    [InlineData(1, 2, 32)]
    [InlineData(16, 1, 2)]
    [InlineData(0, 0, 2, 0, 16)]
    [InlineData(1, 1, 32, LongReads.KeysWithoutPermit + 1)]
    public async Task Writes_that_examine_a_range_wait_for_a_place(
        int ranges,
        int limit,
        int proposed,
        int keys = 0,
        int comparisons = 0
    )
    {
        using var store = new SlowStore(TimeProvider.System);
        for (var i = 0; i < keys; i++)
        {
            store.Apply(new WriteCommand(new PutOperation(EtcdServer.Bytes($"a/{i}").Memory, default)));
        }

        var kv = new KvService(new(TestAdmission.Create(), store, new(new())));
        var range = new RangeRequest
        {
            Key = EtcdServer.Bytes("a/"),
            RangeEnd = EtcdServer.Bytes("a0"),
            Limit = limit,
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = RangeRequest.Types.SortOrder.Ascend,
        };
        var transaction = new TxnRequest
        {
            Compare = { Enumerable.Repeat(new Compare { Key = range.Key, RangeEnd = range.RangeEnd }, comparisons) },
            Success =
            {
                new RequestOp { RequestPut = new() { Key = EtcdServer.Bytes("z") } },
                Enumerable.Repeat(new RequestOp { RequestRange = range }, ranges),
            },
        };

        Task[] calls = [.. Enumerable.Range(0, Calls).Select(_ => kv.TxnAsync(transaction, null, default).AsTask())];

        Assert.Equal(proposed, store.Proposed);
        store.Answers.SetResult();
        await Task.WhenAll(calls);
        Assert.Equal(Calls, store.Proposed);
    }

    [Theory]
    [InlineData(false, "", "too many requests")]
    [InlineData(true, "", "was applied")]
    [InlineData(true, "b", "was applied")]
    public async Task An_answer_that_was_not_measured_counts_before_it_is_copied(bool writes, string end, string error)
    {
        using var store = new BareStore(TimeProvider.System);
        var admission = new AdmissionControl(TimeProvider.System, StoreException.Overloaded);
        admission.Budget(MemoryPool.Requests with { Limit = 1 << 20 });
        var kv = new KvService(
            new(TestAdmission.Create(), store, new(new())),
            new(admission, NullLogger<KvResponseMemory>.Instance)
        );
        var put = new PutRequest { Key = EtcdServer.Bytes("a"), Value = ByteString.CopyFrom(new byte[600_000]) };
        var read = new RequestOp
        {
            RequestRange = new() { Key = put.Key, RangeEnd = EtcdServer.Bytes(end) },
        };
        var transaction = new TxnRequest { Success = { read, read } };
        if (end.Length == 0)
        {
            await kv.PutAsync(put, null, default);
        }
        else
        {
            store.BeforeApply = () => store.Apply(new WriteCommand(new PutOperation(put.Key.Memory, put.Value.Memory)));
        }

        if (writes)
        {
            transaction.Success.Add(new RequestOp { RequestPut = new() { Key = EtcdServer.Bytes("z") } });
        }

        var refusal = await Assert.ThrowsAsync<RpcException>(() =>
            kv.TxnAsync(transaction, new DefaultHttpContext(), default).AsTask()
        );
        Assert.Contains(error, refusal.Status.Detail, StringComparison.Ordinal);
    }
}
