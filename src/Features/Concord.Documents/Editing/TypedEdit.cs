using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>
/// Sets values with their types. The editors write strings, or keep the type that is there. So they write a
/// placeholder, and the literal takes its place.
/// </summary>
public static partial class TypedEdit
{
    /// <summary>As <see cref="DocumentEditor.Edit"/>.</summary>
    /// <param name="types">For some keys of <paramref name="set"/>, whose texts are valid for them.</param>
    /// <exception cref="ConfigException">The document cannot have one of the types.</exception>
    public static ConfigDocument Edit(
        ConfigDocument document,
        string name,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyDictionary<string, ScalarKind> types,
        IReadOnlyCollection<string> remove,
        Action? checkpoint = null
    )
    {
        var literals = new Dictionary<string, string>();
        var edited = DocumentEditor.Edit(document, name, [.. set.Select(Mark)], remove, checkpoint);
        if (literals.Count == 0)
        {
            return edited;
        }

        var text = Placeholder().Replace(edited.Text, match => literals.GetValueOrDefault(match.Value, match.Value));
        edited = edited.WithText(text);
        var values = FlatSettings
            .Of(edited.Parse(name))
            .ToDictionary(static one => one.Key, static one => one.Value, KeyText.Identity);
        foreach (var (key, type) in types)
        {
            if (
                (values.TryGetValue(key.Trim(), out var value) ? value : values[KeyText.Normalise(key.Trim())]).Kind
                != type
            )
            {
                throw Refusal(document.Format, key, type);
            }
        }

        return edited;

        KeyValuePair<string, string> Mark(KeyValuePair<string, string> pair)
        {
            if (!types.TryGetValue(pair.Key, out var type))
            {
                return pair;
            }

            var value = new TypedText(pair.Value, type);
            if (!value.FitsInto(document.Format))
            {
                throw Refusal(document.Format, pair.Key, type);
            }

            if (!document.Format.HasTypes() || (type == ScalarKind.Text && !TypedText.IsAmbiguous(pair.Value)))
            {
                return pair;
            }

            var placeholder = $"concord typed {Guid.NewGuid():N}";
            literals.Add(QuotedText.Of(placeholder), value.Literal ?? QuotedText.Of(pair.Value));
            return new(pair.Key, placeholder);
        }
    }

    private static ConfigException Refusal(ConfigFormat format, string key, ScalarKind type) =>
        new(
            new(
                ConfigErrorCode.CannotEdit,
                $"'{ConfigNames.Shorten(key)}' cannot have the type {type.Word()} in this {format.Word()} document.",
                "set",
                "Set it without a type, or replace the document by a JSON or YAML file."
            )
        );

    [GeneratedRegex("\"concord typed [0-9a-f]{32}\"")]
    private static partial Regex Placeholder();
}
