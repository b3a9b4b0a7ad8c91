using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// Reads entries that this process has appended to the log, so that they need not stay in memory. It remembers where
/// some batches begin. Between two of these marks, no entry replaces another one. Any thread may use it.
/// </summary>
public sealed class WrittenEntries
{
    /// <summary>A read returns the entries between two marks. These 512 KiB fit into one message to a member.</summary>
    private const int SectorsPerMark = 1024;

    private readonly IDisk _disk;
    private readonly MemberIdentity _identity;

    /// <summary>Only the thread of the log replaces the array.</summary>
    private volatile Mark[] _marks = [];
    private long _keptFrom = long.MaxValue;

    internal WrittenEntries(IDisk disk, MemberIdentity identity) => (_disk, _identity) = (disk, identity);

    /// <summary>The first entry that can be read. Null if there is none.</summary>
    public LogIndex? First => _marks is [var mark, ..] ? mark.First : null;

    internal LogIndex KeptFrom => new(Volatile.Read(ref _keptFrom));

    /// <summary>New snapshots do not remove the entries from this one on, unless the disk is full.</summary>
    public void KeepFrom(LogIndex? first) => Volatile.Write(ref _keptFrom, first?.Value ?? long.MaxValue);

    /// <summary>Reads some entries from the first one on. None if the log no longer has that one.</summary>
    /// <param name="last">It must be committed and durable, so that nothing up to it changes during the read.</param>
    /// <exception cref="StorageDamagedException">The segment is damaged.</exception>
    /// <exception cref="DiskException">The segment cannot be opened.</exception>
    public LogEntry[] Read(LogIndex first, LogIndex last)
    {
        var marks = _marks;
        var at = Array.FindLastIndex(marks, mark => mark.First <= first);
        if (at < 0)
        {
            return [];
        }

        var (start, header, sector, chain) = marks[at];
        last = at + 1 < marks.Length && marks[at + 1].First <= last ? marks[at + 1].First.Previous : last;
        var replay = new LogReplay(
            header with
            {
                Name = header.Name with { FirstIndex = start },
                Chain = chain,
            },
            first.Previous
        );
        try
        {
            using var file = _disk.Open(header.Name.Path, writable: false);
            SegmentScan.ReadUpTo(file, header, Sector.Salt(_identity, header.Name.Sequence), sector, last, replay);
        }
        catch (Exception error) when (error is DiskException or StorageDamagedException && !(First <= first))
        {
            // A snapshot has replaced the segment meanwhile.
            return [];
        }

        return [.. replay.EntriesAfter(first.Previous).TakeWhile(entry => entry.Index <= last)];
    }

    /// <param name="replaces">The log already had an entry at the first index of the batch.</param>
    internal void Appended(LogIndex first, in SegmentHeader header, int sector, uint chain, bool replaces)
    {
        if (
            replaces
            || _marks is not [.., var last]
            || last.Header.Name != header.Name
            || sector - last.Sector >= SectorsPerMark
        )
        {
            var kept = _marks.Length;
            while (kept > 0 && _marks[kept - 1].First >= first)
            {
                kept--;
            }

            _marks = [.. _marks.AsSpan(0, kept), new(first, header, sector, chain)];
        }
    }

    /// <summary>Forgets a segment and those before it.</summary>
    internal void Forget(SegmentName segment) =>
        _marks = Array.FindAll(_marks, mark => mark.Header.Name.Sequence > segment.Sequence);

    /// <summary>The start of a batch.</summary>
    /// <param name="Chain">The checksum of the record before it.</param>
    private sealed record Mark(LogIndex First, SegmentHeader Header, int Sector, uint Chain);
}
