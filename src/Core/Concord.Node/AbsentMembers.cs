using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Tracks how long the leader has had no message from each other member of a cluster in which a store has the only
/// vote.
/// </summary>
/// <remarks>
/// Servers need no disk there, so they come and go. A restarted container is a new member, often with another address,
/// and nobody removes the old one. So a member that is silent for long is removed automatically, or earlier if a new
/// member needs its place or has its address. Nothing is lost, because the store has all data. A server that returns
/// joins again with the data that it has. Voters never leave by themselves, because a majority must not become smaller
/// without an operator's decision.
/// </remarks>
internal sealed class AbsentMembers(NodeOptions options, RaftCore raft)
{
    private readonly Dictionary<MemberId, long> _heard = [];
    private bool _isUsed;
    private long _ticks;
    private long _since;

    public void Heard(MemberId member)
    {
        if (_isUsed)
        {
            _heard[member] = _ticks;
        }
    }

    public void Tick()
    {
        _ticks++;
        var isUsed = raft.Role == RaftRole.Leader && raft.Membership.IsDecidedByStores;
        if (isUsed && !_isUsed)
        {
            // A new leader measures the silence of the others from its own start.
            _since = _ticks;
            _heard.Clear();
        }

        _isUsed = isUsed;
    }

    /// <summary>Returns the members that have been silent for so long that they are removed now.</summary>
    public MemberId[] TakeLongAbsent()
    {
        if (!_isUsed || _ticks % options.ElectionTicks != 0)
        {
            return [];
        }

        foreach (var left in _heard.Keys.Except(raft.Membership.Learners).ToArray())
        {
            _heard.Remove(left);
        }

        return [.. SilentFor(options.AbsenceTicks)];
    }

    /// <summary>
    /// Returns the absent members that must be removed for a change. These are the members whose address now belongs to
    /// another member, and as many others as needed to keep the member list within its limit.
    /// </summary>
    /// <param name="directory">The names and addresses after the change.</param>
    public MemberId[] MakeRoomFor(
        MemberDirectory directory,
        IReadOnlyList<MemberChange> changes,
        IReadOnlyCollection<MemberId> changed
    )
    {
        if (!_isUsed)
        {
            return [];
        }

        var addresses = changed.SelectMany(member => directory[member].PeerUrls).ToHashSet();
        var absent = SilentFor(options.ElectionTicks)
            .Where(member => !changed.Contains(member) && changes.All(change => change.Member != member))
            .ToList();
        var leaving = absent.Where(member => directory[member].PeerUrls.Any(addresses.Contains)).ToList();
        var members = raft
            .Membership.Voters.Union(raft.Membership.Learners)
            .Except(changes.Select(static change => change.Member))
            .Count();
        var added = changes.Count(static change => change.Kind != MemberChangeKind.Remove);
        foreach (var member in absent.Except(leaving).ToArray())
        {
            if (
                members + added - leaving.Count <= raft.MembersMax
                && directory.Without(leaving).Encode().Length <= MembershipCodec.MaxContextBytes
            )
            {
                break;
            }

            leaving.Add(member);
        }

        return [.. leaving];
    }

    /// <summary>The member that has been absent longest comes first.</summary>
    private IEnumerable<MemberId> SilentFor(int ticks) =>
        raft
            .Membership.Learners.Where(member => member != raft.Id && Silence(member) >= ticks)
            .OrderByDescending(Silence);

    private long Silence(MemberId member) => _ticks - _heard.GetValueOrDefault(member, _since);
}
