using System.Text;
using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Grpc.Core;

namespace Concord.Tests.Etcd;

/// <summary>Deleted keys and earlier versions take time too, although no answer has them.</summary>
public sealed class LongHistoryTests
{
    private static readonly KeyRange Keys = KeyRange.Prefix("k/"u8.ToArray());

    private readonly BareStore _store = new(TimeProvider.System);

    [Theory]
    [InlineData("range")]
    [InlineData("delete")]
    [InlineData("comparison")]
    public void A_transaction_counts_the_deleted_keys_that_lie_between_existing_ones(string kind)
    {
        Put(0, 3_200);
        _store.View.Range(new(Keys), out var all);
        var deletes = all!
            .Items.Where(static (_, i) => i % 32 != 0)
            .Select(static pair => new DeleteOperation(KeyRange.Single(pair.Key)));
        _store.Apply(new WriteCommand(new TransactionOperation([], [.. deletes], [])));
        Operation one = kind switch
        {
            "range" => new RangeOperation(Keys),
            "delete" => new DeleteOperation(Keys),
            _ => new TransactionOperation([new(Keys, ComparisonTarget.Version, ComparisonResult.Equal)], [], []),
        };

        Measure(one, one);
        Assert.Throws<RpcException>(() => Measure(one, one, one));

        // A read skips the parts of the tree that have only deleted keys.
        _store.Apply(new WriteCommand(new DeleteOperation(Keys)));
        Assert.Equal(0, _store.View.CountHistory(new(Keys), most: 1_000));
    }

    /// <summary>A user can find the count through the limits, and may have no right to read the other keys.</summary>
    [Theory]
    [InlineData(-1, 0)]
    [InlineData(0, 0)]
    [InlineData(100, 0)]
    [InlineData(100, 1)]
    public void The_count_of_deleted_keys_does_not_depend_on_keys_outside_of_the_range(int kept, int limit)
    {
        Assert.Single(Enumerable.Range(0, 64).Select(CountBehind).Distinct());

        long CountBehind(int hidden)
        {
            using var store = new BareStore(TimeProvider.System);
            var own = Enumerable.Range(0, 300).Select(static i => Encoding.UTF8.GetBytes($"k/{i:d3}")).ToList();
            var puts = Enumerable
                .Range(0, hidden)
                .Select(static i => Encoding.UTF8.GetBytes($"hidden/{i:d3}"))
                .Concat(own)
                .Select(static key => new PutOperation(key, default));
            var deletes = own.Where((_, i) => kept < 0 || (i != kept && i != kept + 1))
                .Select(static key => new DeleteOperation(KeyRange.Single(key)));
            store.Apply(new WriteCommand(new TransactionOperation([], [.. puts], [])));
            store.Apply(new WriteCommand(new TransactionOperation([], [.. deletes], [])));
            return store.View.CountHistory(new(Keys) { Limit = limit }, most: 1_000);
        }
    }

    [Fact]
    public void A_transaction_counts_the_later_versions_of_a_key_and_all_its_branches()
    {
        for (var i = 0; i < 400; i++)
        {
            Put(0, 1);
        }

        var read = new RangeOperation(KeyRange.Single("k/0"u8.ToArray())) { Revision = 2 };
        Operation branches = read;
        for (var i = 0; i < 12; i++)
        {
            branches = new TransactionOperation([], [read], [branches]);
        }

        Measure(read, read);
        Assert.Throws<RpcException>(() => Measure(read, read, read));
        Assert.Throws<RpcException>(() => Measure(branches));
    }

    [Fact]
    public async Task A_watch_searches_a_long_history_in_pieces()
    {
        for (var i = 0; i < 50; i++)
        {
            Put(i * 1_000, 1_000);
        }

        using var stream = _store.Watches.OpenStream();
        _store.Apply(new WriteCommand(new DeleteOperation(KeyRange.Single("k/49999"u8.ToArray()))));
        stream.Create(new WatchOptions(Keys, 1, NoPut: true));
        var notices = new List<WatchNotice>();

        stream.TryRead(notices, 100);

        Assert.IsType<WatchNotice.Created>(Assert.Single(notices));
        var next = await stream.ReadAsync(default).AsTask().WaitAsync(Wait.Bound);
        Assert.Single(Assert.IsType<WatchNotice.Events>(next).Changes);
    }

    [Fact]
    public async Task Only_a_watch_that_is_far_behind_waits_for_a_turn()
    {
        for (var i = 0; i < 11; i++)
        {
            Put(i * 1_000, 1_000);
        }

        var turn = new TaskCompletionSource();
        using var stream = _store.Watches.OpenStream();
        stream.TakeTurn = _ => turn.Task;
        var near = stream.Create(new WatchOptions(KeyRange.Single("k/10999"u8.ToArray()), _store.View.Revision));
        var far = stream.Create(new WatchOptions(KeyRange.Single("k/0"u8.ToArray()), 1));
        var notices = new List<WatchNotice>();

        stream.TryRead(notices, 100);
        var next = stream.ReadAsync(default).AsTask();

        Assert.Equal(near, Assert.Single(notices.OfType<WatchNotice.Events>()).WatchId);
        Assert.False(next.IsCompleted);
        turn.SetResult();
        Assert.Equal(far, Assert.IsType<WatchNotice.Events>(await next.WaitAsync(Wait.Bound)).WatchId);
    }

    private void Put(int first, int count)
    {
        var puts = Enumerable
            .Range(first, count)
            .Select(static i => new PutOperation(Encoding.UTF8.GetBytes($"k/{i}"), default));
        _store.Apply(new WriteCommand(new TransactionOperation([], [.. puts], [])));
    }

    private void Measure(params Operation[] operations) =>
        TransactionCost.Measure(_store.View, new([], operations, []), new(new()) { KeysReadMax = 1_000 });
}
