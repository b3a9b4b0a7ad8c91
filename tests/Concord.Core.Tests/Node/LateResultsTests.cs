using System.Text;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

public sealed class LateResultsTests
{
    private static readonly Term Earlier = new(1);

    private readonly LateResults _late = new(ticksKept: 10);
    private readonly KeySpace _space = new();

    [Theory]
    [InlineData("range")]
    [InlineData("delete")]
    [InlineData("put")]
    [InlineData("operations")]
    public void Large_results_do_not_add_up(string kind)
    {
        var large = Store(keys: 1, valueBytes: 1 << 20).Items;
        OperationResult result = kind switch
        {
            "range" => Store(keys: 20_000, valueBytes: 0),
            "delete" => new DeleteResult(1, large),
            "put" => new PutResult(large[0]),
            _ => new TransactionResult(true, [.. Enumerable.Repeat(new DeleteResult(0, []), 10_000)]),
        };

        Add(100, new TransactionResult(true, [result]));

        Assert.False(_late.TryTake(new(1), Earlier, out _));
        Assert.True(_late.TryTake(new(100), Earlier, out _));
    }

    [Fact]
    public void Usual_results_are_kept_until_their_time_is_over()
    {
        Add(4_000, Store(keys: 1, valueBytes: 1_000));

        Assert.True(_late.TryTake(new(1), Earlier, out _));
        for (var i = 0; i < 10; i++)
        {
            _late.Tick();
        }

        Assert.False(_late.TryTake(new(2), Earlier, out _));
    }

    [Fact]
    public void The_result_for_a_caller_that_has_given_up_is_dropped()
    {
        var group = new NodeGroup(1);
        group.Elect(1);
        group.Propose(1, NodeDriver.Put("a", "1"));
        var wanted = group.Propose(1, NodeDriver.Put("b", "2"));
        group[1].WantsResult = token => token == wanted;

        group.Settle();

        Assert.Equal(wanted, Assert.Single(group.MemberOf(1).Commands).Token);
        Assert.Equal(3, group[1].View.Revision);
    }

    private void Add(int count, OperationResult result)
    {
        for (var i = 1; i <= count; i++)
        {
            _late.Add(new(new(i), Earlier, EntryKind.Command, default), new(StoreError.None, 1, result));
        }
    }

    private RangeResult Store(int keys, int valueBytes)
    {
        for (var i = 0; i < keys; i++)
        {
            _space.Apply(NodeDriver.Put($"k{i}", new('v', valueBytes)));
        }

        _space.Publish().Range(new(KeyRange.Prefix(Encoding.UTF8.GetBytes("k"))), out var found);
        return found!;
    }
}
