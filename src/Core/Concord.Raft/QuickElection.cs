namespace Concord.Raft;

/// <summary>
/// An early election after the leader's host has refused a connection. The leader's process is gone, so waiting for a
/// whole election timeout would only lengthen the outage. The member forgets the leader and starts an election after a
/// short random delay. If the leader is alive after all, the pre-vote fails, because the others still hear it. Members
/// that collide try again with doubled delays, up to the usual timeout.
/// </summary>
internal sealed class QuickElection(MemberState state)
{
    private int _attempts;

    public void Begin()
    {
        _attempts = 1;
        state.ResetElectionTimer(state.Random(state.Options.QuickElectionTicks));
    }

    /// <summary>Replaces the usual timeout by a shorter one while the leader is known to be gone.</summary>
    public void Shorten()
    {
        int spread = state.Options.QuickElectionTicks << Math.Min(_attempts, 16);
        if (_attempts == 0 || spread >= state.Options.ElectionTicks)
        {
            _attempts = 0;
            return;
        }

        _attempts++;
        state.ResetElectionTimer(state.Options.QuickElectionTicks + state.Random(spread));
    }

    public void End() => _attempts = 0;
}
