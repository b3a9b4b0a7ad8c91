namespace Concord.Raft;

/// <summary>
/// One member of a Raft group as a synchronous, deterministic state machine: the host calls inputs, then takes the
/// <see cref="Effects"/> and performs them. In this project "section" refers to Ongaro and Ousterhout, "In Search of an
/// Understandable Consensus Algorithm" (extended version, 2014), "thesis" to Ongaro's dissertation (2014).
/// <para>
/// Any number of inputs may be given before the effects are taken; they then share one write and one message per
/// follower. After each batch of inputs, take effects until they are empty. Not thread-safe. After an
/// <see cref="InvariantViolationException"/> the member must stop.
/// </para>
/// </summary>
public sealed class RaftCore
{
    private readonly MemberState _state;
    private readonly Roles _roles;
    private readonly EffectsBuilder _effects;

    /// <summary>The only voter of a group starts its election here, and leads as soon as its vote is durable.</summary>
    /// <exception cref="ArgumentException">The options are invalid. The message lists all faults.</exception>
    /// <exception cref="InvariantViolationException">The recovered state contradicts itself.</exception>
    public RaftCore(RaftOptions options, RecoveredState recovered)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(recovered);
        if (options.Validate() is { Count: > 0 } errors)
        {
            throw new ArgumentException(string.Join(' ', errors), nameof(options));
        }

        _state = new MemberState(options, recovered);
        _roles = new Roles(_state);
        _effects = new EffectsBuilder(_state);
        Unloading = new(_state, _roles.Replication);
        _roles.Start();
    }

    public MemberId Id => _state.Id;

    public LogUnloading Unloading { get; }

    public RaftRole Role => _state.Role;

    public Term Term => _state.Term;

    /// <summary>The member that got this member's vote in <see cref="Term"/>.</summary>
    public MemberId Vote => _state.Vote;

    /// <summary><see cref="MemberId.None"/> when unknown.</summary>
    public MemberId Leader => _state.Leader;

    /// <summary>This member leads, or it has heard the leader within an election timeout.</summary>
    public bool HearsLeader =>
        _state.IsLeader || (!_state.Leader.IsNone && _state.ElectionElapsed < _state.Options.ElectionTicks);

    /// <summary>The first entry of the log; one past <see cref="LastIndex"/> if there is none.</summary>
    public LogIndex FirstIndex => _state.Log.FirstIndex;

    public LogIndex LastIndex => _state.Log.LastIndex;

    public LogIndex CommitIndex => _state.Log.Committed;

    /// <summary>The last entry that is durable on this member.</summary>
    public LogIndex PersistedIndex => _state.Log.Persisted;

    public LogIndex AppliedIndex => _state.Log.Applied;

    /// <summary>The entries after <see cref="AppliedIndex"/>, committed or not. A slice would copy them.</summary>
    public IEnumerable<LogEntry> Unapplied
    {
        get
        {
            var log = _state.Log;
            for (var index = RaftLog.Max(log.Applied, log.Base).Next; index <= log.LastIndex; index = index.Next)
            {
                yield return log[index];
            }
        }
    }

    /// <summary>The newest snapshot that this member has, or is about to write.</summary>
    public SnapshotMetadata Snapshot => _state.Log.Snapshot;

    /// <summary>The configuration in force: the newest in the log, committed or not (section 6).</summary>
    public Membership Membership => _state.Membership;

    /// <summary>True if no configuration from the applied entry on has more than one member.</summary>
    public bool IsAloneSinceApplied =>
        !_state.Memberships.AnySince(AppliedIndex, static membership =>
            membership.IsJoint || membership.Voters.Count + membership.Learners.Count > 1
        );

    /// <summary>The most members of all kinds that a configuration may have.</summary>
    public int MembersMax => _state.Options.MaxMembers;

    /// <summary>This member has no vote and cannot lead.</summary>
    public bool IsLearner => _state.Membership.Learners.Contains(_state.Id) && !_state.Membership.MayLead(_state.Id);

    /// <summary>The target of the leadership transfer in progress, or <see cref="MemberId.None"/>.</summary>
    public MemberId TransferTarget => _roles.Transfer.Target;

    /// <summary>The other members as this leader sees them, by id; empty unless it leads.</summary>
    public IReadOnlyList<FollowerStatus> Followers =>
        [.. _roles.Replication.Followers.Select(f => new FollowerStatus(f.Id, f.Mode, f.Match, f.Next, f.Active))];

    /// <summary>Term of an entry, or null if it is compacted away or not there yet.</summary>
    public Term? TermAt(LogIndex index) => _state.Log.TermAt(index);

    /// <summary>An entry that is still in memory, for the simulator.</summary>
    internal LogEntry EntryAt(LogIndex index) => _state.Log[index];

    /// <summary>One tick has passed. The host decides how long a tick is.</summary>
    public void Tick() => _roles.Tick();

    /// <summary>Handles a message for this member. Messages may arrive in any order and any number of times.</summary>
    /// <exception cref="ArgumentException">The message is for another member: the transport must not mix them
    /// up.</exception>
    public void Receive(RaftMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.To != Id || message.From == Id || message.From.IsNone)
        {
            throw new ArgumentException(
                $"a message from {message.From} to {message.To} reached member {Id}",
                nameof(message)
            );
        }

        _roles.Receive(message);
    }

    /// <summary>Appends commands as consecutive entries, all or none.</summary>
    public ProposalResult Propose(ReadOnlySpan<ReadOnlyMemory<byte>> commands)
    {
        if (RefusalNow() is { } refusal)
        {
            return refusal;
        }

        foreach (var command in commands)
        {
            if (command.Length > _state.Options.MaxEntryBytes)
            {
                return ProposalResult.Refused(
                    ProposalRefusal.TooLarge,
                    $"a command of {command.Length} bytes exceeds the limit of {_state.Options.MaxEntryBytes}"
                );
            }
        }

        if (!_roles.Replication.HasRoom(Weigh(commands)))
        {
            return ProposalResult.Refused(
                ProposalRefusal.Overloaded,
                $"{_state.Options.MaxUncommittedBytes} bytes are waiting for a quorum: try again later"
            );
        }

        var first = LastIndex.Next;
        foreach (var command in commands)
        {
            _roles.Replication.Append(EntryKind.Command, command);
        }

        return ProposalResult.At(first, Term);
    }

    public ProposalResult Propose(ReadOnlyMemory<byte> command) => Propose([command]);

    /// <summary>
    /// A caller of <paramref name="member"/> waits for this entry, so that member must learn of its commit at once.
    /// Under heavy load, other members learn of it with the next entries.
    /// </summary>
    public void ReportAwaited(MemberId member, LogIndex index) => _roles.Replication.Find(member)?.Await(index);

    /// <summary>
    /// Tells whether the host expects to propose commands in a moment. The commit index may wait for them.
    /// </summary>
    public void ExpectCommands(bool areExpected) => _roles.Replication.AreCommandsExpected = areExpected;

    /// <summary>What commands count towards <see cref="RaftOptions.MaxUncommittedBytes"/>.</summary>
    public static long Weigh(ReadOnlySpan<ReadOnlyMemory<byte>> commands)
    {
        long bytes = 0;
        foreach (var command in commands)
        {
            bytes += RaftLog.Weigh(command);
        }

        return bytes;
    }

    /// <summary>True if this member takes proposals now, but has no room for one of this size.</summary>
    public bool LacksRoom(long bytes) => RefusalNow() is null && !_roles.Replication.HasRoom(bytes);

    /// <summary>
    /// Changes the members of the group. The change before must be committed, and this leader must have committed an
    /// entry of its term. Otherwise two changes that do not know of each other could lead to majorities that do not
    /// overlap.
    /// </summary>
    public ProposalResult ProposeMembership(MembershipChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        if (RefusalNow() is { } refusal)
        {
            return refusal;
        }

        if (!_state.CommittedInTerm)
        {
            return ProposalResult.Refused(
                ProposalRefusal.ChangePending,
                "this leader has not committed an entry of its term yet: try again later"
            );
        }

        if (_state.Memberships.Newest.Index > CommitIndex)
        {
            return ProposalResult.Refused(
                ProposalRefusal.ChangePending,
                "the last change is not committed yet: try again later"
            );
        }

        if (change.Context is { } context && context.Length > MembershipCodec.MaxContextBytes)
        {
            return ProposalResult.Refused(
                ProposalRefusal.InvalidChange,
                $"the context exceeds {MembershipCodec.MaxContextBytes} bytes"
            );
        }

        var (next, reason) = MembershipRules.Apply(Membership, change, _state.Options.MaxMembers);
        if (next is null)
        {
            return ProposalResult.Refused(ProposalRefusal.InvalidChange, reason);
        }

        var index = LastIndex.Next;
        _roles.AppendMembership(next);
        return ProposalResult.At(index, Term);
    }

    /// <summary>
    /// Asks for an index that makes a read linearizable. The answer is in <see cref="Effects.Reads"/>. A member that
    /// does not lead asks the leader.
    /// </summary>
    /// <param name="readId">The host's number for the read, which the answer repeats.</param>
    public void ReadIndex(ulong readId) => _roles.ReadIndex(readId);

    /// <summary>All writes up to <see cref="LogWrite.Sequence"/> are durable. Repeating it is harmless.</summary>
    public void Persisted(ulong sequence)
    {
        var durable = _state.Writes.Complete(sequence);
        _state.Log.PersistedTo(durable.LastIndex);
        _state.Durable = durable.HardState ?? _state.Durable;
        _state.Outbox.Install = durable.Snapshot ?? _state.Outbox.Install;
        if (_state.IsLeader)
        {
            _roles.Replication.Settle();
        }

        _roles.Persisted();
    }

    /// <summary>
    /// The state machine has applied everything up to <paramref name="index"/>, or loaded the snapshot there.
    /// </summary>
    public void Applied(LogIndex index) => _state.Log.AppliedTo(index);

    /// <summary>
    /// The metadata of a snapshot of the state after <paramref name="applied"/>. Null if a newer snapshot has replaced
    /// that part of the log.
    /// </summary>
    public SnapshotMetadata? DescribeSnapshot(LogIndex applied)
    {
        Invariant.Check(applied <= AppliedIndex, $"no snapshot can describe {applied}: only {AppliedIndex} is applied");
        return _state.Log.TermAt(applied) is { } term
            ? new SnapshotMetadata(applied, term, _state.Memberships.At(applied))
            : null;
    }

    /// <summary>
    /// Storage has a snapshot at <paramref name="snapshot"/>. The log before it is dropped from memory, except for
    /// entries that late followers are likely to need. Storage may drop its own log up to the snapshot. Ignored if a
    /// newer snapshot is known.
    /// </summary>
    public void Compact(LogIndex snapshot)
    {
        if (snapshot <= _state.Log.Snapshot.Index || DescribeSnapshot(snapshot) is not { } metadata)
        {
            return;
        }

        var log = _state.Log;
        var keepFrom = log.CatchUpStart(snapshot, _state.Options.KeptEntries, _state.Options.CatchUpBytes);
        var transferEntries = (int)Math.Min(_state.Options.TransferLogBytes / LogEntry.MemoryBytesMin, int.MaxValue);
        var lowest = log.CatchUpStart(snapshot, transferEntries, _state.Options.TransferLogBytes);
        var dropTo = _roles.Replication.CompactionBound(keepFrom, lowest);
        log.Compact(metadata, dropTo);
        _state.Memberships.CompactTo(dropTo);
    }

    /// <summary>
    /// Transfers leadership to another voter. Proposals are refused until there is a new leader or the transfer times
    /// out.
    /// </summary>
    public TransferResult TransferLeadership(MemberId target) => _roles.Transfer.Start(target);

    /// <summary>
    /// The best target for a leadership transfer: of the voters that were heard lately, the one with most of the log.
    /// None if this member does not lead.
    /// </summary>
    public MemberId BestSuccessor => _roles.Replication.BestSuccessor()?.Id ?? MemberId.None;

    /// <summary>
    /// Starts an election now, with a pre-vote if that is switched on. Does nothing on a leader or on a member without
    /// a vote.
    /// </summary>
    public void Campaign() => _roles.Campaign();

    /// <summary>
    /// Forgets the leader, so that this member may vote for another one. False if this member is not a follower, or if
    /// read leases forbid it.
    /// </summary>
    public bool ForgetLeader() => _roles.ForgetLeader();

    /// <summary>Messages to <paramref name="member"/> are being lost.</summary>
    public void ReportUnreachable(MemberId member) => _roles.Replication.Unreachable(member);

    /// <summary>
    /// The connection to <paramref name="member"/> was lost and its host refuses a new one: the process is gone. If it
    /// led, an election starts after a short random delay instead of a whole timeout.
    /// </summary>
    public void ReportConnectionRefused(MemberId member) => _roles.ConnectionRefused(member);

    /// <summary>
    /// Reports whether the data of an <see cref="RaftMessage.InstallSnapshot"/> from the effects was delivered. The
    /// host must report each of them, because nothing else is sent to the member until then.
    /// </summary>
    public void ReportSnapshot(MemberId member, bool delivered) =>
        _roles.Replication.SnapshotReported(member, delivered);

    /// <summary>Returns what the host has to do now. The next call reuses the object.</summary>
    public Effects TakeEffects() => TakeEffects(long.MaxValue);

    /// <inheritdoc cref="TakeEffects()"/>
    /// <param name="applyBytesMax">Lowers <see cref="RaftOptions.MaxApplyBytes"/>. With 0, nothing is applied.</param>
    public Effects TakeEffects(long applyBytesMax)
    {
        _roles.Flush();
        return _effects.Take(applyBytesMax);
    }

    private ProposalResult? RefusalNow()
    {
        if (Role != RaftRole.Leader)
        {
            return ProposalResult.Refused(ProposalRefusal.NotLeader);
        }

        return _roles.Transfer.IsActive ? ProposalResult.Refused(ProposalRefusal.Transferring) : null;
    }
}
