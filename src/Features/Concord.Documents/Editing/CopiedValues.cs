using System.Text.RegularExpressions;
using Concord.Documents.Formats;

namespace Concord.Documents.Editing;

/// <summary>
/// Sets values that come from another document, with the kinds that they have there. Editors write only texts, but a
/// program that reads the rendered document treats the text <c>"false"</c> as true. So the editor writes a placeholder,
/// and the literal takes its place.
/// </summary>
internal static partial class CopiedValues
{
    /// <summary>As <see cref="DocumentEditor.Edit"/>, but the caller must check the values of the result.</summary>
    /// <param name="inherited">
    /// Changed keys that one of two YAML documents inherits. The aliases and overrides on their way are copied.
    /// </param>
    public static ConfigDocument Edit(
        ConfigDocument document,
        ConfigDocument source,
        string name,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove,
        IReadOnlyCollection<string> inherited,
        Action? checkpoint
    )
    {
        if (!HasKinds(document))
        {
            return EditLines(document, source, name, set, remove, checkpoint);
        }

        var bare = BareValues(source, document.Format);
        var texts = new Dictionary<string, string>(set, KeyText.Identity);
        var literals = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in FlatSettings.Of(source.Parse(name)))
        {
            if (texts.ContainsKey(key) && (bare.GetValueOrDefault(key) ?? LiteralOf(value, source)) is { } literal)
            {
                SetLiteral(key, literal);
            }
        }

        var removed = remove.ToList();
        foreach (var (place, isPresent, alias) in DifferentPlaces(document, source, inherited))
        {
            if (isPresent)
            {
                removed.Add(place);
            }

            if (alias is not null)
            {
                SetLiteral(place, alias);
            }
        }

        var marked = DocumentEditor.EditUnchecked(document, name, texts, removed, checkpoint).Text;
        // The editor puts '<<' in quotes, which makes it an ordinary key.
        marked = inherited.Count == 0 ? marked : QuotedMergeKey().Replace(marked, YamlEditor.MergeKey);
        var written = 0L;
        var text = Placeholder().Replace(marked, Literal);
        if (document.Format == ConfigFormat.Toml && literals.Count > 0)
        {
            // A replacement within a text in triple quotes ends that text, and the parser reads its rest as TOML.
            TomlSize.Check(text);
        }

        return document.WithText(text);

        // The document itself may have the text of a placeholder, any number of times.
        string Literal(Match match)
        {
            var literal = literals.GetValueOrDefault(match.Value, match.Value);
            written += literal.Length;
            DocumentEditor.CheckWritten(written);
            return literal;
        }

        void SetLiteral(string key, string literal)
        {
            texts[key] = $"concord literal {literals.Count}";
            literals.Add(QuotedText.Of(texts[key]), literal);
        }
    }

    public static bool HasKinds(ConfigDocument document) =>
        document.Format is ConfigFormat.Json or ConfigFormat.Yaml or ConfigFormat.Toml;

    /// <summary>
    /// The places on the way to the keys where two YAML documents differ. Each one tells whether the document has it,
    /// and which alias the source has there.
    /// </summary>
    private static IEnumerable<(string Place, bool IsPresent, string? Alias)> DifferentPlaces(
        ConfigDocument document,
        ConfigDocument source,
        IReadOnlyCollection<string> keys
    )
    {
        if (keys.Count == 0)
        {
            return [];
        }

        var (into, from) = (YamlEditor.Places(document.Text), YamlEditor.Places(source.Text));
        return keys.SelectMany(KeyText.Upwards)
            .SelectMany(static key => new[] { key, KeyText.Join(key, YamlEditor.MergeKey) })
            .Append(YamlEditor.MergeKey)
            .Where(place => into.TryGetValue(place, out var one) != from.TryGetValue(place, out var two) || one != two)
            .Distinct(KeyText.Identity)
            .Select(place => (place, into.ContainsKey(place), from.GetValueOrDefault(place)));
    }

    /// <summary>
    /// The values that must stay without quotes. Concord reads <c>no</c>, <c>0644</c> and dates as texts, but a program
    /// that reads the exported file may not.
    /// </summary>
    private static Dictionary<string, string> BareValues(ConfigDocument source, ConfigFormat into) =>
        (source.Format, into) switch
        {
            (ConfigFormat.Yaml, ConfigFormat.Yaml) => YamlEditor.BareValues(source.Text),
            (ConfigFormat.Toml, ConfigFormat.Toml) => TomlEditor.BareValues(source.Text),
            _ => [],
        };

    /// <summary>
    /// Writes the copied settings as their author did. Concord reads <c>'pa$word'</c> and <c>"pa$word"</c> alike, but a
    /// shell does not. In INI, many programs take a <c>;</c> without quotes as the start of a comment.
    /// </summary>
    private static ConfigDocument EditLines(
        ConfigDocument document,
        ConfigDocument source,
        string name,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove,
        Action? checkpoint
    )
    {
        if (
            source.Format != document.Format
            || source.Format is not (ConfigFormat.Env or ConfigFormat.Ini)
            || (source.KeepsReferences is true) != (document.KeepsReferences is true)
        )
        {
            return DocumentEditor.Edit(document, name, set, remove, checkpoint);
        }

        var isEnv = source.Format == ConfigFormat.Env;
        var present = Places(document.Text).Select(static place => place.Key).ToHashSet(KeyText.Identity);
        var edited = DocumentEditor.Edit(
            document,
            name,
            [.. set.Where(pair => !isEnv || present.Contains(pair.Key))],
            remove,
            checkpoint
        );
        var (from, into) = (source.Text, edited.Text);
        var keys = set.Select(static pair => pair.Key).ToHashSet(KeyText.Identity);
        var changes = Places(into)
            .Where(place => keys.Contains(place.Key))
            .Join(
                Places(from),
                static place => place.Key,
                static place => place.Key,
                (place, origin) => new TextChange(place.Start, place.End, from[origin.Start..origin.End]),
                KeyText.Identity
            );
        var text = TextChange.Apply(into, changes);
        text = isEnv ? EnvEditor.CopyMissing(text, from, keys) : text;
        return edited.WithText(text);

        IEnumerable<(string Key, int Start, int End)> Places(string whole) =>
            isEnv ? EnvEditor.Places(whole) : IniEditor.Places(whole);
    }

    /// <summary>Null for a text that no editor would write as something else.</summary>
    private static string? LiteralOf(ConfigValue value, ConfigDocument source) =>
        value.Kind switch
        {
            // In a format without types, only these two texts have one.
            _ when !HasKinds(source) => value.Text is "true" or "false" ? value.Text : null,
            ScalarKind.Null => "null",
            ScalarKind.EmptyObject => "{}",
            ScalarKind.EmptyList => "[]",
            _ when value.Text is not ("true" or "false") && !JsonNumber.IsMatch(value.Text) => null,
            ScalarKind.Text => QuotedText.Of(value.Text),
            _ => value.Text,
        };

    [GeneratedRegex("\"concord literal [0-9]+\"")]
    private static partial Regex Placeholder();

    [GeneratedRegex("\"<<\"(?=: \"concord literal )")]
    private static partial Regex QuotedMergeKey();
}
