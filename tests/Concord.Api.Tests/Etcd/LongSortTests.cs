using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Tests.Mvcc;
using Grpc.Core;

namespace Concord.Tests.Etcd;

/// <summary>A sort of a few pairs takes long if their keys or values have long equal beginnings.</summary>
public sealed class LongSortTests
{
    private const int Long = 60 << 10;

    [Theory]
    [InlineData(SortTarget.Value, 1, Long, 0, true)]
    [InlineData(SortTarget.Value, 1, Long, 40, true)]
    [InlineData(SortTarget.Version, Long, 1, 0, true)]
    [InlineData(SortTarget.Value, 100, 500, 0, false)]
    [InlineData(SortTarget.ModRevision, 1, Long, 0, false)]
    [InlineData(SortTarget.Key, Long, Long, 0, false)]
    public void The_texts_that_a_sort_compares_count(
        SortTarget target,
        int keyBytes,
        int valueBytes,
        long revision,
        bool isLong
    )
    {
        var space = new KeySpace();
        for (var i = 0; i < 50; i++)
        {
            var put = new PutOperation(Text.Bytes(new string('k', keyBytes) + i), new byte[valueBytes]);
            Assert.True(space.Apply(new WriteCommand(put)).IsOk);
        }

        var view = space.Publish();
        var range = new RangeOperation(KeyRange.All)
        {
            SortTarget = target,
            SortOrder = SortOrder.Descend,
            Limit = 2,
            KeysOnly = true,
            Revision = revision,
        };
        var limits = new EtcdLimits(new()) { KeysReadMax = 10_000 };

        var error = Record.Exception(() => TransactionCost.Measure(view, new([], [range], []), limits));

        Assert.Equal(isLong ? StatusCode.ResourceExhausted : null, (error as RpcException)?.StatusCode);
        Assert.Equal(isLong, LongReads.IsLong(view, range));
    }

    [Theory]
    [InlineData(Long, Long, true)]
    [InlineData(Long, 500, false)]
    [InlineData(500, Long, false)]
    public void The_values_that_a_comparison_of_a_range_reads_count(int storedBytes, int givenBytes, bool isLong)
    {
        var space = new KeySpace();
        for (var i = 0; i < 50; i++)
        {
            Assert.True(
                space.Apply(new WriteCommand(new PutOperation(Text.Bytes($"k{i}"), new byte[storedBytes]))).IsOk
            );
        }

        var view = space.Publish();
        var comparison = new Comparison(KeyRange.All, ComparisonTarget.Value, ComparisonResult.Equal)
        {
            Value = new byte[givenBytes],
        };
        var transaction = new TransactionOperation([.. Enumerable.Repeat(comparison, 10)], [], []);
        var limits = new EtcdLimits(new()) { KeysReadMax = 10_000 };

        var error = Record.Exception(() => TransactionCost.Measure(view, transaction, limits));

        Assert.Equal(isLong ? StatusCode.ResourceExhausted : null, (error as RpcException)?.StatusCode);
        Assert.Equal(isLong, LongReads.IsLong(view, transaction));
    }
}
