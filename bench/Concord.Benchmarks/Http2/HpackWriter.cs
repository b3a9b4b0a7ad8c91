using System.Text;

namespace Concord.Benchmarks.Http2;

/// <summary>
/// Writes the header blocks of one connection. A header goes into the table the first time, and takes one byte after
/// that. Usual gRPC clients do the same.
/// </summary>
internal sealed class HpackWriter
{
    private const int TableSizeMax = 4096;

    private readonly HpackTable _table = new(TableSizeMax);
    private int _tableSize = TableSizeMax;
    private bool _isResized;

    /// <summary>The server has set the size of the table. The next block confirms it.</summary>
    public void Limit(uint tableSize)
    {
        if (tableSize < _tableSize)
        {
            (_tableSize, _isResized) = ((int)tableSize, true);
            _table.Resize(_tableSize);
        }
    }

    /// <summary>Returns the bytes written. Names and values are ASCII.</summary>
    public int Write(ReadOnlySpan<(string Name, string Value)> headers, Span<byte> output)
    {
        var written = _isResized ? WriteNumber(0x20, 0x1f, _tableSize, output) : 0;
        _isResized = false;
        foreach (var (name, value) in headers)
        {
            if (_table.Find(name, value) is > 0 and var index)
            {
                written += WriteNumber(0x80, 0x7f, index, output[written..]);
                continue;
            }

            var nameIndex = HpackTable.FindName(name);
            if (_tableSize > 0)
            {
                written += WriteNumber(0x40, 0x3f, nameIndex, output[written..]);
                _table.Add(name, value);
            }
            else
            {
                written += WriteNumber(0, 0x0f, nameIndex, output[written..]);
            }

            if (nameIndex == 0)
            {
                written += WriteText(name, output[written..]);
            }

            written += WriteText(value, output[written..]);
        }

        return written;
    }

    private static int WriteText(string text, Span<byte> output)
    {
        var written = WriteNumber(0, 0x7f, text.Length, output);
        return written + Encoding.ASCII.GetBytes(text, output[written..]);
    }

    /// <summary>The number begins in the bits of the mask, beside the kind (RFC 7541, section 5.1).</summary>
    private static int WriteNumber(int kind, int mask, int number, Span<byte> output)
    {
        output[0] = (byte)(kind | Math.Min(number, mask));
        if (number < mask)
        {
            return 1;
        }

        var written = 1;
        for (number -= mask; number > 0x7f; number >>= 7)
        {
            output[written++] = (byte)(number | 0x80);
        }

        output[written] = (byte)number;
        return written + 1;
    }
}
