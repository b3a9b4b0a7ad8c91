using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Concord.Documents.Formats;

/// <summary>
/// The input for the YAML parser. The parser refuses a literal block whose first line has only spaces, which is valid
/// and which Helm's <c>nindent</c> writes. These spaces move to the line above, so all positions stay the same.
/// </summary>
public static partial class YamlInput
{
    /// <summary>No reader goes this deep, and the parser's cost per token grows with the depth.</summary>
    private const int DepthMax = 256;

    public static StringReader Of(string text)
    {
        if (!BlankFirstLine().IsMatch(text))
        {
            return new(text);
        }

        // Inside another block, the same characters are content. Only the parser can tell.
        var headers = Headers(BlankFirstLine().Replace(text, Moved));
        return new(BlankFirstLine().Replace(text, found => headers.Contains(found.Index) ? Moved(found) : found.Value));
    }

    /// <summary>The scalars up to the first fault. The document's reader reports the fault.</summary>
    internal static List<Scalar> Scalars(TextReader input)
    {
        var (scalars, parser, depth) = (new List<Scalar>(), new Parser(input), 0);
        try
        {
            while (depth < DepthMax && parser.MoveNext())
            {
                depth += parser.Current!.NestingIncrease;
                if (parser.Current is Scalar scalar)
                {
                    scalars.Add(scalar);
                }
            }

            return scalars;
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException)
        {
            return scalars;
        }
    }

    private static HashSet<int> Headers(string text) =>
        [
            .. Scalars(new StringReader(text))
                .Where(static one => one.Style == ScalarStyle.Literal)
                .Select(one => text.IndexOf('|', (int)one.Start.Index)),
        ];

    private static string Moved(Match found) => found.Result("${header}${spaces}${end}");

    [GeneratedRegex(@"(?<header>\|[+-]?(?>[ \t]*)(?>#[^\r\n]{0,200})?)(?<end>\r\n?|\n)(?<spaces>(?> {2,}))(?=[\r\n])")]
    private static partial Regex BlankFirstLine();
}
