using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>The keys that a writer sets and removes in one document.</summary>
internal sealed record KeyEdit(
    IReadOnlyCollection<KeyValuePair<string, string>> Set,
    IReadOnlyCollection<string> Remove,
    GivenTypes Types
)
{
    public IEnumerable<string> Keys => Set.Select(static one => one.Key);

    /// <summary>See <see cref="TypedKeys"/>.</summary>
    /// <exception cref="ConfigException">Two of the keys are one.</exception>
    public KeyEdit SpelledAs(ConfigDocument? document, ConfigPath path)
    {
        // The editors refuse these edits, with the reason.
        if (path.IsImports || Set.Count + Remove.Count + Types.ByKey.Count > 2 * ConfigLimits.KeysPerEdit)
        {
            return this;
        }

        var tree = document?.Parse(path.Name) ?? new("");
        return new(
            Respelled(Set),
            [.. Remove.Select(key => TypedKeys.In(tree, key))],
            Types with
            {
                ByKey = Respelled(Types.ByKey),
            }
        );

        Dictionary<string, T> Respelled<T>(IEnumerable<KeyValuePair<string, T>> pairs)
        {
            var result = new Dictionary<string, T>();
            foreach (var (key, value) in pairs)
            {
                if (!result.TryAdd(TypedKeys.In(tree, key), value))
                {
                    throw Refusal.Invalid($"'{ConfigNames.Shorten(key)}' is given twice.", "set", "Give it once.");
                }
            }

            return result;
        }
    }

    /// <param name="format">As in <see cref="DraftTypes.Edit"/>.</param>
    public ConfigDocument ApplyTo(
        ConfigDocument? start,
        ConfigFormat? format,
        ConfigState state,
        DraftWriter writer,
        DraftSecrets secrets
    )
    {
        var expanded = BracketList.Expand(start, writer.Path.Name, Set.Where(one => !Types.ByKey.ContainsKey(one.Key)));
        var typed = Set.Where(one => Types.ByKey.ContainsKey(one.Key)).ToLookup(one => Types.IsNull(one.Key));
        List<string> removed = [.. Remove, .. expanded.Remove];
        var masked = secrets.Seal([.. expanded.Set, .. typed[false]], removed, start?.KeepsReferences is true);
        var document = new DraftTypes(state, writer, Types).Edit(start, format, [.. masked, .. typed[true]], removed);
        return secrets.Seal(document, isEdit: true);
    }
}
