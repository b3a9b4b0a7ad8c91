using System.Text.RegularExpressions;

namespace Concord.Documents.Editing;

/// <summary>
/// Writes texts as YAML. They are plain if every reader reads them as a text, and otherwise quoted as in JSON (YAML
/// 1.2.2, section 1.3).
/// </summary>
public static partial class YamlText
{
    public static string Name(string text) => IsPlain(text) ? text : Quote(text);

    public static string Quote(string text) => QuotedText.Of(text);

    public static bool IsPlain(string text) => Plain().IsMatch(text) && !Keyword().IsMatch(text);

    /// <summary>True if the text, without quotes, may be a boolean, a number or a time in YAML 1.1 or 1.2.</summary>
    public static bool MayHaveKind(string text) => Keyword().IsMatch(text) || NumberOrTime().IsMatch(text);

    [GeneratedRegex(@"\A[+-]?[0-9.][A-Za-z0-9_.+-]*(?:[: ][A-Za-z0-9_.+-]+)*\z")]
    private static partial Regex NumberOrTime();

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_./-]*\z")]
    private static partial Regex Plain();

    [GeneratedRegex(@"\A(true|false|null|yes|no|on|off|y|n)\z", RegexOptions.IgnoreCase)]
    private static partial Regex Keyword();
}
