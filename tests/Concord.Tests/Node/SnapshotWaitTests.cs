using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

/// <summary>Tests a cluster in which the snapshot of one member does not end.</summary>
public sealed class SnapshotWaitTests
{
    private static readonly string Value = new('v', 1000);

    private readonly NodeGroup _group = new([1, 2, 3], _ => new() { QuotaBytes = 20_000, UntrimmedBytesMax = 5_000 });

    public SnapshotWaitTests() => _group.Elect(1);

    [Fact]
    public void Commands_that_change_nothing_do_not_fill_the_log()
    {
        var (snapshot, _) = _group[2].BeginSnapshot();
        for (var i = 0; i < 100; i++)
        {
            Do(NodeDriver.Put("k", Value, lease: new(7)));
        }

        Assert.Equal(1, _group[1].View.Revision);
        Assert.InRange(_group[2].LastIndex - snapshot.Index, 1, 10);

        _group[2].EndSnapshot(snapshot, succeeded: true);
        _group.TickAll(5);
        Assert.Equal(_group[1].AppliedIndex, _group[2].AppliedIndex);
    }

    [Fact]
    public void Puts_within_the_quota_do_not_wait()
    {
        _group[1].BeginSnapshot();
        for (var i = 0; i < 15; i++)
        {
            Assert.Equal(RequestOutcome.Done, Do(NodeDriver.Put("k", Value)));
        }
    }

    [Fact]
    public void A_leader_that_waits_for_long_hands_over()
    {
        OutgrowSnapshotOfLeader();

        _group.TickAll(new RaftOptions { Id = new(1), Seed = 1 }.SlowFlushTicks + 1);

        var next = _group[2].Leader.Value;
        Assert.NotEqual(1UL, next);
        Assert.Equal(RequestOutcome.Done, Do(NodeDriver.Put("k", "v"), next));
    }

    [Fact]
    public void A_new_leader_renews_leases_although_it_needs_a_member_that_waits()
    {
        OutgrowSnapshotOfLeader();
        _group.CutOff.Add(3);

        // The first entry of the new leader then arrives together with a command.
        _group.Loses = message => message is RaftMessage.AppendEntries { From.Value: 2 };
        _group[1].TransferLeadership(new(2));
        _group.Settle();
        _group.Propose(2, NodeDriver.Put("k", "v"));
        _group.Loses = _ => false;
        _group.TickAll(5);

        Assert.True(_group[2].IsLeading);
        Assert.Equal(_group[2].LastIndex.Previous, _group[1].LastIndex);
    }

    private void OutgrowSnapshotOfLeader()
    {
        _group[1].BeginSnapshot();
        for (var i = 0; i < 100; i++)
        {
            Do(NodeDriver.Put("k", Value));
            Do(new CompactCommand(_group[1].View.Revision));
        }

        Assert.Equal(RequestOutcome.Overloaded, Do(NodeDriver.Put("k", Value)));
    }

    private RequestOutcome Do(Command command, ulong at = 1)
    {
        var token = _group.Propose(at, command);
        _group.Settle();
        return _group.MemberOf(at).Commands.Single(answer => answer.Token == token).Outcome;
    }
}
