namespace Concord.Raft;

/// <summary>
/// Transfers leadership to a voter (thesis 3.10). The leader refuses new proposals, brings the target's log up to date,
/// and tells the target to start an election. After an election timeout it gives up, so that a dead target does not
/// block proposals.
/// </summary>
internal sealed class LeadershipTransfer(MemberState state, Replication replication, ReadRounds reads)
{
    private int _elapsed;

    public MemberId Target { get; private set; }

    public bool IsActive => !Target.IsNone;

    public TransferResult Start(MemberId target)
    {
        if (!state.IsLeader)
        {
            return TransferResult.NotLeader;
        }

        if (target == state.Id)
        {
            return TransferResult.AlreadyLeader;
        }

        if (!state.Membership.MaySucceed(target))
        {
            return TransferResult.NotAVoter;
        }

        if (Target != target)
        {
            Target = target;
            _elapsed = 0;
            Acknowledged(target);
        }

        return TransferResult.Started;
    }

    public void Tick()
    {
        if (IsActive && ++_elapsed >= state.Options.ElectionTicks)
        {
            End();
        }
    }

    /// <summary>
    /// The target has answered. If its log is complete, the leader asks it to start an election. This is repeated with
    /// each answer, in case an earlier message was lost.
    /// </summary>
    public void Acknowledged(MemberId from)
    {
        if (IsActive && from == Target && replication.Find(from)?.Match == state.Log.LastIndex)
        {
            TellToStart(from);
        }
    }

    public void MembershipChanged()
    {
        if (IsActive && !state.Membership.MaySucceed(Target))
        {
            End();
        }
    }

    /// <summary>The leader is leaving. It tells the best successor to start an election.</summary>
    public void HandOverNow()
    {
        if (replication.BestSuccessor() is { } best)
        {
            TellToStart(best.Id);
        }
    }

    public void End() => Target = MemberId.None;

    private void TellToStart(MemberId successor)
    {
        reads.VoidLease();
        state.Outbox.Now.Add(new RaftMessage.TimeoutNow(state.Id, successor, state.Term));
    }
}
