using System.Security;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Concord.Documents.Editing;

/// <summary>
/// Replaces existing values by short texts. Unlike <see cref="DocumentEditor"/>, it handles any number of keys, XML,
/// plain text, and YAML's block texts and anchors. The aliases of a value change with it.
/// </summary>
public static partial class ValueReplacer
{
    /// <param name="texts">The new texts by key, in the spelling of <see cref="FlatSettings"/>.</param>
    /// <exception cref="ConfigException">The result would not have the expected values.</exception>
    public static ConfigDocument Replace(
        ConfigDocument document,
        string name,
        IReadOnlyDictionary<string, string> texts,
        Action? checkpoint = null
    )
    {
        var before = FlatSettings.Of(document.Parse(name));
        var targets = before
            .Where(one => texts.ContainsKey(one.Key))
            .DistinctBy(static one => one.Value)
            .ToDictionary(static one => one.Value, one => texts[one.Key]);
        var text = document.Format switch
        {
            ConfigFormat.Text => texts[name],
            ConfigFormat.Yaml => TextChange.Apply(document.Text, InYaml(document.Text, targets)),
            ConfigFormat.Xml => TextChange.Apply(document.Text, InXml(document.Text, targets)),
            _ => texts
                .Chunk(ConfigLimits.KeysPerEdit)
                .Aggregate(document, (edited, set) => DocumentEditor.EditUnchecked(edited, name, set, [], checkpoint))
                .Text,
        };
        var replaced = document with { Content = text };
        var difference = before.Select(one => (one.Key, Expected(one))).ToHashSet();
        difference.SymmetricExceptWith(
            FlatSettings.Of(replaced.Parse(name)).Select(static one => (one.Key, one.Value.Text))
        );
        return difference.Count == 0
            ? replaced
            : throw DocumentEditor.CannotEdit(
                $"The value of '{ConfigNames.Shorten(difference.First().Key)}' cannot be replaced in this document.",
                DocumentTree.DocumentField
            );

        string Expected(FlatSetting old) =>
            document.Format == ConfigFormat.Yaml
                ? targets.GetValueOrDefault(old.Value, old.Value.Text)
                : texts.GetValueOrDefault(old.Key, old.Value.Text);
    }

    private static IEnumerable<TextChange> InYaml(string text, Dictionary<ConfigValue, string> targets)
    {
        var byPosition = targets.ToLookup(static one => (one.Key.Line, one.Key.Column), static one => one.Value);
        for (var parser = new Parser(YamlInput.Of(text)); parser.MoveNext(); )
        {
            if (
                parser.Current is Scalar scalar
                && byPosition[((int)scalar.Start.Line, (int)scalar.Start.Column)].FirstOrDefault() is { } value
            )
            {
                // A block text includes the line breaks after it.
                var start = (int)scalar.Start.Index;
                var end = start + text.AsSpan()[start..(int)scalar.End.Index].TrimEnd(" \t\r\n").Length;
                yield return new(
                    start,
                    end,
                    (scalar.Anchor.IsEmpty ? "" : $"&{scalar.Anchor} ") + YamlText.Quote(value)
                );
            }
        }
    }

    /// <summary>The position of a value is that of the name of its attribute or element.</summary>
    private static IEnumerable<TextChange> InXml(string text, Dictionary<ConfigValue, string> targets)
    {
        int[] lines = [0, .. LineBreak().Matches(text).Select(static one => one.Index + one.Length)];
        foreach (var (old, value) in targets)
        {
            if (XmlValue().Match(text, lines[old.Line - 1] + old.Column - 1).Groups["value"] is { Success: true } found)
            {
                yield return new(found.Index, found.Index + found.Length, SecurityElement.Escape(value));
            }
        }
    }

    [GeneratedRegex(@"\r\n?|\n")]
    private static partial Regex LineBreak();

    [GeneratedRegex(
        """
            \G(?: (?<=<) (?>(?:[^>"']+|"[^"]*"|'[^']*')*) > (?<value>(?>(?:[^<]+|<!\[CDATA\[.*?\]\]>|<!--.*?-->)*))
                | [^=]+ = \s* (?:"(?<value>[^"]*)"|'(?<value>[^']*)') )
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline
    )]
    private static partial Regex XmlValue();
}
