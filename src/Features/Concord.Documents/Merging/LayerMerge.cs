using System.Globalization;
using Concord.Documents.Formats;

namespace Concord.Documents.Merging;

/// <summary>
/// Merges one document into the lower layers. Objects merge by name, at any depth. Values and lists replace everything
/// below them. A list that mixes two layers would be a list that nobody wrote, and an upper layer could not make it
/// shorter. If the kinds differ (a value over an object, an object over a value or a list), the upper one replaces the
/// lower one too. An empty object changes nothing, and nor does a blank YAML key over a group. An empty list empties
/// the list below. An object whose names are all indexes changes these elements of a list. The lowest layer decides how
/// a key is spelt.
/// </summary>
public static class LayerMerge
{
    /// <param name="target">The merged tree so far, owned by the merge.</param>
    /// <param name="upper">A document's tree; shared, never changed.</param>
    /// <param name="layer">The number that the values of <paramref name="upper"/> get.</param>
    public static void Apply(ConfigNode target, ConfigNode upper, int layer) =>
        Merge(target, KeySpelling.Follow(upper, target), layer, upper.HasOldRules);

    public static bool SaysNothing(ConfigNode node) =>
        !node.IsList && node.Value is null && node.Children.All(SaysNothing);

    private static void Merge(ConfigNode target, ConfigNode upper, int layer, bool hasOldRules)
    {
        foreach (var child in upper.Children)
        {
            if (!target.TryGet(child.Name, out var below))
            {
                target.Replace(Copy(child, layer));
            }
            else if (SaysNothing(child) && (child.IsEmpty || !IsObject(below)))
            {
                continue;
            }
            else if (child is { Value.IsBlank: true, Children.Count: 0 } && below.Children.Count > 0)
            {
                continue;
            }
            else if (Merges(below, child) || (!hasOldRules && SetsElements(below, child)))
            {
                below.Name = child.Name;
                below.Value = child.Value is { } value ? value with { Layer = layer } : below.Value;
                Merge(below, child, layer, hasOldRules);
                below.IsList = below.IsList && HasAllIndexes(below);
            }
            else
            {
                var copy = Copy(child, layer);
                copy.IsJoined = below.IsJoined;
                target.Replace(copy);
            }
        }
    }

    private static bool SetsElements(ConfigNode below, ConfigNode above) =>
        below is { IsList: true, Children.Count: > 0 }
        && above is { IsList: false, Value: null }
        && above.Children.All(static one => one.Name.Length > 0 && one.Name.All(char.IsAsciiDigit));

    /// <summary>False if the names are not 0, 1, …, without a gap.</summary>
    public static bool HasAllIndexes(ConfigNode group) =>
        Enumerable
            .Range(0, group.Children.Count)
            .All(index => group.TryGet(index.ToString(CultureInfo.InvariantCulture), out _));

    private static bool IsObject(ConfigNode merged) =>
        !merged.IsList && merged.Value is null or { Kind: ScalarKind.EmptyObject };

    /// <summary>
    /// Two nodes merge if both have children or both have a value. In flat formats a node can have both; then only what
    /// the upper one has is replaced.
    /// </summary>
    private static bool Merges(ConfigNode below, ConfigNode above) =>
        !below.IsList
        && !above.IsList
        && (
            (below.Value is not null && above.Value is not null)
            || (below.Children.Count > 0 && above.Children.Count > 0)
        );

    private static ConfigNode Copy(ConfigNode node, int layer)
    {
        var copy = new ConfigNode(node.Name) { IsList = node.IsList, IsJoined = node.IsJoined };
        if (node.Value is { } value)
        {
            copy.Value = value with { Layer = layer };
        }
        else if (node.IsEmpty)
        {
            copy.Value = node.Emptiness(layer);
        }

        foreach (var child in node.Children)
        {
            copy.Replace(Copy(child, layer));
        }

        return copy;
    }
}
