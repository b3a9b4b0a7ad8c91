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

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 3)]
    public void Short_commands_count_with_their_memory(bool lacksRoom, int limits)
    {
        var node = _group[1];
        node.FailSnapshot(node.BeginSnapshot().Metadata, lacksRoom);

        var taken = Enumerable
            .Range(0, 500)
            .Count(_ => Do(NodeDriver.Put("k", "v", lease: new(7))) == RequestOutcome.Done);

        var fitting = limits * 5_000 / LogEntry.MemoryBytesMin;
        Assert.InRange(taken, fitting, fitting + limits);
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_members_that_wait_do_not_keep_the_leadership_between_them(bool hasStore)
    {
        NodeGroup group = new(
            hasStore ? [1, 2, 3] : [1, 2, 3, 4, 5],
            _ => new() { UntrimmedBytesMax = 5_000 },
            hasStore
        );
        group.Elect(1);
        group.TickAll();
        group[1].FailSnapshot(group[1].BeginSnapshot().Metadata);
        group[2].FailSnapshot(group[2].BeginSnapshot().Metadata);
        for (var i = 0; i < 10; i++)
        {
            group.Propose(1, NodeDriver.Put("k", Value, lease: new(7)));
            group.Settle();
        }

        group.TickAll(3 * new RaftOptions { Id = new(1), Seed = 1 }.SlowFlushTicks);

        var token = group.Propose(3, NodeDriver.Put("k", "v"));
        group.Settle();
        Assert.Equal(RequestOutcome.Done, group.MemberOf(3).Commands.Single(answer => answer.Token == token).Outcome);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    [InlineData(2, 4)]
    [InlineData(4, 5)]
    [InlineData(5, 4)]
    public void The_leadership_passes_a_dead_member_and_reaches_the_only_healthy_one(ulong healthy, ulong dead)
    {
        ulong[] all = [1, 2, 3, 4, 5];
        NodeGroup group = new(all, _ => new() { UntrimmedBytesMax = 5_000 }, hasStore: true);
        group.Elect(3);
        group.TickAll();
        foreach (var id in all.Except([healthy, dead]))
        {
            group[id].FailSnapshot(group[id].BeginSnapshot().Metadata);
        }

        for (var i = 0; i < 10; i++)
        {
            group.Propose(3, NodeDriver.Put("k", Value, lease: new(7)));
            group.Settle();
        }

        group.CutOff.Add(dead);
        group[3].ReportUnreachable(new(dead));
        group.TickAll(4 * new RaftOptions { Id = new(1), Seed = 1 }.SlowFlushTicks);

        Assert.True(group[healthy].IsLeading);
    }

    [Fact]
    public void Reads_do_not_repeat_the_entries_for_a_member_that_waits()
    {
        _group[2].BeginSnapshot();
        for (var i = 0; i < 10; i++)
        {
            Do(NodeDriver.Put("k", Value, lease: new(7)));
        }

        _group.TickAll(5);
        var repeated = 0;
        _group.Loses = message =>
        {
            repeated += message is RaftMessage.AppendEntries { To.Value: 2, Entries.IsEmpty: false } ? 1 : 0;
            return false;
        };
        for (var i = 0; i < 100; i++)
        {
            _group[1].Read(_group.NextToken());
            _group.Settle();
        }

        Assert.Equal(100, _group.MemberOf(1).Reads.Count);
        Assert.Equal(0, repeated);

        _group.TickAll();
        Assert.Equal(1, repeated);
    }

    [Fact]
    public void A_member_that_waits_for_long_is_stalled()
    {
        _group[2].FailSnapshot(_group[2].BeginSnapshot().Metadata);
        for (var i = 0; i < 10; i++)
        {
            Do(NodeDriver.Put("k", Value, lease: new(7)));
        }

        _group.TickAll(new RaftOptions { Id = new(1), Seed = 1 }.SlowFlushTicks - 1);
        Assert.False(_group[2].IsStalled);
        _group.TickAll();
        Assert.True(_group[2].IsStalled);

        _group[2].EndSnapshot(_group[2].BeginSnapshot().Metadata, succeeded: true);
        Assert.False(_group[2].IsStalled);
    }

    [Fact]
    public void Renewals_do_not_pile_up_while_the_majority_takes_no_expiry()
    {
        Do(new LeaseGrantCommand(new(1), 2));
        var snapshot = _group[2].BeginSnapshot().Metadata;
        _group[3].BeginSnapshot();
        while (_group[1].CommitIndex == _group[1].LastIndex)
        {
            _group.Propose(1, NodeDriver.Put("k", Value, lease: new(7)));
            _group.Settle();
        }

        _group.TickAll(30);
        for (var i = 0; i <= WaitingReads.CountMax; i++)
        {
            _group[1].KeepAlive(_group.NextToken(), new(1));
            _group.Settle();
        }

        Assert.Equal(RequestOutcome.Overloaded, Assert.Single(_group.MemberOf(1).Leases).Outcome);

        _group[2].EndSnapshot(snapshot, succeeded: true);
        _group.TickAll(5);
        Assert.Equal(WaitingReads.CountMax + 1, _group.MemberOf(1).Leases.Count);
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

    [Theory]
    [InlineData(false, false, 8)]
    [InlineData(true, false, 8)]
    [InlineData(true, true, 18)]
    public void Restarts_without_a_finished_snapshot_do_not_fill_the_log(bool fails, bool lacksRoom, int fitting)
    {
        NodeGroup group = new([1, 2, 3], _ => new() { SnapshotLogBytes = 3_000, UntrimmedBytesMax = 5_000 });
        group.Elect(1);
        for (var restarts = 0; restarts < 10; restarts++)
        {
            group.Restart(2);
            var snapshot = group[2].BeginSnapshot().Metadata;
            if (fails)
            {
                group[2].FailSnapshot(snapshot, lacksRoom);
            }

            for (var i = 0; i < 5; i++)
            {
                group.Propose(1, NodeDriver.Put("k", Value, lease: new(7)));
                group.Settle();
            }

            group.TickAll(5);
        }

        Assert.InRange(group[2].LastIndex.Value, fitting, fitting + 3);

        group.Restart(2);
        group[2].EndSnapshot(group[2].BeginSnapshot().Metadata, succeeded: true);
        group.TickAll(5);
        Assert.Equal(group[1].AppliedIndex, group[2].AppliedIndex);
    }

    [Fact]
    public void The_entries_of_a_store_wait_for_the_snapshot_too()
    {
        NodeGroup group = new([1, 2], _ => new() { UntrimmedBytesMax = 5_000 }, hasStore: true);
        group.Elect(1);
        group.TickAll();
        group.CutOff.Add(2);
        var node = group[2];
        var (snapshot, _) = node.BeginSnapshot();
        var command = NodeDriver.Encode(NodeDriver.Put("k", Value, lease: new(7)));
        for (var i = 0; i < 100; i++)
        {
            var (last, term) = (node.LastIndex, snapshot.Term.Next);
            LogEntry[] entries = [new(last.Next, term, EntryKind.Command, command)];
            var lastTerm = last == snapshot.Index ? snapshot.Term : term;
            node.Receive(
                new RaftMessage.AppendEntries(
                    new(MemberId.FirstStore),
                    node.Id,
                    term,
                    last,
                    lastTerm,
                    entries,
                    last.Next
                )
            );
            group.TickAll();
        }

        var taken = node.LastIndex;
        Assert.InRange(taken - snapshot.Index, 1, 10);

        node.EndSnapshot(snapshot, succeeded: true);
        group.TickAll();
        Assert.Equal(taken.Next, node.AppliedIndex);
    }

    [Fact]
    public void Snapshots_that_fail_do_not_fill_the_log()
    {
        var node = _group[1];
        for (var i = 0; i < 20; i++)
        {
            node.FailSnapshot(node.BeginSnapshot().Metadata);
            Do(NodeDriver.Put("k", Value));
            Do(new CompactCommand(node.View.Revision));
            node.Trim(1000);
            _group.Settle();
        }

        Assert.Equal(RequestOutcome.Overloaded, Do(NodeDriver.Put("k", Value)));
        Assert.True(node.NeedsSnapshot);

        node.EndSnapshot(node.BeginSnapshot().Metadata, succeeded: true);
        Assert.Equal(RequestOutcome.Done, Do(NodeDriver.Put("k", Value)));
    }

    [Fact]
    public void A_snapshot_without_room_leaves_a_limited_reserve_for_the_commands_that_make_room()
    {
        var node = _group[1];
        for (var i = 0; i < 15; i++)
        {
            node.FailSnapshot(node.BeginSnapshot().Metadata, lacksRoom: true);
            Assert.Equal((i >= 5, i >= 10), node.LogReserve);
            Assert.Equal(RequestOutcome.Done, Do(NodeDriver.Put("k", Value, lease: new(7))));
        }

        Assert.Equal(RequestOutcome.Overloaded, Do(NodeDriver.Put("k", Value)));
        Assert.True(node.NeedsSnapshot);

        node.EndSnapshot(node.BeginSnapshot().Metadata, succeeded: true);
        Assert.Equal(RequestOutcome.Done, Do(NodeDriver.Put("k", Value)));
        Assert.False(node.LogReserve.IsUsed);
    }

    [Fact]
    public void A_leader_that_waits_does_not_read_alone_what_a_removed_member_has_overtaken()
    {
        NodeGroup group = new([1, 2], _ => new() { UntrimmedBytesMax = 5_000 });
        group.Elect(1);
        var (snapshot, _) = group[1].BeginSnapshot();
        for (var i = 0; i < 500; i++)
        {
            group.Propose(1, NodeDriver.Put("k", Value, lease: new(7)));
        }

        group.Propose(1, NodeDriver.Put("k", "v"));
        group.Settle();
        Assert.True(group[2].View.Revision > group[1].View.Revision);

        MemberChange[] removal = [new(MemberChangeKind.Remove, new(2))];
        group[1].ProposeMembership(group.NextToken(), removal, JointMode.Auto, new Dictionary<MemberId, MemberInfo>());
        group.Settle();
        Assert.Single(group[1].Membership.Voters);
        Assert.False(group[1].IsSoleVoter);

        group[1].EndSnapshot(snapshot, succeeded: true);
        group.Settle();
        Assert.True(group[1].IsSoleVoter);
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
