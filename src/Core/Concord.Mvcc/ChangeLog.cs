using Concord.Mvcc.Spilling;

namespace Concord.Mvcc;

/// <summary>
/// All changes since the compaction, in the order of their revisions. Watches read their history from it. The changes
/// are in chunks that the log shares with its views. A view reads only the slots that were filled when it was made. The
/// log never uses a slot twice, and it never changes the part of the directory that a view can see. To drop old
/// chunks, it makes a new directory.
/// </summary>
internal sealed class ChangeLog
{
    private ChangeChunk[] _chunks = new ChangeChunk[4];
    private int _chunkCount;
    private long _origin;
    private long _start;
    private long _end;

    public SpilledHistory Spilled { get; } = new();

    /// <summary>The position of the oldest change that is kept.</summary>
    public long Start => _start;

    /// <summary>The position after the newest change.</summary>
    public long End => _end;

    public ChangeLogView View => new(_chunks, _origin, _start, _end, Spilled);

    public void Append(KeyVersion change)
    {
        var slot = (int)((_end - _origin) % ChangeChunk.Size);
        if (slot == 0)
        {
            AddChunk(change);
        }

        _chunks[_chunkCount - 1].Set(slot, change);
        _end++;
    }

    /// <summary>Replaces a change that is in the log. Allowed only before the first view is made.</summary>
    public void Replace(KeyVersion change, KeyVersion by)
    {
        var (chunk, slot) = Math.DivRem((int)(View.PositionOf(change) - _origin), ChangeChunk.Size);
        _chunks[chunk].Set(slot, by);
    }

    /// <summary>Keeps only the address of a change, if the log still has its position.</summary>
    public void Spill(long position, uint address)
    {
        if (position >= _start)
        {
            var (chunk, slot) = Math.DivRem((int)(position - _origin), ChangeChunk.Size);
            _chunks[chunk].Spill(slot, address);
        }
    }

    /// <summary>Drops the changes before a position.</summary>
    public void DropBefore(long position)
    {
        if (position == _start)
        {
            return;
        }

        var dropped = (int)((position - _origin) / ChangeChunk.Size);
        var kept = _chunkCount - dropped;
        var chunks = new ChangeChunk[Math.Max(4, kept * 2)];
        Array.Copy(_chunks, dropped, chunks, 0, kept);
        _chunks = chunks;
        _chunkCount = kept;
        _origin += (long)dropped * ChangeChunk.Size;
        _start = position;
        ForgetStartOfFirstChunk();
        FreeDroppedRuns();
    }

    public void FreeDroppedRuns() => Spilled.FreeBefore(_start < _end ? View[_start].ModRevision : long.MaxValue);

    /// <summary>
    /// A chunk can only be dropped as a whole. This clears its dropped slots, so that the garbage collector can free
    /// their versions earlier.
    /// </summary>
    private void ForgetStartOfFirstChunk()
    {
        var forgotten = (int)(_start - _origin);
        if (forgotten > 0)
        {
            _chunks[0] = _chunks[0].From(forgotten);
        }
    }

    private void AddChunk(KeyVersion first)
    {
        if (_chunkCount == _chunks.Length)
        {
            Array.Resize(ref _chunks, _chunkCount * 2);
        }

        _chunks[_chunkCount++] = new((first.ModRevision, first.SubRevision));
    }
}
