namespace Concord.Documents.Formats;

/// <summary>A key in ':' form with its value.</summary>
public readonly record struct FlatSetting(string Key, ConfigValue Value);

public static class FlatSettings
{
    /// <summary>
    /// The values of a tree, in byte order of their keys. An empty object or list is a setting too, with an empty
    /// value.
    /// </summary>
    /// <param name="isWanted">Only these are sorted and returned.</param>
    public static List<FlatSetting> Of(ConfigNode root, Func<FlatSetting, bool>? isWanted = null)
    {
        var settings = new List<FlatSetting>();
        Collect(root, null, settings);
        if (isWanted is not null)
        {
            settings.RemoveAll(one => !isWanted(one));
        }

        settings.Sort(static (a, b) => KeyText.ByteOrder.Compare(a.Key, b.Key));
        return settings;
    }

    /// <param name="key">Null for the top, which is not a setting.</param>
    private static void Collect(ConfigNode node, string? key, List<FlatSetting> settings)
    {
        if (key is not null && (node.Value is not null || node.IsEmpty))
        {
            settings.Add(new(key, node.Value ?? node.Emptiness()));
        }

        foreach (var child in node.Children)
        {
            Collect(child, KeyText.Join(key, child.Name), settings);
        }
    }
}
