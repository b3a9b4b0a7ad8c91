using Concord.Configuration.Resolution;
using Concord.Documents.Formats;

namespace Concord.Api.Compatible;

/// <summary>The keys of a view as Java writes them: <c>a.b[0]</c> for <c>a:b:0</c> in a list.</summary>
internal static class JavaKeys
{
    /// <summary>In the order of the documents. If two keys get the same name, that of the higher layer wins.</summary>
    /// <param name="tree">The view's tree, or a part of it.</param>
    /// <param name="style">Only .NET's providers need other names: <c>a/b/0</c>, or <c>a.b\.c[0]</c> with dots.</param>
    public static IEnumerable<(string Name, ResolvedSetting Setting)> Of(
        IEnumerable<ResolvedSetting> all,
        ConfigNode tree,
        char separator = '.',
        KeyStyle style = KeyStyle.Java
    )
    {
        var settings = all.ToDictionary(static one => one.Key, KeyText.Identity);
        var named = new OrderedDictionary<string, ResolvedSetting>();
        foreach (var root in tree.Children)
        {
            Add(root, root.Name, style == KeyStyle.DotNet ? Escaped(root) : root.Name);
        }

        return named.Select(static one => (one.Key, one.Value));

        void Add(ConfigNode node, string key, string name)
        {
            if (
                node.Value is not null
                && settings.TryGetValue(key, out var setting)
                && (!named.TryGetValue(name, out var other) || other.Raw.Layer <= setting.Raw.Layer)
            )
            {
                named[name] = setting;
            }

            foreach (var child in node.Children)
            {
                var isJava = style != KeyStyle.DotNet || (node.IsList && separator == '.');
                Add(
                    child,
                    $"{key}:{child.Name}",
                    name + (isJava ? Suffix(node, child, separator) : separator + Escaped(child))
                );
            }
        }

        string Escaped(ConfigNode node) =>
            separator == '.'
                ? node.Name.Replace(@"\", @"\\", StringComparison.Ordinal).Replace(".", @"\.", StringComparison.Ordinal)
                : node.Name;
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
