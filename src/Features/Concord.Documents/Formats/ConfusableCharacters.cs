using System.Buffers;
using System.Globalization;

namespace Concord.Documents.Formats;

/// <summary>
/// Characters that look like a space or a quotation mark but are different characters. Word processors, chats and web
/// pages put them into texts that people copy. They are a common fault in documents, and nobody can see them.
/// </summary>
internal static class ConfusableCharacters
{
    private const string Quotes = "“”„‟«»‘’‚";
    public const string Spaces = "\u00a0\u2007\u200b\u202f\u2060\u3000\uFEFF";

    private static readonly SearchValues<char> All = SearchValues.Create(Quotes + Spaces);

    /// <summary>A sentence about such a character in a line or in the line before it; null if there is none.</summary>
    /// <param name="line">Where the parser has found a fault, from 1. The cause can be at the end of the line
    /// before.</param>
    public static string? Hint(string text, int line)
    {
        var (number, hint) = (0, (string?)null);
        foreach (var range in text.AsSpan().Split('\n'))
        {
            var one = text.AsSpan(range);
            number++;
            if (number >= line - 1 && Find(one) is >= 0 and var at)
            {
                hint = string.Create(
                    CultureInfo.InvariantCulture,
                    $"Line {number}, column {at + 1} has {Name(one[at])} (U+{(int)one[at]:X4})."
                );
            }

            if (number == line)
            {
                break;
            }
        }

        return hint;
    }

    /// <summary>Finds the first such character outside of quotation marks. Inside them, it is part of a text.</summary>
    private static int Find(ReadOnlySpan<char> line)
    {
        var quotes = 0;
        for (var at = 0; line[at..].IndexOfAny(All) is >= 0 and var next; at++)
        {
            quotes += line.Slice(at, next).Count('"');
            at += next;
            if (quotes % 2 == 0)
            {
                return at;
            }
        }

        return -1;
    }

    private static string Name(char c) =>
        Quotes.Contains(c, StringComparison.Ordinal)
            ? "a typographic quotation mark instead of \" or '"
            : "a special space instead of an ordinary one";
}
