using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Peers;
using Concord.Storage;

namespace Concord.Simulator.Hosts;

/// <summary>
/// The rules that the code around the core must follow. This class follows them. A canary overrides one of them to
/// build in a fault, and the checks must find it.
/// </summary>
internal class HostRules
{
    /// <summary>True if a flush writes the disk's cache.</summary>
    public virtual bool Flushes => true;

    /// <summary>True if writes are reported as durable after the append, before the flush.</summary>
    public virtual bool ReportsAppended => false;

    /// <summary>True if a linearizable read asks the leader, and the leader asks a quorum.</summary>
    public virtual bool AsksForReads => true;

    /// <summary>True if a leader renews a lease only after a quorum has confirmed its leadership.</summary>
    public virtual bool ConfirmsRenewals => true;

    /// <summary>True if a forwarded command arrives only once.</summary>
    public virtual bool ForwardsOnce => true;

    /// <summary>True if a member believes that it was removed as soon as one other member says so.</summary>
    public virtual bool BelievesOneMember => false;

    /// <summary>True if a member looks for a lease in its own view, however old it is.</summary>
    public virtual bool LooksUpLeasesAtOnce => false;

    /// <summary>True if a member with damaged data refuses to start. Otherwise it starts with an empty disk.</summary>
    public virtual bool RefusesDamage => true;

    /// <summary>True if a watch that starts at an old revision skips the past events.</summary>
    public virtual bool WatchesSkipCatchUp => false;

    /// <summary>True if a watch continues after a compaction that has removed its next events.</summary>
    public virtual bool HidesCompaction => false;

    /// <summary>Returns the changes that a watcher gets.</summary>
    public virtual IReadOnlyList<KeyVersion> Told(IReadOnlyList<KeyVersion> changes) => changes;

    /// <summary>Returns the message or snapshot that a member sees in place of the one that has arrived.</summary>
    public virtual PeerMessage Received(HostProcess process, PeerMessage message) => message;

    /// <summary>Returns a release as its developers have built it.</summary>
    public virtual Release Built(Release release) => release;

    /// <summary>Can change the writes before they go to the disk.</summary>
    public virtual void ChangeWrites(Queue<LogWrite> writes) { }

    /// <summary>
    /// Returns the speed of a host's clock. Ticks must never come early, because leases would then expire early.
    /// </summary>
    public virtual int ClockPerMille(int own) => own;

    /// <summary>Called with each tick of a process.</summary>
    public virtual void Ticked(HostProcess process) { }

    public virtual void AfterTurn(HostProcess process) { }

    /// <summary>Can change the options of the Raft core.</summary>
    public virtual RaftOptions Core(RaftOptions options) => options;

    /// <summary>Can change the rules of a store that votes.</summary>
    public virtual StoreVoterOptions Store(StoreVoterOptions options) => options;

    public virtual NodeOptions Node(NodeOptions options) => options;

    public virtual StorageOptions Storage(StorageOptions options) => options;
}
