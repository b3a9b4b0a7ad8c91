namespace Concord.Client.Balancing;

/// <summary>The data about a call that the choice of its instance depends on.</summary>
public readonly record struct SelectionContext
{
    /// <summary>
    /// Calls with the same key go to the same instance, if the policy uses hashing. See <see cref="StableHash"/>. Null:
    /// any instance.
    /// </summary>
    public ulong? Key { get; init; }

    /// <summary>The name of the split to use. Null or unknown: a split is drawn by the shares.</summary>
    public string? Split { get; init; }

    /// <summary>Instances that have already got this call. They are chosen again only if there are no others.</summary>
    public IReadOnlyList<PoolEndpoint>? Avoid { get; init; }

    /// <summary>The time since the pool was created. The pool sets it.</summary>
    public TimeSpan Now { get; init; }

    /// <summary>A host is avoided as a whole if two of its instances are in <see cref="Avoid"/>.</summary>
    internal bool AvoidsHosts { get; init; }

    /// <summary>The context for a key that is text, such as a user name.</summary>
    public static SelectionContext ForKey(string key) => new() { Key = StableHash.Of(key) };

    public bool Avoids(PoolEndpoint endpoint)
    {
        var ofSameHost = 0;

        // The loop uses an index because the enumerator of an interface would be allocated.
        for (var i = 0; Avoid is not null && i < Avoid.Count; i++)
        {
            if (
                ReferenceEquals(Avoid[i], endpoint)
                || (AvoidsHosts && Avoid[i].SharesHostWith(endpoint) && ++ofSameHost == 2)
            )
            {
                return true;
            }
        }

        return false;
    }
}
