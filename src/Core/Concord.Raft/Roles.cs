namespace Concord.Raft;

/// <summary>
/// The roles of a member: follower, candidate and leader (figure 4). This class alone changes term, role and leader. It
/// passes messages and ticks to the other parts of the core.
/// </summary>
internal sealed class Roles
{
    private readonly MemberState _state;
    private readonly Elections _elections;
    private readonly Following _following;
    private readonly Replication _replication;
    private readonly ReadRounds _reads;
    private readonly ForwardedReads _forwarded;
    private readonly LeadershipTransfer _transfer;
    private readonly QuickElection _quick;
    private readonly SlowDiskDetector _disk;
    private MemberId _leaderOfTerm;
    private int _heartbeatElapsed;
    private long _ticksSinceStart;

    public Roles(MemberState state)
    {
        _state = state;
        _elections = new Elections(state);
        _following = new Following(state);
        _replication = new Replication(state);
        _reads = new ReadRounds(state, _replication);
        _forwarded = new ForwardedReads(state);
        _transfer = new LeadershipTransfer(state, _replication, _reads);
        _quick = new QuickElection(state);
        _disk = new SlowDiskDetector(state);
    }

    public Replication Replication => _replication;

    public LeadershipTransfer Transfer => _transfer;

    /// <summary>
    /// Whether this member may start an election. The newest configuration must allow it to lead. While that one is not
    /// committed, the one before it is enough. A member that is not in its newest configuration may have the only log
    /// that is complete enough to win (thesis 4.2.2). Its own vote does not count then.
    /// </summary>
    public bool CanStand =>
        _state.Memberships.AnySince(_state.Log.Committed, membership => membership.MayLead(_state.Id));

    /// <summary>
    /// While a member hears a leader, it refuses to vote, so that a removed or cut-off member cannot disturb the group
    /// (thesis 4.2.3). With read leases, a member that has just started refuses too, because it may have confirmed a
    /// leader's lease before its restart.
    /// </summary>
    private bool HearsLeader
    {
        get
        {
            bool heard = !_state.Leader.IsNone && _state.ElectionElapsed < _state.Options.ElectionTicks;
            bool quiet = _state.Options.Reads == ReadMode.Lease && _ticksSinceStart < _state.Options.ElectionTicks;
            return _state.Options.CheckQuorum && (heard || quiet);
        }
    }

    /// <summary>The only member that may lead need not wait for a timeout.</summary>
    public void Start()
    {
        var membership = _state.Membership;
        if (membership is { Voters: [var only], IsJoint: false } && only == _state.Id)
        {
            StartElection(transfer: false);
        }
        else if (membership is { IsDecidedByStores: true, Learners: [var server] } && server == _state.Id)
        {
            StandForElection();
        }
    }

    public void Tick()
    {
        _ticksSinceStart++;
        _forwarded.Tick();
        _state.ElectionElapsed++;
        if (_state.IsLeader)
        {
            TickLeader();
        }
        else if (_state.ElectionElapsed >= _state.ElectionTimeout && CanStand)
        {
            StandForElection();
        }
    }

    public void Campaign()
    {
        // With read leases, a member that has confirmed a lease must not depose the leader before the lease ends.
        bool leased = _state.Options.Reads == ReadMode.Lease && HearsLeader;
        if (!_state.IsLeader && CanStand && !leased)
        {
            StandForElection();
        }
    }

    /// <summary>
    /// False if this member is not a follower. Also false with read leases, because they require that members stay with
    /// their leader.
    /// </summary>
    public bool ForgetLeader()
    {
        if (_state.Role != RaftRole.Follower || _state.Options.Reads == ReadMode.Lease)
        {
            return false;
        }

        SetLeader(MemberId.None);
        return true;
    }

    public void ConnectionRefused(MemberId member)
    {
        if (_state.IsLeader)
        {
            _replication.Unreachable(member);
        }
        else if (_state.Leader == member && ForgetLeader())
        {
            _quick.Begin();
        }
    }

    public void ReadIndex(ulong readId)
    {
        if (_state.IsLeader)
        {
            _reads.Add(readId);
        }
        else
        {
            _forwarded.Add(readId);
        }
    }

    /// <summary>Sends what the inputs of this step have collected, so that they share messages.</summary>
    public void Flush()
    {
        if (_state.IsLeader)
        {
            _reads.Flush();
            _replication.Flush();
        }
        else
        {
            _forwarded.Flush();
        }
    }

    public void Persisted()
    {
        Follow(_elections.CountOwnVote());
        AdvanceCommit();
    }

    public void Receive(RaftMessage message)
    {
        if (message.Term < _state.Term)
        {
            AnswerStale(message);
        }
        else if (AcceptTerm(message))
        {
            Dispatch(message);
        }
    }

    public void AppendMembership(Membership membership)
    {
        _replication.Append(EntryKind.Membership, MembershipCodec.Encode(membership));
        _transfer.MembershipChanged();
        _reads.Settle();
        AdvanceCommit();
    }

    /// <summary>
    /// Adopts a newer term and becomes a follower (figure 2), with two exceptions. A request for a vote is ignored
    /// while this member hears a leader. A pre-vote names a term that nobody has entered yet.
    /// </summary>
    /// <returns>False if the message must be ignored.</returns>
    private bool AcceptTerm(RaftMessage message)
    {
        if (message.Term == _state.Term)
        {
            return true;
        }

        switch (message)
        {
            case RaftMessage.RequestVote { Transfer: false } when HearsLeader:
            case RaftMessage.RequestPreVote when HearsLeader:
                return false;
            case RaftMessage.RequestPreVote:
            case RaftMessage.RequestPreVoteResponse { Granted: true }:
                return true;
            case RaftMessage.AppendEntries or RaftMessage.Heartbeat or RaftMessage.InstallSnapshot:
                BecomeFollower(message.Term, message.From);
                return true;
            default:
                BecomeFollower(message.Term, MemberId.None);
                return true;
        }
    }

    private void Dispatch(RaftMessage message)
    {
        switch (message)
        {
            case RaftMessage.AppendEntries append:
                HearLeader(append.From);
                _following.Receive(append);
                break;
            case RaftMessage.Heartbeat heartbeat:
                HearLeader(heartbeat.From);
                _following.Receive(heartbeat);
                break;
            case RaftMessage.InstallSnapshot install:
                HearLeader(install.From);
                _following.Receive(install);
                break;
            case RaftMessage.RequestVote request:
                _elections.Receive(request);
                break;
            case RaftMessage.RequestPreVote request:
                _elections.Receive(request);
                break;
            case RaftMessage.RequestVoteResponse response:
                Follow(_elections.Receive(response));
                break;
            case RaftMessage.RequestPreVoteResponse response:
                Follow(_elections.Receive(response));
                break;
            case RaftMessage.TimeoutNow when _state.Role == RaftRole.Follower && CanStand:
                TakeOver();
                break;
            case RaftMessage.ReadIndexResponse response when !_state.IsLeader:
                _forwarded.Receive(response);
                break;
            default:
                DispatchToLeader(message);
                break;
        }
    }

    /// <summary>Answers to a member that no longer leads are ignored.</summary>
    private void DispatchToLeader(RaftMessage message)
    {
        if (!_state.IsLeader)
        {
            return;
        }

        switch (message)
        {
            case RaftMessage.AppendEntriesResponse response:
                if (_replication.Receive(response))
                {
                    _transfer.Acknowledged(response.From);
                    AdvanceCommit();
                }

                break;
            case RaftMessage.HeartbeatResponse response:
                _replication.Receive(response);
                _reads.Receive(response);
                _transfer.Acknowledged(response.From);
                break;
            case RaftMessage.ReadIndex request:
                _reads.Add(request);
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Tells the current term to a sender that is in an older one (figure 2, "reply false if term &lt; currentTerm"). A
    /// deposed leader then steps down. The answer also helps a member that raised its term while it was cut off and now
    /// ignores the leader: the leader learns the term, and an election brings both together. Any other outdated message
    /// is ignored.
    /// </summary>
    private void AnswerStale(RaftMessage message)
    {
        RaftMessage? answer = message switch
        {
            RaftMessage.AppendEntries or RaftMessage.Heartbeat or RaftMessage.InstallSnapshot =>
                new RaftMessage.AppendEntriesResponse(
                    _state.Id,
                    message.From,
                    _state.Term,
                    Accepted: false,
                    LogIndex.Zero,
                    LogIndex.Zero,
                    Term.Zero
                ),
            RaftMessage.RequestVote => new RaftMessage.RequestVoteResponse(
                _state.Id,
                message.From,
                _state.Term,
                Granted: false
            ),
            RaftMessage.RequestPreVote => new RaftMessage.RequestPreVoteResponse(
                _state.Id,
                message.From,
                _state.Term,
                Granted: false
            ),
            _ => null,
        };
        if (answer is not null)
        {
            _state.Outbox.Now.Add(answer);
        }
    }

    private void TickLeader()
    {
        _reads.Tick();
        _replication.Tick();
        _transfer.Tick();
        if (_disk.Tick() && !_transfer.IsActive && _replication.BestSuccessor() is { Active: true } successor)
        {
            _transfer.Start(successor.Id);
        }

        if (_state.ElectionElapsed >= _state.Options.ElectionTicks)
        {
            _state.ElectionElapsed = 0;
            if (_state.Options.CheckQuorum && !_replication.CheckQuorum())
            {
                BecomeFollower(_state.Term, MemberId.None);
                return;
            }
        }

        if (++_heartbeatElapsed >= _state.Options.HeartbeatTicks)
        {
            _heartbeatElapsed = 0;
            _replication.AgeProbes();
            _reads.SendHeartbeats();
        }
    }

    /// <summary>
    /// Starts the election that the leader has asked for. It needs no pre-vote, and members vote although they still
    /// hear the leader.
    /// </summary>
    private void TakeOver()
    {
        if (_state.Breaks(BrokenRules.AsksBeforeTransfer))
        {
            StandForElection();
            return;
        }

        StartElection(transfer: true);
    }

    private void StandForElection()
    {
        if (!_state.Options.PreVote)
        {
            StartElection(transfer: false);
            return;
        }

        _state.Role = RaftRole.PreCandidate;
        SetLeader(MemberId.None);
        _state.ResetElectionTimer();
        _quick.Shorten();
        _elections.AskForPreVotes();
        Follow(_elections.Decide());
    }

    private void StartElection(bool transfer)
    {
        Invariant.Check(!_state.IsLeader, "a leader does not stand for election");
        EnterTerm(
            _state.Membership.IsDecidedByStores
                ? new(_state.Term.Value + _state.Random(RaftOptions.TermStepMax))
                : _state.Term.Next
        );
        _state.Vote = _state.Id;
        _state.Role = RaftRole.Candidate;
        SetLeader(MemberId.None);
        _state.ResetElectionTimer();
        _quick.Shorten();
        _elections.AskForVotes(transfer);
    }

    private void Follow(ElectionStep step)
    {
        switch (step)
        {
            case ElectionStep.PreVoteWon:
                StartElection(transfer: false);
                break;
            case ElectionStep.Won:
                BecomeLeader();
                break;
            case ElectionStep.Lost:
                BecomeFollower(_state.Term, MemberId.None);
                _quick.Shorten();
                break;
            default:
                break;
        }
    }

    private void BecomeLeader()
    {
        Invariant.Check(_state.Role == RaftRole.Candidate, $"a {_state.Role} cannot become leader");
        Invariant.Check(
            _state.Durable.Term == _state.Term && _state.Durable.Vote == _state.Id,
            "term and vote must be durable before leading"
        );
        NoteLeaderOfTerm(_state.Id);
        _state.Role = RaftRole.Leader;
        SetLeader(_state.Id);
        _quick.End();
        _state.ElectionElapsed = 0;
        _heartbeatElapsed = 0;
        _reads.Begin();
        _replication.Begin();
    }

    private void BecomeFollower(Term term, MemberId leader)
    {
        if (_state.IsLeader)
        {
            _replication.End();
            _reads.End();
            _transfer.End();
        }

        if (term != _state.Term)
        {
            EnterTerm(term);
        }

        _state.Role = RaftRole.Follower;
        SetLeader(leader);
        _state.ResetElectionTimer();
    }

    private void EnterTerm(Term term)
    {
        Invariant.Check(term > _state.Term, $"the term went back from {_state.Term} to {term}");
        _state.Term = term;
        _state.Vote = MemberId.None;
        _leaderOfTerm = MemberId.None;
        _forwarded.LeaderLost();
    }

    private void HearLeader(MemberId leader)
    {
        NoteLeaderOfTerm(leader);
        _quick.End();
        if (_state.Role != RaftRole.Follower || _state.Leader != leader)
        {
            BecomeFollower(_state.Term, leader);
        }

        _state.ElectionElapsed = 0;
    }

    /// <summary>Election safety (figure 3): at most one leader in a term.</summary>
    private void NoteLeaderOfTerm(MemberId leader)
    {
        Invariant.Check(
            _leaderOfTerm.IsNone || _leaderOfTerm == leader,
            $"{leader} and {_leaderOfTerm} both lead term {_state.Term}"
        );
        _leaderOfTerm = leader;
    }

    private void SetLeader(MemberId leader)
    {
        if (_state.Leader != leader)
        {
            _forwarded.LeaderLost();
            _state.Leader = leader;
        }
    }

    private void AdvanceCommit()
    {
        while (_state.IsLeader && _replication.TryCommit())
        {
            MembershipCommitted();
        }
    }

    /// <summary>
    /// When a joint configuration is committed, the leader ends it (section 6, figure 11). When a configuration without
    /// the leader is committed, the leader steps down and names a successor, so that nobody waits for a timeout.
    /// </summary>
    private void MembershipCommitted()
    {
        if (_state.Memberships.Newest.Index > _state.Log.Committed)
        {
            return;
        }

        if (_state.Membership is { IsJoint: true, AutoLeave: true })
        {
            AppendMembership(MembershipRules.Leave(_state.Membership));
        }
        else if (!_state.Membership.MayLead(_state.Id))
        {
            // These last messages tell the others that the removal of this member is committed.
            _replication.Flush();
            _transfer.HandOverNow();
            BecomeFollower(_state.Term, MemberId.None);
        }
    }
}
