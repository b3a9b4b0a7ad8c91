using System.Globalization;
using System.Text.RegularExpressions;
using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <param name="IsBracketed">The source wrote the name in brackets, so its dots do not separate.</param>
public readonly record struct KeyPart(string Name, bool IsIndex = false, bool IsBracketed = false)
{
    /// <summary>A colon stands before it.</summary>
    internal bool IsJoined { get; init; }
}

/// <summary>
/// Spring's reading of YAML and .properties, for documents that begin with <see cref="Mark"/>. So one text serves the
/// clients of another system and Concord's own. The mark is a comment, and goes wherever the text goes.
/// </summary>
public static partial class SpringKeys
{
    public const string Mark = "# concord: spring-keys";

    /// <summary>
    /// Follows a line of YAML whose name has brackets only because an editor had to keep its dots. In .properties,
    /// which has no such comments, these brackets are escaped instead.
    /// </summary>
    internal const string AddedBrackets = " # concord: brackets for Java";

    public static bool IsMarked(string text) =>
        text.StartsWith(Mark, StringComparison.Ordinal)
        && text.AsSpan(Mark.Length) is [] or ['\n', ..] or ['\r', '\n', ..];

    public static bool IsMarked(ConfigDocument? document) =>
        document is { Format: ConfigFormat.Yaml or ConfigFormat.Properties } && IsMarked(document.Text);

    /// <param name="isForJava">Other clients look for an added name as it was given, without brackets.</param>
    public static string WithoutMark(ConfigDocument document, bool isForJava = true)
    {
        if (!IsMarked(document))
        {
            return document.Text;
        }

        var text = document.Text.Split('\n', 2).ElementAtOrDefault(1) ?? "";
        return document.Format == ConfigFormat.Yaml
            ? AddedYamlName().Replace(text, isForJava ? "$1[$2]$3" : "$1$2$3")
            : AddedPropertyName().Replace(text, isForJava ? "$1[$2]" : "$1.$2");
    }

    /// <summary>Formats without this dialect stay as they are.</summary>
    public static ConfigDocument WithMark(ConfigDocument document) =>
        document.Format is ConfigFormat.Yaml or ConfigFormat.Properties && !IsMarked(document.Text)
            ? document with
            {
                Content = $"{Mark}\n{document.Text}",
            }
            : document;

    /// <summary>Adds the mark only if it changes how the document is read.</summary>
    public static ConfigDocument WithMarkIfNeeded(ConfigDocument document)
    {
        var marked = WithMark(document);
        return marked != document && TryParse(marked) is { } tree && TryParse(document)?.HasSettingsOf(tree) is not true
            ? marked
            : document;
    }

    /// <summary>Null if the document is malformed or beyond a limit.</summary>
    public static ConfigNode? TryParse(ConfigDocument document, string name = ConfigNames.DefaultName)
    {
        try
        {
            return document.Parse(name, isNew: true);
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    /// <summary>One spelling for equal lists of profiles.</summary>
    public static string Condition(IEnumerable<string> values) =>
        string.Join(
            ',',
            values.SelectMany(static one =>
                one.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            )
        );

    /// <summary>The same text for all spellings that Spring binds to one property.</summary>
    public static string Relaxed(string key) =>
        key.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>
    /// Dots separate, and brackets hold an index or one name: <c>a.b[0]</c>, <c>levels[com.shop]</c>. A key with a
    /// colon is that of a .NET service, so its dots stay.
    /// </summary>
    public static KeyPart[] Split(string key) =>
        key.Split('[')[0].Contains(KeyText.Separator, StringComparison.Ordinal) || key.Length == 0
            ? [.. AtColons(key, isBracketed: false)]
            :
            [
                .. Part()
                    .Matches(key)
                    .SelectMany(static part =>
                        part.Groups["index"] is { Success: true } index
                            ? [new(index.Value, true)]
                            : AtColons(part.Groups["name"].Value, part.Value.StartsWith('['))
                    ),
            ];

    /// <summary>Spring ends a group's name at a dot, so such a name keeps its brackets. A value's needs none.</summary>
    /// <param name="isValue">The last part names a value, not a group.</param>
    public static KeyPart[] WithBrackets(IReadOnlyList<KeyPart> parts, bool isValue = true) =>
        [
            .. parts.Select(
                (part, at) =>
                    part.IsBracketed
                    && (at < parts.Count - 1 || !isValue)
                    && part.Name.Contains('.', StringComparison.Ordinal)
                        ? new KeyPart($"[{part.Name}]")
                        : part with
                        {
                            IsBracketed = false,
                        }
            ),
        ];

    /// <summary>Spring reads YAML 1.1, where <c>off</c> is false and <c>010</c> is 8.</summary>
    /// <returns>The value as JSON. Null unless it is a boolean or an integer in such a notation.</returns>
    public static string? Literal(string plain) =>
        plain switch
        {
            "yes" or "Yes" or "YES" or "on" or "On" or "ON" => "true",
            "no" or "No" or "NO" or "off" or "Off" or "OFF" => "false",
            _ when !JsonNumber.IsMatch(plain) && Integer().IsMatch(plain) => (
                (plain[0] == '-' ? -1 : 1)
                * Magnitude(plain.TrimStart('+', '-').Replace("_", "", StringComparison.Ordinal))
            ).ToString(CultureInfo.InvariantCulture),
            _ => null,
        };

    /// <summary>Flat keys can describe what no list can hold, such as a gap. That is a group with these keys.</summary>
    public static bool CanBeList(ConfigNode node) =>
        node.Value is null
        && Enumerable
            .Range(0, node.Children.Count)
            .All(i =>
                node.TryGet(i.ToString(CultureInfo.InvariantCulture), out var element)
                && (element.Value is null || element.Children.Count == 0)
            );

    /// <summary>How an editor writes one part of a new key.</summary>
    internal static string Written(string part) =>
        part.Contains('.', StringComparison.Ordinal) && !part.StartsWith('[') ? $"[{part}]" : part;

    internal static ConfigNode Descend(DocumentTree tree, ConfigNode node, KeyPart[] parts, int line, int column)
    {
        DocumentTree.CheckDepth(parts.Length, line, column);
        foreach (var part in parts)
        {
            node.IsList |= part.IsIndex && node != tree.Root;
            node = tree.Descend(node, part.Name, line, column);
            if (part.IsJoined)
            {
                tree.Join(node);
            }
        }

        return node;
    }

    /// <summary>Takes the condition out of the settings, and settles which groups are lists.</summary>
    internal static ConfigNode Finish(DocumentTree tree)
    {
        SettleLists(tree.Root, 0);
        Take(tree.Root, ["spring", "config", "activate", "onprofile"]);
        Take(tree.Root, ["spring", "profiles"]);

        return tree.Finish();

        bool Take(ConfigNode node, string[] path)
        {
            if (path is not [var name, .. var rest])
            {
                // The group spring.profiles also has settings, such as 'active'.

                var hadValue = node.IsList || node.Value is not null;
                node.Value = null;
                return hadValue && (node.IsList || node.IsEmpty);
            }

            var emptied = node.Children.Where(child => Relaxed(child.Name) == name && Take(child, rest)).ToList();
            emptied.ForEach(node.Remove);
            return emptied.Count > 0 && node.IsEmpty;
        }
    }

    private static void SettleLists(ConfigNode node, int depth)
    {
        DocumentTree.CheckDepth(depth, 1, 1);
        node.IsList = node.IsList && CanBeList(node);
        foreach (var child in node.Children)
        {
            SettleLists(child, depth + 1);
        }
    }

    private static IEnumerable<KeyPart> AtColons(string text, bool isBracketed) =>
        text.Split(KeyText.Separator)
            .Select((name, at) => new KeyPart(name, IsBracketed: isBracketed) { IsJoined = at > 0 && isBracketed });

    private static long Magnitude(string digits) =>
        digits switch
        {
            ['0', 'x', .. var hexadecimal] => Convert.ToInt64("0" + hexadecimal, 16),
            ['0', 'b', .. var binary] => Convert.ToInt64("0" + binary, 2),
            ['0', ..] => Convert.ToInt64(digits, 8),
            _ => digits.Split(':').Aggregate(0L, static (sum, part) => (60 * sum) + Convert.ToInt64(part, 10)),
        };

    [GeneratedRegex(@"\[(?:(?<index>[0-9]+)|(?<name>[^\[\]]+))\]|(?<name>[^.][^.\[]*)|(?<![^.])(?<name>)(?![^.])")]
    private static partial Regex Part();

    [GeneratedRegex(
        @"^((?>[ -]*)"")\[((?>(?:[^""\\\]\n]|\\.|\](?!""))*))\]("": .*)" + AddedBrackets,
        RegexOptions.Multiline
    )]
    private static partial Regex AddedYamlName();

    [GeneratedRegex(
        @"^((?>(?:[^\\\s=:#!]|\\[^\[\n])+))\\\[((?>(?:[^\\\s=:]|\\[^\]\n])+))\\\](?==)",
        RegexOptions.Multiline
    )]
    private static partial Regex AddedPropertyName();

    /// <summary>The integers of YAML 1.1 that fit into 63 bits.</summary>
    [GeneratedRegex(@"\A(?=.{1,17}\z)[-+]?(?:0b[01_]+|0x[0-9a-fA-F_]+|0[0-7_]+|[1-9][0-9_]*(?::[0-5]?[0-9])*)\z")]
    private static partial Regex Integer();
}
