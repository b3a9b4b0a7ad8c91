namespace Concord.Server.Http.Http2;

/// <summary>
/// Steps through the fields of a header block (RFC 7541, section 6). It has no header table and decodes no text.
/// </summary>
internal ref struct HeaderFields(ReadOnlySpan<byte> block)
{
    private readonly ReadOnlySpan<byte> _block = block;
    private int _position;

    /// <summary>The table entry with the name of the field. 0 if the block itself contains the name.</summary>
    public int Index { get; private set; }

    /// <summary>Where the name is in the block; null if it is in the table.</summary>
    public (int Start, int Length, bool IsHuffman)? Name { get; private set; }

    /// <summary>Where the value is in the block; null if it is in the table.</summary>
    public (int Start, int Length, bool IsHuffman)? Value { get; private set; }

    /// <summary>The field is added to the table, or it changes the size of the table.</summary>
    public bool ChangesTable { get; private set; }

    /// <summary>The block ends in the middle of a field. Kestrel refuses it.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>True if a block is complete and leaves the header table as it is.</summary>
    public static bool KeepTable(ReadOnlySpan<byte> block)
    {
        var fields = new HeaderFields(block);
        while (fields.MoveNext())
        {
            if (fields.ChangesTable)
            {
                return false;
            }
        }

        return !fields.IsBroken;
    }

    public bool MoveNext()
    {
        if (_position == _block.Length)
        {
            return false;
        }

        IsBroken = !ReadField();
        return !IsBroken;
    }

    private bool ReadField()
    {
        var first = _block[_position];
        var isIndexed = (first & 0x80) != 0;
        var isAdded = (first & 0xc0) == 0x40;
        var isResize = (first & 0xe0) == 0x20;
        var prefixBits =
            isIndexed ? 7
            : isAdded ? 6
            : isResize ? 5
            : 4;
        if (ReadNumber(prefixBits) is not { } index)
        {
            return false;
        }

        (Index, Name, Value, ChangesTable) = (index, null, null, isAdded || isResize);
        return isIndexed
            || isResize
            || ((index != 0 || (Name = ReadText()) is not null) && (Value = ReadText()) is not null);
    }

    private (int Start, int Length, bool IsHuffman)? ReadText()
    {
        if (_position >= _block.Length)
        {
            return null;
        }

        var isHuffman = (_block[_position] & 0x80) != 0;
        if (ReadNumber(7) is not { } length || length > _block.Length - _position)
        {
            return null;
        }

        var start = _position;
        _position += length;
        return (start, length, isHuffman);
    }

    private int? ReadNumber(int prefixBits)
    {
        // In a block that fits into a frame, lengths and indexes need at most three bytes after the prefix.
        const int ShiftMax = 14;
        var mask = (1 << prefixBits) - 1;
        var value = _block[_position++] & mask;
        if (value < mask)
        {
            return value;
        }

        for (var shift = 0; shift <= ShiftMax && _position < _block.Length; shift += 7)
        {
            var octet = _block[_position++];
            value += (octet & 0x7f) << shift;
            if ((octet & 0x80) == 0)
            {
                return value;
            }
        }

        return null;
    }
}
