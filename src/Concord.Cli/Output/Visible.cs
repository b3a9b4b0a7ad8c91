using System.Globalization;
using System.Text;

namespace Concord.Cli.Output;

/// <summary>
/// Makes text safe for a terminal: control characters become escapes, so a stored value can neither move the cursor nor
/// break a table.
/// </summary>
internal static class Visible
{
    public static string Of(string text)
    {
        if (!text.Any(NeedsEscape))
        {
            return text;
        }

        var visible = new StringBuilder(text.Length + 8);
        foreach (var character in text)
        {
            Append(visible, character);
        }

        return visible.ToString();
    }

    /// <summary>The signed-in user comes first.</summary>
    public static string Author(params IEnumerable<string> authors) => Of(Protocol.V1.AuthorName.Shown(authors));

    /// <summary>Such as "by ann" or "written by dev, approved by ann".</summary>
    public static string Credit(string author, IReadOnlyList<string>? writtenBy, IReadOnlyList<string>? approvedBy) =>
        Of(Protocol.V1.Credit.Of(author, writtenBy ?? [], approvedBy ?? []));

    /// <summary>
    /// Makes a text of several lines safe for a terminal. Line breaks and tabs stay; other characters that could move
    /// the cursor or change colours become escapes.
    /// </summary>
    public static string Lines(string text) =>
        string.Join(
            '\n',
            text.Split('\n').Select(line => string.Join('\t', line.TrimEnd('\r').Split('\t').Select(Of)))
        );

    private static bool NeedsEscape(char character) => char.IsControl(character) || IsDirectional(character);

    /// <summary>Characters that change the direction of writing can make one value look like another.</summary>
    private static bool IsDirectional(char character) =>
        character is (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');

    private static void Append(StringBuilder visible, char character)
    {
        switch (character)
        {
            case '\n':
                visible.Append("\\n");
                break;
            case '\r':
                visible.Append("\\r");
                break;
            case '\t':
                visible.Append("\\t");
                break;
            case var _ when NeedsEscape(character):
                visible.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
                break;
            default:
                visible.Append(character);
                break;
        }
    }
}
