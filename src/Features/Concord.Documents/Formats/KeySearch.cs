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

    private static string WithColons(string text) =>
        text.Replace(":[", ":", StringComparison.Ordinal)
            .Replace("__", ":", StringComparison.Ordinal)
            .Replace("]", "", StringComparison.Ordinal)
            .Replace('[', ':')
            .Replace('.', ':')
            .Replace('/', ':');
}
