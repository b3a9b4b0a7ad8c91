namespace Concord.Shared.Conventions;

/// <summary>
/// Which settings are feature flags. Servers and clients must agree on that, and a configuration with this name may
/// hold other settings too.
/// </summary>
internal static class FlagDocuments
{
    /// <summary>The name of the configuration.</summary>
    public const string Name = "flags";

    private static readonly HashSet<string> Fields = new(
        ["id", "enabled", "description", "display_name", "conditions", "variants", "allocation", "telemetry"],
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>The first part of a key.</summary>
    public static string EntryOf(string key)
    {
        return key.Split(':', 2)[0];
    }

    /// <summary>
    /// Finds the entries whose "id" is their name, or that have "enabled" and only fields of Microsoft's schema.
    /// </summary>
    /// <returns>A set that ignores case. It has the spellings from which percentages choose their users.</returns>
    public static HashSet<string> NamesIn(IEnumerable<KeyValuePair<string, string>> settings)
    {
        var same = StringComparer.OrdinalIgnoreCase;
        HashSet<string> declared = new(same);
        HashSet<string> switched = new(same);
        HashSet<string> foreign = new(same);
        foreach (var (key, value) in settings)
        {
            switch (key.Split(':', 3))
            {
                case [{ Length: > 0 } entry, var name] when same.Equals(name, "id") && same.Equals(value, entry):
                    declared.Add(value);
                    break;
                case [{ Length: > 0 } entry, var name] when same.Equals(name, "enabled"):
                    switched.Add(entry);
                    break;
                case [var entry, var name, ..] when !Fields.Contains(name):
                    foreign.Add(entry);
                    break;
            }
        }

        declared.UnionWith(switched.Except(foreign, same));
        return declared;
    }
}
