using Concord.Mvcc;
using Concord.Node.State;
using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Linearizable reads and calls about leases. Raft names an entry for each, and it is answered when this replica has
/// applied that entry.
/// </summary>
/// <param name="revokedUnderWay">The leases that are revoked by commands that are not applied yet.</param>
internal sealed class WaitingReads(RaftCore raft, StateMachine state, Func<IReadOnlySet<LeaseId>> revokedUnderWay)
{
    /// <summary>
    /// The most reads that wait until this replica has applied their entry. On a full disk that can take days. A host
    /// has far fewer calls in progress, so the callers of the oldest ones have given up.
    /// </summary>
    public const int CountMax = 20_000;

    private readonly List<(RequestToken Token, LogIndex Index)> _reads = [];
    private readonly Dictionary<RequestToken, (LeaseId Lease, bool Renew)> _leaseCalls = [];

    public void Take(in ReadResult read, NodeEffects effects)
    {
        var token = new RequestToken((long)read.ReadId);
        if (read.Outcome != ReadOutcome.Ready)
        {
            var outcome = read.Outcome == ReadOutcome.Overloaded ? RequestOutcome.Overloaded : RequestOutcome.NotLeader;
            Refuse(token, outcome, effects);
            return;
        }

        if (_reads.Count == CountMax)
        {
            Refuse(_reads[0].Token, RequestOutcome.Overloaded, effects);
            _reads.RemoveAt(0);
        }

        _reads.Add((token, read.Index));
    }

    public void AskLease(RequestToken token, LeaseId lease, bool renew, NodeEffects effects)
    {
        if (!state.KeepsLeases)
        {
            effects.Leases.Add(new(token, RequestOutcome.NotLeader, null));
            return;
        }

        _leaseCalls.Add(token, (lease, renew));
        raft.ReadIndex((ulong)token.Value);
    }

    public void AnswerApplied(NodeEffects effects)
    {
        var kept = 0;
        for (var i = 0; i < _reads.Count; i++)
        {
            var read = _reads[i];
            if (read.Index <= raft.AppliedIndex)
            {
                Answer(read.Token, effects);
            }
            else
            {
                _reads[kept++] = read;
            }
        }

        _reads.RemoveRange(kept, _reads.Count - kept);
    }

    /// <summary>
    /// Answers confirmed renewals that only wait for this leader's disk. The followers can commit without that disk,
    /// and that includes the end of a lease. So a slow flush would end leases that were renewed in time. A lease that
    /// exists in the applied state still exists after the unapplied entries, unless one of them ends it.
    /// </summary>
    public void RenewBeforeApplying(NodeEffects effects)
    {
        if (raft.Role != RaftRole.Leader || _leaseCalls.Count == 0 || _reads.Count == 0)
        {
            return;
        }

        var revoked = revokedUnderWay();
        var renewals = _reads.FindAll(IsRenewalOfLivingLease);
        _reads.RemoveAll(IsRenewalOfLivingLease);
        foreach (var (token, _) in renewals)
        {
            Answer(token, effects);
        }

        bool IsRenewalOfLivingLease((RequestToken Token, LogIndex Index) read) =>
            _leaseCalls.TryGetValue(read.Token, out var call)
            && call.Renew
            && state.IsRenewable(call.Lease)
            && !revoked.Contains(call.Lease);
    }

    private void Refuse(RequestToken token, RequestOutcome outcome, NodeEffects effects)
    {
        if (_leaseCalls.Remove(token))
        {
            effects.Leases.Add(new(token, outcome, null));
        }
        else
        {
            effects.Reads.Add(new(token, outcome));
        }
    }

    private void Answer(RequestToken token, NodeEffects effects)
    {
        if (!_leaseCalls.Remove(token, out var call))
        {
            effects.Reads.Add(new(token, RequestOutcome.Done));
        }
        else if (call.Renew)
        {
            state.KeepAlive(token, call.Lease, effects);
        }
        else
        {
            state.TimeToLive(token, call.Lease, effects);
        }
    }
}
