using Concord.Configuration.Resolution;
using Concord.Documents.Formats;

namespace Concord.Api.Compatible;

/// <summary>The keys of a view as Java writes them: <c>a.b[0]</c> for <c>a:b:0</c> in a list.</summary>
internal static class JavaKeys
{
    /// <summary>In byte order. If two keys get the same name, that of the higher layer wins.</summary>
    /// <param name="needsBrackets">Selects the nested names that are written like an index.</param>
    /// <param name="tree">A part of the view's tree. Null is all of it.</param>
    public static IEnumerable<(string Name, ResolvedSetting Setting)> Of(
        ResolvedView view,
        char separator = '.',
        Func<ConfigNode, bool>? needsBrackets = null,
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
                var isIndex = node.IsList || needsBrackets?.Invoke(child) == true;
                Add(child, $"{key}:{child.Name}", isIndex ? $"{name}[{child.Name}]" : name + separator + child.Name);
            }
        }
    }
}
