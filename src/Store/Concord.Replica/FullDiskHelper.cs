using Concord.Node;
using Concord.Raft;

namespace Concord.Replica;

/// <summary>
/// Helps members whose disks are full of data. Deletions are log entries too, and such a member has no room for them.
/// So each member writes a snapshot when the state has shrunk. The leader sends its snapshot to the members with a full
/// disk, even if its log still has the entries they lack. Only the replica's turns use this class.
/// </summary>
/// <param name="conditions">Null if there are no other members. Then <paramref name="send"/> is null too.</param>
internal sealed class FullDiskHelper(
    NodeCore node,
    MemberConditions? conditions,
    Action<RaftMessage.InstallSnapshot>? send
)
{
    /// <summary>
    /// The members that were sent the newest snapshot. It is sent once: if it did not fit, it will not fit later.
    /// </summary>
    private readonly HashSet<MemberId> _offered = [];

    /// <summary>The largest size of the state since the newest snapshot, that snapshot included.</summary>
    private long _greatestBytes = node.SizeBytes;
    private bool _isRefused;

    /// <summary>
    /// A member has a full disk, and a new snapshot would be less than half as large as the state once was.
    /// </summary>
    public bool IsSnapshotWanted =>
        node.SizeBytes < _greatestBytes / 2 && (_isRefused || conditions?.IsSomebodyFull == true);

    /// <summary>A member could not store a snapshot.</summary>
    public void Refused() => _isRefused = true;

    public void SnapshotBegins() => _isRefused = false;

    /// <param name="bytes">The size of the state in the snapshot.</param>
    public void SnapshotMade(long bytes)
    {
        _greatestBytes = bytes;
        _offered.Clear();
    }

    public void Tick()
    {
        _greatestBytes = Math.Max(_greatestBytes, node.SizeBytes);
        if (conditions?.IsSomebodyFull != true)
        {
            return;
        }

        var snapshot = node.NewestSnapshot;
        foreach (var follower in node.Followers)
        {
            // In snapshot mode, Raft sends the snapshot itself.
            var isFull = conditions.Others.GetValueOrDefault(follower.Member).HasFlag(MemberCondition.DiskFull);
            if (
                isFull
                && follower.Mode != ReplicationMode.Snapshot
                && follower.Match < snapshot.Index
                && _offered.Add(follower.Member)
            )
            {
                send!(new(node.Id, follower.Member, node.Term, snapshot));
            }
        }
    }
}
