using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>Adds a whole list of another document to a document, with the kinds of its values.</summary>
public static class ListCopy
{
    /// <param name="key">A key that the document does not have.</param>
    /// <exception cref="ConfigException">The format cannot express the list.</exception>
    public static ConfigDocument Into(
        ConfigDocument document,
        string name,
        string key,
        ConfigNode list,
        Action? checkpoint
    )
    {
        var elements = FlatSettings.Of(list).ConvertAll(one => one with { Key = KeyText.Join(key, one.Key) });
        ConfigDocument copied;
        if (document.Format is ConfigFormat.Json or ConfigFormat.Yaml or ConfigFormat.Toml)
        {
            // The editors write only texts. A placeholder finds the position, and the list replaces it.
            var placeholder = $"list{Guid.NewGuid():N}";
            var marked = DocumentEditor.Edit(document, name, [new(key, placeholder)], [], checkpoint);
            copied = marked with
            {
                Content = marked
                    .Content.Replace($"\"{placeholder}\"", placeholder, StringComparison.Ordinal)
                    .Replace(placeholder, Inline(list), StringComparison.Ordinal),
            };
        }
        else
        {
            var set = elements.ConvertAll(one => KeyValuePair.Create(one.Key, Written(one.Value)));
            copied = DocumentEditor.Edit(document, name, set, [], checkpoint);
        }

        return elements.Select(Meaning).Except(FlatSettings.Of(copied.Parse(name)).Select(Meaning)).Any()
            ? throw DocumentEditor.CannotEdit(
                $"The inherited list '{ConfigNames.Shorten(key)}' cannot be copied into this document unchanged.",
                "set"
            )
            : copied;

        static (string, string, bool) Meaning(FlatSetting one) =>
            (one.Key.ToUpperInvariant(), one.Value.Text, one.Value.IsNull);

        string Written(ConfigValue value) =>
            document.KeepsReferences is true ? ReferenceText.Unescape(value.Text) : value.Text;

        string Member(ConfigNode node) =>
            QuotedText.Of(node.Name) + (document.Format == ConfigFormat.Toml ? " = " : ": ") + Inline(node);

        IEnumerable<string> Elements(ConfigNode node) =>
            node.Children.OrderBy(static one => one.Name, KeyText.PlaceOrder).Select(Inline);

        string Inline(ConfigNode node) =>
            node.Value switch
            {
                _ when node.IsList => $"[{string.Join(", ", Elements(node))}]",
                null or { Kind: ScalarKind.EmptyObject } => $"{{{string.Join(", ", node.Children.Select(Member))}}}",
                { Kind: ScalarKind.Null } when document.Format != ConfigFormat.Toml => "null",
                { Kind: not ScalarKind.Text, Text: var text }
                    when text is "true" or "false" || JsonNumber.IsMatch(text) => text,
                { } value => QuotedText.Of(Written(value)),
            };
    }
}
