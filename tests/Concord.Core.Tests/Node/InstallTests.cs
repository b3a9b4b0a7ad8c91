using System.Text;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

public sealed class InstallTests
{
    private static readonly MemberId Leader = new(1);
    private static readonly MemberId Me = new(2);
    private static readonly Term Term = new(1);

    /// <summary>
    /// The write of the snapshot may take long, or forever on a full disk. A backup must be possible meanwhile.
    /// </summary>
    [Fact]
    public void The_state_can_be_exported_while_a_snapshot_is_on_its_way_in()
    {
        var members = Membership.Of(Leader, Me);
        var node = new NodeCore(new(), new() { Id = Me, Seed = 1 }, RecoveredState.NewGroup(members), new KeySpace());
        var entry = new LogEntry(new(1), Term, EntryKind.Command, NodeDriver.Encode(NodeDriver.Put("a", "1")));
        node.Receive(
            new RaftMessage.AppendEntries(Leader, Me, Term, LogIndex.Zero, Term.Zero, new[] { entry }, Commit: new(1))
        );
        node.Persisted(node.TakeEffects().Writes[^1].Sequence);
        node.TakeEffects();
        var snapshot = new SnapshotMetadata(new(5), new(2), members);
        node.Receive(new RaftMessage.InstallSnapshot(Leader, Me, new(2), snapshot));
        var write = node.TakeEffects().Writes[^1];

        var (metadata, view) = node.BeginExport();

        Assert.Equal((new LogIndex(1), Term, members), (metadata.Index, metadata.Term, metadata.Membership));
        Assert.NotNull(view.Get("a"u8));
        node.EndExport();

        node.Persisted(write.Sequence);
        Assert.Equal(snapshot, node.TakeEffects().Install);
        node.Installed(snapshot, new KeySpace());
        node.TakeEffects();
        Assert.Equal(snapshot, node.BeginExport().Metadata);
    }

    [Fact]
    public void Entries_that_follow_a_snapshot_are_applied_to_its_state()
    {
        var snapshot = new SnapshotMetadata(new(5), Term, Membership.Of(Leader, Me));
        var node = new NodeCore(
            new(),
            new() { Id = Me, Seed = 1 },
            RecoveredState.NewGroup(Membership.Of(Leader, Me)),
            new KeySpace()
        );
        node.Receive(new RaftMessage.InstallSnapshot(Leader, Me, Term, snapshot));
        var entry = new LogEntry(new(6), Term, EntryKind.Command, NodeDriver.Encode(NodeDriver.Put("b", "2")));
        node.Receive(new RaftMessage.AppendEntries(Leader, Me, Term, new(5), Term, new[] { entry }, Commit: new(6)));
        node.Persisted(node.TakeEffects().Writes[^1].Sequence);

        var effects = node.TakeEffects();
        Assert.Equal(snapshot, effects.Install);
        Assert.Equal(0, effects.AppliedEntries);

        var space = new KeySpace();
        space.Apply(NodeDriver.Put("a", "1"));
        node.Installed(snapshot, space);
        effects = node.TakeEffects();

        Assert.Equal(1, effects.AppliedEntries);
        Assert.Equal(new LogIndex(6), node.AppliedIndex);
        Assert.Equal("1", Encoding.UTF8.GetString(effects.Views[^1].Get("a"u8)!.ValueSpan));
        Assert.Equal("2", Encoding.UTF8.GetString(effects.Views[^1].Get("b"u8)!.ValueSpan));
    }
}
