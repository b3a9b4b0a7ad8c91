using Concord.Mvcc;
using Concord.Node.State;
using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Identifies a call of the host, so that the host can match the answer to it. A host never uses a token twice.
/// </summary>
public readonly record struct RequestToken(long Value);

/// <summary>The outcome of a call.</summary>
public enum RequestOutcome : byte
{
    Done = 0,

    /// <summary>There is no leader, or this replica does not lead.</summary>
    NotLeader,

    /// <summary>Another leader's entry replaced the command, which was not applied and never will be.</summary>
    Superseded,

    /// <summary>Too many commands are waiting. Nothing was accepted.</summary>
    Overloaded,

    /// <summary>The command is larger than an entry may be. Nothing was accepted.</summary>
    TooLarge,

    /// <summary>
    /// A snapshot replaced the entry, so it is unknown whether the command or another leader's entry was applied.
    /// </summary>
    Unknown,

    /// <summary>
    /// The change of membership has to wait for the one before, or for the leader's first entry. Try again.
    /// </summary>
    ChangePending,

    /// <summary>The change of membership is not possible. The answer says why.</summary>
    InvalidChange,

    /// <summary>The learner lacks too much of the log to become a voter. Try again later.</summary>
    LearnerNotReady,

    /// <summary>After the change, the voters that have ever been started would be too few for a majority.</summary>
    NotEnoughStarted,

    /// <summary>
    /// After the change, the voters that the leader hears would be too few for a majority. Bring the others back first.
    /// </summary>
    Unhealthy,
}

/// <param name="Result">The result of the command; null unless <see cref="RequestOutcome.Done"/>.</param>
public readonly record struct CommandAnswer(RequestToken Token, RequestOutcome Outcome, CommandResult? Result);

public readonly record struct ReadAnswer(RequestToken Token, RequestOutcome Outcome);

/// <param name="Reason">A sentence for the operator if the change was not possible, otherwise null.</param>
public readonly record struct MembershipAnswer(RequestToken Token, RequestOutcome Outcome, string? Reason);

/// <param name="Seconds">For a renewal the granted time to live, for a query the whole seconds left. Null if there is
/// no such lease.</param>
public readonly record struct LeaseAnswer(RequestToken Token, RequestOutcome Outcome, long? Seconds);

/// <summary>
/// What the host has to do after it has given the node its inputs, in the order in which it may be done:
/// <list type="number">
/// <item><see cref="SendNow"/> may be sent at once.</item>
/// <item>
/// <see cref="Writes"/> go to the log in order. When one is flushed, its messages may be sent and
/// <see cref="NodeCore.Persisted"/> is called. The host need not wait for that.
/// </item>
/// <item><see cref="Install"/> names a snapshot from the leader that is durable now. Load it, and call
/// <see cref="NodeCore.Installed"/> before any other input.</item>
/// <item><see cref="StateEffects.Views"/> are published; the last one is the newest. There is more than one only if a
/// compaction lies between them, because watchers must not lose the changes from before it.</item>
/// <item>
/// The answers are sent only after that, because a caller whose write is done must find it in the published view.
/// </item>
/// </list>
/// A command is answered as done only when it is committed and applied. This replica's own log counts for the commit
/// only after the flush was reported. The next <see cref="NodeCore.TakeEffects"/> reuses the object and its lists.
/// </summary>
public sealed class NodeEffects : StateEffects
{
    public List<RaftMessage> SendNow { get; } = [];

    public List<LogWrite> Writes { get; } = [];

    public SnapshotMetadata? Install { get; internal set; }

    /// <summary>Includes changes of membership whose entry was superseded, or skipped by a snapshot.</summary>
    public List<CommandAnswer> Commands { get; } = [];

    public List<ReadAnswer> Reads { get; } = [];

    public List<MembershipAnswer> Changes { get; } = [];

    /// <summary>
    /// The newest configuration, committed or not, if it has changed in this step. Connect to its members before
    /// sending the messages.
    /// </summary>
    public Membership? Membership { get; internal set; }

    /// <summary>The last change of role, term or leader.</summary>
    public RoleChange? RoleChange { get; internal set; }

    /// <summary>How many entries were applied in this step, including those that other members proposed.</summary>
    public long AppliedEntries { get; internal set; }

    public bool IsEmpty =>
        SendNow.Count == 0
        && Writes.Count == 0
        && Install is null
        && Views.Count == 0
        && Commands.Count == 0
        && Reads.Count == 0
        && Leases.Count == 0
        && Changes.Count == 0
        && Membership is null
        && RoleChange is null
        && AppliedEntries == 0;

    internal void Clear()
    {
        SendNow.Clear();
        Writes.Clear();
        Install = null;
        Views.Clear();
        Commands.Clear();
        Reads.Clear();
        Leases.Clear();
        Changes.Clear();
        Membership = null;
        RoleChange = null;
        AppliedEntries = 0;
    }
}
