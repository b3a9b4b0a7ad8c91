using Concord.Admission;

namespace Concord.AccessControl;

/// <summary>
/// A queue in which addresses take turns, and so do the names of an address. So a client that asks for a lot waits
/// longer, and delays the others by one turn at most. Not thread-safe.
/// </summary>
internal sealed class TurnOrder<T>(int waitingMax)
    where T : class
{
    /// <summary>The number of addresses and names whose last turn is remembered. Unknown ones go first.</summary>
    private const int ServedMax = 16_384;

    private static readonly TimeSpan ServedKept = TimeSpan.FromMinutes(1);

    /// <summary>The waiters, in the order of their arrival. A search costs little compared with a turn.</summary>
    private readonly List<Waiter> _waiting = [];

    /// <summary>The number of waiters of each address. Refusals can be frequent, so they must be cheap.</summary>
    private readonly Dictionary<string, int> _counts = [];

    /// <summary>Strangers choose the names, so only their hashes are kept.</summary>
    private readonly Recent<(string Address, int? NameHash), long> _served = new(
        ServedMax,
        ServedKept,
        TimeProvider.System
    );
    private long _turn;

    private sealed record Waiter(string Address, int NameHash, T Item);

    /// <summary>If too many wait, it removes and returns the newest item of the address that has the most.</summary>
    public T? Add(string address, string name, T item)
    {
        _waiting.Add(new(address, name.GetHashCode(StringComparison.Ordinal), item));
        _counts[address] = _counts.GetValueOrDefault(address) + 1;
        if (_waiting.Count <= waitingMax)
        {
            return null;
        }

        var crowd = _counts.MaxBy(static one => one.Value).Key;
        return RemoveAt(_waiting.FindLastIndex(one => one.Address == crowd)).Item;
    }

    /// <summary>If several are equal, it takes the one that arrived first. Null if none waits.</summary>
    public T? TakeNext() =>
        _waiting.MinBy(one => (Served(one.Address, null), Served(one.Address, one.NameHash))) is { } next
        && TryTake(next.Item)
            ? next.Item
            : null;

    /// <summary>Gives an item its turn now. False if it does not wait.</summary>
    public bool TryTake(T item)
    {
        var index = _waiting.FindIndex(one => ReferenceEquals(one.Item, item));
        if (index < 0)
        {
            return false;
        }

        var waiter = RemoveAt(index);
        _turn++;
        _served.Set((waiter.Address, null), _turn);
        _served.Set((waiter.Address, waiter.NameHash), _turn);
        return true;
    }

    public void Clear()
    {
        _waiting.Clear();
        _counts.Clear();
    }

    private Waiter RemoveAt(int index)
    {
        var waiter = _waiting[index];
        _waiting.RemoveAt(index);
        if (--_counts[waiter.Address] == 0)
        {
            _counts.Remove(waiter.Address);
        }

        return waiter;
    }

    /// <summary>Old turns do not count. Otherwise a stream of new names or addresses would always go first.</summary>
    private long Served(string address, int? nameHash) =>
        _served.TryGet((address, nameHash), out var turn) && _turn - turn < waitingMax / 2 ? turn : 0;
}
