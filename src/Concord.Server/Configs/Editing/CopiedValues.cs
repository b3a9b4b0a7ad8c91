using System.Text.RegularExpressions;
using Concord.Server.Configs.Documents;
using Concord.Server.Configs.Views;

namespace Concord.Server.Configs.Editing;

/// <summary>
/// Sets values that come from another document, with the kinds that they have there. Editors write only texts, but a
/// program that reads the rendered document treats the text <c>"false"</c> as true. So the editor writes a placeholder,
/// and the literal takes its place.
/// </summary>
internal static partial class CopiedValues
{
    /// <summary>As <see cref="DocumentEditor.Edit"/>, but the caller must check the values of the result.</summary>
    public static ConfigDocument Edit(
        ConfigDocument document,
        ConfigDocument source,
        string name,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove
    )
    {
        if (!HasKinds(document) || !HasKinds(source))
        {
            return DocumentEditor.Edit(document, name, set, remove);
        }

        var texts = new Dictionary<string, string>(set, KeyText.Identity);
        var literals = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in FlatSettings.Of(source.Parse(name)))
        {
            if (texts.ContainsKey(key) && LiteralOf(value) is { } literal)
            {
                texts[key] = $"concord literal {literals.Count}";
                literals.Add(QuotedText.Of(texts[key]), literal);
            }
        }

        var marked = DocumentEditor.Edit(document, name, texts, remove).Text;
        var text = Placeholder().Replace(marked, match => literals.GetValueOrDefault(match.Value, match.Value));
        return ConfigDocument.From(document.Format, text) with { KeepsReferences = document.KeepsReferences };
    }

    public static bool HasKinds(ConfigDocument document) =>
        document.Format is ConfigFormat.Json or ConfigFormat.Yaml or ConfigFormat.Toml;

    /// <summary>Null for a text that no editor would write as something else.</summary>
    private static string? LiteralOf(ConfigValue value) =>
        value.Kind switch
        {
            ScalarKind.Null => "null",
            ScalarKind.EmptyObject => "{}",
            ScalarKind.EmptyList => "[]",
            _ when value.Text is not ("true" or "false") && !JsonNumber.IsMatch(value.Text) => null,
            ScalarKind.Text => QuotedText.Of(value.Text),
            _ => value.Text,
        };

    [GeneratedRegex("\"concord literal [0-9]+\"")]
    private static partial Regex Placeholder();
}
