namespace Concord.Client.Balancing.Policies;

/// <summary>Chooses the caller's zone with a given probability, and otherwise another zone.</summary>
internal sealed class ZoneSelector : IEndpointSelector
{
    private readonly Zone? _local;
    private readonly Zone[] _remote;
    private readonly AliasTable? _table;
    private readonly ulong _staysBelow;
    private readonly BalancingRandom _random;

    /// <param name="local">The caller's zone. Null if it has no instances.</param>
    /// <param name="stays">The part of the calls that stays in the zone, 0 to 1.</param>
    public ZoneSelector(Zone? local, double stays, IReadOnlyList<Zone> remote, BalancingRandom random)
    {
        _local = local;
        _remote = [.. remote];
        double[] shares = [.. remote.Select(zone => zone.Share)];
        _table = shares.Length > 0 ? new AliasTable(shares) : null;
        _staysBelow = _table is null || stays >= 1 ? ulong.MaxValue : (ulong)(stays * ulong.MaxValue);
        _random = random;
    }

    public IEndpointSelector? Find(string zone) =>
        _local?.Name == zone ? _local.Selector : Array.Find(_remote, one => one.Name == zone)?.Selector;

    public PoolEndpoint Select(in SelectionContext context)
    {
        // If the call has a key, the key decides whether it stays. Otherwise the calls with one key would go to two
        // instances.
        var coin = context.Key is { } key ? StableHash.Mix(key ^ StableHash.Golden) : _random.Next();
        if (_local is not null && coin <= _staysBelow)
        {
            var chosen = _local.Selector.Select(context);
            if (_table is null || !context.Avoids(chosen))
            {
                return chosen;
            }
        }

        var drawn = _table!.Draw(StableHash.Mix(coin));
        var remote = _remote[drawn].Selector.Select(context);

        // A key selects the same zone for each attempt, also when the call has tried all instances there.
        for (var step = 1; step < _remote.Length && context.Avoids(remote); step++)
        {
            remote = _remote[(drawn + step) % _remote.Length].Selector.Select(context);
        }

        return _local is not null && context.Avoids(remote) ? _local.Selector.Select(context) : remote;
    }

    /// <param name="Share">The capacity of the zone in relation to the others.</param>
    public sealed record Zone(string Name, IEndpointSelector Selector, double Share);
}
