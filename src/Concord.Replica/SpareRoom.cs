namespace Concord.Replica;

/// <summary>
/// Room for commands while the others in progress have reached <see cref="ReplicaOptions.PendingBytesMax"/>. A short
/// command can count for megabytes, so one user could otherwise make the writes of all others fail. A user gets at most
/// as much of this room as it leaves for the others. Thread-safe.
/// </summary>
internal sealed class SpareRoom
{
    /// <summary>The room is this part of the limit. Raft takes at least one and a half times the limit.</summary>
    private const int Share = 2;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _users = new(StringComparer.Ordinal);
    private long _bytes;

    public bool TryTake(ReplicaRequest request, long pendingBytesMax)
    {
        lock (_lock)
        {
            var own = _users.GetValueOrDefault(request.User) + request.Bytes;
            if (own > (pendingBytesMax / Share) - _bytes - request.Bytes)
            {
                return false;
            }

            _users[request.User] = own;
            _bytes += request.Bytes;
            request.UsesSpareRoom = true;
            return true;
        }
    }

    public void GiveBack(ReplicaRequest request)
    {
        lock (_lock)
        {
            _bytes -= request.Bytes;
            if ((_users[request.User] -= request.Bytes) == 0)
            {
                _users.Remove(request.User);
            }
        }
    }
}
