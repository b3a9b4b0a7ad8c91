using Concord.Documents.Formats;

namespace Concord.Documents.Merging;

/// <summary>
/// One key has one identity: letter case does not count, and <c>server.port</c> is <c>port</c> in <c>server</c>. This
/// finds a key in a tree that spells it in another way.
/// </summary>
public static class KeySpelling
{
    /// <summary>A tree can have thousands of spellings of one key. A real one has one or two.</summary>
    private const int SearchesMax = 16;

    /// <summary>The upper tree, with the lower one's spelling for the keys that both have.</summary>
    /// <returns>The same object if no spelling differs.</returns>
    public static ConfigNode Follow(ConfigNode upper, ConfigNode lower)
    {
        if (upper.HasOldRules || lower.Children.Count == 0)
        {
            return upper;
        }

        var moves = new Dictionary<ConfigNode, Place>();
        var top = new Place(lower, null);
        FindMoves(upper, top, [new(top, "")]);
        if (moves.Count == 0)
        {
            return upper;
        }

        var result = new ConfigNode("");
        CopyChildren(upper, () => result);
        return result;

        void FindMoves(ConfigNode group, Place? same, List<Search> searches)
        {
            foreach (var node in group.Children)
            {
                var next = Advance(searches, node.Name);
                var isExact = same?.Node.TryGet(node.Name, out _) is true;
                var place = isExact
                    ? new(same!.Node.Child(node.Name), same)
                    : Found(next).FirstOrDefault(one => AreAlike(node, one.Node) && !HasOwnValue(upper, one));
                if (place is not null && (!isExact || place.Node.Name != node.Name))
                {
                    moves[node] = place;
                }

                // A list replaces the lower one, with the names in it.
                if (!node.IsList && (place is not null || next.Count > 0))
                {
                    FindMoves(node, place, next);
                }
            }
        }

        // A group is made when it gets its first setting, because all of them may move elsewhere.
        void CopyChildren(ConfigNode group, Func<ConfigNode> parent)
        {
            foreach (var node in group.Children)
            {
                var copy = new Lazy<ConfigNode>(() => Make(node, parent), LazyThreadSafetyMode.None);
                if (node.Value is not null || node.IsList || node.IsEmpty)
                {
                    copy.Value.Value ??= node.Value;
                    copy.Value.IsList |= node.IsList;
                }

                CopyChildren(node, () => copy.Value);
            }
        }

        ConfigNode Make(ConfigNode node, Func<ConfigNode> parent)
        {
            var copy = moves.TryGetValue(node, out var place)
                ? place.Names.Aggregate(result, static (group, name) => group.Child(name))
                : parent().Child(node.Name);
            copy.IsJoined = node.IsJoined;
            return copy;
        }
    }

    /// <summary>A key as the tree spells it. Null if the tree does not have it.</summary>
    public static string? Find(ConfigNode tree, string key) =>
        Found(Advance([new(new(tree, null), "")], key.Replace(KeyText.Separator, '.')))
            .Select(static place => string.Join(KeyText.Separator, place.Names))
            .FirstOrDefault();

    private static List<Search> Advance(List<Search> searches, string name)
    {
        foreach (var part in name.AsSpan().Split('.'))
        {
            var next = new List<Search>();
            foreach (var (place, begun) in searches.Take(SearchesMax))
            {
                var longer = begun + name[part];
                if (place.Node.TryGet(longer, out var child))
                {
                    next.Add(new(new(child, place), ""));
                }

                if (place.Node.HasDottedChild)
                {
                    next.Add(new(place, longer + "."));
                }
            }

            searches = next;
        }

        return searches;
    }

    private static IEnumerable<Place> Found(List<Search> searches) =>
        searches.Where(static one => one.Begun.Length == 0).Select(static one => one.Place);

    /// <summary>The logger <c>a.b</c> must not replace the loggers in the group <c>a:b</c>, or the reverse.</summary>
    private static bool AreAlike(ConfigNode upper, ConfigNode lower) =>
        upper.Value is { } value ? value.IsNull || lower.Value is not null : lower.IsList || lower.Children.Count > 0;

    /// <summary>A document that has both spellings keeps both.</summary>
    private static bool HasOwnValue(ConfigNode tree, Place place) =>
        tree.At(place.Names) is { Value: not null } or { IsList: true };

    /// <summary>A node, and the way to it.</summary>
    private sealed record Place(ConfigNode Node, Place? Parent)
    {
        public IEnumerable<string> Names => Parent?.Names.Append(Node.Name) ?? [];
    }

    /// <param name="Begun">The start of a child's name, up to a dot. Empty if the key so far ends at the place.</param>
    private readonly record struct Search(Place Place, string Begun);
}
