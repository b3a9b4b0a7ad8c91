using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>Keys as people type them: with dots, also where a name has dots, and with indexes in brackets.</summary>
public static partial class TypedKeys
{
    /// <summary>The key that the editors must get, so that they change what the document has already.</summary>
    public static string In(ConfigNode tree, string typed)
    {
        var key = typed.Trim();

        // The editors refuse a longer key.
        if (key.Length > ConfigLimits.KeyCharacters || tree.At(key.Split(KeyText.Separator)) is not null)
        {
            return typed;
        }

        key = WithIndexes(key);
        var isPresent = tree.At(KeyText.Normalise(key).Split(KeyText.Separator)) is not null;
        return (isPresent ? null : KeySpelling.Find(tree, key)) ?? key;
    }

    /// <summary>Reads <c>hosts[0].port</c> as a .properties file does: <c>hosts:0:port</c>.</summary>
    public static string WithIndexes(string key) =>
        Index().IsMatch(key)
            ? KeyText.Normalise(Index().Replace(key, key.Contains(':', StringComparison.Ordinal) ? ":$1" : ".$1"))
            : key;

    [GeneratedRegex(@"(?<=[^.:])\[(0|[1-9][0-9]{0,8})\](?=[.:\[]|\z)")]
    private static partial Regex Index();
}
