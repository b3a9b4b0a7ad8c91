namespace Concord.Documents.Formats;

/// <summary>
/// Lines and columns of places in a string, for readers that go from its start to its end. Each character is looked at
/// once. <see cref="TextPositions"/> does the same for bytes.
/// </summary>
internal struct CharPositions
{
    private int _passed;
    private int _newlines;
    private int _lineStart;

    /// <param name="offset">The offset must not be smaller than that of the previous call.</param>
    public (int Line, int Column) At(ReadOnlySpan<char> text, int offset)
    {
        var passed = text[_passed..offset];
        if (passed.LastIndexOf('\n') is >= 0 and var newline)
        {
            _newlines += passed.Count('\n');
            _lineStart = _passed + newline + 1;
        }

        _passed = offset;
        return (_newlines + 1, offset - _lineStart + 1);
    }
}
