namespace Concord.Documents.Formats;

/// <summary>People search for a key as their code spells it.</summary>
public static class KeySearch
{
    /// <summary>
    /// True if the key has the word, with any separators: <c>redis.hosts[0]</c>, <c>REDIS__HOSTS</c> and
    /// <c>redis/hosts</c> find <c>redis:hosts:0</c>. Case is ignored.
    /// </summary>
    public static bool Matches(string key, ReadOnlySpan<char> word) =>
        key.AsSpan().Contains(word, StringComparison.OrdinalIgnoreCase)
        || (
            (word.Trim("./[]:").ContainsAny("./[:") || word.Trim('_').Contains("__", StringComparison.Ordinal))
            && WithColons(key).Contains(WithColons(word.ToString()), StringComparison.OrdinalIgnoreCase)
        );

    /// <summary>True if the key or the value has the word, or each has its side of <c>KEY=VALUE</c>.</summary>
    public static bool Matches(string key, string value, string word) =>
        Matches(key, word)
        || value.Contains(word, StringComparison.OrdinalIgnoreCase)
        || (
            word.IndexOf('=', StringComparison.Ordinal) is > 0 and var at
            && Matches(key, word.AsSpan(0, at))
            && value.AsSpan().Contains(word.AsSpan(at + 1), StringComparison.OrdinalIgnoreCase)
        );

    private static string WithColons(string text) =>
        text.Replace(":[", ":", StringComparison.Ordinal)
            .Replace("__", ":", StringComparison.Ordinal)
            .Replace("]", "", StringComparison.Ordinal)
            .Replace('[', ':')
            .Replace('.', ':')
            .Replace('/', ':');
}
