namespace Concord.Shared.Routing;

/// <summary>
/// Finds the first share that matches an instance. The work for an instance does not grow with the length of the rules,
/// because the owner of a service chooses both and a gateway serves others too. Not thread-safe.
/// </summary>
internal sealed class ShareFinder
{
    private readonly IReadOnlyList<RouteShare> _shares;

    /// <summary>The shares that ask for a label, or for a tag if the value is null.</summary>
    private readonly Dictionary<(string Name, string? Value), List<int>> _asking = [];

    /// <summary>The number of tags and labels that each share asks for.</summary>
    private readonly int[] _asked;
    private readonly int[] _met;

    /// <param name="most">No instance has more tags and labels together.</param>
    public ShareFinder(IReadOnlyList<RouteShare> shares, int most)
    {
        (_shares, _asked, _met) = (shares, new int[shares.Count], new int[shares.Count]);
        for (var i = 0; i < shares.Count; i++)
        {
            var tags = shares[i].Tags.Distinct().Select(static tag => (tag, (string?)null));
            var labels = shares[i].Labels.Select(static label => (label.Key, (string?)label.Value));

            // One more is enough to match no instance.
            foreach (var condition in tags.Concat(labels).Take(most + 1))
            {
                _asking.TryAdd(condition, []);
                _asking[condition].Add(i);
                _asked[i]++;
            }
        }
    }

    /// <summary>The number of the share, or -1.</summary>
    public int Find(RouteCandidate instance)
    {
        Array.Clear(_met);
        if (_asking.Count > 0)
        {
            foreach (var tag in instance.Tags.Distinct())
            {
                Meet(tag, null);
            }

            foreach (var (key, value) in instance.Metadata)
            {
                Meet(key, value);
            }
        }

        for (var i = 0; i < _met.Length; i++)
        {
            if (_met[i] == _asked[i] && HasVersion(instance, _shares[i].Version))
            {
                return i;
            }
        }

        return -1;
    }

    private static bool HasVersion(RouteCandidate instance, string version) =>
        version.Length == 0
        || instance.Version == version
        || (
            version[^1] == '*' && instance.Version.AsSpan().StartsWith(version.AsSpan()[..^1], StringComparison.Ordinal)
        );

    private void Meet(string name, string? value)
    {
        if (_asking.TryGetValue((name, value), out var shares))
        {
            foreach (var share in shares)
            {
                _met[share]++;
            }
        }
    }
}
