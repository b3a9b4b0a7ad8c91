using Concord.Raft;
using Concord.Replica.Peers;

namespace Concord.Replica;

/// <summary>
/// Why a member cannot take writes that make the data grow. Members send these numbers to each other, so they never
/// change.
/// </summary>
[Flags]
internal enum MemberCondition : byte
{
    None = 0,

    /// <summary>Its disk has no room.</summary>
    DiskFull = 1,

    /// <summary>Its key space has reached the quota.</summary>
    OverQuota = 2,
}

/// <summary>
/// Members tell each other when they have no room, so that each of them can report all. This is not part of the
/// replicated state, because a member with a full disk could not store it. Only the replica's turns use this class,
/// except for <see cref="Others"/>.
/// </summary>
internal sealed class MemberConditions(IPeerNetwork network, TimeProvider time, MemberId self)
{
    private const int MessageBytes = 16;

    /// <summary>
    /// How often a condition is repeated, for members that were disconnected. A change is sent at once.
    /// </summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<MemberId, (MemberCondition Condition, long Heard)> _heard = [];
    private volatile Dictionary<MemberId, MemberCondition> _others = [];
    private MemberCondition _lastSent;
    private long _lastSentAt;

    /// <summary>The members that have reported a condition lately. May be read on any thread.</summary>
    public IReadOnlyDictionary<MemberId, MemberCondition> Others => _others;

    /// <summary>True if one of the other members has a full disk. Only the replica's turns may read it.</summary>
    public bool IsSomebodyFull { get; private set; }

    public void Receive(PeerMessage.Condition told)
    {
        _heard[told.From] = (told.What, time.GetTimestamp());
        Publish();
    }

    public void Tick(MemberCondition own, Membership membership)
    {
        if (own == _lastSent && time.GetElapsedTime(_lastSentAt) < Interval)
        {
            return;
        }

        // A member that has room again says so once, and sends nothing after that.
        if (own != MemberCondition.None || _lastSent != MemberCondition.None)
        {
            foreach (var member in membership.Voters.Union(membership.Learners).Where(member => member != self))
            {
                network.Send(member, new PeerMessage.Condition(own), MessageBytes);
            }
        }

        (_lastSent, _lastSentAt) = (own, time.GetTimestamp());
        foreach (var (member, (_, heard)) in _heard)
        {
            if (time.GetElapsedTime(heard) > 3 * Interval)
            {
                _heard.Remove(member);
            }
        }

        Publish();
    }

    private void Publish()
    {
        if (_heard.Count > 0 || _others.Count > 0)
        {
            _others = _heard
                .Where(static one => one.Value.Condition != MemberCondition.None)
                .ToDictionary(static one => one.Key, static one => one.Value.Condition);
            IsSomebodyFull = _others.Values.Any(static one => one.HasFlag(MemberCondition.DiskFull));
        }
    }
}
