namespace Concord.Http.Http2;

/// <summary>What a field or a block does to the header table.</summary>
internal enum TableChange
{
    None,

    /// <summary>It adds entries, if the table has room for them.</summary>
    Adds,

    /// <summary>It sets the size of the table to 0.</summary>
    Closes,

    /// <summary>It sets another size, or the change is not known.</summary>
    Other,
}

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

    public TableChange Change { get; private set; }

    /// <summary>The block ends in the middle of a field. Kestrel refuses it.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>If a block sets sizes, the last one counts.</summary>
    public static TableChange ChangeOf(ReadOnlySpan<byte> block)
    {
        var change = TableChange.None;
        var fields = new HeaderFields(block);
        while (fields.MoveNext())
        {
            if (change == TableChange.None || fields.Change is TableChange.Closes or TableChange.Other)
            {
                change = fields.Change;
            }
        }

        return fields.IsBroken ? TableChange.Other : change;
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

        (Index, Name, Value) = (index, null, null);
        Change =
            isAdded ? TableChange.Adds
            : !isResize ? TableChange.None
            : index == 0 ? TableChange.Closes
            : TableChange.Other;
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
