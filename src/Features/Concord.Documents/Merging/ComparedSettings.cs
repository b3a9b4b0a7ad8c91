using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Merging;

/// <summary>
/// Reads the documents of a merge. Equal texts can mean different things: <c>null</c> hides the lower layer and
/// <c>{}</c> does not, and a list replaces what an object is merged with. So lists always differ from numbered groups,
/// and the kinds of values are compared too if all the formats have kinds. In YAML, a written value also differs from
/// an equal one that is inherited, because only the second follows its anchor.
/// </summary>
public sealed class ComparedSettings(ConfigPath path, params ConfigDocument?[] documents)
{
    private readonly bool _hasKinds = documents.OfType<ConfigDocument>().All(CopiedValues.HasKinds);
    private readonly bool _isYaml = documents.All(static one => one is null or { Format: ConfigFormat.Yaml });

    /// <summary>Compares the types that clients get, also if a format has no kinds.</summary>
    public bool ComparesAllTypes { get; init; }

    /// <summary>Marks those settings of a YAML document that have no value of their own in its text.</summary>
    public static Dictionary<string, Written> MarkInherited(
        Dictionary<string, Written> settings,
        ConfigDocument? document
    )
    {
        if (document?.Format != ConfigFormat.Yaml || !document.Text.AsSpan().ContainsAny('*', '<'))
        {
            return settings;
        }

        Dictionary<string, string?> places;
        try
        {
            places = YamlEditor.Places(document.Text);
        }
        catch (ConfigException)
        {
            // The reader takes an alias as a key, but the editor does not. Such a text can still be compared by values.
            return settings;
        }

        foreach (
            var key in settings.Keys.Where(key => !places.TryGetValue(key, out var alias) || alias is not null).ToList()
        )
        {
            settings[key] = settings[key] with { IsInherited = true };
        }

        return settings;
    }

    /// <summary>True if two values are equal, or if both writers changed the old one to the same value.</summary>
    public static bool Agree(
        string key,
        Dictionary<string, Written> old,
        Dictionary<string, Written> their,
        Dictionary<string, Written> your
    )
    {
        var (before, one, other) = (
            old.GetValueOrDefault(key),
            their.GetValueOrDefault(key),
            your.GetValueOrDefault(key)
        );
        return one == other || (one != before && other != before && (one with { Shape = other.Shape }) == other);
    }

    /// <param name="charactersMax">The limit for the full keys of all groups and values together.</param>
    public Dictionary<string, Written> Of(ConfigDocument? document, long charactersMax = long.MaxValue)
    {
        if (path.IsImports || document is null)
        {
            return KeyDiff.Settings(path, document);
        }

        var settings = new Dictionary<string, Written>(KeyText.Identity);
        var characters = 0L;
        Add(document.Parse(path.Name), null, "");
        return _isYaml ? MarkInherited(settings, document) : settings;

        void Add(ConfigNode node, string? key, string groups)
        {
            characters += key?.Length ?? 0;
            if (characters > charactersMax)
            {
                throw DocumentTree.TooLarge("The keys of the document are too long to merge it.", "Shorten them.");
            }

            if (key is not null && (node.Value is not null || node.IsEmpty))
            {
                var value = node.Value ?? node.Emptiness();
                // Numbers such as 0x1F are copied as texts.
                var kind =
                    value.Kind == ScalarKind.Number && !JsonNumber.IsMatch(value.Text) ? ScalarKind.Text : value.Kind;
                settings[key] = Written.Of(value, document.KeepsReferences is true) with
                {
                    Type =
                        _hasKinds || ComparesAllTypes || kind == ScalarKind.EmptyList
                            ? (value with { Kind = kind }).TypeIn(document.Format)
                            : ScalarKind.Text,
                    Shape = groups,
                };
            }

            foreach (var child in node.Children)
            {
                Add(child, KeyText.Join(key, child.Name), groups + (node.IsList ? "[" : "{"));
            }
        }
    }
}
