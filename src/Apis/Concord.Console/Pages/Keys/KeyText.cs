using System.Text;
using Google.Protobuf;

namespace Concord.WebConsole.Pages.Keys;

/// <summary>
/// Keys and values are bytes, but most are text. Those that are not are written as hexadecimal digits, so that every
/// key has an address.
/// </summary>
internal static class KeyText
{
    private const string Hex = "hex:";

    private static readonly UTF8Encoding Strict = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    public static string Of(ByteString bytes) =>
        Read(bytes) is { } text && !text.Any(char.IsControl) && !text.StartsWith(Hex, StringComparison.Ordinal)
            ? text
            : Hex + Convert.ToHexStringLower(bytes.Span);

    /// <exception cref="FormatException">The text begins with <c>hex:</c> but is not hexadecimal.</exception>
    public static ByteString Parse(string text) =>
        text.StartsWith(Hex, StringComparison.Ordinal)
            ? ByteString.CopyFrom(Convert.FromHexString(text.AsSpan(Hex.Length)))
            : ByteString.CopyFromUtf8(text);

    /// <summary>Null if the bytes are not UTF-8.</summary>
    public static string? Read(ByteString bytes)
    {
        try
        {
            return Strict.GetString(bytes.Span);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
