namespace Concord.Node;

/// <summary>Bytes or calls that users share. A user gets at most as much as it leaves for the others.</summary>
public sealed class UserShares
{
    private readonly SortedDictionary<string, long> _users = new(StringComparer.Ordinal);
    private long _total;

    /// <param name="limit">The limit for all users together.</param>
    public bool TryTake(string user, long amount, long limit)
    {
        var own = _users.GetValueOrDefault(user) + amount;
        if (own > limit - _total - amount)
        {
            return false;
        }

        _users[user] = own;
        _total += amount;
        return true;
    }

    public void GiveBack(string user, long amount)
    {
        _total -= amount;
        if ((_users[user] -= amount) == 0)
        {
            _users.Remove(user);
        }
    }
}
