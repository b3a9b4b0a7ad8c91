using Concord.Raft;
using static Concord.Tests.Raft.SingleCore;

namespace Concord.Tests.Raft;

/// <summary>Member 2 has all entries of the leader. Member 3 has only the first one.</summary>
public sealed class LogUnloadingTests
{
    /// <summary>The entries beyond <see cref="RaftOptions.CatchUpEntries"/> end here.</summary>
    private static readonly LogIndex LastOld = new(101);

    private readonly SingleCore _leader = Of(3).BecomeSettledLeader();

    public LogUnloadingTests()
    {
        _leader.Core.Propose([.. Enumerable.Repeat<ReadOnlyMemory<byte>>("x"u8.ToArray(), 5100)]);
        _leader.Run();
        _leader.Receive(_leader.Accept(Peer(2), _leader.Core.LastIndex));
    }

    private LogUnloading Unloading => _leader.Core.Unloading;

    [Fact]
    public void Entries_stay_while_a_follower_receives_them_or_the_host_cannot_read_them()
    {
        Unloading.Unload(readableFrom: new(1));
        _leader.Core.ReportUnreachable(Peer(3));
        Unloading.Unload(readableFrom: new(3));

        Assert.Null(Unloading.NeededFrom);
        Assert.Equal(5100, Assert.Single(AppendsToLate()).Entries.Length);
    }

    [Fact]
    public void A_probe_waits_for_its_entries_and_they_are_read_only_once()
    {
        Unload();
        Assert.Empty(AppendsToLate());
        Assert.Equal((new LogIndex(2), LastOld), Unloading.Wanted);

        Unloading.Loaded(new[] { Entry(2, 1), Entry(3, 1) });
        Assert.Equal(2, Assert.Single(AppendsToLate()).Entries.Length);
        Assert.Null(Unloading.Wanted);

        _leader.Receive(_leader.Accept(Peer(3), new(3)));
        Assert.Equal((new LogIndex(4), LastOld), Unloading.Wanted);
    }

    [Fact]
    public void Lost_entries_are_replaced_by_the_snapshot()
    {
        Unload();
        _leader.Core.Compact(new(50));
        Assert.Equal(new LogIndex(1), Unloading.NeededFrom);

        Unloading.ReportLost(new(2));

        Assert.Equal(new(50), Assert.Single(_leader.Run().OfType<RaftMessage.InstallSnapshot>()).Snapshot.Index);
    }

    private void Unload()
    {
        _leader.Core.ReportUnreachable(Peer(3));
        Unloading.Unload(readableFrom: new(1));
    }

    private List<RaftMessage.AppendEntries> AppendsToLate() =>
        [.. _leader.Run().OfType<RaftMessage.AppendEntries>().Where(static append => append.To == Peer(3))];
}
