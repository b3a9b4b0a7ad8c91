using Concord.Documents.Formats;
using Concord.Documents.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Concord.Documents.Editing;

/// <summary>Lists that are written as <c>[a, b]</c>.</summary>
public static class BracketList
{
    /// <summary>
    /// Turns <c>hosts=[a,b]</c> into an edit of the elements, if the document has a list of plain values there. For any
    /// other key the value stays a text, because many programs read JSON from a setting.
    /// </summary>
    public static (List<KeyValuePair<string, string>> Set, List<string> Remove) Expand(
        ConfigDocument? document,
        string name,
        IEnumerable<KeyValuePair<string, string>> set
    )
    {
        (List<KeyValuePair<string, string>> Set, List<string> Remove) edit = ([], []);
        ConfigNode? tree = null;
        foreach (var (typed, value) in set)
        {
            var key = KeyText.Normalise(typed.Trim());
            if (
                document is not null
                && Parse(value) is { } elements
                && (
                    CopiedValues.HasKinds(document)
                    || (document.Format == ConfigFormat.Properties && elements is not [])
                )
                && Find(tree ??= document.Parse(name), key) is { IsList: true } list
                && list.Children.All(static element => element.Value is not null)
            )
            {
                edit.Set.AddRange(elements.Select((element, at) => KeyValuePair.Create($"{key}:{at}", element)));
                edit.Remove.AddRange(list.Children.Skip(elements.Count).Select(old => KeyText.Join(key, old.Name)));
            }
            else
            {
                edit.Set.Add(new(typed, value));
            }
        }

        return edit;
    }

    public static bool IsOne(string value) => Parse(value) is not null;

    /// <summary>Tells a writer who seems to have meant a list that the key has become a text.</summary>
    public static IEnumerable<string> Notes(ConfigNode tree, IEnumerable<string> keys) =>
        keys.Where(key => Find(tree, key)?.Value is { } value && Parse(value.Text) is { Count: > 1 })
            .Take(1)
            .Select(static key => $"'{key}' is now one text. For a list, set {key}:0, {key}:1 and so on instead.");

    /// <summary>Removes an element with its comma, and its line if nothing else is on it.</summary>
    internal static TextChange Cut(string text, int start, int end)
    {
        var from = text.AsSpan(0, start).TrimEnd(" \t").Length;
        var rest = text.AsSpan(end).TrimStart(" \t");
        var hasComma = rest is [',', ..];
        rest = hasComma ? rest[1..].TrimStart(" \t") : rest;
        return text[from - 1] == '\n' && rest is ['\r' or '\n' or '#', ..]
                ? new(from, TextChange.LineEnd(text, end), "")
            : hasComma ? new(start, text.Length - rest.Length, "")
            : new(text[from - 1] == ',' ? from - 1 : start, end, "");
    }

    private static ConfigNode? Find(ConfigNode tree, string key) => tree.At(key.Split(KeyText.Separator));

    /// <summary>Null unless the text is a flat list in the syntax of YAML, which includes that of JSON.</summary>
    public static IReadOnlyList<string>? Parse(string text)
    {
        // The scanner keeps a token for each open bracket before the parser can refuse the second one.
        if (text is not ['[', .., ']'] || text.AsSpan().CountAny('[', '{') > ConfigLimits.KeysPerEdit)
        {
            return null;
        }

        try
        {
            var parser = new Parser(new StringReader(text));
            parser.Consume<StreamStart>();
            parser.Consume<DocumentStart>();
            parser.Consume<SequenceStart>();
            var elements = new List<string>();
            while (parser.Current is Scalar { Tag.IsEmpty: true, Anchor.IsEmpty: true })
            {
                elements.Add(parser.Consume<Scalar>().Value);
            }

            return parser.Current is SequenceEnd last && last.Start.Index == text.Length - 1 ? elements : null;
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }
}
