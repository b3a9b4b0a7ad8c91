using System.Text.RegularExpressions;

namespace Concord.Documents.Formats;

/// <summary>Finds values such as <c>'it'\''s'</c> in a .env document. Earlier members cannot read them.</summary>
public static partial class JoinedQuotes
{
    [GeneratedRegex("""^[^#=\n]*=[ \t]*'[^']*'(\\'|"'")'""", RegexOptions.Multiline)]
    private static partial Regex Pattern { get; }

    public static bool AreIn(ConfigDocument document) =>
        document.Format == ConfigFormat.Env && Pattern.IsMatch(document.Text);
}
