using System.IO.Enumeration;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>Keys as people name them: with ':' or '.', a group for all its keys, and <c>*</c> for any text.</summary>
internal sealed class KeyPatterns(IReadOnlyCollection<string> patterns)
{
    /// <summary>Each is compared with every key.</summary>
    private const int WildcardsMax = 64;

    private readonly ILookup<string, string> _names = patterns
        .SelectMany(Spellings, static (pattern, spelling) => (pattern, spelling))
        .ToLookup(static one => one.spelling, static one => one.pattern, KeyText.Identity);

    private readonly string[] _wildcards = [.. patterns.Where(HasWildcard)];

    /// <exception cref="ConfigException">There are too many, or one is too long.</exception>
    public static KeyPatterns From(IReadOnlyCollection<string> patterns, string field) =>
        patterns.Count <= ConfigLimits.KeysPerDocument
        && patterns.Count(HasWildcard) <= WildcardsMax
        && patterns.All(static one => one.Length <= ConfigLimits.KeyCharacters)
            ? new(patterns)
            : throw new ConfigException(
                new(
                    ConfigErrorCode.TooLarge,
                    "There are too many keys, or one is too long.",
                    field,
                    $"Name at most {ConfigLimits.KeysPerDocument} keys of {ConfigLimits.KeyCharacters} characters, "
                        + $"and at most {WildcardsMax} with '*'."
                )
            );

    public bool Includes(string key) => Matching(key).Any();

    /// <summary>True if a pattern is this key itself, not a group above it or a wildcard.</summary>
    public bool Names(string key) => _names.Contains(key);

    /// <summary>A misspelt key must not leave a password in clear text.</summary>
    /// <exception cref="ConfigException">A pattern matches none of the keys.</exception>
    public void RequireIn(IEnumerable<string> keys, string where, string field)
    {
        if (patterns.Except(keys.SelectMany(Matching)).FirstOrDefault() is { } unknown)
        {
            throw new ConfigException(
                new(
                    ConfigErrorCode.UnknownKey,
                    $"No value in {where} has the key '{ConfigNames.Shorten(unknown)}'.",
                    field,
                    "Check its spelling. A key of another layer, such as the defaults, is marked in that layer."
                )
            );
        }
    }

    private static bool HasWildcard(string pattern) => pattern.Contains('*', StringComparison.Ordinal);

    private static string[] Spellings(string pattern) =>
        [pattern, KeyText.Normalise(pattern.Trim()), KeyText.Undotted(TypedKeys.WithIndexes(pattern.Trim()))];

    /// <summary>The patterns that include the key.</summary>
    public IEnumerable<string> Matching(string key) =>
        KeyText
            .Upwards(key)
            .Append(KeyText.Undotted(key))
            .SelectMany(group => _names[group])
            .Concat(
                _wildcards.Where(one => Spellings(one).Any(text => FileSystemName.MatchesSimpleExpression(text, key)))
            );
}
