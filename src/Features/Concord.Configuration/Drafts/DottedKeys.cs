using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// People type keys with dots, and some names have dots too. So <c>level.org.hibernate</c> makes a new key beside the
/// name <c>org.hibernate</c> in the group <c>level</c>, which its writer wanted to change.
/// </summary>
internal static class DottedKeys
{
    /// <param name="keys">The keys that were set, in ':' form.</param>
    public static IEnumerable<string> Notes(ConfigNode tree, IReadOnlyList<string> keys, Action checkpoint)
    {
        if (keys.Count == 0)
        {
            return [];
        }

        var spellings = FlatSettings.Of(tree).Select(static setting => setting.Key).ToLookup(Parted, KeyText.Identity);
        return keys.Where(key =>
            {
                // One key can have thousands of spellings.
                checkpoint();
                return spellings[Parted(key)].Contains(key, KeyText.Identity);
            })
            .SelectMany(key => spellings[Parted(key)].Except([key], KeyText.Identity).Select(other => Note(key, other)))
            .Take(1);
    }

    private static string Parted(string key) => key.Replace('.', KeyText.Separator);

    private static string Note(string key, string other) =>
        $"'{ConfigNames.Shorten(key)}' does not change '{ConfigNames.Shorten(other)}', because a dot belongs to a name "
        + "in one of them. Services will get both keys. To change the second one, write it exactly like that, and "
        + "remove the first one.";
}
