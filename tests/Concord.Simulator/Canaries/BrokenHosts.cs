using System.Diagnostics;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Peers;
using Concord.Simulator.Hosts;
using Concord.Simulator.Runs;
using Concord.Storage;

namespace Concord.Simulator.Canaries;

internal sealed class FlushIgnored : HostRules
{
    public override bool Flushes => false;
}

/// <summary>Breaks a rule of the store that votes.</summary>
internal sealed class BrokenStore(BrokenStoreRules rule) : HostRules
{
    public override StoreVoterOptions Store(StoreVoterOptions options) => options with { Broken = rule };
}

internal sealed class VoteNotPersisted : HostRules
{
    public override void ChangeWrites(Queue<LogWrite> writes) =>
        Change(writes, write =>
            write with
            {
                HardState = write.HardState is { } state ? state with { Vote = MemberId.None } : null,
            }
        );

    public static void Change(Queue<LogWrite> writes, Func<LogWrite, LogWrite> change)
    {
        for (int left = writes.Count; left > 0; left--)
        {
            writes.Enqueue(change(writes.Dequeue()));
        }
    }
}

internal sealed class ReportNotFlushed : HostRules
{
    public override bool ReportsAppended => true;
}

internal sealed class EntryLostOnDisk : HostRules
{
    public override void ChangeWrites(Queue<LogWrite> writes) =>
        VoteNotPersisted.Change(writes, write =>
            write.Entries.Length > 2 ? write with { Entries = write.Entries[..^1] } : write
        );
}

internal sealed class ReadWithoutQuorum : HostRules
{
    public override bool AsksForReads => false;
}

internal sealed class RenewWithoutQuorum : HostRules
{
    public override bool ConfirmsRenewals => false;
}

internal sealed class LeaseByLocalClock : HostRules
{
    private readonly Dictionary<(HostProcess, LeaseId), long> _firstSeen = [];

    public override void Ticked(HostProcess process)
    {
        var view = process.Node.View;
        var ended = new List<LeaseId>();
        foreach (var lease in view.Leases())
        {
            _firstSeen.TryAdd((process, lease), process.World.Events.Now);
            if (process.World.Events.Now - _firstSeen[(process, lease)] > view.LeaseTtl(lease) * RunSettings.Second)
            {
                ended.Add(lease);
            }
        }

        if (ended.Count > 0 && process.Node.IsLeading)
        {
            process.Propose(new LeaseExpireCommand(ended));
        }
    }
}

internal sealed class TickTooEarly : HostRules
{
    public override int ClockPerMille(int own) => own * 10 / 7;
}

internal sealed class SnapshotNotLoaded : HostRules
{
    public override PeerMessage Received(HostProcess process, PeerMessage message) =>
        message is PeerMessage.Snapshot snapshot ? snapshot with { Space = new KeySpace() } : message;
}

internal sealed class MeaningWithoutVersion : HostRules
{
    public override Release Built(Release release) => release with { DeletesSince = CommandCodec.WrittenVersion };
}

internal sealed class VersionWrittenEarly : HostRules
{
    public override Release Built(Release release) =>
        release.IsFuture ? release with { Writes = Release.NewVersion } : release;
}

internal sealed class UnknownChangeRemoves : HostRules
{
    public override PeerMessage Received(HostProcess process, PeerMessage message) =>
        !process.Release.IsFuture
        && message is PeerMessage.Change { Changes: [var one] } change
        && !Enum.IsDefined(one.Kind)
            ? change with
            {
                Changes = [one with { Kind = MemberChangeKind.Remove }],
            }
            : message;
}

internal sealed class UnknownOutcomeStops : HostRules
{
    public override PeerMessage Received(HostProcess process, PeerMessage message)
    {
        if (message is PeerMessage.Proposed reply && !Enum.IsDefined(reply.Outcome))
        {
            process.Call(() => throw new UnreachableException($"no failure for the outcome {reply.Outcome}"));
        }

        return message;
    }
}

internal sealed class WatchSkipsCatchUp : HostRules
{
    public override bool WatchesSkipCatchUp => true;
}

internal sealed class WatchLosesTombstones : HostRules
{
    public override IReadOnlyList<KeyVersion> Told(IReadOnlyList<KeyVersion> changes) =>
        [.. changes.Where(change => !change.IsTombstone)];
}

internal sealed class WatchHidesCompaction : HostRules
{
    public override bool HidesCompaction => true;
}

internal sealed class ForwardTwice : HostRules
{
    public override bool ForwardsOnce => false;
}

internal sealed class DamageIgnored : HostRules
{
    public override bool RefusesDamage => false;
}

internal sealed class RemovedByOneWord : HostRules
{
    public override bool BelievesOneMember => true;
}

internal sealed class LeaseFromOldView : HostRules
{
    public override bool LooksUpLeasesAtOnce => true;
}

internal sealed class TombstoneLost : HostRules
{
    public override void AfterTurn(HostProcess process) => process.Node.Space.LosesTombstones = true;
}

internal sealed class BrokenCore(BrokenRules rules) : HostRules
{
    public override RaftOptions Core(RaftOptions options) => options with { Broken = rules };
}

internal sealed class BrokenReplica(BrokenNodeRules rules) : HostRules
{
    public override NodeOptions Node(NodeOptions options) => options with { Broken = rules };
}

internal sealed class CommitBeyondSnapshot : HostRules
{
    public override StorageOptions Storage(StorageOptions options) =>
        options with
        {
            StoresCommitBeyondSnapshot = true,
        };
}
