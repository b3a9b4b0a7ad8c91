namespace Concord.WebConsole.Shared;

internal static class Filters
{
    /// <summary>A word of this length is found quickly in any text, so the text need not be copied.</summary>
    private const int ShortLength = 8;

    /// <summary>True if the text contains the word. Case is ignored.</summary>
    /// <remarks>
    /// Outside of ASCII, the framework ignores case by comparing the word letter by letter at each position. A long
    /// word that nearly matches everywhere would keep a thread for seconds. An exact search is far faster.
    /// </remarks>
    public static bool Has(string text, string word) =>
        word.Length <= ShortLength || word.Length > text.Length
            ? text.Contains(word, StringComparison.OrdinalIgnoreCase)
            : text.ToUpperInvariant().AsSpan().Contains(word.ToUpperInvariant(), StringComparison.Ordinal);
}
