using Concord.Node.State;
using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Lets a replica fall behind while a slow or failing snapshot or an export keeps too much in memory. Neither compacted
/// versions nor the log can be dropped until then, but the other members have room and accept further writes.
/// </summary>
/// <param name="handOverTicks">A wait of this length is long. A leader then transfers its leadership.</param>
internal sealed class SnapshotWait(
    NodeOptions options,
    int handOverTicks,
    RaftCore raft,
    StateMachine state,
    SnapshotSchedule snapshots
)
{
    /// <summary>
    /// The entries that are applied at once while nothing can be trimmed. Short puts make thirty times their size in
    /// versions.
    /// </summary>
    private const int ApplyBytesWhileRead = 128 << 10;

    private long _stateBytesAtFirstTry;
    private int _ticksAsLeader;
    private long _ticks;
    private bool _failedForRoom;

    /// <summary>The bytes of the log when <see cref="UsesReserve"/> became true.</summary>
    private long? _reserveStart;

    /// <summary>The same for the process before this one, as the replayed log shows it.</summary>
    private long? _earlierReserveStart;

    /// <summary>The entries that a store has sent last, if this replica could not take them.</summary>
    private RaftMessage.AppendEntries? _held;

    /// <summary>
    /// The log has reached its limit, and the disk has no room for a snapshot. Deletions can make that room, so the log
    /// may grow by twice its limit before the replica waits.
    /// </summary>
    public bool UsesReserve => LacksRoom && _reserveStart is not null;

    /// <summary>Half of the reserve is used.</summary>
    public bool IsReserveLow => ReserveBytesUsed > options.UntrimmedBytesMax;

    public bool IsWaiting =>
        state.WaitsForReaders || (LacksRoom ? ReserveBytesUsed / 2 > options.UntrimmedBytesMax : IsLogTooLong);

    public bool IsLong => IsWaiting && _ticks >= handOverTicks;

    public long ApplyBytesMax =>
        IsWaiting ? 0
        : state.HasReaders ? ApplyBytesWhileRead
        : long.MaxValue;

    /// <summary>
    /// The quota limits the entries that make the state grow. Others, such as transactions whose comparison fails, only
    /// make the log grow. After a failed snapshot, the log also keeps the values that were compacted.
    /// </summary>
    private bool IsLogTooLong => (snapshots.IsRunning || snapshots.IsFailing) && HasLogOutgrownState;

    private bool HasLogOutgrownState =>
        snapshots.BytesSinceFirstTry - Math.Max(0, state.SizeBytes - _stateBytesAtFirstTry) > options.UntrimmedBytesMax;

    private bool LacksRoom => snapshots.IsFailing && _failedForRoom;

    private long ReserveBytesUsed => UsesReserve ? snapshots.MemoryBytes - _reserveStart!.Value : 0;

    public void SnapshotFailed(bool lacksRoom) => (snapshots.IsFailing, _failedForRoom) = (true, lacksRoom);

    /// <summary>Call it after entries were applied.</summary>
    public void Update()
    {
        _earlierReserveStart = snapshots.WasTried ? _earlierReserveStart : null;
        var start = _earlierReserveStart ?? snapshots.MemoryBytes;
        _reserveStart = LacksRoom ? _reserveStart ?? (IsLogTooLong ? start : null) : null;
    }

    public void SnapshotBegins() =>
        _stateBytesAtFirstTry = snapshots.WasTried ? _stateBytesAtFirstTry : state.SizeBytes;

    /// <summary>
    /// Call it for each applied entry that was in the log at the start. The limit counts from the entry at which a
    /// snapshot was due. Otherwise each restart would let the log grow by that limit again.
    /// </summary>
    public void Replayed()
    {
        if (!snapshots.WasTried && snapshots.IsDue(state.SizeBytes))
        {
            _stateBytesAtFirstTry = state.SizeBytes;
            snapshots.NoteEarlierTry();
        }
        else if (snapshots.WasTried && HasLogOutgrownState)
        {
            _earlierReserveStart ??= snapshots.MemoryBytes;
        }
    }

    /// <summary>
    /// A leader that waits refuses the writes of the whole cluster. So it has no write of its own either, and Raft
    /// would never notice that its disk hangs.
    /// </summary>
    public void Tick()
    {
        _ticks = IsWaiting ? _ticks + 1 : 0;
        _ticksAsLeader = IsWaiting && raft.Role == RaftRole.Leader ? _ticksAsLeader + 1 : 0;
        if (_ticksAsLeader >= handOverTicks && raft.TransferTarget.IsNone && !raft.BestSuccessor.IsNone)
        {
            _ticksAsLeader = 0;
            _ = raft.TransferLeadership(NextInTurn());
        }
    }

    /// <summary>
    /// Returns the part of a message that the replica takes now, or null. The leader sends lost entries again.
    /// </summary>
    /// <remarks>
    /// Entries before the first command are taken. A new leader answers no read and renews no lease until its first
    /// entry is committed, and that may need this replica.
    /// </remarks>
    public RaftMessage? Admit(RaftMessage message)
    {
        if (message is not RaftMessage.AppendEntries { Entries.IsEmpty: false } append || !IsWaiting)
        {
            return message;
        }

        if (append.From.IsStore)
        {
            // A store repeats nothing. It sends further entries when these are acknowledged.
            _held = append;
            return null;
        }

        var taken = 0;
        while (taken < append.Entries.Length && append.Entries.Span[taken].Kind != EntryKind.Command)
        {
            taken++;
        }

        return taken == 0 ? null : append with { Entries = append.Entries[..taken] };
    }

    /// <summary>Returns the entries of a store that had to wait, if the replica takes them now.</summary>
    public RaftMessage? TakeHeld()
    {
        if (_held is not { } held || IsWaiting)
        {
            return null;
        }

        _held = null;
        return held;
    }

    /// <summary>
    /// Of the best successors, the first one after this replica in the order of ids. A successor may wait too, and it
    /// has all entries because nothing is written. Two such members must not pass the leadership back and forth.
    /// </summary>
    private MemberId NextInTurn()
    {
        var (followers, first) = (raft.Followers, raft.BestSuccessor);
        var best = followers.First(follower => follower.Member == first);
        return followers
            .Where(one => (one.Mode, one.Match, one.Active) == (best.Mode, best.Match, best.Active))
            .Select(static one => one.Member)
            .FirstOrDefault(member => member.CompareTo(raft.Id) > 0 && raft.Membership.MaySucceed(member), first);
    }
}
