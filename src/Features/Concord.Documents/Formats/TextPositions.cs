using System.Text;

namespace Concord.Documents.Formats;

/// <summary>
/// Lines and columns, from 1, of places in a text. Columns count UTF-16 units, as editors do. If the offsets only rise,
/// all answers together cost one pass through the document, however long its lines are.
/// </summary>
public sealed class TextPositions(byte[] utf8)
{
    private int _offset;
    private int _line = 1;
    private int _column = 1;

    /// <summary>How many bytes were looked at for all answers together.</summary>
    public long Passed { get; private set; }

    public (int Line, int Column) At(long offset)
    {
        var end = (int)Math.Clamp(offset, 0, utf8.Length);
        if (end < _offset)
        {
            (_offset, _line, _column) = (0, 1, 1);
        }

        var passed = utf8.AsSpan(_offset, end - _offset);
        Passed += passed.Length;
        var newline = passed.LastIndexOf((byte)'\n');
        if (newline >= 0)
        {
            _line += passed.Count((byte)'\n');
            _column = 1;
            passed = passed[(newline + 1)..];
        }

        _column += Encoding.UTF8.GetCharCount(passed);
        _offset = end;
        return (_line, _column);
    }

    /// <summary>The place that a reader names by line (from 0) and byte in that line.</summary>
    public (int Line, int Column) At(long line, long byteInLine)
    {
        var start = 0;
        for (var i = 0L; i < line; i++)
        {
            start += utf8.AsSpan(start).IndexOf((byte)'\n') + 1;
        }

        return At(start + byteInLine);
    }

    public static (int Line, int Column) OfChar(ReadOnlySpan<char> text, int offset)
    {
        var before = text[..Math.Min(offset, text.Length)];
        return (before.Count('\n') + 1, before.Length - before.LastIndexOf('\n'));
    }
}
