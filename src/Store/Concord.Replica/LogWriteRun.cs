using System.Runtime.InteropServices;
using Concord.Raft;

namespace Concord.Replica;

/// <summary>
/// Consecutive writes that are appended to the log as one. Under load, one flush covers dozens of writes. Appended one
/// by one, each would cost a system call and a partly empty sector.
/// </summary>
internal sealed class LogWriteRun
{
    /// <summary>
    /// The most bytes that are appended together, because they are encoded in memory first. A single write may be
    /// larger.
    /// </summary>
    private const int BytesMax = 1 << 20;

    /// <summary>Roughly the bytes that an entry takes besides its data. They bound a run of empty entries.</summary>
    private const int EntryOverhead = 32;

    private readonly List<LogEntry> _entries = [];
    private int _bytes;

    /// <summary>The number of writes in the run.</summary>
    public int Count { get; private set; }

    /// <summary>The newest hard state; null if no write changes it.</summary>
    public HardState? HardState { get; private set; }

    public ReadOnlySpan<LogEntry> Entries => CollectionsMarshal.AsSpan(_entries);

    /// <summary>
    /// Adds a write. False if it does not continue the run, because it replaces entries in it, begins with a snapshot,
    /// or makes it too large.
    /// </summary>
    public bool TryAdd(LogWrite write)
    {
        var bytes = 0;
        foreach (var entry in write.Entries.Span)
        {
            bytes += entry.Data.Length + EntryOverhead;
        }

        if (Count > 0 && (write.Snapshot is not null || _bytes + bytes > BytesMax || !Continues(write.Entries.Span)))
        {
            return false;
        }

        _entries.AddRange(write.Entries.Span);
        _bytes += bytes;
        HardState = write.HardState ?? HardState;
        Count++;
        return true;
    }

    public void Clear()
    {
        _entries.Clear();
        (_bytes, Count, HardState) = (0, 0, null);
    }

    private bool Continues(ReadOnlySpan<LogEntry> next) =>
        next.IsEmpty || _entries.Count == 0 || next[0].Index == _entries[^1].Index.Next;
}
