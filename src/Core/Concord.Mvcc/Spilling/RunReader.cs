namespace Concord.Mvcc.Spilling;

/// <summary>Reads versions of a run in key order, many of them with one call to the host.</summary>
internal sealed class RunReader(SpillRun run)
{
    /// <summary>A walk has a reader for each run. Together, they take about a hundredth of the history.</summary>
    private const int WindowBytes = 16 << 10;

    private byte[]? _window;
    private int _start;
    private int _end;

    /// <inheritdoc cref="SpillRun.Read"/>
    public KeyVersion? Read(int index) =>
        RecordOf(index) is { IsEmpty: false } record ? run.Decode(index, record.ToArray()) : run.Read(index);

    /// <summary>
    /// The bytes are valid until the next call. If they are empty, the caller must use <see cref="SpillRun.Read"/>.
    /// </summary>
    public ReadOnlySpan<byte> RecordOf(int index)
    {
        var (offset, length) = (run.OffsetOf(index), run.RecordLength(index));
        if (length > WindowBytes / 2)
        {
            return [];
        }

        if (offset < _start || offset + length > _end)
        {
            _window ??= new byte[Math.Min(WindowBytes, run.Length)];
            var count = Math.Min(WindowBytes, run.Length - offset);
            (_start, _end) = (offset, offset);
            if (!run.Bytes.TryRead(_window.AsSpan(0, count), offset))
            {
                return [];
            }

            _end += count;
        }

        return _window.AsSpan(offset - _start, length);
    }
}
