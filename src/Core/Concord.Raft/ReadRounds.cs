namespace Concord.Raft;

/// <summary>
/// The leader's linearizable reads (section 8; thesis 6.4). A reader first waits until the leader has committed an
/// entry of its term. Then it waits for a round. In a round, the leader notes the commit index and sends heartbeats
/// with the round's number. When a quorum has repeated this number or a later one, no other leader can have committed
/// anything before the round began. All readers that wait when a round begins share it. One confirmed round also
/// confirms the earlier ones.
/// <para>
/// A process never uses the number of a round twice, and an answer counts only in the term of its question. So a
/// delayed answer, for example after a pause, cannot confirm a later round. All rounds end when the leadership ends.
/// </para>
/// </summary>
internal sealed class ReadRounds
{
    private readonly record struct Reader(ulong ReadId, RaftMessage.ReadIndex? Request);

    private readonly record struct Round(ulong Number, LogIndex Index, long Tick, List<Reader> Readers);

    private readonly MemberState _state;
    private readonly Replication _replication;
    private readonly Queue<Round> _rounds = [];
    private readonly Func<MemberId, long> _confirmedBy;
    private List<Reader> _waiting = [];
    private ulong _newest;
    private long _ticks;
    private long _leaseEnd;
    private bool _leaseVoid;
    private int _readers;

    public ReadRounds(MemberState state, Replication replication)
    {
        _state = state;
        _replication = replication;
        _confirmedBy = member => member == state.Id ? (long)_newest : (long)(replication.Find(member)?.ReadRound ?? 0);
    }

    /// <summary>A reader of this member.</summary>
    public void Add(ulong readId) => Add(new Reader(readId, null));

    /// <summary>Another member asks for its readers.</summary>
    public void Add(RaftMessage.ReadIndex request) => Add(new Reader(0, request));

    public void Begin()
    {
        _leaseEnd = 0;
        _leaseVoid = false;
    }

    /// <summary>
    /// Leadership has ended. The readers of this member have to ask the next leader. Other members notice it by
    /// themselves.
    /// </summary>
    public void End()
    {
        foreach (var round in _rounds)
        {
            round.Readers.ForEach(Lose);
        }

        _waiting.ForEach(Lose);
        _rounds.Clear();
        _waiting.Clear();
        _readers = 0;
    }

    /// <summary>
    /// After a TimeoutNow, another member may be elected although the others still hear this leader. The message may
    /// arrive late, so the lease proves nothing for the rest of the term.
    /// </summary>
    public void VoidLease() => _leaseVoid = true;

    public void Tick() => _ticks++;

    /// <summary>
    /// With read leases, a regular heartbeat opens a round without readers, because each round renews the lease.
    /// </summary>
    public void SendHeartbeats()
    {
        if (_state.Options.Reads == ReadMode.Lease && _rounds.Count < _state.Options.MaxReadRounds)
        {
            Open();
        }
        else
        {
            _replication.SendHeartbeats(_newest);
        }

        Settle();
    }

    public void Receive(RaftMessage.HeartbeatResponse response)
    {
        if (_replication.Find(response.From) is { } follower && response.ReadRound > follower.ReadRound)
        {
            Invariant.Check(
                response.ReadRound <= _newest,
                $"member {response.From} confirmed read round {response.ReadRound}, which was never opened"
            );
            follower.ReadRound = response.ReadRound;
            Settle();
        }
    }

    public void Flush()
    {
        if (_waiting.Count == 0 || !_state.CommittedInTerm)
        {
            return;
        }

        if (HoldsLease || _state.Breaks(BrokenRules.AnswersReadsAlone))
        {
            Answer(_waiting, _state.Log.Committed);
            _waiting.Clear();
        }
        else if (_rounds.Count < _state.Options.MaxReadRounds)
        {
            Open();
            Settle();
        }
    }

    /// <summary>
    /// Answers the rounds that a quorum has confirmed. A change of the configuration may confirm rounds too.
    /// </summary>
    public void Settle()
    {
        long confirmed = Quorum.Agreed(_state.Membership, _confirmedBy);
        while (_rounds.TryPeek(out var round) && (long)round.Number <= confirmed)
        {
            _rounds.Dequeue();
            _leaseEnd = Math.Max(
                _leaseEnd,
                round.Tick + _state.Options.ElectionTicks - _state.Options.LeaseMarginTicks
            );
            Answer(round.Readers, round.Index);
        }
    }

    private bool HoldsLease => _state.Options.Reads == ReadMode.Lease && !_leaseVoid && _ticks < _leaseEnd;

    private void Add(Reader reader)
    {
        if (_readers >= _state.Options.MaxPendingReads)
        {
            if (reader.Request is null)
            {
                _state.Outbox.Reads.Add(new ReadResult(reader.ReadId, ReadOutcome.Overloaded, LogIndex.Zero));
            }

            return;
        }

        _readers++;
        _waiting.Add(reader);
    }

    private void Open()
    {
        var readers = _state.CommittedInTerm ? _waiting : [];
        if (_state.CommittedInTerm)
        {
            _waiting = [];
        }

        _rounds.Enqueue(new Round(++_newest, _state.Log.Committed, _ticks, readers));
        _replication.SendHeartbeats(_newest);
    }

    private void Answer(List<Reader> readers, LogIndex index)
    {
        _readers -= readers.Count;
        foreach (var reader in readers)
        {
            if (reader.Request is { } request)
            {
                _replication.Find(request.From)?.Await(index);
                _state.Outbox.Now.Add(
                    new RaftMessage.ReadIndexResponse(
                        _state.Id,
                        request.From,
                        _state.Term,
                        request.Session,
                        request.Request,
                        index
                    )
                );
            }
            else
            {
                _state.Outbox.Reads.Add(new ReadResult(reader.ReadId, ReadOutcome.Ready, index));
            }
        }
    }

    private void Lose(Reader reader)
    {
        if (reader.Request is null)
        {
            _state.Outbox.Reads.Add(new ReadResult(reader.ReadId, ReadOutcome.LeaderLost, LogIndex.Zero));
        }
    }
}
