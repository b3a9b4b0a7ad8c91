using System.Text.RegularExpressions;

namespace Concord.Documents.Formats;

/// <summary>Rules out documents for a <see cref="KeySearch"/> without parsing them.</summary>
public static partial class TextSearch
{
    /// <summary>False only if no setting of the document matches the word.</summary>
    public static bool MayMatch(ConfigDocument document, string word)
    {
        // Escapes, Spring's literals and the other formats make values that are not in the text.
        if (
            document.Format is not (ConfigFormat.Yaml or ConfigFormat.Json or ConfigFormat.Properties)
            || document.Content.Contains('\\', StringComparison.Ordinal)
            || SpringKeys.IsMarked(document)
        )
        {
            return true;
        }

        // The search ignores this bracket in a key.
        var text = document.Content.Replace("]", "", StringComparison.Ordinal);
        return Fragment().Matches(word).All(one => IsIndex(one.Value) || Has(one.Value));

        bool Has(string fragment) => text.Contains(fragment, StringComparison.OrdinalIgnoreCase);

        static bool IsIndex(string fragment) => fragment.All(char.IsAsciiDigit);
    }

    /// <summary>No format writes these characters in another way, or separates the names of a key with them.</summary>
    [GeneratedRegex("[A-Za-z0-9-]+")]
    private static partial Regex Fragment();
}
