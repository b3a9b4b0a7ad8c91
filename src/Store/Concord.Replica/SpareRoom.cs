using Concord.Node;

namespace Concord.Replica;

/// <summary>
/// Room for commands while the others in progress have reached <see cref="ReplicaOptions.PendingBytesMax"/>. A short
/// command can count for megabytes, so one user could otherwise make the writes of all others fail. A user gets at most
/// as much of this room as it leaves for the others. The same holds for <see cref="ReplicaOptions.PendingMax"/>.
/// Thread-safe.
/// </summary>
internal sealed class SpareRoom
{
    /// <summary>The room is this part of the limit. Raft takes at least one and a half times the limit.</summary>
    private const int Share = 2;

    /// <summary>The room for further calls is this part of their limit.</summary>
    private const int CallShare = 4;

    private readonly Lock _lock = new();
    private readonly UserShares _shares = new();
    private readonly UserShares _calls = new();

    public bool TryTake(ReplicaRequest request, long pendingBytesMax)
    {
        lock (_lock)
        {
            request.UsesSpareRoom = _shares.TryTake(request.User, request.Bytes, pendingBytesMax / Share);
            return request.UsesSpareRoom;
        }
    }

    public void GiveBack(ReplicaRequest request)
    {
        lock (_lock)
        {
            _shares.GiveBack(request.User, request.Bytes);
        }
    }

    public bool TryTakeCall(ReplicaRequest request, int pendingMax)
    {
        lock (_lock)
        {
            request.IsSpareCall = _calls.TryTake(SharerOf(request), 1, pendingMax / CallShare);
            return request.IsSpareCall;
        }
    }

    public void GiveBackCall(ReplicaRequest request)
    {
        lock (_lock)
        {
            _calls.GiveBack(SharerOf(request), 1);
        }
    }

    /// <summary>Only commands have a user. So reads have one share together, and renewals have another one.</summary>
    private static string SharerOf(ReplicaRequest request) => $"{request.Kind} {request.User}";
}
