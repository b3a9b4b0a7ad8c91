namespace Concord.Raft;

/// <summary>
/// The leader's side of section 5.3: what each follower holds, what to send next, and what is committed (5.3, 5.4.2).
/// <see cref="Flush"/> sends at the end of a step, so that all proposals of the step share messages.
/// </summary>
internal sealed class Replication
{
    private readonly MemberState _state;
    private readonly List<Progress> _followers = [];
    private readonly Func<MemberId, long> _matchOf;
    private readonly Func<MemberId, bool?> _activeOf;

    /// <summary>The last entry that is committed, and durable on this member.</summary>
    private LogIndex _settled;
    private long _unsettledBytes;
    private bool _hasTicked;

    public Replication(MemberState state)
    {
        _state = state;
        _matchOf = member => member == _state.Id ? _state.Log.Persisted.Value : Find(member)?.Match.Value ?? 0;
        _activeOf = member => member == _state.Id || Find(member) is { Active: true };
    }

    /// <summary>All members but the leader, by id.</summary>
    public IReadOnlyList<Progress> Followers => _followers;

    /// <summary>The host expects to propose commands in a moment.</summary>
    public bool AreCommandsExpected { get; set; }

    public Progress? Find(MemberId member)
    {
        foreach (var follower in _followers)
        {
            if (follower.Id == member)
            {
                return follower;
            }
        }

        return null;
    }

    /// <summary>
    /// Probes every follower from the end of the log, and appends the first entry of the term (section 8). The very
    /// first entry of a group repeats the configuration it was founded with, so that members that join later find it in
    /// the log.
    /// </summary>
    public void Begin()
    {
        _followers.Clear();
        FollowMembership();
        _followers.ForEach(follower => follower.Active = false);
        var log = _state.Log;
        (_settled, _unsettledBytes) = (RaftLog.Max(log.Base, RaftLog.Min(log.Committed, log.Persisted)), 0);
        for (var i = _settled.Next; i <= log.LastIndex; i = i.Next)
        {
            _unsettledBytes += RaftLog.Weigh(log[i]);
        }

        if (log.LastIndex == LogIndex.Zero)
        {
            Append(EntryKind.Membership, MembershipCodec.Encode(_state.Membership));
        }
        else
        {
            Append(EntryKind.Empty, default);
        }

        // Only the former leader knew whose callers wait for the earlier entries.
        _followers.ForEach(follower => follower.Await(log.LastIndex));
    }

    public void End() => _followers.Clear();

    public LogIndex Append(EntryKind kind, ReadOnlyMemory<byte> data)
    {
        var entry = new LogEntry(_state.Log.LastIndex.Next, _state.Term, kind, data);
        _state.Append(entry);
        _unsettledBytes += RaftLog.Weigh(entry);
        if (kind == EntryKind.Membership)
        {
            FollowMembership();
        }

        return entry.Index;
    }

    /// <summary>
    /// Whether there is room for a proposal of this size among the entries that wait for a quorum or for this member's
    /// disk. The followers can commit without that disk and forward further calls, so a slow disk would fill the
    /// leader's memory. A single proposal always fits, however large it is.
    /// </summary>
    public bool HasRoom(long bytes) =>
        _settled == _state.Log.LastIndex || _unsettledBytes + bytes <= _state.Options.MaxUncommittedBytes;

    /// <summary>Tracks the members of the newest configuration. New ones start at the end of the log.</summary>
    public void FollowMembership()
    {
        var membership = _state.Membership;
        var members = membership
            .Voters.Union(membership.OutgoingVoters)
            .Union(membership.Learners)
            .Where(id => id != _state.Id)
            .Order()
            .ToArray();
        _followers.RemoveAll(follower => !members.Contains(follower.Id));
        foreach (var member in members)
        {
            if (Find(member) is null)
            {
                // A new member counts as heard until the next quorum check, which could fail otherwise.
                _followers.Add(new Progress(member, _state.Log.LastIndex.Next) { Active = true });
            }
        }

        _followers.Sort((a, b) => a.Id.CompareTo(b.Id));
    }

    /// <summary>
    /// Commits the entries that a quorum holds, if the last of them is of this term. Older entries are only committed
    /// together with such an entry (section 5.4.2, figure 8). The leader's own log counts as far as it is durable.
    /// </summary>
    public bool TryCommit()
    {
        var log = _state.Log;
        var agreed = new LogIndex(Quorum.Agreed(_state.Membership, _matchOf));
        if (
            agreed <= log.Committed
            || (log.TermAt(agreed) != _state.Term && !_state.Breaks(BrokenRules.CommitsEarlierTerms))
        )
        {
            return false;
        }

        log.CommitTo(agreed);
        Settle();
        return true;
    }

    /// <summary>Frees the room of the entries that have become committed and durable.</summary>
    public void Settle()
    {
        var log = _state.Log;
        while (_settled < RaftLog.Min(log.Committed, log.Persisted))
        {
            _settled = _settled.Next;
            _unsettledBytes -= RaftLog.Weigh(log[_settled]);
        }
    }

    /// <summary>True if the follower's log is now known to reach further.</summary>
    public bool Receive(RaftMessage.AppendEntriesResponse response)
    {
        if (Find(response.From) is not { } follower)
        {
            return false;
        }

        follower.Active = true;
        if (!response.Accepted)
        {
            Refused(follower, response);
            return false;
        }

        Invariant.Check(
            response.Index <= _state.Log.LastIndex,
            $"member {response.From} acknowledged entry {response.Index} beyond the leader's end {_state.Log.LastIndex}"
        );
        bool news = follower.Acknowledge(response.Index);
        bool agreed = news || follower.Match == response.Index;
        bool caughtUp =
            follower.Mode == ReplicationMode.Snapshot && news && follower.Match.Next >= _state.Log.FirstIndex;
        if ((follower.Mode == ReplicationMode.Probe && agreed) || caughtUp)
        {
            follower.BecomeReplicate();
        }

        return news;
    }

    public void Receive(RaftMessage.HeartbeatResponse response)
    {
        if (Find(response.From) is not { } follower)
        {
            return;
        }

        follower.Active = true;
        follower.AllowProbe();
        bool stalled = follower.Match < _state.Log.LastIndex && follower.Match == follower.MatchAtHeartbeat;
        if (follower.Mode == ReplicationMode.Replicate && stalled)
        {
            // The follower has acknowledged nothing since the last heartbeat. This message asks where its log ends. If
            // entries were lost, it refuses, and they are sent again. If it is only slow, nothing happens.
            SendAppend(follower, default);
        }

        follower.MatchAtHeartbeat = follower.Match;
    }

    /// <summary>The transport could not deliver messages, so the entries in flight are probably lost.</summary>
    public void Unreachable(MemberId member)
    {
        if (Find(member) is { Mode: ReplicationMode.Replicate } follower)
        {
            follower.BecomeProbe();
        }
    }

    /// <summary>
    /// The transport has delivered a snapshot or given it up. In both cases the next entries wait for an answer.
    /// </summary>
    public void SnapshotReported(MemberId member, bool delivered)
    {
        if (Find(member) is not { Mode: ReplicationMode.Snapshot } follower)
        {
            return;
        }

        if (!delivered)
        {
            follower.ForgetPendingSnapshot();
        }

        follower.BecomeProbe();
        follower.HoldProbe();
    }

    /// <summary>Ends the wait of <see cref="MayCommitWait"/>.</summary>
    public void Tick() => _hasTicked = true;

    /// <inheritdoc cref="Progress.AgeProbe"/>
    public void AgeProbes() => _followers.ForEach(static follower => follower.AgeProbe());

    /// <summary>A heartbeat to each member, carrying what it may commit and the newest read round.</summary>
    public void SendHeartbeats(ulong readRound)
    {
        foreach (var follower in _followers)
        {
            var commit = RaftLog.Min(follower.Match, _state.Log.Committed);
            follower.SentHeartbeat(commit);
            _state.Outbox.Now.Add(new RaftMessage.Heartbeat(_state.Id, follower.Id, _state.Term, commit, readRound));
        }
    }

    /// <summary>Whether a quorum was heard since the last call (thesis 6.2).</summary>
    public bool CheckQuorum()
    {
        bool active = Quorum.Tally(_state.Membership, _activeOf) == VoteResult.Won;
        foreach (var follower in _followers)
        {
            follower.Active = false;
        }

        return active;
    }

    /// <summary>The best next leader: of the voters that seem to be running, the one with most of the log.</summary>
    public Progress? BestSuccessor()
    {
        Progress? best = null;
        foreach (var follower in _followers)
        {
            bool eligible = _state.Membership.MaySucceed(follower.Id);
            if (eligible && (best is null || Fitness(follower).CompareTo(Fitness(best)) > 0))
            {
                best = follower;
            }
        }

        return best;
    }

    /// <summary>
    /// Two signs show that a follower is running: it was heard since the last quorum check, and no message to it was
    /// lost since its last answer. One sign alone is not enough. Right after a check, nobody was heard yet. And a
    /// follower that has just stopped still counts as heard.
    /// </summary>
    private static (int Signs, long Match) Fitness(Progress follower) =>
        ((follower.Active ? 1 : 0) + (follower.Mode == ReplicationMode.Replicate ? 1 : 0), follower.Match.Value);

    /// <summary>
    /// Lowers <paramref name="wanted"/>, so that the entries after a snapshot that is being sent stay in the log.
    /// </summary>
    /// <param name="lowest">The entries after an older snapshot take too much memory, so they do not stay.</param>
    public LogIndex CompactionBound(LogIndex wanted, LogIndex lowest)
    {
        foreach (var follower in _followers)
        {
            if (follower.Mode == ReplicationMode.Snapshot && follower.PendingSnapshot >= lowest)
            {
                wanted = RaftLog.Min(wanted, follower.PendingSnapshot);
            }
        }

        return wanted;
    }

    /// <summary>Sends each follower what its window has room for.</summary>
    public void Flush()
    {
        foreach (var follower in _followers)
        {
            while (TrySend(follower)) { }
        }

        _hasTicked = false;
    }

    /// <summary>False when there is nothing more to send now.</summary>
    private bool TrySend(Progress follower)
    {
        var log = _state.Log;
        if (follower.Mode == ReplicationMode.Snapshot || follower.ProbeSent)
        {
            return false;
        }

        if (log.TermAt(follower.Next.Previous) is null)
        {
            SendSnapshot(follower);
            return false;
        }

        // A probe waits for its entries too. A follower without room would accept an empty one again and again.
        if (follower.Next <= log.Unloaded && follower.Loaded.IsEmpty)
        {
            return false;
        }

        var last = LastFor(follower.Id);
        if (follower.Mode == ReplicationMode.Probe)
        {
            SendAppend(follower, NextEntries(follower, last, _state.Options.MaxMessageBytes, int.MaxValue));
            return false;
        }

        if (follower.Next <= last && !follower.IsFull(_state.Options))
        {
            long bytes = Math.Min(
                _state.Options.MaxMessageBytes,
                _state.Options.MaxInflightBytes - follower.InflightBytes
            );
            long entries = _state.Options.MaxInflightEntries - follower.InflightEntries;
            SendAppend(follower, NextEntries(follower, last, bytes, entries));
            return true;
        }

        // There are no entries to send, or no room for them. The follower still has to learn the commit index.
        var commit = RaftLog.Min(log.Committed, follower.Next.Previous);
        if (commit > follower.SentCommit && !MayCommitWait(follower, commit))
        {
            SendAppend(follower, default);
        }

        return false;
    }

    /// <summary>Like <see cref="RaftLog.Slice"/>, also for entries that the host has read.</summary>
    private ReadOnlyMemory<LogEntry> NextEntries(Progress follower, LogIndex last, long maxBytes, long maxEntries)
    {
        if (follower.Next > _state.Log.Unloaded)
        {
            return _state.Log.Slice(follower.Next, last, maxBytes, maxEntries);
        }

        var count = 0;
        foreach (ref readonly var entry in follower.Loaded.Span)
        {
            maxBytes -= RaftLog.Weigh(entry);
            if (entry.Index > last || (count > 0 && (maxBytes < 0 || count >= maxEntries)))
            {
                break;
            }

            count++;
        }

        return follower.Loaded[..count];
    }

    /// <summary>
    /// Under heavy load, the commit index waits for the next entries. This saves both members a message and its
    /// system calls. The wait also ends when no further entries are expected, or at the next tick.
    /// </summary>
    private bool MayCommitWait(Progress follower, LogIndex commit) =>
        commit - follower.SentCommit >= _state.Options.HeavyLoadEntries
        && (_state.Log.LastIndex > _state.Log.Committed || AreCommandsExpected)
        && !_hasTicked
        && !follower.Id.IsStore
        && follower.SentCommit >= RaftLog.Max(follower.Awaited, _state.Memberships.Newest.Index);

    /// <summary>
    /// The last entry that a member may get now. While a cluster moves from servers to a store or back, the store gets
    /// an entry only when a majority of the servers has it. Otherwise the store could have the only copy of an entry
    /// that it cannot commit alone, and nobody could be elected without that entry.
    /// </summary>
    private LogIndex LastFor(MemberId member)
    {
        var (log, membership) = (_state.Log, _state.Membership);
        if (!member.IsStore || !membership.IsJoint)
        {
            return log.LastIndex;
        }

        var servers = membership.Voters.Contains(member) ? membership.OutgoingVoters : membership.Voters;
        return RaftLog.Min(log.LastIndex, new(Quorum.Agreed(Membership.Of(servers), _matchOf)));
    }

    private void SendAppend(Progress follower, ReadOnlyMemory<LogEntry> entries)
    {
        var previous = follower.Next.Previous;
        if (_state.Log.TermAt(previous) is not { } previousTerm)
        {
            SendSnapshot(follower);
            return;
        }

        _state.Outbox.Now.Add(
            new RaftMessage.AppendEntries(
                _state.Id,
                follower.Id,
                _state.Term,
                previous,
                previousTerm,
                entries,
                _state.Log.Committed
            )
        );
        follower.Sent(entries.Span, RaftLog.Min(_state.Log.Committed, previous + entries.Length));
    }

    private void SendSnapshot(Progress follower)
    {
        if (!follower.Active)
        {
            // A silent member would not get the snapshot. It is active again as soon as it answers a heartbeat.
            follower.HoldProbe();
            return;
        }

        var snapshot = _state.Log.Snapshot;
        Invariant.Check(
            snapshot.Index >= _state.Log.Base && snapshot.Index > LogIndex.Zero,
            $"entries up to {_state.Log.Base} are gone but the snapshot ends at {snapshot.Index}"
        );
        follower.BecomeSnapshot(snapshot.Index);
        _state.Outbox.Now.Add(new RaftMessage.InstallSnapshot(_state.Id, follower.Id, _state.Term, snapshot));
    }

    /// <summary>
    /// The follower's hint names a term. Up to the index of the hint, its log has no entries of later terms. So the
    /// leader skips whole terms of its log, as the follower has done in its own log (section 5.3).
    /// </summary>
    private void Refused(Progress follower, RaftMessage.AppendEntriesResponse response)
    {
        var hint =
            response.HintTerm > Term.Zero
                ? _state
                    .Log.LastNotAbove(RaftLog.Min(response.HintIndex, _state.Log.LastIndex), response.HintTerm)
                    .Index
                : response.HintIndex;
        follower.Refuse(response.Index, hint);
    }
}
