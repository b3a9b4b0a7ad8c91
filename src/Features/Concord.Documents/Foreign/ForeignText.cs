using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Documents.Foreign;

public static class ForeignText
{
    /// <summary>A document with the values of those above it. The rest of its text stays.</summary>
    /// <returns>Null if the text cannot take them, as at an anchor.</returns>
    public static ConfigDocument? Overridden(ConfigDocument document, IEnumerable<ConfigDocument> above, string name)
    {
        return above.Aggregate((ConfigDocument?)document, (lower, upper) =>
            lower is null ? null : Overridden(lower, upper, name)
        );
    }

    private static ConfigDocument? Overridden(ConfigDocument lower, ConfigDocument upper, string name)
    {
        var tree = upper.Parse(name);
        var lists = SettingsCopy.ListsOf(tree).Select(static one => one.Key).ToHashSet(KeyText.Identity);
        var keys = FlatSettings
            .Of(tree)
            .Where(static one => one.Value.Kind != ScalarKind.EmptyObject)
            .Select(one => KeyText.Upwards(one.Key).LastOrDefault(lists.Contains, one.Key))
            .ToHashSet(KeyText.Identity);
        var expected = Merged(lower.Parse(name), tree);

        // A copy keeps types and lists, but removes the keys below a value, such as level.a.b below level.a.
        return keys.Count == 0
            ? lower
            : Verified(() => SettingsCopy.Into(lower, upper, name, keys, null))
                ?? Verified(() =>
                    DocumentEditor.Edit(
                        lower,
                        name,
                        [.. FlatSettings.Of(tree).Select(static one => KeyValuePair.Create(one.Key, one.Value.Text))],
                        []
                    )
                );

        ConfigDocument? Verified(Func<ConfigDocument> edit)
        {
            try
            {
                return edit() is var edited && Merged(edited.Parse(name)).HasSettingsOf(expected) ? edited : null;
            }
            catch (ConfigException)
            {
                return null;
            }
        }
    }

    public static ConfigNode Merged(params ConfigNode[] trees)
    {
        var merged = new ConfigNode("");
        Array.ForEach(trees, tree => LayerMerge.Apply(merged, tree, layer: 0));
        return merged;
    }
}
