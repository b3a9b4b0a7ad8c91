using Concord.Mvcc.Spilling;

namespace Concord.Mvcc;

/// <summary>
/// The part of the change log that a view can read: the positions from <see cref="Start"/> up to <see cref="End"/>.
/// </summary>
internal readonly struct ChangeLogView(ChangeChunk[] chunks, long origin, long start, long end, SpilledHistory spilled)
{
    public long Start => start;

    public long End => end;

    /// <summary>
    /// Changes up to this revision may be missing, and a search for them may go wrong. Check it after reading.
    /// </summary>
    public long FreedRevision => spilled.FreedRevision;

    public VersionRef this[long position]
    {
        get
        {
            var (chunk, slot) = Math.DivRem((int)(position - origin), ChangeChunk.Size);
            return chunks[chunk].Get(slot, spilled);
        }
    }

    /// <summary>The position of a change in memory, or -1 if it is older than the log.</summary>
    public long PositionOf(KeyVersion change)
    {
        var (low, high) = (0, (int)((end - origin + ChangeChunk.Size - 1) / ChangeChunk.Size));
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = chunks[middle].BeginsAfter(change) ? (low, middle) : (middle + 1, high);
        }

        var slot = low == 0 ? -1 : chunks[low - 1].SlotOf(change);
        return slot < 0 ? -1 : origin + ((low - 1L) * ChangeChunk.Size) + slot;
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
