namespace Concord.Mvcc;

/// <summary>
/// The part of the change log that a view can read: the positions from <see cref="Start"/> up to <see cref="End"/>.
/// </summary>
internal readonly struct ChangeLogView(KeyVersion?[][] chunks, long origin, long start, long end)
{
    /// <summary>
    /// Changes per chunk. These are 8 KiB of references, which is little to copy when the oldest chunk is shortened.
    /// </summary>
    public const int ChunkSize = 1024;

    public long Start => start;

    public long End => end;

    public KeyVersion this[long position]
    {
        get
        {
            var (chunk, slot) = Math.DivRem((int)(position - origin), ChunkSize);
            return chunks[chunk][slot] ?? throw new InvalidOperationException("The change log has a hole.");
        }
    }

    /// <summary>The position of the first change at or after a revision.</summary>
    /// <remarks>
    /// Each write asks for one of the newest revisions. Their changes are still in the cache of the processor, so the
    /// search begins at the end, with growing steps.
    /// </remarks>
    public long Find(long revision)
    {
        var (high, step) = (end, 1L);
        while (high - step >= start && this[high - step].ModRevision >= revision)
        {
            (high, step) = (high - step, step * 8);
        }

        var low = Math.Max(start, high - step + 1);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (this[middle].ModRevision < revision)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
