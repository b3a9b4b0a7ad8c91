using System.Globalization;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>Writes a tree for people to edit: in the order of its source, with the comments of its settings.</summary>
internal sealed class YamlWriter(ILookup<string, string> comments)
{
    public static string Write(ConfigNode tree, IEnumerable<Setting> settings)
    {
        var comments = settings
            .Where(static one => !string.IsNullOrEmpty(one.Comment))
            .ToLookup(static one => one.Key, static one => one.Comment!, KeyText.Identity);
        return string.Concat(new YamlWriter(comments).Members(tree, null, "").Select(static line => line + "\n"));
    }

    private static string Scalar(ConfigValue value) =>
        value.Kind switch
        {
            ScalarKind.Null => "null",
            ScalarKind.EmptyObject => "{}",
            ScalarKind.EmptyList => "[]",
            ScalarKind.Text => YamlText.Name(ReferenceText.Unescape(value.Text)),
            _ => value.Text,
        };

    /// <summary>A key can have a value and keys below it. Then <c>a</c> and <c>a:b</c> stand side by side.</summary>
    private IEnumerable<string> Members(ConfigNode node, string? key, string prefix) =>
        node.Children.SelectMany(child =>
        {
            var (name, childKey) = (prefix + child.Name, KeyText.Join(key, child.Name));
            var lines = Entry(YamlText.Name(name) + ":", child, childKey);
            return child.Value is null ? lines : lines.Concat(Members(child, childKey, name + KeyText.Separator));
        });

    private IEnumerable<string> Entry(string start, ConfigNode node, string key)
    {
        if (node.Value is not null || node.IsEmpty)
        {
            return comments[key]
                .SelectMany(static comment => comment.ReplaceLineEndings("\n").Split('\n'))
                .Select(static line => "# " + string.Concat(line.Where(static c => !char.IsControl(c))))
                .Append($"{start} {Scalar(node.Value ?? node.Emptiness())}");
        }

        var inner = node.IsList
            ? node
                .Children.OrderBy(static one => int.Parse(one.Name, CultureInfo.InvariantCulture))
                .SelectMany(one => Entry("-", one, KeyText.Join(key, one.Name)))
            : Members(node, key, "");
        return start == "-"
            ? inner.Select(static (line, i) => (i == 0 ? "- " : "  ") + line)
            : inner.Select(static line => "  " + line).Prepend(start);
    }
}
