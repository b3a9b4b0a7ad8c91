using System.Runtime.CompilerServices;
using Concord.Documents.Model;
using Tomlyn.Syntax;

namespace Concord.Documents.Formats;

/// <summary>
/// Refuses a text whose syntax tree would fill the memory. The library cannot be stopped while it parses. It makes
/// several objects for each character of a dense text, and it continues after errors. So it gets longer and longer
/// beginnings of the text, and each result is measured.
/// </summary>
internal static class TomlSize
{
    /// <summary>So many characters add at most some 20 MB.</summary>
    internal const int StepCharacters = 64 * 1024;

    /// <summary>A cut through a valid text causes a few errors for each open bracket, far fewer than this.</summary>
    private const int ErrorsMax = 1000;

    /// <exception cref="ConfigException">The text is too large, or has very many errors.</exception>
    public static void Check(string text)
    {
        for (
            var length = StepCharacters;
            length < text.Length + StepCharacters && text.Length > StepCharacters;
            length += StepCharacters
        )
        {
            var beginning = Beginning(text, length);
            if (Measure(beginning) > ConfigLimits.TomlParts)
            {
                throw DocumentTree.TooLarge(
                    $"The document has more than {ConfigLimits.TomlParts} names, values, signs and comments.",
                    "Divide it into several configurations."
                );
            }
        }
    }

    /// <summary>This is a method of its own, so that the tree is garbage before the next one is made.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int Measure(string text)
    {
        var document = TomlReader.Parse(text);
        if (document.Diagnostics.Count > ErrorsMax)
        {
            // The library gives the position 0 to an error at the end of the text, which the cut may have caused.
            throw TomlReader.Malformed(
                document
                    .Diagnostics.Where(static one => one.Span.Start.Offset > 0)
                    .MinBy(static one => one.Span.Start.Offset)
                    ?? document.Diagnostics[0]
            );
        }

        return Parts(document);
    }

    /// <summary>The library throws if a text ends within an escape or a surrogate pair.</summary>
    private static string Beginning(string text, int length) =>
        length >= text.Length ? text : text[..(char.IsLowSurrogate(text[length]) ? length + 1 : length)] + "\n";

    private static int Parts(SyntaxNode node)
    {
        var parts = 1 + (node.LeadingTrivia?.Count ?? 0) + (node.TrailingTrivia?.Count ?? 0);
        for (var i = 0; i < node.ChildrenCount; i++)
        {
            parts += node.GetChild(i) is { } child ? Parts(child) : 0;
        }

        return parts;
    }
}
