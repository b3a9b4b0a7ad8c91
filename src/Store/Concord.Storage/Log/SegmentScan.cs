using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// Reads one segment. If something in it is not a whole batch, this class decides whether a crash can have left it, or
/// whether acknowledged data has changed. docs/design/0002-log-format.md explains how.
/// </summary>
internal sealed class SegmentScan
{
    private readonly SectorReader _sectors;
    private readonly SegmentHeader _header;
    private readonly uint _salt;
    private readonly LogReplay _replay;
    private byte[] _payload = new byte[4096];

    private SegmentScan(SectorReader sectors, SegmentHeader header, uint salt, LogReplay replay)
    {
        _sectors = sectors;
        _header = header;
        _salt = salt;
        _replay = replay;
    }

    /// <summary>How many sectors are in use.</summary>
    public int End { get; private set; } = 1;

    /// <summary>
    /// The end of the last sector that is not empty. It is greater than <see cref="End"/> if the segment ends with a
    /// torn write.
    /// </summary>
    public int DirtyEnd { get; private set; } = 1;

    /// <summary>How many sectors are certainly durable, because a later sector says so.</summary>
    public int Flushed { get; private set; } = 1;

    private int Limit => Math.Min(_header.CapacitySectors, _sectors.Count);

    /// <summary>
    /// Reads a segment that another one follows. Every sector before <paramref name="end"/> must be valid, because it
    /// was durable.
    /// </summary>
    public static void ReadSealed(IDiskFile file, SegmentHeader header, uint salt, int end, LogReplay replay)
    {
        var scan = new SegmentScan(new SectorReader(file), header, salt, replay);
        while (scan.End < end)
        {
            if (scan.TryReadBatch() is { } problem)
            {
                throw scan.Damaged(scan.End, $"{problem} The next segment says that {end} sectors were written here.");
            }
        }
    }

    /// <summary>Reads durable batches from a sector on, until the replay has an entry.</summary>
    public static void ReadUpTo(
        IDiskFile file,
        SegmentHeader header,
        uint salt,
        int sector,
        LogIndex last,
        LogReplay replay
    )
    {
        var scan = new SegmentScan(new SectorReader(file), header, salt, replay) { End = sector };
        while (replay.Last < last)
        {
            if (scan.TryReadBatch() is { } problem)
            {
                throw scan.Damaged(scan.End, problem);
            }
        }
    }

    /// <summary>Reads the segment that was written last.</summary>
    public static SegmentScan ReadLast(IDiskFile file, SegmentHeader header, uint salt, LogReplay replay)
    {
        var scan = new SegmentScan(new SectorReader(file), header, salt, replay);

        // Linux counts zeros as data once they are in its cache, and reading makes it read ahead. So this comes first.
        long dataSectors = (file.FindEndOfData() + Sector.Size - 1) / Sector.Size;
        string? problem = null;
        while (problem is null && scan.End < scan.Limit)
        {
            problem = scan.TryReadBatch();
        }

        // If the file system has reported a hole where batches were read, its answer is wrong and is not used.
        scan.ExamineTail(problem, dataSectors < scan.End ? scan.Limit : (int)Math.Min(dataSectors, scan.Limit));
        return scan;
    }

    /// <summary>Applies the batch at <see cref="End"/> and moves past it, or returns why there is no batch.</summary>
    private string? TryReadBatch()
    {
        int payload = 0;
        for (int sector = End; sector < Limit; sector++)
        {
            ReadOnlySpan<byte> bytes = _sectors[sector];
            SectorState state = Sector.Examine(bytes, _salt, sector);
            if (state != SectorState.Valid)
            {
                return $"sector {sector} is {Describe(state)}.";
            }

            SectorPlace place = Sector.Place(bytes);
            if (place.HasFlag(SectorPlace.Seal))
            {
                throw Damaged(
                    sector,
                    "the segment was sealed, so a next one existed, but there is none (or it says otherwise)."
                );
            }

            if (place.HasFlag(SectorPlace.First) != (sector == End))
            {
                return $"sector {sector} does not belong to the batch that starts at sector {End}.";
            }

            Take(bytes[..Sector.PayloadSize], payload);
            payload += Sector.PayloadSize;
            Flushed = Math.Max(Flushed, Sector.Flushed(bytes));
            if (!place.HasFlag(SectorPlace.Last))
            {
                continue;
            }

            if (_replay.Apply(_payload.AsSpan(0, payload)) is { } problem)
            {
                throw Damaged(End, $"in the batch of sectors {End} to {sector}, {problem}");
            }

            End = DirtyEnd = sector + 1;
            return null;
        }

        return "the last batch does not end within the file.";
    }

    /// <summary>
    /// Checks that everything from <see cref="End"/> on is left over from writes that were never flushed, and that the
    /// file shows where they end.
    /// </summary>
    /// <param name="emptyFrom">The sectors from here on are known to be empty.</param>
    private void ExamineTail(string? problem, int emptyFrom)
    {
        for (int sector = End; sector < emptyFrom; sector++)
        {
            ReadOnlySpan<byte> bytes = _sectors[sector];
            SectorState state = Sector.Examine(bytes, _salt, sector);
            if (state == SectorState.Empty)
            {
                continue;
            }

            DirtyEnd = sector + 1;
            if (state == SectorState.Damaged)
            {
                throw Damaged(sector, $"sector {sector} was written completely and has changed since.");
            }

            if (state == SectorState.Valid)
            {
                Flushed = Math.Max(Flushed, Sector.Flushed(bytes));
            }
        }

        if (Flushed > End)
        {
            throw Damaged(
                End,
                $"{problem} Later sectors prove that {Flushed} sectors were durable, so this is not a torn write."
            );
        }
        // Sectors are written in order, so an empty one proves that nothing durable followed it. A file that was cut
        // short may lack this proof.
        if (_sectors.Count < _header.CapacitySectors && DirtyEnd >= Limit)
        {
            throw Damaged(
                _sectors.Count,
                $"the file ends after {_sectors.Count} sectors of {_header.CapacitySectors}, "
                    + $"and the log may have continued there."
            );
        }
    }

    private void Take(ReadOnlySpan<byte> bytes, int at)
    {
        if (_payload.Length < at + bytes.Length)
        {
            Array.Resize(ref _payload, 2 * _payload.Length);
        }

        bytes.CopyTo(_payload.AsSpan(at));
    }

    private StorageDamagedException Damaged(int sector, string found) =>
        new(_header.Name.Path, Sector.Offset(sector), found);

    private static string Describe(SectorState state) =>
        state switch
        {
            SectorState.Empty => "empty",
            SectorState.Torn => "half written",
            _ => "damaged (its checksum is wrong)",
        };
}
