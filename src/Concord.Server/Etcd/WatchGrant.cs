using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Server.Etcd;

/// <summary>The user of a watch, and the form of its events.</summary>
internal sealed class WatchGrant(Caller? caller, KeyRange range, bool previousPairs, bool fragments)
{
    /// <summary>
    /// The last permissions with which the watch was allowed. The writer and the checker both use this.
    /// </summary>
    private volatile AuthState? _allowedIn;

    public Caller? Caller => caller;

    public bool PreviousPairs => previousPairs;

    public bool Fragments => fragments;

    /// <summary>
    /// Whether the watch is allowed in a state. This is almost always the state of the previous call.
    /// </summary>
    public StoreError Check(KeySpaceView view)
    {
        if (ReferenceEquals(_allowedIn, view.Auth))
        {
            return StoreError.None;
        }

        var error = view.CheckAccess(caller, new RangeOperation(range));
        if (error == StoreError.None)
        {
            _allowedIn = view.Auth;
        }

        return error;
    }
}
