using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Finds places where a document has a single value and a lower layer has a group of settings. There the value replaces
/// the whole group. This happens easily by mistake: a YAML key is null if all settings below it are commented out.
/// Likewise <c>servers:0:port</c> replaces a whole list, although in .NET's own configuration sources it changes only
/// that one value. And a group replaces a single value, although Spring and .NET keep <c>logging.level.org</c> beside
/// <c>logging.level.org.hibernate</c>.
/// </summary>
internal static class HiddenGroups
{
    /// <summary>Notes of one kind for one layer. The writer sees further ones after correcting these.</summary>
    private const int NotesMax = 10;

    /// <param name="tree">The document that is put.</param>
    /// <param name="keys">The keys that are set one by one. The editors write a list for them, but their writer has
    /// not written a whole list.</param>
    public static IEnumerable<string> Notes(
        ConfigState state,
        ConfigPath path,
        ConfigNode tree,
        IReadOnlyList<string> keys
    )
    {
        foreach (var (lower, below) in Below(state, path))
        {
            foreach (var (own, other) in OtherSpellings(tree, below).Take(NotesMax))
            {
                yield return $"'{ConfigNames.Shorten(own)}' does not replace '{ConfigNames.Shorten(other)}' of "
                    + $"{lower}, because a dot belongs to a name there or here. Services will get both keys. "
                    + "Write the key in the same way in both documents.";
            }

            foreach (var (key, hidden, isList) in Find(tree, below, null, keys, state.Checkpoint).Take(NotesMax))
            {
                yield return isList
                    ? $"The keys below '{ConfigNames.Shorten(key)}' replace the whole list or group of {lower}. "
                        + $"Services will lose the rest of it, such as '{ConfigNames.Shorten(hidden)}'. "
                        + "To keep it, write all of it here."
                    : $"'{ConfigNames.Shorten(key)}' is a single value here, and a group in {lower}. "
                        + $"Services will lose the group, such as '{ConfigNames.Shorten(hidden)}'. "
                        + $"To keep it, leave '{ConfigNames.Shorten(key)}' out.";
            }

            foreach (var key in ValuesUnderGroups(tree, below, null).Take(NotesMax))
            {
                yield return $"'{ConfigNames.Shorten(key)}' is a group here, and a single value in {lower}. "
                    + "Services will lose that value. To keep it, write it here too.";
            }
        }
    }

    /// <summary>
    /// The lower layers: the same configuration in the defaults and, for an overlay, in its own environment. A draft
    /// counts too, because an import writes all layers before any of them is published.
    /// </summary>
    private static IEnumerable<(ConfigPath Path, ConfigNode Tree)> Below(ConfigState state, ConfigPath path) =>
        LowerLayers
            .Of(state, path)
            .Where(lower => !lower.Equals(path) && state.Rights.MayRead(lower))
            .SelectMany(lower => Trees(state, lower).Select(tree => (lower, tree)));

    private static IEnumerable<ConfigNode> Trees(ConfigState state, ConfigPath lower)
    {
        if (state.Head(lower) is { Removed: false } head)
        {
            yield return Readable(() => state.Tree(head));
        }

        if (state.Rights.MayReadDraft(lower) && state.Draft(lower)?.Record.Document is { } draft)
        {
            yield return Readable(() => draft.Parse(lower.Name));
        }
    }

    private static ConfigNode Readable(Func<ConfigNode> read)
    {
        try
        {
            return read();
        }
        catch (ConfigException)
        {
            // Another version of the server stored a text that this one cannot read. Services do not get it from here
            // either.
            return new("");
        }
    }

    /// <summary>Such places, each with one setting that would be lost.</summary>
    private static IEnumerable<(string Key, string Hidden, bool IsList)> Find(
        ConfigNode upper,
        ConfigNode lower,
        string? key,
        IReadOnlyList<string> keys,
        Action checkpoint
    )
    {
        foreach (var child in upper.Children)
        {
            if (!lower.TryGet(child.Name, out var below) || below.Children.Count == 0)
            {
                continue;
            }

            var place = KeyText.Join(key, child.Name);
            if (below.IsList || child is { IsList: true, Children.Count: > 0 })
            {
                // Each of thousands of lists is compared with all keys of the edit.
                checkpoint();
                if (
                    child.Children.Count > 0
                    && (!child.IsList || keys.Any(one => KeyText.IsAtOrBelow(one, place)))
                    && Missing(child, below) is { } missing
                )
                {
                    yield return (place, KeyText.Join(place, missing), true);
                }

                continue;
            }

            if (child is { Value: not null, Children.Count: 0 } && below.Value is null)
            {
                yield return (place, KeyText.Join(place, FlatSettings.Of(below)[0].Key), false);
            }

            foreach (var found in child.IsList ? [] : Find(child, below, place, keys, checkpoint))
            {
                yield return found;
            }
        }
    }

    /// <summary>The keys whose value a group replaces. An empty value or null only keeps a place for it.</summary>
    private static IEnumerable<string> ValuesUnderGroups(ConfigNode upper, ConfigNode lower, string? key)
    {
        foreach (var child in upper.Children.Where(static child => !child.IsList && !LayerMerge.SaysNothing(child)))
        {
            if (!lower.TryGet(child.Name, out var below) || below.IsList)
            {
                continue;
            }

            var place = KeyText.Join(key, child.Name);
            if (child.Value is null && below is { Value.Text.Length: > 0, Children.Count: 0 })
            {
                yield return place;
            }

            foreach (var found in ValuesUnderGroups(child, below, place))
            {
                yield return found;
            }
        }
    }

    /// <summary>In YAML, <c>a.b</c> and <c>b</c> in <c>a</c> are one key for Spring, but two here.</summary>
    private static IEnumerable<(string Own, string Other)> OtherSpellings(ConfigNode upper, ConfigNode lower)
    {
        var keys = FlatSettings.Of(lower).Select(static setting => setting.Key).ToList();
        // One key can have thousands of spellings, so they are not searched one by one.
        var (exact, similar) = (keys.ToHashSet(KeyText.Identity), keys.ToLookup(Parted, KeyText.Identity));
        foreach (var (key, _) in FlatSettings.Of(upper))
        {
            if (!exact.Contains(key) && similar[Parted(key)].FirstOrDefault() is { } other)
            {
                yield return (key, other);
            }
        }

        static string Parted(string key) => key.Replace('.', KeyText.Separator);
    }

    private static string? Missing(ConfigNode upper, ConfigNode lower) =>
        FlatSettings
            .Of(lower)
            .Select(static setting => setting.Key)
            .Except(FlatSettings.Of(upper).Select(static setting => setting.Key), KeyText.Identity)
            .FirstOrDefault();
}
