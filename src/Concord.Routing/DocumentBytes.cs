using System.Text;
using System.Text.RegularExpressions;

namespace Concord.Routing;

/// <summary>
/// Turns the bytes of a document into text, for all programs that accept files. A byte order mark decides first. Then
/// comes the encoding that the caller or the document declares, then UTF-8, and last the usual encoding of the format.
/// An ambiguous document is refused, because a wrong guess would be noticed only in production.
/// </summary>
public static partial class DocumentBytes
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

    /// <summary>The start of a note for <see cref="FallsBackToLatin1"/>. An example must follow.</summary>
    public const string Latin1Note =
        "It is not UTF-8, so it is read as ISO 8859-1. If its letters are garbled, name its encoding:";

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <param name="format">The word for the document's format, such as <c>xml</c>.</param>
    /// <param name="declared">
    /// The name of the declared encoding, if there is one. A byte order mark takes precedence.
    /// </param>
    /// <exception cref="DocumentEncodingException">The encoding cannot be found out, or the bytes are not valid text in
    /// it.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes, string format, string? declared = null)
    {
        var text = DecodeAsWritten(bytes, format, declared);
        // The text is passed on as UTF-8, and its own declaration must not say anything else.
        return
            format == "xml"
            && XmlDeclaration().Match(text) is { Success: true } declaration
            && !declaration.Groups[1].ValueSpan.Equals("utf-8", StringComparison.OrdinalIgnoreCase)
            ? string.Concat(
                text.AsSpan(0, declaration.Groups[1].Index),
                "utf-8",
                text.AsSpan(declaration.Groups[1].Index + declaration.Groups[1].Length)
            )
            : text;
    }

    /// <summary>True if only Java's custom decides the encoding. That is a guess, which GBK text passes too.</summary>
    public static bool FallsBackToLatin1(ReadOnlySpan<byte> bytes, string format) =>
        format == "properties" && Marked(bytes) is null && Invalid(bytes) >= 0;

    private static string DecodeAsWritten(ReadOnlySpan<byte> bytes, string format, string? declared)
    {
        if (Marked(bytes) is var (marked, length))
        {
            return Decode(marked, bytes[length..]);
        }

        if (!string.IsNullOrEmpty(declared))
        {
            return Decode(Named(declared), bytes);
        }

        var end = Invalid(bytes);
        if (
            format == "xml"
            && XmlDeclaration().Match(Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, 256)]))
                is { Success: true } declaration
        )
        {
            var name = declaration.Groups[1].Value;
            if (!IsUtf8(bytes, end, name))
            {
                return Decode(Named(name), bytes);
            }

            RefuseAmbiguous(bytes, name);
        }

        if (end < 0)
        {
            return Utf8.GetString(bytes);
        }

        // Java reads .properties as ISO 8859-1. Bytes from 0x80 to 0x9F are letters in the code pages of Windows, but
        // not in ISO 8859-1.
        if (format == "properties" && bytes.IndexOfAnyInRange((byte)0x80, (byte)0x9F) < 0)
        {
            return Encoding.Latin1.GetString(bytes);
        }

        throw Fault(bytes, end, $"is not UTF-8 text: the byte 0x{bytes[end]:X2} is invalid.");
    }

    /// <summary>
    /// Many XML files declare one encoding, but an editor has saved them in another. Valid UTF-8 with letters beyond
    /// ASCII is read as UTF-8. So is a file that declares UTF-16 but does not look like it.
    /// </summary>
    private static bool IsUtf8(ReadOnlySpan<byte> bytes, int invalid, string declared) =>
        invalid < 0
        && (
            declared.StartsWith("utf", StringComparison.OrdinalIgnoreCase)
            || bytes.IndexOfAnyInRange((byte)0x80, (byte)0xFF) >= 0
        );

    /// <summary>
    /// Many Chinese, Japanese and Korean words in their own code pages are valid UTF-8 by chance, with two bytes for a
    /// letter. In real UTF-8 these languages need three bytes, which seldom happens by chance.
    /// </summary>
    private static void RefuseAmbiguous(ReadOnlySpan<byte> utf8, string declared)
    {
        var at = utf8.IndexOfAnyInRange((byte)0x80, (byte)0xFF);
        if (
            at >= 0
            && !utf8.ContainsAnyInRange((byte)0xE0, (byte)0xFF)
            && CodePagesEncodingProvider.Instance.GetEncoding(declared) is { IsSingleByte: false }
        )
        {
            throw Fault(utf8, at, $"declares {declared}, but may be UTF-8, which gives other letters.", declared);
        }
    }

    /// <summary>
    /// The encoding of a byte order mark, or of UTF-16 and UTF-32 without one: the zero bytes of the first letter
    /// identify these.
    /// </summary>
    private static (Encoding Encoding, int Length)? Marked(ReadOnlySpan<byte> bytes) =>
        bytes switch
        {
            [0xEF, 0xBB, 0xBF, ..] => (Utf8, 3),
            [0xFF, 0xFE, 0, 0, ..] => (
                new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true),
                4
            ),
            [0, 0, 0xFE, 0xFF, ..] => (
                new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true),
                4
            ),
            [0xFF, 0xFE, ..] => (
                new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true),
                2
            ),
            [0xFE, 0xFF, ..] => (
                new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true),
                2
            ),
            [not 0, 0, 0, 0, ..] => (
                new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true),
                0
            ),
            [0, 0, 0, not 0, ..] => (
                new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true),
                0
            ),
            [not 0, 0, ..] => (
                new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true),
                0
            ),
            [0, not 0, ..] => (
                new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true),
                0
            ),
            _ => null,
        };

    private static string Decode(Encoding encoding, ReadOnlySpan<byte> bytes)
    {
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException e)
        {
            throw Fault(bytes, Math.Clamp(e.Index, 0, bytes.Length), $"is not text in {encoding.WebName}.");
        }
    }

    private static Encoding Named(string name)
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

    /// <summary>The first byte that is not valid UTF-8. -1 if all are.</summary>
    private static int Invalid(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        while (at < bytes.Length)
        {
            if (Rune.DecodeFromUtf8(bytes[at..], out _, out var length) != System.Buffers.OperationStatus.Done)
            {
                return at;
            }

            at += length;
        }

        return -1;
    }

    private static DocumentEncodingException Fault(
        ReadOnlySpan<byte> bytes,
        int at,
        string message,
        string? likely = null
    )
    {
        var before = bytes[..at];
        var line = before.Count((byte)'\n') + 1;
        return new(
            message,
            line,
            Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1,
            likely
        );
    }

    [GeneratedRegex(
        """\A\s*<\?xml\s[^>]*?encoding\s*=\s*["']([A-Za-z][A-Za-z0-9._-]*)["']""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex XmlDeclaration();
}

/// <param name="message">The rest of a sentence whose subject is the document.</param>
/// <param name="line">The line of the first invalid byte, from 1. 0 if there is none.</param>
/// <param name="likely">The encoding that the document declares, if it may also be UTF-8.</param>
public sealed class DocumentEncodingException(string message, int line, int column, string? likely = null)
    : Exception(message)
{
    /// <summary>The encoding for an example of how to name one.</summary>
    public string Example => likely ?? "windows-1252";

    public string Remedy =>
        likely is null
            ? $"Save it as UTF-8, or name its encoding, such as {Example}"
            : $"Name its encoding, utf-8 or {likely}";

    public int Line => line;

    public int Column => column;
}
