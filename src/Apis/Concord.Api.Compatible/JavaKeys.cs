using Concord.Configuration.Resolution;
using Concord.Documents.Formats;

namespace Concord.Api.Compatible;

/// <summary>The keys of a view as Java writes them: <c>a.b[0]</c> for <c>a:b:0</c> in a list.</summary>
internal static class JavaKeys
{
    /// <summary>In byte order. If two keys get the same name, that of the higher layer wins.</summary>
    /// <param name="tree">A part of the view's tree. Null is all of it.</param>
    public static IEnumerable<(string Name, ResolvedSetting Setting)> Of(
        ResolvedView view,
        char separator = '.',
        ConfigNode? tree = null
    )
    {
        var settings = view.Settings.ToDictionary(static one => one.Key, KeyText.Identity);
        var named = new SortedDictionary<string, ResolvedSetting>(KeyText.ByteOrder);
        foreach (var root in (tree ?? view.Tree).Children)
        {
            Add(root, root.Name, root.Name);
        }

        return named.Select(static one => (one.Key, one.Value));

        void Add(ConfigNode node, string key, string name)
        {
            if (
                settings.TryGetValue(key, out var setting)
                && (!named.TryGetValue(name, out var other) || other.Raw.Layer <= setting.Raw.Layer)
            )
            {
                named[name] = setting;
            }

            foreach (var child in node.Children)
            {
                Add(child, $"{key}:{child.Name}", name + Suffix(node, child, separator));
            }
        }
    }

    /// <summary>What a child adds to the name of its parent.</summary>
    public static string Suffix(ConfigNode parent, ConfigNode child, char separator = '.')
    {
        var name = parent.IsList ? $"[{child.Name}]" : NameOf(child);
        return name.StartsWith('[') ? name : separator + name;
    }

    /// <summary>The key of a nested node in its map. A document may have written the brackets itself.</summary>
    public static string NameOf(ConfigNode node) =>
        !node.Name.StartsWith('[') && NeedsBrackets(node) ? $"[{node.Name}]" : node.Name;

    /// <summary>Spring's binder drops other characters from a map's key.</summary>
    private static bool NeedsBrackets(ConfigNode node) =>
        node.Name.Any(static c => !char.IsLetterOrDigit(c) && !".-_[]".Contains(c));
}
