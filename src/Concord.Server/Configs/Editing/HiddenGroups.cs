using Concord.Server.Configs.Documents;
using Concord.Server.Configs.Model;
using Concord.Server.Configs.Views;

namespace Concord.Server.Configs.Editing;

/// <summary>
/// Finds places where a document has a single value and a lower layer has a group of settings. There the value replaces
/// the whole group. This happens easily by mistake: a YAML key is null if all settings below it are commented out.
/// Likewise <c>servers:0:port</c> replaces a whole list, although in .NET's own configuration sources it changes only
/// that one value.
/// </summary>
internal static class HiddenGroups
{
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
        foreach (var lower in Below(state, path))
        {
            var below = Tree(state, lower);
            if (OtherSpelling(tree, below) is var (own, other))
            {
                yield return $"'{ConfigNames.Shorten(own)}' does not replace '{ConfigNames.Shorten(other)}' of "
                    + $"{lower.Path}, because a dot belongs to a name there or here. Services will get both keys. "
                    + "Write the key in the same way in both documents.";
            }

            if (Find(tree, below, null, keys) is var (key, hidden, isList))
            {
                yield return isList
                    ? $"The keys below '{ConfigNames.Shorten(key)}' replace the whole list of {lower.Path}. "
                        + $"Services will lose the rest of it, such as '{ConfigNames.Shorten(hidden)}'. "
                        + "To keep it, write the whole list here."
                    : $"'{ConfigNames.Shorten(key)}' is a single value here, and a group in {lower.Path}. "
                        + $"Services will lose the group, such as '{ConfigNames.Shorten(hidden)}'. "
                        + $"To keep it, leave '{ConfigNames.Shorten(key)}' out.";
            }
        }
    }

    /// <summary>
    /// The lower layers: the same configuration in the defaults and, for an overlay, in its own environment.
    /// </summary>
    private static IEnumerable<PublishedHead> Below(ConfigState state, ConfigPath path) =>
        LowerLayers
            .Of(state, path)
            .Where(lower => !lower.Equals(path) && state.Rights.MayRead(lower))
            .Select(state.Head)
            .OfType<PublishedHead>()
            .Where(static head => !head.Removed);

    private static ConfigNode Tree(ConfigState state, PublishedHead head)
    {
        try
        {
            return state.Tree(head);
        }
        catch (ConfigException)
        {
            // Another version of the server stored a text that this one cannot read. Services do not get it from here
            // either.
            return new("");
        }
    }

    /// <summary>The first such place, and one setting that would be lost.</summary>
    private static (string Key, string Hidden, bool IsList)? Find(
        ConfigNode upper,
        ConfigNode lower,
        string? key,
        IReadOnlyList<string> keys
    )
    {
        foreach (var child in upper.Children)
        {
            if (!lower.TryGet(child.Name, out var below) || below.Children.Count == 0)
            {
                continue;
            }

            var place = KeyText.Join(key, child.Name);
            if (below.IsList)
            {
                if (
                    child.Children.Count > 0
                    && (!child.IsList || keys.Any(one => KeyText.IsAtOrBelow(one, place)))
                    && Missing(child, below) is { } missing
                )
                {
                    return (place, KeyText.Join(place, missing), true);
                }

                continue;
            }

            if (child is { Value: not null, Children.Count: 0 } && below.Value is null)
            {
                return (place, KeyText.Join(place, FlatSettings.Of(below)[0].Key), false);
            }

            if (!child.IsList && Find(child, below, place, keys) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    /// <summary>In YAML, <c>a.b</c> and <c>b</c> in <c>a</c> are one key for Spring, but two here.</summary>
    private static (string Own, string Other)? OtherSpelling(ConfigNode upper, ConfigNode lower)
    {
        var below = FlatSettings.Of(lower).Select(static setting => setting.Key).ToLookup(Parted, KeyText.Identity);
        foreach (var (key, _) in FlatSettings.Of(upper))
        {
            var similar = below[Parted(key)];
            if (similar.FirstOrDefault() is { } other && !similar.Contains(key, KeyText.Identity))
            {
                return (key, other);
            }
        }

        return null;

        static string Parted(string key) => key.Replace('.', KeyText.Separator);
    }

    private static string? Missing(ConfigNode upper, ConfigNode lower) =>
        FlatSettings
            .Of(lower)
            .Select(static setting => setting.Key)
            .Except(FlatSettings.Of(upper).Select(static setting => setting.Key), KeyText.Identity)
            .FirstOrDefault();
}
