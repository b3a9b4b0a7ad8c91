using Concord.Mvcc;
using Concord.Node;
using Concord.Node.State;
using Concord.Raft;

namespace Concord.Tests.Node;

/// <summary>Tests a replica that applies a long log at once, as it does after a restart.</summary>
public sealed class LongLogTests
{
    private const long Quota = 20_000;
    private const long Beyond = 5_000;

    private readonly StateEffects _effects = new();
    private readonly KeySpace _space = new();
    private readonly StateMachine _state;

    public LongLogTests() => _state = new(new NodeOptions { QuotaBytes = Quota, UntrimmedBytesMax = Beyond }, _space);

    [Fact]
    public void Compacted_versions_do_not_add_up()
    {
        for (var round = 0; round < 100; round++)
        {
            Put(100);
            Compact();
            Assert.InRange(_state.SizeBytes, 0, Quota + Beyond);
            Assert.InRange(_effects.Views.Count, 0, 3);
        }

        _state.Publish(_effects);
        Assert.Equal(10_001, _effects.Views[^1].Revision);
    }

    [Fact]
    public void The_views_from_before_compactions_do_not_add_up()
    {
        var driver = NodeDriver.Leading();
        for (var i = 0; i < 100; i++)
        {
            driver.Propose(NodeDriver.Put("k", "v"));
            driver.Propose(new CompactCommand(i + 2));
        }

        driver.Take();
        driver.Flush();

        List<(long Revision, long Compacted)> views = [];
        var answers = 0;
        for (var effects = driver.Core.TakeEffects(); !effects.IsEmpty; effects = driver.Core.TakeEffects())
        {
            Assert.InRange(effects.Views.Count, 0, NodeCore.ViewsPerStep + 1);
            views.AddRange(effects.Views.Select(static view => (view.Revision, view.CompactedRevision)));
            answers += effects.Commands.Count(static answer => answer.Result?.Error == StoreError.None);
        }

        // Watchers still get each change from a view that has it.
        Assert.Equal(100, views.Count(static view => view.Compacted < view.Revision));
        Assert.Equal((101, 101), views[^1]);
        Assert.Equal(200, answers);
    }

    [Fact]
    public void A_state_above_the_quota_keeps_its_history_for_watchers_after_a_compaction()
    {
        Put(1000);
        var size = _state.SizeBytes;

        Compact();
        Put(1);

        Assert.True(_state.SizeBytes > size);
        Assert.Single(_effects.Views);
    }

    [Fact]
    public void Nothing_is_dropped_while_a_snapshot_is_written()
    {
        _state.BeginReading();
        Put(100);
        Compact();
        Put(1000);
        Assert.True(_space.HasTrimming);

        _state.EndReading();
        Put(1);
        Assert.False(_space.HasTrimming);
    }

    [Fact]
    public void A_replica_that_cannot_trim_takes_and_applies_no_entries_until_its_snapshot_ends()
    {
        var driver = NodeDriver.Leading(new() { QuotaBytes = Quota, UntrimmedBytesMax = Beyond });
        var (node, value) = (driver.Core, new string('v', 1000));
        var (snapshot, _) = node.BeginSnapshot();
        for (var i = 0; i < 1000; i++)
        {
            driver.Propose(NodeDriver.Put("k", value));
            driver.Propose(new CompactCommand(i + 2));
        }

        driver.Settle();
        Assert.InRange(node.SizeBytes, Quota, 200_000);
        var refused = driver.Propose(NodeDriver.Put("k", value));
        driver.Settle();
        Assert.Equal(RequestOutcome.Overloaded, driver.Commands.Single(one => one.Token == refused).Outcome);

        var (last, term) = (node.LastIndex, node.Term.Next);
        LogEntry[] entries = [new(last.Next, term, EntryKind.Command, NodeDriver.Encode(NodeDriver.Put("k", "v")))];
        var append = new RaftMessage.AppendEntries(new(2), node.Id, term, last, node.Term, entries, last);
        node.Receive(append);
        Assert.Equal(last, node.LastIndex);

        node.EndSnapshot(snapshot, succeeded: true);
        driver.Settle();
        Assert.Equal(1001, node.View.Revision);
        Assert.InRange(node.SizeBytes, 0, Quota + Beyond);
        node.Receive(append);
        Assert.Equal(last.Next, node.LastIndex);
    }

    [Fact]
    public void A_put_that_keeps_the_value_does_not_copy_it()
    {
        _state.Apply(CommandCodec.Decode(NodeDriver.Encode(NodeDriver.Put("k", "value"))), _effects);
        var first = _space.Publish().Get("k"u8)!;

        _state.Apply(new WriteCommand(new PutOperation("k"u8.ToArray(), default) { IgnoreValue = true }), _effects);
        var second = _space.Publish().Get("k"u8)!;

        Assert.Equal(2, second.Version);
        Assert.Equal("value"u8, second.ValueSpan);
        Assert.True(first.ValueSpan.Overlaps(second.ValueSpan));
    }

    private void Put(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _state.Apply(NodeDriver.Put("k", "v"), _effects);
        }
    }

    private void Compact() => _state.Apply(new CompactCommand(_space.Revision), _effects);
}
