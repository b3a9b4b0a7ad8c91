using System.Text.RegularExpressions;
using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>
/// A document has two ways to write a <c>${</c> that is not a reference. The first is Concord's own <c>$${</c>. The
/// second is an escape of the document's format. <c>"\u0024{…}"</c> is <c>${…}</c> for every reader of JSON, and nobody
/// writes that without a reason. Concord renders documents in the second way. So other programs read the value itself,
/// and Concord can read its own documents again.
/// </summary>
public static partial class ReferenceText
{
    /// <summary>A text that interpolation turns back into <paramref name="text"/>.</summary>
    public static string Escape(string text) => text.Replace("${", "$${", StringComparison.Ordinal);

    /// <summary>True for <c>${key}</c> and <c>${hosts:${zone}}</c>, without other text.</summary>
    public static bool IsOneReference(string text)
    {
        if (text is not ['$', '{', .., '}'])
        {
            return false;
        }

        var (at, depth) = (2, 1);
        for (; at < text.Length && depth > 0; at++)
        {
            depth += text.AsSpan(at - 1) switch
            {
                [not '$', '$', '{', ..] => 1,
                [_, '}', ..] => -1,
                _ => 0,
            };
        }

        return at == text.Length && depth == 0;
    }

    /// <summary>The reverse of <see cref="Escape"/>.</summary>
    public static string Unescape(string text) => text.Replace("$${", "${", StringComparison.Ordinal);

    /// <summary>
    /// Escapes each <c>${</c> in a document, so that Concord reads none as a reference. For other readers the document
    /// stays the same. This works for JSON, .properties, and YAML in double quotes.
    /// </summary>
    /// <remarks>
    /// <c>string.Replace</c> lists all places in pooled arrays. Each thread would keep megabytes of them afterwards.
    /// </remarks>
    public static string EscapeRendered(string document)
    {
        const string Escaped = "\\u0024";
        var count = document.AsSpan().Count("${");
        return count == 0
            ? document
            : string.Create(document.Length + (count * (Escaped.Length - 1)), document, static (output, text) =>
            {
                var rest = text.AsSpan();
                while (rest.IndexOf("${", StringComparison.Ordinal) is >= 0 and var at)
                {
                    rest[..at].CopyTo(output);
                    Escaped.CopyTo(output[at..]);
                    output = output[(at + Escaped.Length)..];
                    rest = rest[(at + 1)..];
                }

                rest.CopyTo(output);
            });
    }

    /// <summary>
    /// Turns the escapes of a quoted text (JSON, YAML, TOML) that make a <c>${</c> into <c>$${</c>; null if it has
    /// none.
    /// </summary>
    public static string? MarkEscaped(string quoted)
    {
        var marked = EscapedDollar().ReplaceEach(quoted, static escape => escape.Result("$1$$$$"));
        return ReferenceEquals(marked, quoted) || marked == quoted ? null : marked;
    }

    /// <summary>The backslash of the escape must not be escaped itself.</summary>
    [GeneratedRegex(@"(?<!\\)((?:\\\\)*)\\(?:u0024|x24|U00000024)(?=\{)", RegexOptions.CultureInvariant)]
    private static partial Regex EscapedDollar();
}
