using Concord.Configuration.Model;
using Concord.Documents.Model;

namespace Concord.Configuration.Overview;

/// <summary>Checks the fields that the requests have in common.</summary>
internal static class OverviewFields
{
    private const int ValueCharacters = 200;

    public static int Limit(int limit, int usual, int most) =>
        limit == 0 ? usual
        : limit > 0 && limit <= most ? limit
        : throw Refusal.Invalid($"{limit} is not a limit.", "limit", $"Ask for 1 to {most}, or leave it out.");

    /// <summary>A test that a text has all words, in any case.</summary>
    public static Func<string, bool> Words(string text, string field)
    {
        RequestText.CheckLength(text, ConfigLimits.KeyCharacters, field);
        var words = text.ToUpperInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length > ConfigLimits.SearchWords)
        {
            throw Refusal.Invalid("There are too many words.", field, $"Give at most {ConfigLimits.SearchWords}.");
        }

        // An exact search is far faster than one that ignores the case of letters outside ASCII.
        return candidate =>
            words.Length == 0
            || (
                candidate.ToUpperInvariant() is var upper
                && Array.TrueForAll(words, word => upper.Contains(word, StringComparison.Ordinal))
            );
    }

    /// <summary>A value for a list. The page of its release or document has all of it.</summary>
    public static string Cut(string text) =>
        text.Length <= ValueCharacters
            ? text
            : text[..(char.IsLowSurrogate(text[ValueCharacters]) ? ValueCharacters + 1 : ValueCharacters)] + "…";
}
