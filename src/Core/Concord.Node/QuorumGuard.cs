using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Refuses changes of membership after which the group would have no quorum. Raft would allow them: removing a running
/// voter while another one is down is safe for the data, but no write would succeed any more.
/// </summary>
internal static class QuorumGuard
{
    /// <summary>
    /// <see cref="RequestOutcome.Done"/> if the leader hears a majority of the voters that the changes lead to.
    /// </summary>
    /// <param name="unreachable">Members that still count as heard, although a message to them was lost since.</param>
    public static RequestOutcome Check(
        RaftCore leader,
        HashSet<MemberId> unreachable,
        MemberDirectory directory,
        IReadOnlyList<MemberChange> changes
    )
    {
        var after = leader.Membership.Voters.ToHashSet();
        foreach (var change in changes)
        {
            if (change.Kind == MemberChangeKind.AddVoter)
            {
                after.Add(change.Member);
            }
            else
            {
                after.Remove(change.Member);
            }
        }

        if (after.Count == 0 || after.SetEquals(leader.Membership.Voters))
        {
            // The voters stay the same, or none is left, which Raft refuses with its own reason.
            return RequestOutcome.Done;
        }

        var majority = (after.Count / 2) + 1;
        var heard = leader
            .Followers.Where(follower => follower.Active && !unreachable.Contains(follower.Member))
            .Select(follower => follower.Member)
            .Append(leader.Id);
        return heard.Count(after.Contains) >= majority ? RequestOutcome.Done
            : after.Count(voter => directory[voter].HasStarted) < majority ? RequestOutcome.NotEnoughStarted
            : RequestOutcome.Unhealthy;
    }
}
