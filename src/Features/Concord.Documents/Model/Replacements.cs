using System.Text;
using System.Text.RegularExpressions;

namespace Concord.Documents.Model;

public static class Replacements
{
    /// <summary>
    /// Replaces the matches in a text that may be long. <c>Regex.Replace</c> lists all parts of its result in pooled
    /// arrays. Each thread would keep tens of megabytes of them afterwards.
    /// </summary>
    public static string ReplaceEach(this Regex pattern, string text, Func<Match, string> replace)
    {
        var match = pattern.Match(text);
        if (!match.Success)
        {
            return text;
        }

        var (output, kept) = (new StringBuilder(text.Length), 0);
        for (; match.Success; match = match.NextMatch())
        {
            output.Append(text, kept, match.Index - kept).Append(replace(match));
            kept = match.Index + match.Length;
        }

        return output.Append(text, kept, text.Length - kept).ToString();
    }
}
