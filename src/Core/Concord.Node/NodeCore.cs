using Concord.Mvcc;
using Concord.Mvcc.Spilling;
using Concord.Node.State;
using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// One replica. Raft decides the order of the commands, the <see cref="StateMachine"/> applies them, and
/// <see cref="NodeEffects"/> says what the host has to do. The class is synchronous and deterministic: time comes in by
/// <see cref="Tick"/>, the disk reports by <see cref="Persisted"/>, and messages arrive by <see cref="Receive"/>.
/// Several inputs may be given before the effects are taken, and share one write. After an exception the replica must
/// stop.
/// </summary>
/// <remarks>
/// The state and the applied index are never stored apart. In memory they are one object, on disk one snapshot. Between
/// snapshots, only the log is stored, and a restart applies its entries again.
/// </remarks>
public sealed class NodeCore
{
    /// <summary>
    /// A step ends after this many views from before compactions. A view keeps its own copy of each changed part of the
    /// tree, and the quota does not count these copies. A long log can have thousands of compactions.
    /// </summary>
    internal const int ViewsPerStep = 4;

    private readonly NodeOptions _options;
    private readonly RaftCore _raft;
    private readonly PendingCommands _pending;
    private readonly StateMachine _state;
    private readonly LateResults _late;
    private readonly MembershipChanges _members;
    private readonly SnapshotWait _wait;
    private readonly ProposalRoom _room;
    private readonly WaitingReads _reads;
    private readonly List<RequestToken> _superseded = [];
    private readonly Func<IReadOnlySet<LeaseId>> _revokedUnderWay;
    private NodeEffects _next = new();
    private NodeEffects _taken = new();

    /// <summary>Entries that Raft has handed out and that the next step applies.</summary>
    private ReadOnlyMemory<LogEntry> _rest;

    /// <summary>
    /// The term of the entry at <see cref="AppliedIndex"/>. The log may no longer have that entry while a snapshot is
    /// being installed.
    /// </summary>
    private Term _appliedTerm;

    /// <summary>
    /// Term and index of the last entry in the log when this replica started. Nobody waits for the result of an entry
    /// up to there, because the callers of an earlier run are gone.
    /// </summary>
    private readonly (long Term, long Index) _recovered;

    /// <summary>
    /// The first entry of this leader's own term was applied, so the state holds everything that earlier leaders
    /// acknowledged.
    /// </summary>
    private bool _isStateComplete;

    /// <param name="space">The state at <paramref name="recovered"/>'s snapshot.</param>
    public NodeCore(NodeOptions options, RaftOptions raft, RecoveredState recovered, KeySpace space)
    {
        _options = options;
        _pending = new(options.Broken);
        _state = new(options, space);
        _appliedTerm = recovered.Snapshot.Term;
        _recovered = recovered.Entries is { IsEmpty: false } entries
            ? PositionOf(entries.Span[^1])
            : (recovered.Snapshot.Term.Value, recovered.Snapshot.Index.Value);
        _revokedUnderWay = RevokedUnderWay;
        _late = new(options.ElectionTicks);
        Snapshots = new(options, recovered.Snapshot.Index);
        try
        {
            _raft = new(raft, recovered);
        }
        catch (UnknownMembershipException error)
        {
            throw Unknown(error.Message, error);
        }

        _members = new(options, _raft, _pending, recovered.Snapshot.Membership);
        _wait = new(options, raft.SlowFlushTicks, _raft, _state, Snapshots);
        _room = new(_raft, raft.MaxUncommittedBytes);
        _reads = new(_raft, _state, _revokedUnderWay);
    }

    public MemberId Id => _raft.Id;

    public RaftRole Role => _raft.Role;

    public Term Term => _raft.Term;

    /// <summary>The leader that takes calls. A store only leads to bring a server up to date.</summary>
    public MemberId Leader => _raft.Leader.IsStore ? MemberId.None : _raft.Leader;

    /// <summary>This replica leads, or it has heard the leader within an election timeout.</summary>
    public bool HearsLeader => _raft.HearsLeader;

    public bool IsLearner => _raft.IsLearner;

    /// <summary>
    /// The configuration in force: the newest in the log, committed or not. Messages go to its members.
    /// </summary>
    public Membership Membership => _raft.Membership;

    /// <summary>
    /// The newest configuration that was committed and applied. It is the member list that clients and other servers
    /// see.
    /// </summary>
    public Membership AppliedMembership => _members.Applied;

    /// <summary>What this leader knows of the other members. Empty if it does not lead.</summary>
    public IReadOnlyList<FollowerStatus> Followers => _raft.Followers;

    /// <summary>The best target for a leadership transfer. None if this replica does not lead.</summary>
    public MemberId BestSuccessor => _raft.BestSuccessor;

    /// <summary>The target of the leadership transfer in progress.</summary>
    public MemberId TransferTarget => _raft.TransferTarget;

    public LogIndex LastIndex => _raft.LastIndex;

    public LogIndex CommitIndex => _raft.CommitIndex;

    public LogIndex AppliedIndex => _raft.AppliedIndex;

    /// <summary>The newest snapshot that this member has, or is about to write; at index 0 there is none.</summary>
    public SnapshotMetadata NewestSnapshot => _raft.Snapshot;

    public long SizeBytes => _state.SizeBytes;

    /// <inheritdoc cref="KeySpace.ReplacedBytes"/>
    public long ReplacedBytes => Space.ReplacedBytes;

    /// <inheritdoc cref="KeySpace.SpilledBytes"/>
    public long SpilledBytes => Space.SpilledBytes;

    public SpilledHistory Spilled => Space.Spilled;

    /// <summary>A snapshot or an export reads this state, or one that it has replaced.</summary>
    public bool HasReaders => _state.HasReaders;

    public LogUnloading Unloading => _raft.Unloading;

    /// <summary>
    /// True while a snapshot or an export keeps the state far beyond its quota. The other members have room and accept
    /// further writes. So this replica takes and applies no commands until it can drop its compacted versions.
    /// </summary>
    public bool WaitsForReaders => _state.WaitsForReaders;

    /// <summary>This replica has waited for its snapshot so long that its clients should use another member.</summary>
    public bool IsStalled => _wait.IsLong;

    /// <inheritdoc cref="SnapshotWait.UsesReserve"/>
    public (bool IsUsed, bool IsLow) LogReserve => (_wait.UsesReserve, _wait.IsReserveLow);

    /// <summary>How many operations were applied, for metrics.</summary>
    public AppliedOperations Applied => _state.Applied;

    /// <summary>For the simulator's checkers, which read every member's log after each step.</summary>
    internal RaftCore Raft => _raft;

    /// <summary>For the simulator, which counts how often its runs get there.</summary>
    internal (bool IsWaiting, long TrimsAtOnce) Limits => (_wait.IsWaiting, _state.TrimsAtOnce);

    internal KeySpace Space => _state.Space;

    /// <summary>The view published last.</summary>
    public KeySpaceView View => _state.View;

    /// <summary>
    /// True once this leader has applied an entry of its own term. Its state then holds everything that earlier leaders
    /// acknowledged, and it counts the leases down.
    /// </summary>
    public bool IsLeading => _state.KeepsLeases;

    /// <summary>When a snapshot is due.</summary>
    public SnapshotSchedule Snapshots { get; }

    /// <summary>
    /// A snapshot is due and can be made now. It cannot be made while one from the leader is being installed, because
    /// the log no longer describes the state.
    /// </summary>
    public bool IsSnapshotDue => Snapshots.IsDue(SizeBytes) && _raft.DescribeSnapshot(AppliedIndex) is not null;

    /// <summary>
    /// True if this replica applies nothing until a snapshot succeeds, and one can be made now. It may not be due, and
    /// a new leader may not have applied its first entry.
    /// </summary>
    public bool NeedsSnapshot => Snapshots.IsFailing && _wait.IsWaiting && CanSnapshotAgain;

    /// <summary>True if a snapshot can be made now and would contain new entries, even if none is due.</summary>
    public bool CanSnapshot => CanSnapshotAgain && Snapshots.Entries > 0;

    /// <summary>True if a snapshot can be made now, even if it would only replace the newest one.</summary>
    public bool CanSnapshotAgain => !Snapshots.IsRunning && _raft.DescribeSnapshot(AppliedIndex) is not null;

    /// <summary>
    /// True if this replica alone commits and acknowledges writes, and its state holds everything that was ever
    /// acknowledged. It is false if there is a learner: a learner acknowledges the writes that came through it, perhaps
    /// before this replica's host has published them. The same holds for a removed member until the removal is applied,
    /// because a leader that waits for its snapshot is behind the others.
    /// </summary>
    public bool IsSoleVoter =>
        IsLeading
        && _raft.Membership is { IsJoint: false, Voters: [var only] }
        && only == _raft.Id
        && (_raft.IsAloneSinceApplied || _options.Broken.HasFlag(BrokenNodeRules.ReadsAloneBesideLearners));

    /// <summary>
    /// The largest command that the store of the cluster takes. The leader has to check it, because the member that a
    /// client has asked may not know the store yet. A larger entry would never be committed, and neither would the
    /// entries after it.
    /// </summary>
    public int CommandBytesMax { get; set; } = int.MaxValue;

    /// <summary>
    /// Returns false for a command whose caller has given up. Its result is dropped at once. After a disk has hung,
    /// thousands of such commands are applied in one step, and each may list the whole key space.
    /// </summary>
    public Func<RequestToken, bool> WantsResult { get; set; } = static _ => true;

    /// <summary>
    /// Appends a command to the log. The answer comes when the command is applied, or at once if it is refused.
    /// </summary>
    /// <param name="command">The encoded command. It is not copied, so it must not change.</param>
    public void Propose(RequestToken token, ReadOnlyMemory<byte> command)
    {
        var (outcome, index, term) = ProposeFor([command]);
        if (outcome == RequestOutcome.Done)
        {
            _pending.Add(index, term, token);
            return;
        }

        _next.Commands.Add(new(token, outcome, null));
    }

    /// <summary>
    /// Appends the commands of another member as consecutive entries, all or none. The host tells that member the
    /// index, and the member waits for the entry itself (<see cref="Await"/>), so that the answer comes from its own
    /// state.
    /// </summary>
    /// <returns>Index and term of the first entry if the outcome is <see cref="RequestOutcome.Done"/>.</returns>
    public (RequestOutcome Outcome, LogIndex First, Term Term) ProposeFor(ReadOnlySpan<ReadOnlyMemory<byte>> commands)
    {
        foreach (var command in commands)
        {
            if (command.Length > CommandBytesMax)
            {
                return (RequestOutcome.TooLarge, LogIndex.Zero, Term.Zero);
            }
        }

        if ((_wait.IsWaiting && Role == RaftRole.Leader) || _room.Propose(commands) is not { } proposal)
        {
            return (RequestOutcome.Overloaded, LogIndex.Zero, Term.Zero);
        }

        return proposal.Accepted
            ? (RequestOutcome.Done, proposal.FirstIndex, proposal.Term)
            : (proposal.Refusal.Outcome(), LogIndex.Zero, Term.Zero);
    }

    /// <inheritdoc cref="RaftCore.ReportAwaited"/>
    public void ReportAwaited(MemberId member, LogIndex index) => _raft.ReportAwaited(member, index);

    /// <inheritdoc cref="RaftCore.ExpectCommands"/>
    public void ExpectCommands(bool areExpected) => _raft.ExpectCommands(areExpected);

    /// <summary>
    /// The leader of <paramref name="term"/> has appended a command of this member at <paramref name="index"/>. The
    /// answer comes when the entry at that index is applied here.
    /// </summary>
    public void Await(RequestToken token, LogIndex index, Term term)
    {
        if (index > AppliedIndex && term < _appliedTerm)
        {
            // Terms never decrease along the log, so no entry of that leader follows.
            _next.Commands.Add(new(token, RequestOutcome.Superseded, null));
            return;
        }

        if (index > AppliedIndex)
        {
            _pending.Add(index, term, token);
            return;
        }

        if (_late.TryTake(index, term, out var result))
        {
            _next.Commands.Add(new(token, RequestOutcome.Done, result));
            return;
        }

        // The leader's reply came long after the entry. If the entry is that leader's, the command was applied, but its
        // result is lost.
        var outcome =
            _raft.TermAt(index) is { } applied && applied != term ? RequestOutcome.Superseded : RequestOutcome.Unknown;
        _next.Commands.Add(new(token, outcome, null));
    }

    /// <summary>
    /// Changes the members of the group, or what is known of them. The answer comes when the new configuration is
    /// committed and applied, and a joint configuration that ends by itself has ended.
    /// </summary>
    /// <param name="changes">May be empty if <paramref name="info"/> is not.</param>
    /// <param name="info">New names and addresses of members, including those that are being added. What is left out
    /// of them stays as it is.</param>
    public void ProposeMembership(
        RequestToken token,
        IReadOnlyList<MemberChange> changes,
        JointMode mode,
        IReadOnlyDictionary<MemberId, MemberInfo> info
    ) => _members.Propose(token, changes, mode, info, _next);

    /// <summary>
    /// Transfers leadership to another voter. Commands are refused until it leads or an election timeout has passed.
    /// </summary>
    public TransferResult TransferLeadership(MemberId target) => _raft.TransferLeadership(target);

    /// <summary>Messages to <paramref name="member"/> are being lost.</summary>
    public void ReportUnreachable(MemberId member)
    {
        _members.Lost(member);
        _raft.ReportUnreachable(member);
    }

    /// <summary>
    /// The connection to <paramref name="member"/> was lost and its host refuses a new one: the process is gone.
    /// </summary>
    public void ReportConnectionRefused(MemberId member)
    {
        _members.Lost(member);
        _raft.ReportConnectionRefused(member);
    }

    /// <summary>
    /// Reports whether a snapshot was delivered. The host must call this for each
    /// <see cref="RaftMessage.InstallSnapshot"/>.
    /// </summary>
    public void ReportSnapshot(MemberId member, bool delivered) => _raft.ReportSnapshot(member, delivered);

    /// <summary>
    /// Starts a linearizable read. When the answer comes, the published view holds every write that any member had
    /// acknowledged before this call. Many readers should share one token.
    /// </summary>
    public void Read(RequestToken token) => _raft.ReadIndex((ulong)token.Value);

    /// <summary>
    /// Gives a lease its full time again. This takes a read round, which all waiting calls share. Without it, a deposed
    /// leader could renew a lease that its successor is about to end, or a leader that has not applied a grant yet
    /// could say that there is no such lease.
    /// </summary>
    public void KeepAlive(RequestToken token, LeaseId lease) => _reads.AskLease(token, lease, renew: true, _next);

    /// <summary>
    /// Asks for the time that a lease has left. This takes a read round, as <see cref="KeepAlive"/> does.
    /// </summary>
    public void TimeToLive(RequestToken token, LeaseId lease) => _reads.AskLease(token, lease, renew: false, _next);

    /// <summary>One unit of time has passed.</summary>
    public void Tick()
    {
        _raft.Tick();
        _state.Tick();
        _late.Tick();
        _wait.Tick();
        if (_wait.TakeHeld() is { } held)
        {
            Receive(held);
        }

        _reads.RenewBeforeApplying(_next);
        ProposeExpiry();
        _members.Tick();
        if (IsLeading)
        {
            _members.Promote();
        }
    }

    public void Receive(RaftMessage message)
    {
        if (_wait.Admit(message) is not { } admitted)
        {
            return;
        }

        try
        {
            _raft.Receive(admitted);
        }
        catch (UnknownMembershipException error)
        {
            throw Unknown(error.Message, error);
        }

        _members.Heard(message.From);
    }

    /// <summary>All writes up to and including this one are durable.</summary>
    public void Persisted(ulong sequence) => _raft.Persisted(sequence);

    /// <summary>The snapshot that <see cref="NodeEffects.Install"/> named has been loaded.</summary>
    public void Installed(SnapshotMetadata snapshot, KeySpace space)
    {
        _state.Load(space);
        _appliedTerm = snapshot.Term;
        Snapshots.Restart(snapshot.Index);
        _raft.Applied(snapshot.Index);
        foreach (var token in _pending.TakeSkipped(snapshot.Index, snapshot.Term))
        {
            _next.Commands.Add(new(token, RequestOutcome.Unknown, null));
        }

        _members.Installed(snapshot.Membership, _next);
    }

    /// <summary>
    /// Returns what the host has to do now. Call it again until the effects are empty. They are valid until the call
    /// after the next.
    /// </summary>
    public NodeEffects TakeEffects()
    {
        var effects = _next;
        (_next, _taken) = (_taken, _next);
        _next.Clear();

        var step = _raft.TakeEffects(_rest.IsEmpty ? _wait.ApplyBytesMax : 0);
        effects.SendNow.AddRange(step.SendNow);
        if (step.Write is { } write)
        {
            effects.Writes.Add(write);
        }

        foreach (var read in step.Reads)
        {
            _reads.Take(read, effects);
        }

        effects.Membership = step.Memberships.Count > 0 ? step.Memberships[^1].Membership : null;
        effects.RoleChange = step.RoleChange;
        effects.Install = step.Install;
        if (step.Install is null)
        {
            var entries = _rest.IsEmpty ? step.Apply : _rest;
            var applied = Apply(entries.Span, effects);

            // Even an empty slice would keep a chunk of the log.
            _rest = applied < entries.Length ? entries[applied..] : default;
        }
        else
        {
            // These entries follow the snapshot. They are applied when the host has loaded its state.
            _rest = step.Apply;
        }

        _wait.Update();
        AnswerSuperseded(effects);
        FollowRole(effects);
        _state.Publish(effects);
        _reads.AnswerApplied(effects);
        if (_state.MayExpireMore)
        {
            ProposeExpiry();
        }

        return effects;
    }

    /// <summary>Begins a snapshot of the present state. <see cref="EndSnapshot"/> must follow.</summary>
    public (SnapshotMetadata Metadata, KeySpaceView View) BeginSnapshot()
    {
        var metadata = _raft.DescribeSnapshot(AppliedIndex);
        Invariant.Check(metadata is not null, $"nothing describes the state at the applied entry {AppliedIndex}");
        Snapshots.Begin(AppliedIndex);
        _wait.SnapshotBegins();
        return (metadata, _state.BeginReading());
    }

    /// <summary>
    /// Ends a snapshot. If it succeeded, it is durable, and the log before it is dropped. If it failed, the next one is
    /// due as before.
    /// </summary>
    public void EndSnapshot(SnapshotMetadata snapshot, bool succeeded)
    {
        Snapshots.End(succeeded);
        _state.EndReading();
        if (succeeded)
        {
            _raft.Compact(snapshot.Index);
        }
    }

    /// <summary>Ends a snapshot that has failed. The log stays limited until a snapshot succeeds.</summary>
    public void FailSnapshot(SnapshotMetadata snapshot, bool lacksRoom = false)
    {
        EndSnapshot(snapshot, succeeded: false);
        _wait.SnapshotFailed(lacksRoom);
    }

    /// <summary>
    /// The present state and its metadata, to be read on another thread. Everything it needs is kept until
    /// <see cref="EndExport"/>, which must follow. This is possible at any time, also while a snapshot from the leader
    /// is being installed, which may take forever on a full disk. The state is then the one before that snapshot.
    /// </summary>
    public (SnapshotMetadata Metadata, KeySpaceView View) BeginExport()
    {
        Invariant.Check(
            !_options.Broken.HasFlag(BrokenNodeRules.ExportsByLog) || _raft.DescribeSnapshot(AppliedIndex) is not null,
            "the log does not describe the state"
        );
        return (new(AppliedIndex, _appliedTerm, _members.Applied), _state.BeginReading());
    }

    public void EndExport() => _state.EndReading();

    /// <inheritdoc cref="StateMachine.Trim"/>
    public bool Trim(int versionsMax) => _state.Trim(versionsMax, _next);

    /// <inheritdoc cref="KeySpace.BeginSpill"/>
    public Spill? BeginSpill(long revision, int bytes) => Space.BeginSpill(revision, bytes);

    /// <summary>Returns how many of the entries were applied.</summary>
    private int Apply(ReadOnlySpan<LogEntry> entries, NodeEffects effects)
    {
        if (entries.IsEmpty)
        {
            return 0;
        }

        var count = 0;
        foreach (ref readonly var entry in entries)
        {
            var token = _pending.Take(entry);
            if (entry.Kind == EntryKind.Command)
            {
                var result = Apply(entry, effects);
                if (token is { } waiting && WantsResult(waiting))
                {
                    effects.Commands.Add(new(waiting, RequestOutcome.Done, result));
                }
                else if (token is null && entry.Term < _raft.Term && PositionOf(entry).CompareTo(_recovered) > 0)
                {
                    _late.Add(entry, result);
                }
            }
            else if (entry.Kind == EntryKind.Membership)
            {
                _members.Apply(entry, token, effects);
            }
            else if (entry.Kind != EntryKind.Empty)
            {
                throw Unknown(
                    $"log entry {entry.Index} is of kind {(byte)entry.Kind}, which this program does not know",
                    null
                );
            }

            Snapshots.Count(entry);
            if (PositionOf(entry).CompareTo(_recovered) <= 0)
            {
                _wait.Replayed();
            }

            _isStateComplete |= !IsLeading && _raft.Role == RaftRole.Leader && entry.Term == _raft.Term;
            count++;
            if (effects.Views.Count >= ViewsPerStep)
            {
                break;
            }
        }

        effects.AppliedEntries += count;
        _appliedTerm = entries[count - 1].Term;
        _raft.Applied(entries[count - 1].Index);
        return count;
    }

    /// <summary>A later position is greater, because terms never decrease along the log.</summary>
    private static (long Term, long Index) PositionOf(in LogEntry entry) => (entry.Term.Value, entry.Index.Value);

    private void AnswerSuperseded(NodeEffects effects)
    {
        _pending.TakeSuperseded(_superseded);
        foreach (var token in _superseded)
        {
            effects.Commands.Add(new(token, RequestOutcome.Superseded, null));
        }

        _superseded.Clear();
    }

    private CommandResult Apply(in LogEntry entry, NodeEffects effects)
    {
        Command command;
        try
        {
            command = _options.Decode(entry.Data);
        }
        catch (FormatException error)
        {
            throw Unknown($"the command in log entry {entry.Index} cannot be read ({error.Message})", error);
        }

        var result = _state.Apply(command, effects);
        if (_state.KeepsLastCommand)
        {
            Snapshots.CountShared(entry);
        }
        else if (command is CompactCommand)
        {
            Snapshots.EndSharing();
        }

        return result;
    }

    private static UnknownEntryException Unknown(string what, Exception? inner) =>
        new(
            what + "; a newer version of the program wrote it: run that version or a newer one on this member too",
            inner
        );

    private void FollowRole(NodeEffects effects)
    {
        if (_isStateComplete)
        {
            _isStateComplete = false;
            _state.BeginLeases(effects);
        }
        else if (IsLeading && _raft.Role != RaftRole.Leader)
        {
            _state.EndLeases(effects);
        }
    }

    private void ProposeExpiry()
    {
        if (_state.TakeExpired(_revokedUnderWay) is not { } expired)
        {
            return;
        }

        var proposal = _raft.Propose(CommandCodec.Encode(expired));
        if (!proposal.Accepted)
        {
            // This replica no longer leads, or too much is waiting. The next tick tries again.
            _state.PutBack(expired);
        }
    }

    private SortedSet<LeaseId> RevokedUnderWay() =>
        _options.Broken.HasFlag(BrokenNodeRules.ExpiresRevoked) ? [] : RevokedLeases.In(_raft.Unapplied);
}
