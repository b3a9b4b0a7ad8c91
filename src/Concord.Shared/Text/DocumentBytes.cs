using System.Text;
using System.Text.Unicode;
using System.Xml;

namespace Concord.Shared.Text;

/// <summary>
/// Turns the bytes of a document into text, for all programs that accept files. A byte order mark decides first, then
/// the caller, then the declaration of an XML document. Everything else must be UTF-8. Nothing is guessed, because a
/// wrong guess would be noticed only in production.
/// </summary>
internal static class DocumentBytes
{
    /// <summary>
    /// A document by itself stays well below the store's 1.5 MiB request limit, also when a draft's text is escaped.
    /// Comparable systems have the same limit (Consul 512 KB).
    /// </summary>
    public const int TextMax = 512 * 1024;

    /// <summary>
    /// The most input bytes that can decode to a text of <see cref="TextMax"/> bytes in UTF-8. UTF-32 has four bytes
    /// for each letter.
    /// </summary>
    public const int EncodedMax = (4 * TextMax) + 4;

    /// <summary>
    /// A <see cref="StreamReader"/> finds these too, but then replaces invalid bytes. UTF-32 comes before UTF-16,
    /// because their marks begin alike.
    /// </summary>
    private static readonly Encoding[] WithMark =
    [
        .. ((string[])["utf-8", "utf-32", "utf-32BE", "utf-16", "utf-16BE"]).Select(Strict),
    ];

    /// <param name="format">The word for the document's format, such as <c>xml</c>.</param>
    /// <param name="declared">The encoding that the user named, if any. A byte order mark takes precedence.</param>
    /// <exception cref="DocumentEncodingException">The encoding is unknown, or the bytes do not fit it.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes, string format, string? declared = null)
    {
        var text = DecodeAsWritten(bytes, format, declared);
        if (
            format != "xml"
            || XmlEncoding(text) is not { } own
            || own.Equals("utf-8", StringComparison.OrdinalIgnoreCase)
        )
        {
            return text;
        }

        // The text is passed on as UTF-8, and its own declaration must not say anything else.
        var at = text.IndexOf(own, text.IndexOf("encoding", StringComparison.Ordinal), StringComparison.Ordinal);
        return string.Concat(text.AsSpan(0, at), "utf-8", text.AsSpan(at + own.Length));
    }

    private static string DecodeAsWritten(ReadOnlySpan<byte> bytes, string format, string? declared)
    {
        foreach (var marked in WithMark)
        {
            if (bytes.StartsWith(marked.Preamble))
            {
                return Decode(marked, bytes[marked.Preamble.Length..]);
            }
        }

        if (!string.IsNullOrEmpty(declared))
        {
            return Decode(Strict(declared), bytes);
        }

        var own = format == "xml" ? XmlEncoding(Encoding.Latin1.GetString(bytes)) : null;
        var text = Decode(Strict(own ?? "utf-8"), bytes);

        // Editors save a file as UTF-8 and leave its declaration. Its letters would be garbled without a word.
        return own is not null && Utf8.IsValid(bytes) && text != Encoding.UTF8.GetString(bytes)
            ? throw new DocumentEncodingException(
                $"declares {own}, but is also UTF-8 with other letters.",
                0,
                0,
                "utf-8"
            )
            : text;
    }

    private static string Decode(Encoding encoding, ReadOnlySpan<byte> bytes)
    {
        try
        {
            // UTF-16 without a mark is valid in most other encodings, with a zero beside each letter of ASCII.
            return encoding.GetString(bytes) is var text && text.Contains('\0', StringComparison.Ordinal)
                ? throw new DocumentEncodingException(
                    "has zero bytes. It is binary data, or UTF-16 without a byte order mark.",
                    0,
                    0,
                    "utf-16"
                )
                : text;
        }
        catch (DecoderFallbackException e)
        {
            var before = bytes[..Math.Clamp(e.Index, 0, bytes.Length)];
            throw new DocumentEncodingException(
                $"is not {encoding.WebName.ToUpperInvariant()} text.",
                before.Count((byte)'\n') + 1,
                Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1
            );
        }
    }

    private static Encoding Strict(string name)
    {
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(
                name,
                EncoderFallback.ExceptionFallback,
                DecoderFallback.ExceptionFallback
            ) ?? Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new DocumentEncodingException($"is in the encoding '{name}', which is not known.", 0, 0);
        }
    }

    /// <summary>The encoding in the declaration of an XML document, or null.</summary>
    private static string? XmlEncoding(string text)
    {
        try
        {
            using var xml = XmlReader.Create(new StringReader(text));
            return xml.Read() && xml.NodeType == XmlNodeType.XmlDeclaration ? xml["encoding"] : null;
        }
        catch (XmlException)
        {
            // The document's reader reports this fault with its place.
            return null;
        }
    }
}

/// <param name="message">The rest of a sentence whose subject is the document.</param>
/// <param name="line">The line of the first invalid byte, from 1. 0 if there is none.</param>
/// <param name="likely">The encoding that the bytes suggest, if any.</param>
internal sealed class DocumentEncodingException(string message, int line, int column, string? likely = null)
    : Exception(message)
{
    /// <summary>The encoding for an example of how to name one.</summary>
    public string Example => likely ?? "windows-1252";

    public string Remedy =>
        likely == "utf-8" ? "Correct its declaration, or name its encoding" : "Save it as UTF-8, or name its encoding";

    /// <summary>A sentence to put before the remedy, with a space after it. Empty if there is no line.</summary>
    public string Place => line > 0 ? $"Line {line}, column {column}. " : "";

    public int Line => line;

    public int Column => column;
}
