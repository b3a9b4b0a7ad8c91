namespace Concord.Configuration.Model;

/// <summary>The keys whose secrets an answer has in clear text. It keeps no value. Immutable.</summary>
public sealed class ShownSecrets
{
    private readonly (string Key, string Mask)[] _secrets;

    private ShownSecrets((string Key, string Mask)[] secrets)
    {
        _secrets = secrets;
        Fingerprint = secrets.Aggregate(0, HashCode.Combine);
    }

    public IEnumerable<string> Keys => _secrets.Select(static one => one.Key).Distinct();

    /// <summary>It changes with the keys, and with the masks, which change when a secret is rotated.</summary>
    internal int Fingerprint { get; }

    /// <summary>Null if there are none.</summary>
    public static ShownSecrets? Of(IEnumerable<(string Key, string Mask)> secrets) =>
        secrets.Distinct().ToArray() is [_, ..] some ? new(some) : null;

    public static ShownSecrets? Union(ShownSecrets? one, ShownSecrets? other) =>
        one is null || other is null ? one ?? other : Of(one._secrets.Concat(other._secrets));

    public ShownSecrets? Only(Func<string, bool> isShown) => Of(_secrets.Where(one => isShown(one.Key)));
}
