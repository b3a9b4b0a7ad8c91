using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// Lets the simulator run a replica without threads. The simulator provides the connections and the random seed, and
/// runs the work that a server runs on threads. The code of the replica is the same in both.
/// </summary>
internal sealed record ReplicaSteps
{
    /// <summary>Replaces the system's random source, so that a seed determines the run.</summary>
    public required ulong Seed { get; init; }

    /// <summary>Returns the transport, which gives the snapshots that arrive to the receiver.</summary>
    public required Func<SnapshotReceiver, IPeerTransport> Transport { get; init; }

    /// <summary>Returns the network that the turns use, so that the simulator sees what they send.</summary>
    public required Func<PeerNetwork, IPeerNetwork> Network { get; init; }

    /// <summary>Sees each message and snapshot of another member before the replica does, and may change it.</summary>
    public required Converter<PeerMessage, PeerMessage> Received { get; init; }

    public required Func<KeySpaceView, WatchHub> Watches { get; init; }

    /// <summary>
    /// Called when <see cref="ReplicaLoop.Step"/> is due. It can be called again before the step has run, also within a
    /// turn.
    /// </summary>
    public required Action TurnIsDue { get; init; }

    /// <summary>Called when the log writer has work, see <see cref="LogWriter.StepTake"/>.</summary>
    public required Action WriteIsDue { get; init; }

    /// <summary>Runs short work that a server gives to the thread pool.</summary>
    public required Action<Action> RunOnPool { get; init; }

    /// <summary>Runs long work that a server gives to a dedicated thread.</summary>
    public required Action<Action> RunOnThread { get; init; }

    /// <summary>
    /// Changes the options of Raft: simulated clusters are smaller and slower than real ones, and some have faults
    /// built in on purpose.
    /// </summary>
    public Func<RaftOptions, RaftOptions> Raft { get; init; } = static options => options;

    public Func<NodeOptions, NodeOptions> Node { get; init; } = static options => options;

    /// <summary>
    /// A deliberate bug that the simulator must find: the member believes that it was removed as soon as one other
    /// member says so.
    /// </summary>
    public bool BelievesOneMember { get; init; }

    /// <summary>
    /// A deliberate bug that the simulator must find: the remaining time of a lease is returned with a view that may
    /// not have the lease yet.
    /// </summary>
    public bool LooksUpLeasesAtOnce { get; init; }
}
