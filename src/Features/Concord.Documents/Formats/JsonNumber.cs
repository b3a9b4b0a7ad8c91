using System.Globalization;
using System.Text.RegularExpressions;

namespace Concord.Documents.Formats;

/// <summary>Numbers as JSON writes them (RFC 8259, section 6); only these are numbers in a rendered document.</summary>
public static partial class JsonNumber
{
    public static bool IsMatch(string text) => text.Length is > 0 and <= 64 && Number().IsMatch(text);

    /// <summary>JSON's spelling of a YAML number such as <c>0x1F</c>, <c>0o644</c> or <c>.5</c>; else null.</summary>
    public static string? From(string text) =>
        text switch
        {
            not [(>= '0' and <= '9') or '-' or '.', ..] => null,
            _ when IsMatch(text) => text,
            _ when !YamlNumber().IsMatch(text) => null,
            ['0', var radix, .. var digits] => Convert
                .ToUInt64(digits, radix == 'x' ? 16 : 8)
                .ToString(CultureInfo.InvariantCulture),
            _ => text.Replace(".", "0.", StringComparison.Ordinal),
        };

    /// <summary>Longer digits, <c>012</c> and <c>+49</c> stay texts: they are mostly ids and phone numbers.</summary>
    [GeneratedRegex(@"\A(0x[0-9a-fA-F]{1,16}|0o[0-7]{1,21}|-?\.[0-9]{1,32}([eE][+-]?[0-9]{1,3})?)\z")]
    private static partial Regex YamlNumber();

    [GeneratedRegex(@"\A-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?\z", RegexOptions.CultureInvariant)]
    private static partial Regex Number();
}
