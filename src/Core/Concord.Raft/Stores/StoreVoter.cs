namespace Concord.Raft.Stores;

/// <summary>
/// A voter of a Raft group that keeps its state in a store outside of the cluster: a Redis, an etcd or a ZooKeeper that
/// a fleet already runs. The store only keeps a record and replaces it with compare-and-swap. This class has the rules
/// of the voter. Each server has an instance for its own member, and all of them work on the same record. So the votes
/// of the store are as safe as those of a process that answers one message after the other.
/// </summary>
/// <remarks>
/// <para>
/// Synchronous and deterministic, like <see cref="RaftCore"/>: the host passes on the messages of its member to the
/// store, performs <see cref="Next"/>, and reports the answer. There is one request at a time. Everything that waits
/// meanwhile shares the next one.
/// </para>
/// <para>
/// An answer to the member may use a record that was read earlier. Such an answer is the same as one that was delayed
/// in the network. There are two exceptions. A heartbeat is answered only after a request to the store that began after
/// the heartbeat arrived, because the answer proves that nobody else leads. And a vote is answered only when it is
/// written.
/// </para>
/// <para>
/// A request whose answer was lost is not repeated. The record is read again, and the messages are handled again. If
/// the request was done, there is nothing left to write.
/// </para>
/// </remarks>
public sealed class StoreVoter
{
    /// <summary>
    /// An upper bound for the bytes that an entry adds to its command. Every store has room for that.
    /// </summary>
    private const int CommandHeaderBytesMax = 1024;

    /// <summary>
    /// The next leader may need this many times as long as a failed write: once for a try that times out, and twice for
    /// the next one.
    /// </summary>
    private const int SlowWriteFactor = 3;

    private readonly StoreVoterOptions _options;
    private readonly StoreCatchUp _loan;
    private readonly List<RaftMessage.AppendEntries> _appends = [];

    /// <summary>Servers that have accepted a connection of this one.</summary>
    private readonly HashSet<MemberId> _met = [];

    /// <summary>
    /// Servers whose process has ended. If one of them was the leader, an election need not wait for a timeout.
    /// </summary>
    private readonly HashSet<MemberId> _gone = [];
    private readonly List<RaftMessage> _messages = [];
    private RaftMessage.Heartbeat? _heartbeat;
    private RaftMessage.RequestVote? _vote;
    private RaftMessage.RequestPreVote? _preVote;

    /// <summary>What the store holds, as far as this server knows. Null if it has to be read again.</summary>
    private (long Version, StoreRecord Record)? _known;

    /// <summary>Handles the answer to the request in flight.</summary>
    private Action<StoreAnswer>? _then;

    /// <summary>
    /// The newest term that was seen in the store, the store's last entry in that term, and whether this server was the
    /// leader then.
    /// </summary>
    private (Term Term, LogIndex Last, bool IsOwn) _newest;

    /// <summary>The value of the liveness counter that was seen last, and the tick at which it was new.</summary>
    private (long Version, long Life, long Since)? _seen;

    /// <summary>The store's last entry when a block of this server failed, and the ticks that this try took.</summary>
    private (LogIndex Last, long Ticks) _failedBlock;

    /// <summary>True if the record was read after the candidate asked for the vote.</summary>
    private bool _isFresh;

    /// <summary>The tick at which the candidate asked for the vote.</summary>
    private long _asked;
    private long _ticks;
    private long _read;
    private long _failed = -1;
    private long _lifeShown;

    /// <summary>Some blocks before this one are missing in the store. Null if none are.</summary>
    private long? _incompleteBefore;
    private bool _mustRepair;

    public StoreVoter(StoreVoterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _options = options;
        _loan = new(options);
        Snapshots = new(options, _loan);
    }

    /// <summary>What the store holds, as far as this server knows.</summary>
    public StoreRecord? Record => _known?.Record;

    /// <summary>The work with snapshots, which runs beside the requests.</summary>
    public StoreSnapshots Snapshots { get; }

    /// <summary>The store has answered, but it has no record of this cluster any more.</summary>
    public bool IsEmpty { get; private set; }

    /// <inheritdoc cref="StoreCatchUp.Missing"/>
    public (LogIndex First, LogIndex Last)? Missing => _loan.Missing;

    /// <summary>
    /// This server leads, and the store needs a newer snapshot than the one that it has, although none may be due.
    /// </summary>
    public bool NeedsSnapshot =>
        Record is { } record
        && record.Vote == _options.Server
        && (
            _incompleteBefore is not null
            || record.Terms.Count > _options.TermsMax
            || Snapshots.IsWanted
            || BeginsElsewhere(record)
        );

    /// <summary>How often the store had lost acknowledged writes, for example by a failover.</summary>
    public int Rollbacks { get; private set; }

    private bool HasWork =>
        _appends.Count > 0
        || _heartbeat is not null
        || _vote is not null
        || _preVote is not null
        || Snapshots.HasSaved
        || _loan.HasWork;

    /// <summary>A message of this server's member to the store.</summary>
    public void Receive(RaftMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        switch (message)
        {
            case RaftMessage.AppendEntries append when IsTooLarge(append):
                // The entry is from before the move to this store. The leader sends it again until a snapshot has it.
                Snapshots.IsWanted = true;
                break;
            case RaftMessage.AppendEntries append:
                _appends.Add(append);
                break;
            case RaftMessage.Heartbeat heartbeat:
                // The answer to the newest one confirms all earlier read rounds.
                _heartbeat = heartbeat;
                break;
            case RaftMessage.RequestVote request:
                (_vote, _preVote, _isFresh, _asked) = (request, null, false, _ticks);
                break;
            case RaftMessage.RequestPreVote request:
                (_vote, _preVote, _isFresh, _asked) = (null, request, false, _ticks);
                break;
            case RaftMessage.InstallSnapshot:
                Snapshots.IsWanted = true;
                break;
            default:
                // Only answers to the store as a temporary leader (StoreCatchUp) matter here. Other messages are
                // requests, which only a real leader answers.
                _loan.Receive(message);
                break;
        }
    }

    public void Tick()
    {
        _ticks++;
        if (_ticks - _asked > 2 * _options.SilenceTicks)
        {
            // A candidate would have asked again by now. So this server is no longer a candidate, and follows a leader.
            (_vote, _preVote) = (null, null);
        }

        _loan.Tick(_messages);
        Snapshots.Tick();
    }

    /// <summary>
    /// The host of this member refuses connections. If it has accepted one before, its process has ended, and there is
    /// no need to wait for a timeout. Otherwise it may have a wrong address, or there is a firewall.
    /// </summary>
    public void Gone(MemberId member)
    {
        if (_met.Remove(member))
        {
            _gone.Add(member);
        }
    }

    /// <summary>This member has accepted a connection.</summary>
    public void Returned(MemberId member)
    {
        _met.Add(member);
        _gone.Remove(member);
    }

    /// <summary>The store lacks a part of the data. A new snapshot replaces it.</summary>
    public void Repair() => _mustRepair = true;

    /// <summary>Takes the messages of the store to this server's member.</summary>
    public void TakeMessages(List<RaftMessage> messages)
    {
        ArgumentNullException.ThrowIfNull(messages);
        messages.AddRange(_messages);
        _messages.Clear();
    }

    /// <summary>The next request to the store. Null if there is none, or if one is in flight.</summary>
    public StoreRequest? Next()
    {
        // After a failure, the next try waits for a tick. An unreachable store would otherwise be asked without a
        // pause.
        if (_then is not null || _failed == _ticks || !HasWork)
        {
            return null;
        }

        if (_known is not var (version, record))
        {
            return Read();
        }

        if (!IsOld(record))
        {
            _newest = NewestOf(record);
        }
        else if (_newest.IsOwn)
        {
            return Recover(version, record);
        }

        RefuseOutdated(record);

        record = FollowRepair(version, record);

        // A snapshot comes first, because under load there are always entries that wait.
        return Adopt(version, record)
            ?? Append(version, record)
            ?? Confirm(version, record)
            ?? Elect(version, record)
            ?? _loan.Next(version, record, _messages, Ask, () => _known = null);
    }

    /// <summary>The answer to the last request.</summary>
    public void Answer(StoreAnswer answer)
    {
        var then = _then;
        Invariant.Check(then is not null, "the store has answered a question that nobody asked");
        _then = null;
        _failed = answer is StoreAnswer.Lost ? _ticks : _failed;
        then!(answer);
    }

    /// <summary>
    /// True if the log begins before the cluster moved to this store. If a new server were interrupted while it reads
    /// that part, it would ask the voters of that time for the rest.
    /// </summary>
    private static bool BeginsElsewhere(StoreRecord record) =>
        record.DecidesAlone
        && record.Snapshot.Membership is { Voters: [var first, ..] } then
        && (then.IsJoint || first != record.Id);

    private bool IsTooLarge(RaftMessage.AppendEntries append)
    {
        foreach (ref readonly var entry in append.Entries.Span)
        {
            if (entry.Data.Length - CommandHeaderBytesMax > _options.CommandBytesMax)
            {
                return true;
            }
        }

        return false;
    }

    private StoreRequest Ask(StoreRequest request, Action<StoreAnswer> then)
    {
        _then = then;
        return request;
    }

    private StoreRequest Read()
    {
        _read = _ticks;
        return Ask(new StoreRequest.Read(), answer =>
        {
            if (answer is not StoreAnswer.Found found)
            {
                return;
            }

            // The store has another member id, so the cluster has left it and come back since.
            IsEmpty = found.Record?.ClusterId != _options.ClusterId || found.Record.Id != _options.Store;
            if (IsEmpty)
            {
                _failed = _ticks;
                return;
            }

            _known = (found.Version, found.Record!);
            _isFresh = true;
            if (_seen is not var (version, life, _) || version != found.Version || life != found.Life)
            {
                _seen = (found.Version, found.Life, _ticks);
            }
        });
    }

    /// <summary>True if this server has seen a newer state in the store than this record.</summary>
    private bool IsOld(StoreRecord record) =>
        record.Term < _newest.Term || (record.Term == _newest.Term && record.Last < _newest.Last);

    private (Term Term, LogIndex Last, bool IsOwn) NewestOf(StoreRecord record) =>
        (record.Term, record.Last, record.Vote == _options.Server);

    /// <summary>
    /// The store has an older state than when this server led. There are two possible causes. An outdated copy has
    /// answered, and then the write fails. Or the store has lost acknowledged writes, which this server has. So the
    /// store elects itself, compares the logs and lets this server lead. This server then writes back what is missing.
    /// The others have to wait for it, because they may lack some of these writes.
    /// </summary>
    private StoreRequest Recover(long version, StoreRecord record)
    {
        var term = _loan.NewTerm(record, _newest.Term.Next);
        if (!record.DecidesAlone)
        {
            // The servers vote too, so the store cannot lead. With a new term, their leader compares the logs again.
            var next = record with { Term = term, Vote = MemberId.None };
            return Write(version, next, null, [], done: static () => { }, failed: static () => { });
        }

        // The membership in this record may be from before this server has joined. Its own log has the newer
        // membership.
        var elected = record with { Term = term, Vote = _options.Store };
        return Write(
            version,
            elected,
            null,
            [],
            done: () => _loan.Begin(elected, elected.Last),
            failed: static () => { }
        );
    }

    /// <summary>
    /// Until a snapshot has replaced all blocks that may be missing, the record needs a mark after them.
    /// </summary>
    private StoreRecord FollowRepair(long version, StoreRecord record)
    {
        _incompleteBefore = _mustRepair ? record.NextBlock : _incompleteBefore;
        _mustRepair = false;
        if (_incompleteBefore is not { } end)
        {
            return record;
        }

        if (record.FirstBlock >= end)
        {
            _incompleteBefore = null;
        }
        else if (record.Marks.All(mark => mark.Block < end))
        {
            record = record.WithMark();
            _known = (version, record);
        }

        return record;
    }

    /// <summary>Writes a new record. The answers are sent when that is done.</summary>
    private StoreRequest Write(
        long version,
        StoreRecord record,
        StoreBlock? block,
        IReadOnlyList<RaftMessage> answers,
        Action done,
        Action failed
    )
    {
        // The write begins after this heartbeat has arrived, so its success confirms the leader, and no separate
        // request is needed.
        var heartbeat = record.Term == _heartbeat?.Term ? _heartbeat : null;
        _heartbeat = heartbeat is null ? _heartbeat : null;
        _lifeShown = _ticks;
        var before = _known!.Value.Record;
        var replacesOld = IsOld(before);
        var started = _ticks;
        var adopts = record.SnapshotName != before.SnapshotName;
        return Ask(new StoreRequest.Write(version, record, block) { AdoptsSnapshot = adopts }, answer =>
        {
            if (answer is StoreAnswer.Incomplete)
            {
                Snapshots.Incomplete(record.SnapshotName);
            }

            var isTrusted = answer is StoreAnswer.Lost && _options.Broken.HasFlag(BrokenStoreRules.TrustsLostWrites);
            if (answer is not StoreAnswer.Done && !isTrusted)
            {
                _known = null;
                _heartbeat ??= heartbeat;
                _failedBlock = block is null ? _failedBlock : (before.Last, _ticks - started);
                failed();
                return;
            }

            _known = (answer is StoreAnswer.Done written ? written.Version : version + 1, record);
            _newest = NewestOf(record);

            // Another process may still win a term that has no vote.
            if (record.Term > before.Term && !record.Vote.IsNone)
            {
                Snapshots.TermBegun(before.Term, record.Term);
            }

            if (record.Vote != before.Vote)
            {
                // The leader after this step is alive.
                _gone.Clear();
            }

            // The condition of the write was the old state. So the answer did not come from an old copy, and the newer
            // state is lost.
            if (replacesOld)
            {
                Rollbacks++;
                Snapshots.RolledBack();
            }

            _messages.AddRange(answers);
            if (heartbeat is not null)
            {
                _messages.Add(Confirmation(heartbeat));
            }

            done();
        });
    }

    /// <summary>
    /// Answers messages of former leaders and candidates with the present term, as every member does (figure 2).
    /// </summary>
    private void RefuseOutdated(StoreRecord record)
    {
        if (_appends.Count > 0 && _appends[0].Term < record.Term)
        {
            _messages.Add(Refusal(_appends[0].From, record.Term));
            _appends.RemoveAll(append => append.Term < record.Term);
        }

        if (_heartbeat?.Term < record.Term)
        {
            _messages.Add(Refusal(_heartbeat.From, record.Term));
            _heartbeat = null;
        }

        if (_vote?.Term < record.Term)
        {
            _messages.Add(new RaftMessage.RequestVoteResponse(_options.Store, _vote.From, record.Term, Granted: false));
            _vote = null;
        }

        if (_preVote?.Term < record.Term)
        {
            _messages.Add(
                new RaftMessage.RequestPreVoteResponse(_options.Store, _preVote.From, record.Term, Granted: false)
            );
            _preVote = null;
        }
    }

    private RaftMessage.AppendEntriesResponse Refusal(MemberId to, Term term) =>
        new(_options.Store, to, term, Accepted: false, LogIndex.Zero, LogIndex.Zero, Term.Zero);

    /// <summary>Handles all waiting entries at once, as far as they fit into a block.</summary>
    private StoreRequest? Append(long version, StoreRecord before)
    {
        if (_appends.Count == 0)
        {
            return null;
        }

        var merge = new StoreMerge(_options, before, _appends);
        _appends.RemoveRange(0, merge.Taken.Count);
        if (merge.Rest is { } rest)
        {
            _appends.Insert(0, rest);
        }

        if (merge.Block is null && merge.Record.Term == before.Term)
        {
            // Only the commit index is new, and the next write includes it.
            _known = (version, merge.Record);
            _messages.AddRange(merge.Answers);
            return null;
        }

        return Write(
            version,
            merge.Record,
            merge.Block,
            merge.Answers,
            done: static () => { },
            failed: () =>
            {
                _appends.RemoveRange(0, merge.Rest is null ? 0 : 1);
                _appends.InsertRange(0, merge.Taken);
            }
        );
    }

    private StoreRequest? Confirm(long version, StoreRecord record)
    {
        if (_heartbeat is not { } heartbeat)
        {
            return null;
        }

        if (heartbeat.Term > record.Term)
        {
            // The servers have elected this leader without the store. That happens while the cluster moves.
            var next = record with { Term = heartbeat.Term, Vote = heartbeat.From };
            return Write(version, next, null, [], done: static () => { }, failed: static () => { });
        }

        _heartbeat = null;
        if (_options.Broken.HasFlag(BrokenStoreRules.ConfirmsAlone))
        {
            _messages.Add(Confirmation(heartbeat));
            return null;
        }

        var showsLife = _ticks - _lifeShown >= _options.LifeTicks;
        _lifeShown = showsLife ? _ticks : _lifeShown;
        return Ask(new StoreRequest.Confirm(version, showsLife), answer =>
        {
            if (answer is StoreAnswer.Done)
            {
                _messages.Add(Confirmation(heartbeat));
                return;
            }

            _known = null;
            _heartbeat ??= heartbeat;
        });
    }

    private RaftMessage.HeartbeatResponse Confirmation(RaftMessage.Heartbeat heartbeat) =>
        new(_options.Store, heartbeat.From, heartbeat.Term, heartbeat.ReadRound);

    /// <summary>Lets a saved snapshot replace the beginning of the log.</summary>
    private StoreRequest? Adopt(long version, StoreRecord record)
    {
        if (Snapshots.ToAdopt(record) is not var (snapshot, name))
        {
            return null;
        }

        var answer = new RaftMessage.AppendEntriesResponse(
            _options.Store,
            _options.Server,
            record.Term,
            Accepted: true,
            snapshot.Index,
            LogIndex.Zero,
            Term.Zero
        );
        return Write(
            version,
            record.With(snapshot, name),
            null,
            [answer],
            done: () => Snapshots.Adopted(record.SnapshotName, name),
            failed: () => Snapshots.MaybeAdopted(record.SnapshotName)
        );
    }

    /// <summary>
    /// Answers a candidate. While somebody may still lead, the candidate waits. If this takes longer than its election
    /// timeout, it asks again.
    /// </summary>
    private StoreRequest? Elect(long version, StoreRecord record)
    {
        if (_vote is null && _preVote is null)
        {
            return null;
        }

        var (lastIndex, lastTerm) = _vote is { } candidate
            ? (candidate.LastIndex, candidate.LastTerm)
            : (_preVote!.LastIndex, _preVote.LastTerm);
        var isUpToDate =
            record.IsUpToDate(lastIndex, lastTerm) || _options.Broken.HasFlag(BrokenStoreRules.VotesForOlderLogs);
        var mayElect = MayElect(record, isUpToDate);
        if (!_isFresh || (!mayElect && _ticks - _read >= _options.LifeTicks))
        {
            return Read();
        }

        if (!mayElect)
        {
            return null;
        }

        var isListed = record.Last == LogIndex.Zero || record.Membership.MayLead(_options.Server);
        if (!isListed && _options.Join(record.Membership) is null)
        {
            (_vote, _preVote) = (null, null);
            return null;
        }

        // A log that is longer than the store's log contains entries that the store has lost. The server may have
        // joined in those entries.
        var isAhead = isUpToDate && (lastIndex, lastTerm) != (record.Last, record.LastTerm);
        if (record.DecidesAlone && !(isUpToDate && (isListed || isAhead)))
        {
            return Lend(version, record, lastIndex);
        }

        return _vote is { } vote ? Vote(version, record, vote, isUpToDate) : PreVote(record, isUpToDate);
    }

    private StoreRequest? PreVote(StoreRecord record, bool isGranted)
    {
        var asked = _preVote!;
        _preVote = null;
        _messages.Add(
            new RaftMessage.RequestPreVoteResponse(
                _options.Store,
                asked.From,
                isGranted ? asked.Term : record.Term,
                isGranted
            )
        );
        return null;
    }

    private StoreRequest? Vote(long version, StoreRecord record, RaftMessage.RequestVote vote, bool isUpToDate)
    {
        _vote = null;
        var isFree = vote.Term > record.Term || record.Vote == vote.From || record.Vote.IsNone;
        var isGranted = isFree && isUpToDate;
        var answer = new RaftMessage.RequestVoteResponse(_options.Store, vote.From, vote.Term, isGranted);
        if (!isGranted)
        {
            _messages.Add(answer);
            return null;
        }

        return Write(
            version,
            record with
            {
                Term = vote.Term,
                Vote = vote.From,
            },
            null,
            [answer],
            done: () => Snapshots.Elected(vote.Term),
            failed: () => _vote ??= vote
        );
    }

    /// <summary>This server lacks entries, or it is not a member yet.</summary>
    private StoreRequest? Lend(long version, StoreRecord record, LogIndex last)
    {
        var floor = _vote?.Term.Next ?? _preVote!.Term;
        (_vote, _preVote) = (null, null);
        if (_loan.IsPaused)
        {
            return null;
        }

        var (elected, block) = _loan.Elect(record, floor);
        return Write(version, elected, block, [], done: () => _loan.Begin(elected, last), failed: static () => { });
    }

    /// <summary>
    /// True if an election is allowed: the leader has asked for it, or nobody else leads as far as the store shows.
    /// Nobody leads if the last leader is this server, has ended, or has shown no activity for an election timeout. An
    /// election is also allowed if the store itself leads to bring another server up to date, and this server is up to
    /// date already.
    /// </summary>
    private bool MayElect(StoreRecord record, bool isUpToDate) =>
        _vote is { Transfer: true }
        || record.Vote.IsNone
        || record.Vote == _options.Server
        || (record.Vote == _options.Store && isUpToDate && !_loan.IsActive)
        || _gone.Contains(record.Vote)
        || (_seen is var (_, _, since) && _ticks - since >= SilenceTicks(record));

    /// <summary>
    /// A leader shows no sign of life while it writes a block. On a slow link, the servers would interrupt each other's
    /// tries for ever. So a server that has failed with the next block leaves the others enough time for it.
    /// </summary>
    private long SilenceTicks(StoreRecord record) =>
        Math.Max(_options.SilenceTicks, record.Last == _failedBlock.Last ? SlowWriteFactor * _failedBlock.Ticks : 0);
}
