namespace Concord.Node;

/// <summary>Bytes that users share. A user gets at most as much as it leaves for the others.</summary>
public sealed class UserShares
{
    private readonly SortedDictionary<string, long> _users = new(StringComparer.Ordinal);
    private long _bytes;

    /// <param name="bytesMax">The limit for all users together.</param>
    public bool TryTake(string user, long bytes, long bytesMax)
    {
        var own = _users.GetValueOrDefault(user) + bytes;
        if (own > bytesMax - _bytes - bytes)
        {
            return false;
        }

        _users[user] = own;
        _bytes += bytes;
        return true;
    }

    public void GiveBack(string user, long bytes)
    {
        _bytes -= bytes;
        if ((_users[user] -= bytes) == 0)
        {
            _users.Remove(user);
        }
    }
}
