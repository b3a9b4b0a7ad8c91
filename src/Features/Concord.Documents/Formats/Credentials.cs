using System.Text.RegularExpressions;

namespace Concord.Documents.Formats;

/// <summary>Recognises passwords, tokens and private keys, by their key or by their text.</summary>
public static partial class Credentials
{
    public static bool LooksLikeOne(string key, string value) =>
        value is not ("" or ['$', '{', ..] or ['$', '$', '{', ..])
        && !Switch().IsMatch(value)
        && !value.Contains("ref{", StringComparison.Ordinal)
        && (
            CredentialKey().IsMatch(key)
            || Token().IsMatch(value)
            || (value.AsSpan().ContainsAny("=:\"> ") && CredentialText().IsMatch(value))
        );

    public static bool IsEncryptedBySops(string value) =>
        value.StartsWith("ENC[AES256_GCM,data:", StringComparison.Ordinal);

    /// <summary>Java reads all of these as booleans in YAML. As a secret, such a value would become a string.</summary>
    [GeneratedRegex(@"\A\s*(?:true|false|yes|no|on|off)\s*\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Switch();

    [GeneratedRegex(
        @"(?:passw(?:or)?d|pwd|passphrase|secret|token|(?:\A|[:.])(?:pass|credential)|redis[-_:.]auth"
            + @"|(?:passwords|secrets|tokens):[0-9]+"
            + @"|(?:api|access|private|secret|sign(?:ing)?|aes|encrypt(?:ion)?)[-_:.]?key)\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.RightToLeft
    )]
    private static partial Regex CredentialKey();

    /// <summary>Bearer tokens, and those of AWS, GitHub and Slack.</summary>
    [GeneratedRegex(@"\A(?:AKIA[A-Z0-9]{16}|gh[pos]_\w{30}|xox[bp]-|Bearer [\w.~+/=-]+\z)")]
    private static partial Regex Token();

    /// <summary>
    /// Connection strings, URLs with a password, a password in JSON, in XML or on a line of its own, and PEM keys.
    /// Each has one of the characters that the caller looks for first, because this search is slow.
    /// </summary>
    [GeneratedRegex(
        @"(?i:password|pwd|accountkey|sharedaccesskey)=(?!\$+\{)[^;&\s]|://[^/:@\s]*:(?!\$+\{)[^/@\s]+@"
            + @"|(?i:password|secret)(?:""\s*:\s*""|""\s+value=""|>(?:<!\[CDATA\[)?)(?!\$+\{)[^""<\s]"
            + @"|(?:\n|\A(?=.*\n))[ \t]*[\w.-]*(?i:password)[ \t]*[=:][ \t]*[""']?(?!\$+\{)[^""'\s]"
            + @"|PRIVATE KEY-----",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex CredentialText();
}
