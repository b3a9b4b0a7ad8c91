using Concord.Node;
using Concord.Raft;

namespace Concord.Replica;

/// <summary>The other members have permanently removed this one.</summary>
public sealed class MemberRemovedException(string message) : Exception(message);

/// <summary>
/// Decides whether this member was removed from the cluster. A removed member does not learn it from the log, because
/// nobody sends it the entry. The others refuse its connections and say why. The member believes them on two
/// conditions: it has heard no leader for an election timeout, and the voters that have not reported the removal are
/// not a majority. A single member may be wrong: an operator may have forced it to continue alone although the others
/// were healthy. The delay also gives time to send the answer to the removal request. Only the replica's turns use this
/// class.
/// </summary>
/// <param name="removed">Called once, when the removal is certain.</param>
/// <param name="believesOne">See <see cref="ReplicaSteps.BelievesOneMember"/>.</param>
internal sealed class RemovalMonitor(
    NodeCore node,
    int electionTicks,
    Action<MemberRemovedException> removed,
    bool believesOne = false
)
{
    private readonly HashSet<MemberId> _removedBy = [];
    private int _ticks;

    public void RemovedBy(MemberId by) => _removedBy.Add(by);

    /// <summary>A member has accepted a connection, so it does not regard this member as removed.</summary>
    public void AcceptedBy(MemberId by) => _removedBy.Remove(by);

    public void Tick()
    {
        if (_removedBy.Count == 0)
        {
            return;
        }

        if (node.HearsLeader)
        {
            _removedBy.Clear();
        }

        if (_removedBy.Count == 0 || !IsCertain())
        {
            _ticks = 0;
        }
        else if (++_ticks == electionTicks)
        {
            removed(
                new MemberRemovedException(
                    $"member {node.Id} has been permanently removed from the cluster, "
                        + $"according to {string.Join(" and ", _removedBy.Order().Select(by => $"member {by}"))}. "
                        + "Its data directory cannot be used any more; "
                        + "to bring the host back, add it as a new member and start it with an empty data directory"
                )
            );
        }
    }

    /// <summary>
    /// True if the voters that have not reported the removal are not a majority. This uses the newest configuration in
    /// this member's log. If several members are removed together, they get the new configuration, but do not learn
    /// that it was committed. If a store has the only vote, the servers count instead.
    /// </summary>
    private bool IsCertain() =>
        believesOne
        || !HasMajority(node.Membership.IsDecidedByStores ? node.Membership.Learners : node.Membership.Voters)
        || (node.Membership.IsJoint && !HasMajority(node.Membership.OutgoingVoters));

    private bool HasMajority(IReadOnlyList<MemberId> voters) =>
        voters.Count(voter => !_removedBy.Contains(voter)) > voters.Count / 2;
}
