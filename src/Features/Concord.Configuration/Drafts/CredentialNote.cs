using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>Tells a writer about plain values that look like credentials, by their key or by their text.</summary>
internal static partial class CredentialNote
{
    private const int KeysShown = 5;

    /// <param name="keys">The keys that were set. Empty for a whole document.</param>
    public static IEnumerable<string> Of(ConfigPath path, ConfigNode tree, IReadOnlyList<string> keys)
    {
        var written = keys.ToHashSet(KeyText.Identity);
        var found = FlatSettings
            .Of(tree)
            .Where(one => (keys.Count == 0 || written.Contains(one.Key)) && IsCredential(one.Key, one.Value.Text))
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
        value is not ("" or ['$', '{', ..] or ['$', '$', '{', ..])
        && !bool.TryParse(value, out _)
        && !SecretMask.IsIn(value)
        && !value.Contains("ref{", StringComparison.Ordinal)
        && (CredentialKey().IsMatch(key) || CredentialText().IsMatch(value));

    [GeneratedRegex(
        @"(?:passw(?:or)?d|pwd|passphrase|secret|token|(?:api|access|private|secret|signing)[-_:]?key)\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex CredentialKey();

    /// <summary>Connection strings, URLs with a password, PEM keys, and the tokens of AWS, GitHub and Slack.</summary>
    [GeneratedRegex(
        @"(?i:password|pwd|accountkey|sharedaccesskey)=(?!\$+\{)[^;&\s]|://[^/:@\s]*:(?!\$+\{)[^/@\s]+@"
            + @"|PRIVATE KEY-----|\A(?:AKIA[A-Z0-9]{16}|gh[pos]_\w{30}|xox[bp]-)",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex CredentialText();
}
