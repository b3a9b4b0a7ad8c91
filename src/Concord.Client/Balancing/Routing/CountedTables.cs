using Concord.Client.Balancing.Following;
using Concord.Client.Balancing.Policies;

namespace Concord.Client.Balancing.Routing;

/// <summary>
/// Builds the selectors of one pool, and counts their tables. Each step of each share has its own table, and a few
/// instances with large weights make it megabytes long. Not thread-safe.
/// </summary>
/// <param name="room">For the tables of all pools. Null: no limit.</param>
internal sealed class CountedTables(IBalancingPolicy policy, InstanceRoom? room)
{
    private long _heldBytes;
    private long _builtBytes;
    private bool _isReleased;

    /// <summary>A selector has had no room for its table, now or earlier.</summary>
    public bool HasLackedRoom { get; private set; }

    public IEndpointSelector Build(IReadOnlyList<WeightedEndpoint> endpoints, IEndpointSelector? before)
    {
        if (room is not null && policy is ITablePolicy hashing)
        {
            var bytes = _builtBytes + hashing.TableBytes(endpoints);
            if (_isReleased || !room.TrySet(this, Math.Max(_heldBytes, bytes)))
            {
                HasLackedRoom |= !_isReleased;
                return hashing.BuildWithoutTable(endpoints);
            }

            _builtBytes = bytes;
        }

        return policy.Build(endpoints, before);
    }

    /// <summary>The selectors since the last call replace all earlier ones.</summary>
    public void Replace()
    {
        (_heldBytes, _builtBytes) = (_builtBytes, 0);
        room?.TrySet(this, _heldBytes);
    }

    public void Release()
    {
        (_isReleased, _builtBytes) = (true, 0);
        Replace();
    }
}
