using System.Text;
using Concord.Configuration.Resolution;
using Concord.Documents.Editing;
using Concord.Documents.Formats;

namespace Concord.Api.Compatible;

/// <summary>Writes YAML and properties from which Java reads the names of <see cref="JavaKeys"/>.</summary>
internal static class JavaDocument
{
    /// <param name="part">A part of the view's tree. Null is the whole view.</param>
    /// <param name="hasNativeKeys">The client is written in .NET, and reads Concord's own names.</param>
    public static string Render(ResolvedView view, ConfigFormat format, ConfigNode? part, bool hasNativeKeys = false)
    {
        // Concord's own document is right for most views, and rendering it refuses those that are too large.
        var text = part is null ? ViewRenderer.Render(view, format) : ViewRenderer.Render(part, view.Settings, format);
        var tree = part ?? view.Tree;
        return hasNativeKeys || format == ConfigFormat.Json || !tree.Children.Any(HasOtherNames) ? text
            : format == ConfigFormat.Yaml ? Yaml(view, tree)
            : Properties(view, tree);
    }

    private static bool HasOtherNames(ConfigNode node) =>
        CannotNest(node) || node.Children.Any(static one => JavaKeys.NameOf(one).StartsWith('[') || HasOtherNames(one));

    /// <summary>YAML has no node with both a value and children, and a list has no siblings for these.</summary>
    private static bool CannotNest(ConfigNode node) =>
        node is { Value: not null, Children.Count: > 0 } || (node.IsList && node.Children.Any(CannotNest));

    private static string Properties(ResolvedView view, ConfigNode tree)
    {
        var text = new StringBuilder();
        foreach (var (name, setting) in JavaKeys.Of(view, tree: tree))
        {
            foreach (var character in name)
            {
                if (character is '.' or '[' or ']')
                {
                    text.Append(character);
                }
                else
                {
                    PropertiesEditor.EscapePart(char.ToString(character), text);
                }
            }

            text.Append('=').Append(PropertiesEditor.EscapeValue(setting.Value)).Append('\n');
        }

        return text.ToString();
    }

    private static string Yaml(ResolvedView view, ConfigNode tree)
    {
        var renamed = new ConfigNode("");
        var settings = new Dictionary<string, ResolvedSetting>(KeyText.Identity);
        foreach (var root in tree.Children)
        {
            Copy(root, root.Name, renamed, null, root.Name, false);
        }

        return ViewRenderer.Render(renamed, settings.Values, ConfigFormat.Yaml);

        void Copy(ConfigNode node, string key, ConfigNode parent, string? parentKey, string name, bool isFlat)
        {
            isFlat |= CannotNest(node);
            var newKey = KeyText.Join(parentKey, name);
            if (
                node.Value is not null
                && view.Settings.Find(key) is { } setting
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
