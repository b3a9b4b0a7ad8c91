using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Concord.Gateway.Proxying;

/// <summary>
/// UTF-8 that keeps every byte of a request's header. Routes compare headers as UTF-8, but a browser returns a cookie
/// in whatever bytes the service has set. Such a byte becomes a lone surrogate, which no valid UTF-8 decodes to.
/// </summary>
internal sealed class HeaderEncoding : Encoding
{
    private const int Escape = 0xDC00;

    public static HeaderEncoding Instance { get; } = new();

    public override int GetMaxByteCount(int charCount) => 3 * charCount;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetByteCount(char[] chars, int index, int count) =>
        Ascii.IsValid(chars.AsSpan(index, count))
            ? count
            : GetBytes(chars.AsSpan(index, count), new byte[GetMaxByteCount(count)].AsSpan());

    public override int GetCharCount(byte[] bytes, int index, int count) =>
        Ascii.IsValid(bytes.AsSpan(index, count))
            ? count
            : GetChars(bytes.AsSpan(index, count), new char[count].AsSpan());

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        GetBytes(chars.AsSpan(charIndex, charCount), bytes.AsSpan(byteIndex));

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        GetChars(bytes.AsSpan(byteIndex, byteCount), chars.AsSpan(charIndex));

    public override int GetBytes(ReadOnlySpan<char> chars, Span<byte> bytes)
    {
        var length = 0;
        while (true)
        {
            var status = Utf8.FromUtf16(
                chars,
                bytes[length..],
                out var read,
                out var written,
                replaceInvalidSequences: false
            );
            length += written;
            if (status == OperationStatus.Done)
            {
                return length;
            }

            // The high bit keeps any other surrogate from becoming a line break.
            bytes[length++] =
                status == OperationStatus.InvalidData
                    ? (byte)(chars[read] | 0x80)
                    : throw new ArgumentException("The buffer is too small.", nameof(bytes));
            chars = chars[(read + 1)..];
        }
    }

    public override int GetChars(ReadOnlySpan<byte> bytes, Span<char> chars)
    {
        var length = 0;
        while (true)
        {
            var status = Utf8.ToUtf16(
                bytes,
                chars[length..],
                out var read,
                out var written,
                replaceInvalidSequences: false
            );
            length += written;
            if (status == OperationStatus.Done)
            {
                return length;
            }

            chars[length++] =
                status == OperationStatus.InvalidData
                    ? (char)(Escape + bytes[read])
                    : throw new ArgumentException("The buffer is too small.", nameof(chars));
            bytes = bytes[(read + 1)..];
        }
    }
}
