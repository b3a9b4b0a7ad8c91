using System.Collections.ObjectModel;
using Concord.Kernel;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Replica.Stores;
using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// The replica's loop. In one turn, it takes all waiting input, gives it to the node, and performs the effects. A turn
/// never waits for a disk, a client, a watcher or another member. The one exception is a transaction that writes and
/// also reads spilled history.
/// </summary>
/// <remarks>
/// There is one turn at a time, and only the thread that has the turn may use the node. Usually that is the thread that
/// has added the input (<see cref="TakeTurns"/>): a caller, the log writer, or the reader of a connection. Waking
/// another thread would cost more than the turn, and a single write would wait for two such wake-ups. The loop's own
/// thread does the ticks, rare work, and work that arrives faster than the other threads do it.
/// </remarks>
internal sealed class ReplicaLoop
{
    /// <summary>
    /// How many turns another thread makes before it leaves the rest to the loop's thread, because it has its own work
    /// to do.
    /// </summary>
    private const int TurnsPerCallMax = 4;

    /// <summary>
    /// A turn that spends more time on applying entries delays other calls. etcd warns at the same limit.
    /// </summary>
    private static readonly TimeSpan SlowApply = TimeSpan.FromMilliseconds(100);

    /// <summary>The time between two ticks while the loop rests (<see cref="MayRest"/>).</summary>
    private static readonly TimeSpan RestInterval = TimeSpan.FromSeconds(1);

    /// <summary>An empty list for <see cref="_answeredHere"/>.</summary>
    [ThreadStatic]
    private static List<ReplicaRequest>? _spareList;

    private readonly ReplicaOptions _options;
    private readonly ReplicaMetrics _metrics;
    private readonly NodeCore _node;
    private readonly ReplicaSharedState _shared;
    private readonly ReplicaParts _parts;
    private readonly LogWriter _writer;
    private readonly IPeerNetwork? _network;
    private readonly ReplicaLog _events;
    private readonly Thread _thread;
    private readonly long _tickTimestamps;

    private readonly Lock _hasTurn = new();

    // <c>_hasTurn</c> guards this field and all that follow.
    private readonly ReplicaTurn _turn = new();
    private readonly ReplicaCalls _calls;
    private readonly LeaderCalls _leader;
    private readonly PeerMessageHandler? _peerMessages;
    private readonly NodeAnswers _answers;
    private readonly StateCheck? _check;
    private readonly LeadershipHandOver _handOver;
    private readonly GracefulLeave? _leave;
    private readonly MemberConditions? _conditions;
    private readonly RemovalMonitor _removal;
    private readonly QuotaMonitor _quota;
    private readonly ExportLimit _exports;
    private readonly FullDiskHelper _fullDisks;
    private readonly ReplicaUpkeep _upkeep;
    private long _lastTick;
    private long _lastCheck;
    private long _stopBefore;
    private Membership? _publishedMembership;
    private MemberId _publishedLeader;
    private MemberId _lastLeader;
    private long _appliedInTurn;

    /// <summary>The newest write that was given to the log writer, and the newest that is durable.</summary>
    private ulong _written;
    private ulong _persisted;

    /// <summary>The ticks for which writes have waited while none became durable.</summary>
    private long _unflushedTicks;

    /// <summary>The store that has a vote in this cluster. Null if only servers vote.</summary>
    private StoreVoterHost? _store;

    /// <summary>The calls that the thread of this turn completes after it. Null if it completes none.</summary>
    private List<ReplicaRequest>? _answeredHere;

    /// <summary>How many requests of this turn were begun.</summary>
    private int _begun;
    private bool _isFinished;
    private bool _isResting;

    /// <summary>A snapshot has replaced the state, and readers still get a view of the old one.</summary>
    private bool _isViewReplaced;

    public ReplicaLoop(
        ReplicaOptions options,
        NodeCore node,
        ReplicaSharedState shared,
        ReplicaParts parts,
        ReplicaLog events
    )
    {
        _options = options;
        _metrics = options.Metrics;
        _node = node;
        _shared = shared;
        _parts = parts;
        _writer = parts.Writer;
        _network = parts.Network;
        _events = events;
        _calls = new(shared, options);
        node.WantsResult = token => _calls.Find(token.Value) is not null;
        _leader = new(node, _calls, parts.Network, options.ElectionTicks, options.PendingBytesMax)
        {
            ElectionWaitTicks = (int)(options.ElectionWait / options.TickInterval),
        };
        if (parts.Network is { } network)
        {
            _check = new(shared, network, node.Id, events, options.Steps?.RunOnThread);
            _leave = new(network);
            _conditions = new(network, options.Time, node.Id);
            _peerMessages = new(
                node,
                _calls,
                _leader,
                network,
                _check,
                _leave,
                _conditions,
                _writer,
                parts.LoadSnapshot
            );
        }

        _answers = new(node, _calls, _leader, _peerMessages, _metrics);
        _handOver = new(node);
        _quota = new(options.QuotaBytes, events);
        _exports = new(node, shared.Inbox, options);
        _fullDisks = new(node, _conditions, parts.SendSnapshot);
        _upkeep = new(node, shared, parts, _fullDisks, options, events);
        _removal = new(node, options.ElectionTicks, shared.Fail, options.Steps?.BelievesOneMember == true);
        _tickTimestamps = (long)Math.Round(options.TickInterval.TotalSeconds * options.Time.TimestampFrequency);
        _lastTick = _lastCheck = Now;
        _thread = new Thread(Run) { IsBackground = true, Name = "concord replica" };
        shared.Inbox.InputAdded = options.Steps is { } steps ? steps.TurnIsDue : TakeTurns;
        shared.Inbox.Woken = options.Steps?.TurnIsDue;
    }

    private long Now => _options.Time.GetTimestamp();

    private bool LeadsAlone =>
        _node.IsLeading && _node.Membership is { Voters.Count: 1, OutgoingVoters.Count: 0, Learners.Count: 0 };

    /// <summary>True if nothing depends on ticks. They would be most of the work of an idle server.</summary>
    private bool MayRest =>
        LeadsAlone
        && _store is null
        && _calls.Count == 0
        && _written == _persisted
        && !_node.View.HasLeases
        && !_writer.IsDiskShort;

    /// <summary>Other members that have no room. May be read on any thread.</summary>
    public IReadOnlyDictionary<MemberId, MemberCondition> Conditions =>
        _conditions?.Others ?? ReadOnlyDictionary<MemberId, MemberCondition>.Empty;

    /// <summary>
    /// True while a write takes so long that a leader would hand over. May be read on any thread. The time is counted
    /// in ticks, so a pause of the whole process does not count.
    /// </summary>
    public bool IsDiskHanging =>
        Volatile.Read(ref _unflushedTicks) >= ReplicaRecovery.SlowFlushHeartbeats * _options.HeartbeatTicks;

    public void Start() => _thread.Start();

    /// <summary>
    /// From now on, a store takes part in the decisions. Call it before <see cref="Start"/> or within a turn.
    /// </summary>
    public void Use(StoreVoterHost? store)
    {
        _store = store;
        _node.CommandBytesMax = store?.CommandBytesMax ?? int.MaxValue;
    }

    /// <inheritdoc cref="StoreVoterHost.Problem"/>
    public string? StoreProblem => _store?.Problem;

    /// <inheritdoc cref="StoreVoterHost.Repair"/>
    public void RepairStore() => _shared.Inbox.Call(() => _store?.Repair());

    /// <summary>Passes on messages to the store that had to wait for a write. May be called on any thread.</summary>
    public void SendToStore(RaftMessage message) => _shared.Inbox.Call(() => _store?.Receive(message), isUrgent: true);

    /// <summary>Waits until the thread has ended. The inbox must have been stopped before.</summary>
    public void Join() => _thread.Join();

    /// <summary>Reports an event of the connection to a member. May be called on any thread.</summary>
    public void Report(MemberId member, PeerEvent what) =>
        _shared.Inbox.Call(() =>
        {
            switch (what)
            {
                case PeerEvent.Connected:
                    _removal.AcceptedBy(member);
                    _leader.Connected(member);
                    _shared.PeerConnects.Add(1);
                    _store?.Returned(member);
                    break;
                case PeerEvent.ConnectionRefused:
                    _node.ReportConnectionRefused(member);
                    _store?.Gone(member);
                    break;
                default:
                    _node.ReportUnreachable(member);
                    break;
            }

            if (what == PeerEvent.Removed)
            {
                _removal.RemovedBy(member);
            }

            if (what == PeerEvent.ConnectionLost)
            {
                _leader.ConnectionLost(member);
                _leave?.ConnectionLost(member);
            }
        });

    /// <summary>Reports whether a snapshot was delivered to a member. May be called on any thread.</summary>
    public void SnapshotDone(MemberId member, bool delivered) =>
        _shared.Inbox.Call(() =>
        {
            _node.ReportSnapshot(member, delivered);
            if (!delivered)
            {
                _fullDisks.Refused();
            }
        });

    /// <summary>
    /// Reports that the file of the snapshot at an entry is damaged or missing. May be called on any thread.
    /// </summary>
    public void SnapshotUnreadable(LogIndex index) => _shared.Inbox.Call(() => _upkeep.SnapshotUnreadable(index));

    /// <summary>
    /// Transfers leadership to another voter. Completes when that is done, or at once if this replica does not lead.
    /// May be called on any thread.
    /// </summary>
    /// <param name="target">None for the best successor.</param>
    /// <exception cref="StoreException">The replica has stopped.</exception>
    public Task<TransferResult?> HandOverAsync(MemberId target)
    {
        var done = new TaskCompletionSource<TransferResult?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _shared.Inbox.Call(() => _handOver.Start(target, done), () => done.TrySetException(StoreFailures.Stopped()));
        return done.Task;
    }

    /// <summary>
    /// Tells the others that this replica stops. Completes when none of them will send a call any more.
    /// </summary>
    public Task TakeLeaveAsync()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _shared.Inbox.Call(() => _leave!.Start(done), () => done.TrySetResult());
        return done.Task;
    }

    /// <summary>Returns the present state, which any thread may read. May be called on any thread.</summary>
    /// <exception cref="StoreException">The replica has stopped.</exception>
    public Task<StateExport> ExportAsync()
    {
        var done = new TaskCompletionSource<StateExport>(TaskCreationOptions.RunContinuationsAsynchronously);
        _shared.Inbox.Call(() => done.SetResult(_exports.Begin()), () => done.TrySetException(StoreFailures.Stopped()));
        return done.Task;
    }

    /// <summary>
    /// Makes a turn for the waiting input, unless another thread has the turn. In that case that thread, or the loop's
    /// own, handles the input. It never throws and never waits.
    /// </summary>
    /// <remarks>
    /// No input is forgotten: a thread adds its input before it tries to get the turn, and the thread that has the turn
    /// checks the inbox again after it has released the turn. A call from within a turn relies on that check.
    /// </remarks>
    public void TakeTurns()
    {
        for (var turns = 0; turns < TurnsPerCallMax; turns++)
        {
            if (_hasTurn.IsHeldByCurrentThread || !_shared.Inbox.HasWork || !_hasTurn.TryEnter())
            {
                return;
            }

            var isMore = false;
            var answered = _answeredHere = _spareList ?? [];
            _spareList = null;
            try
            {
                isMore = !_isFinished && !_shared.HasFailed && (Turn() | _turn.IsStopping);
            }
#pragma warning disable CA1031 // A replica whose turn failed must not look alive, whatever the reason was.
            catch (Exception error)
#pragma warning restore CA1031
            {
                _shared.Fail(error);
            }
            finally
            {
                _answeredHere = null;
                _hasTurn.Exit();
            }

            answered.ForEach(static request => request.Complete());
            answered.Clear();
            _spareList = answered;
            if (isMore)
            {
                _shared.Inbox.ForceTurn();
                return;
            }
        }

        if (_shared.Inbox.HasWork)
        {
            _shared.Inbox.ForceTurn();
        }
    }

    /// <summary>Does what the thread does before its first turn.</summary>
    internal void StepFirst()
    {
        Perform();
        _network?.Start();
    }

    /// <summary>Makes one turn. True if there is more to do at once.</summary>
    internal bool Step() => Turn();

    /// <summary>
    /// Whether that was the last turn after the inbox was stopped. If so, the remaining calls have been answered.
    /// </summary>
    internal bool StepEnd()
    {
        if (!IsFinished())
        {
            return false;
        }

        End();
        return true;
    }

    /// <summary>True while a received snapshot is not installed yet. Any thread may read it.</summary>
    internal bool HoldsReceivedState => _peerMessages?.Received is not null;

    /// <summary>The longest time until the next turn.</summary>
    internal TimeSpan StepWithin => UntilTick(Now);

    private void Run()
    {
        var wait = TimeSpan.Zero;
        try
        {
            lock (_hasTurn)
            {
                _calls.TurnBegan = Now;
                Perform();
                Measure();
            }

            // The port opens only now, because this member has to know which members were removed, to refuse them. If
            // it was forced to continue alone, these are all others. A leader among them would mistake its answers for
            // acknowledgements of another log.
            _network?.Start();

            var isFinished = false;
            while (!isFinished)
            {
                _shared.Inbox.Wait(wait);
                lock (_hasTurn)
                {
                    // A turn on another thread may have failed.
                    wait = !_shared.HasFailed && Turn() ? TimeSpan.Zero : BeginWait();
                    isFinished = IsFinished();
                }
            }
        }
#pragma warning disable CA1031 // A replica whose thread has ended must not look alive, whatever the reason.
        catch (Exception error)
#pragma warning restore CA1031
        {
            _shared.Fail(error);
        }

        lock (_hasTurn)
        {
            End();
        }
    }

    private void End()
    {
        _isFinished = true;
        _handOver.End();
        _leave?.End();
        _check?.Stop();
        FailAll();
    }

    /// <summary>True if there is more to do at once.</summary>
    private bool Turn()
    {
        _shared.Inbox.Take(_turn);
        _begun = 0;
        _calls.TurnBegan = Now;
        TakeIn();
        Perform();
        Measure();
        if (_isResting && !MayRest)
        {
            _isResting = false;
            _shared.Inbox.ForceTurn();
        }

        _peerMessages?.DropReceivedIfOld();
        _parts.Unloader.ReadIfWanted();
        return _upkeep.Run(isIdle: _turn.Requests.Count == 0, storeWantsSnapshot: _store?.WantsSnapshot == true);
    }

    /// <summary>Returns how long the loop's thread may wait for input.</summary>
    private TimeSpan BeginWait()
    {
        _isResting = MayRest;
        return _isResting ? RestInterval : UntilTick(Now);
    }

    private void Measure()
    {
        var applying = _appliedInTurn > 0 ? _options.Time.GetElapsedTime(_calls.TurnBegan, Now) : TimeSpan.Zero;
        _upkeep.Applied(applying);
        if (applying > SlowApply)
        {
            _metrics.SlowApplies.Add(1);
        }

        _appliedInTurn = 0;
    }

    private void TakeIn()
    {
        // A late tick represents time that has passed already. It must not shorten a lease that is renewed in this
        // turn.
        Tick(_calls.TurnBegan);
        _node.ExpectCommands(_turn.ExpectsCommands);
        if (_turn.Persisted != 0)
        {
            _persisted = _turn.Persisted;
            Volatile.Write(ref _unflushedTicks, 0);
            _node.Persisted(_turn.Persisted);
        }

        foreach (var message in _turn.Messages)
        {
            _peerMessages!.Receive(message);
        }

        // These calls run after the messages, because the end of a connection is noticed after its last message.
        foreach (var (call, _) in _turn.Calls)
        {
            call();
        }

        foreach (var request in _turn.Requests)
        {
            _begun++;
            _leader.Begin(_calls.Add(request), request);
        }
    }

    /// <summary>
    /// Rounded up to whole milliseconds, which is how precisely a thread can wait. Rounded down, the tick would come
    /// too early.
    /// </summary>
    private TimeSpan UntilTick(long now) =>
        TimeSpan.FromMilliseconds(
            Math.Ceiling((_options.TickInterval - _options.Time.GetElapsedTime(_lastTick, now)).TotalMilliseconds)
        );

    /// <summary>
    /// Makes a tick if one is due. Missed ticks are not repeated, so leases may end late but never early. The thread
    /// waits for the next tick itself, because a timer would wake three threads instead of one.
    /// </summary>
    /// <remarks>
    /// A thread always wakes a little late. The next tick is due an interval after this one was due, because the delays
    /// would otherwise add up, and a lease of an hour would last minutes longer.
    /// </remarks>
    private void Tick(long now)
    {
        if (now - _lastTick < _tickTimestamps)
        {
            return;
        }

        _lastTick = now - ((now - _lastTick) % _tickTimestamps);
        Volatile.Write(ref _unflushedTicks, _written > _persisted ? _unflushedTicks + 1 : 0);
        _node.Tick();
        _store?.Tick();
        _leader.Retry();
        _leader.Tick();
        _removal.Tick();
        CheckState(now);
        _conditions?.Tick(
            (_writer.IsDiskShort ? MemberCondition.DiskFull : 0) | (_quota.IsOver ? MemberCondition.OverQuota : 0),
            _node.Membership
        );
        _fullDisks.Tick();
        _parts.Spiller.Tick();
        _parts.Unloader.Tick();
        _parts.DropOvertaken?.Invoke();
        _calls.TimeOut(now, () =>
            _writer.IsDiskFull || !_node.Leader.IsNone
                ? StoreFailures.TimedOut(_writer.IsDiskFull)
                : StoreFailures.NoLeaderInTime()
        );
    }

    private void CheckState(long now)
    {
        if (
            _check is not null
            && _node.IsLeading
            && (_node.Membership.Voters.Count > 1 || _node.Membership.Learners.Count > 1)
            && _options.Time.GetElapsedTime(_lastCheck, now) >= _options.StateCheckInterval
        )
        {
            _lastCheck = now;
            _check.Begin(_node.View, _node.AppliedIndex);
        }
    }

    private void Perform()
    {
        do
        {
            _leader.Flush();
            for (var effects = _node.TakeEffects(); !effects.IsEmpty; effects = _node.TakeEffects())
            {
                Perform(effects);
                _leader.Flush();
            }
        } while (_store?.Exchange() == true);

        _network?.Flush();
        _shared.Inbox.MayBatch = LeadsAlone || (_node.IsLeading && _node.LastIndex > _node.CommitIndex);
        _shared.Inbox.LeadsOthers = _node.IsLeading && !LeadsAlone;
        _quota.Update(_node.SizeBytes, _node.View);
        _shared.IsOverQuota = _quota.IsOver;
        _shared.Publish(_node);
        PublishFacts();
        _handOver.CheckProgress();
        _check?.HashIfReached(_node.View, _node.AppliedIndex);
        _exports.Update();
        _calls.Complete(_answeredHere);
    }

    private void Perform(NodeEffects effects)
    {
        if (effects.Membership is { } membership)
        {
            _network?.Follow(membership);
        }

        Send(effects.SendNow);
        foreach (var write in effects.Writes)
        {
            _written = write.Sequence;
            _writer.Write(write);
        }

        if (effects.Install is { } snapshot)
        {
            Install(snapshot);
        }

        foreach (var view in effects.Views)
        {
            _shared.Publish(view);
        }

        // The views of the step that installs are still those of the old state.
        if (_isViewReplaced && effects is { Install: null, Views.Count: > 0 })
        {
            (_isViewReplaced, _shared.StateReplacedAt) = (false, Now);
        }

        _answers.Deliver(effects);
        _appliedInTurn += effects.AppliedEntries;
        if (effects.RoleChange is { } change)
        {
            // As in etcd, it also counts as a change when the same leader returns after a time without a leader.
            _metrics.LeaderChanges.Add(change.Leader.IsNone || change.Leader == _lastLeader ? 0 : 1);
            _lastLeader = change.Leader;
            _events.RoleChanged(change.Role.ToString(), change.Term.Value, change.Leader.ToString());
            _leader.LeaderChanged();
        }
    }

    /// <summary>
    /// Updates the member list that this member gives to servers that ask for it, if the list has changed.
    /// </summary>
    private void PublishFacts()
    {
        if (
            _network is not null
            && (!ReferenceEquals(_publishedMembership, _node.AppliedMembership) || _publishedLeader != _node.Leader)
        )
        {
            (_publishedMembership, _publishedLeader) = (_node.AppliedMembership, _node.Leader);
            _network.Publish(
                new(_options.Identity.ClusterId, _node.Id, _node.Leader, _node.AppliedIndex, _node.AppliedMembership)
            );
        }
    }

    private void Send(List<RaftMessage> messages)
    {
        foreach (var message in messages)
        {
            if (message.To.IsStore)
            {
                _store?.Receive(message);
                continue;
            }

            if (_network is null)
            {
                throw new InvariantViolationException("a member without a peer port cannot send messages");
            }

            if (message is RaftMessage.InstallSnapshot install)
            {
                _parts.SendSnapshot!(install);
            }
            else if (!_network.Send(message) && message is RaftMessage.Heartbeat && _network.IsConnected(message.To))
            {
                _metrics.HeartbeatsDropped.Add(1);
            }
        }
    }

    /// <summary>Replaces the state by that of the leader, which was usually loaded while it arrived.</summary>
    private void Install(SnapshotMetadata snapshot)
    {
        var received = _peerMessages?.TakeReceived(snapshot);
        var space = received?.Space ?? _parts.LoadSnapshot(snapshot);
        _exports.StateReplaced();
        _upkeep.StateReplaced();
        _node.Installed(snapshot, space);
        _isViewReplaced = true;
        _events.SnapshotInstalled(snapshot.Index.Value, space.View.Revision);
    }

    private bool IsFinished()
    {
        if (!_turn.IsStopping)
        {
            return _shared.HasFailed;
        }

        _stopBefore =
            _stopBefore != 0
                ? _stopBefore
                : Now + (long)(_options.DrainTimeout.TotalSeconds * _options.Time.TimestampFrequency);
        return _calls.Count == 0 || Now >= _stopBefore || _shared.HasFailed;
    }

    private void FailAll()
    {
        // A turn that has failed may have left some of its input.
        LeaveRest();
        _shared.Inbox.Close(_turn);
        _begun = 0;
        LeaveRest();
        if (_calls.Count > 0 && !_shared.HasFailed)
        {
            _events.StoppedWithCalls(_calls.Count, (long)_options.DrainTimeout.TotalMilliseconds);
        }

        _calls.FailAll(StoreFailures.Stopped());
        _calls.Complete();

        void LeaveRest()
        {
            foreach (var (_, ended) in _turn.Calls)
            {
                ended?.Invoke();
            }

            foreach (var request in _turn.Requests.Skip(_begun))
            {
                _calls.Add(request);
            }
        }
    }
}
