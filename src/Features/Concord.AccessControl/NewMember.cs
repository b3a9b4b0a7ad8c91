using Concord.Settings;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>
/// A member that joins may get the log from its beginning. It then passes through old states of the cluster, in which
/// access control was off or users had more rights. So it must not show its own data until it has reached the entry
/// that added it.
/// </summary>
public sealed class NewMember(IStore store, ICluster cluster, ServerOptions options)
{
    private volatile bool _hasJoined;

    /// <summary>True while the state of this member is older than its membership.</summary>
    public bool IsBehind => !_hasJoined && !HasJoined();

    private bool HasJoined()
    {
        // Before its first entry, a server with an engine lists itself as a member although it has not joined.
        var status = store.Status;
        if (status.AppliedIndex == 0 && options.HasEngine)
        {
            return false;
        }

        var isListed = cluster.Members.Any(member => member.Id == status.MemberId);
        if (isListed)
        {
            _hasJoined = true;
        }

        return isListed;
    }
}
