namespace Concord.Raft;

/// <summary>
/// The entries of a <see cref="RaftLog"/>, in chunks. One array would need three times their memory while it doubles,
/// and the member would wait for the copy. A slice never changes, because no slot of a chunk is written twice.
/// </summary>
internal sealed class EntryChunks
{
    /// <summary>Most slices fit into one chunk of this size, and the chunk is still cheap to copy.</summary>
    public const int ChunkSize = 256;

    private readonly List<LogEntry[]> _chunks = [];

    /// <summary>The slots of the first chunk whose entries were dropped.</summary>
    private int _dropped;

    public int Count { get; private set; }

    public ref readonly LogEntry this[int position]
    {
        get
        {
            var (chunk, slot) = Locate(position);
            return ref _chunks[chunk][slot];
        }
    }

    public void Add(in LogEntry entry)
    {
        var (chunk, slot) = Locate(Count);
        if (chunk == _chunks.Count)
        {
            _chunks.Add(new LogEntry[ChunkSize]);
        }

        _chunks[chunk][slot] = entry;
        Count++;
    }

    /// <summary>The entries are copied only if they lie in several chunks. The count must be at least 1.</summary>
    public ReadOnlyMemory<LogEntry> Slice(int start, int count)
    {
        var (chunk, slot) = Locate(start);
        if (slot + count <= ChunkSize)
        {
            return _chunks[chunk].AsMemory(slot, count);
        }

        var copy = new LogEntry[count];
        for (var copied = 0; copied < count; (chunk, slot) = (chunk + 1, 0))
        {
            var length = Math.Min(ChunkSize - slot, count - copied);
            Array.Copy(_chunks[chunk], slot, copy, copied, length);
            copied += length;
        }

        return copy;
    }

    /// <summary>Drops the entry at this position and all later ones.</summary>
    public void DropFrom(int position)
    {
        var (chunk, slot) = Locate(position);
        _chunks.RemoveRange(chunk + 1, _chunks.Count - chunk - 1);
        KeepOnly(chunk, ..slot);
        Count = position;
    }

    /// <summary>Drops the entries before this position. Positions then count from the first one that is left.</summary>
    public void DropBefore(int position)
    {
        (var chunk, _dropped) = Locate(position);
        _chunks.RemoveRange(0, chunk);
        Count -= position;
        if (_dropped > 0)
        {
            KeepOnly(0, _dropped..);
        }
    }

    private (int Chunk, int Slot) Locate(int position) => Math.DivRem(_dropped + position, ChunkSize);

    /// <summary>Slices may still show the old chunk. The new one does not keep the data of dropped entries.</summary>
    private void KeepOnly(int chunk, Range slots)
    {
        var copy = new LogEntry[ChunkSize];
        _chunks[chunk].AsSpan(slots).CopyTo(copy.AsSpan(slots));
        _chunks[chunk] = copy;
    }
}
