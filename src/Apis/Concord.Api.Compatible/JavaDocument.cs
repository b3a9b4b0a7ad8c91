using System.Text.RegularExpressions;
using Concord.Configuration.Resolution;
using Concord.Documents.Editing;
using Concord.Documents.Formats;

namespace Concord.Api.Compatible;

/// <summary>Writes YAML and properties from which Java reads the names of <see cref="JavaKeys"/>.</summary>
internal static partial class JavaDocument
{
    /// <param name="part">A part of the view's tree. Null is the whole view.</param>
    public static string Render(ResolvedView view, ConfigFormat format, ConfigNode? part, KeyStyle style)
    {
        // Concord's own document is right for most views, and rendering it refuses those that are too large.
        var text = part is null ? ViewRenderer.Render(view, format, keepsOrder: true) : null;
        return Render(part ?? view.Tree, view.Settings, format, style, text);
    }

    /// <param name="native">Concord's own document for the tree, if the caller has it.</param>
    public static string Render(
        ConfigNode tree,
        IEnumerable<ResolvedSetting> settings,
        ConfigFormat format,
        KeyStyle style,
        string? native = null
    )
    {
        var hasJavaKeys =
            format == ConfigFormat.Properties
                ? style != KeyStyle.DotNet
                : format == ConfigFormat.Yaml && style == KeyStyle.Java;
        var text =
            !hasJavaKeys || !tree.Children.Any(HasOtherNames)
                ? native ?? ViewRenderer.Render(tree, settings, format, keepsOrder: true)
            : format == ConfigFormat.Yaml ? Yaml(settings.ToDictionary(static one => one.Key, KeyText.Identity), tree)
            : Properties(
                JavaKeys.Of(settings, tree).Select(static one => KeyValuePair.Create(one.Name, one.Setting.Value))
            );
        return EscapedPlaceholder().Replace(text, "$1$$");
    }

    public static string Properties(IEnumerable<KeyValuePair<string, string>> values, bool asciiOnly = true) =>
        string.Concat(
            values.Select(one =>
                PropertiesEditor.EscapeKey(one.Key, asciiOnly)
                + $"={PropertiesEditor.EscapeValue(one.Value, asciiOnly)}\n"
            )
        );

    private static bool HasOtherNames(ConfigNode node) =>
        CannotNest(node) || node.Children.Any(static one => JavaKeys.NameOf(one).StartsWith('[') || HasOtherNames(one));

    /// <summary>YAML has no node with both a value and children, and a list has no siblings for these.</summary>
    private static bool CannotNest(ConfigNode node) =>
        node is { Value: not null, Children.Count: > 0 } || (node.IsList && node.Children.Any(CannotNest));

    /// <summary>Concord escapes <c>${</c> for its own reader. Simple readers of properties know no escapes.</summary>
    [GeneratedRegex(@"(?<!\\)((?:\\\\)*)\\u0024(?=\{)")]
    private static partial Regex EscapedPlaceholder();

    private static string Yaml(Dictionary<string, ResolvedSetting> all, ConfigNode tree)
    {
        var renamed = new ConfigNode("");
        var settings = new Dictionary<string, ResolvedSetting>(KeyText.Identity);
        foreach (var root in tree.Children)
        {
            Copy(root, root.Name, renamed, null, root.Name, false);
        }

        return ViewRenderer.Render(renamed, settings.Values, ConfigFormat.Yaml, keepsOrder: true);

        void Copy(ConfigNode node, string key, ConfigNode parent, string? parentKey, string name, bool isFlat)
        {
            isFlat |= CannotNest(node);
            var newKey = KeyText.Join(parentKey, name);
            if (
                node.Value is not null
                && all.TryGetValue(key, out var setting)
                && (!settings.TryGetValue(newKey, out var other) || other.Raw.Layer <= setting.Raw.Layer)
            )
            {
                parent.Child(name).Value = node.Value;
                settings[newKey] = setting with { Key = newKey };
            }

            if (!isFlat && !parent.TryGet(name, out _))
            {
                parent.Child(name).IsList = node.IsList;
            }

            foreach (var child in node.Children)
            {
                var childKey = KeyText.Join(key, child.Name);
                if (isFlat)
                {
                    Copy(child, childKey, parent, parentKey, name + JavaKeys.Suffix(node, child), true);
                }
                else
                {
                    Copy(child, childKey, parent.Child(name), newKey, JavaKeys.NameOf(child), false);
                }
            }
        }
    }
}
