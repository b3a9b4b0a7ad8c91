using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>Tells a writer about plain values that look like credentials, by their key or by their text.</summary>
internal static class CredentialNote
{
    private const int KeysShown = 5;

    /// <param name="keys">The keys that were set. Empty for a whole document.</param>
    public static IEnumerable<string> Of(ConfigPath path, ConfigNode tree, IReadOnlyList<string> keys)
    {
        var written = keys.ToHashSet(KeyText.Identity);
        var found = FlatSettings
            .Of(tree, one => (keys.Count == 0 || written.Contains(one.Key)) && IsCredential(one.Key, one.Value.Text))
            .Select(static one => $"'{ConfigNames.Shorten(one.Key)}'")
            .ToList();
        if (found.Count > 0)
        {
            yield return string.Join(", ", found.Take(KeysShown))
                + (found.Count > KeysShown ? $" and {found.Count - KeysShown} more" : "")
                + (found.Count == 1 ? " looks like a credential, but is" : " look like credentials, but are")
                + $" stored in clear text. To encrypt a value: 'concord secrets mark {path} KEY'.";
        }
    }

    internal static bool IsCredential(string key, string value) =>
        !SecretMask.IsIn(value) && Credentials.LooksLikeOne(key, value);
}
