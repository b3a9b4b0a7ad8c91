namespace Concord.Storage;

/// <summary>The segment that the log writes to.</summary>
internal sealed class LogSegment(IDiskFile file, SegmentHeader header, uint salt, int end) : IDisposable
{
    /// <summary>
    /// How many bytes of zeros are written ahead at a time. They last for many flushes of a single client, and hardly
    /// lengthen the one flush that writes them.
    /// </summary>
    private const int AheadBytes = 64 << 10;

    /// <summary>The same for the batches of many clients, which would use up the short step in a few flushes.</summary>
    private const int FarAheadBytes = 1 << 20;

    private static readonly byte[] Zeros = new byte[FarAheadBytes];

    private int _dirtyEnd = end;
    private int _writtenEnd = end;

    public SegmentHeader Header => header;

    public SegmentName Name => header.Name;

    public long Bytes => Sector.Offset(header.CapacitySectors);

    /// <summary>The number of sectors in use.</summary>
    public int End { get; private set; } = end;

    /// <summary>The number of durable sectors.</summary>
    public int Flushed { get; private set; } = end;

    /// <summary>The sectors that a batch may still use. One is reserved for the seal.</summary>
    public int Room => header.CapacitySectors - End - 1;

    /// <summary>Writes a batch after the others. If that fails, the segment stays as it was.</summary>
    public void Append(BatchEncoder batch)
    {
        WipeFailedWrite();
        ReadOnlySpan<byte> bytes = batch.Complete(salt, End, Flushed);
        WriteAhead(End + batch.SectorCount);
        _dirtyEnd = End + batch.SectorCount;
        file.Write(bytes, Sector.Offset(End));
        End = _dirtyEnd;
    }

    public void Flush()
    {
        if (Flushed == End)
        {
            return;
        }

        file.Flush();
        Flushed = End;
    }

    /// <summary>Records that a next segment exists, so that recovery notices if it is lost.</summary>
    public void Seal()
    {
        WipeFailedWrite();
        Span<byte> sector = stackalloc byte[Sector.Size];
        sector.Clear();
        Sector.Complete(sector, salt, End, Flushed, SectorPlace.First | SectorPlace.Last | SectorPlace.Seal);
        file.Write(sector, Sector.Offset(End));
        file.Flush();
    }

    /// <summary>
    /// Overwrites the remains of a write with zeros and makes that durable. The first pass clears the marks and
    /// checksums, which show that a sector is complete. Power may fail during the second pass. A sector with zeros in
    /// its payload and an intact mark would then look like damage.
    /// </summary>
    public static void Wipe(IDiskFile file, int firstSector, int endSector)
    {
        var zeros = new byte[Math.Min(endSector - firstSector, 128) * Sector.Size];
        for (int sector = firstSector; sector < endSector; sector++)
        {
            file.Write(zeros.AsSpan(0, Sector.ProofSize), Sector.Offset(sector) + Sector.ProofAt);
        }

        file.Flush();
        for (int sector = firstSector; sector < endSector; sector += zeros.Length / Sector.Size)
        {
            int count = Math.Min(zeros.Length / Sector.Size, endSector - sector);
            file.Write(zeros.AsSpan(0, count * Sector.Size), Sector.Offset(sector));
        }

        file.Flush();
    }

    public void Dispose() => file.Dispose();

    // The first write to an allocated block makes the flush write twice: the data, and the file's block map. So zeros
    // are written there some flushes earlier. The blocks read as zeros anyway.
    private void WriteAhead(int batchEnd)
    {
        if (batchEnd <= _writtenEnd)
        {
            return;
        }

        // Larger batches would use up the long step quickly too, so its zeros would only be more to write.
        bool isMedium = Sector.Offset(batchEnd - End) is > AheadBytes / 16 and <= FarAheadBytes / 8;
        int step = (isMedium ? FarAheadBytes : AheadBytes) / Sector.Size;
        int ahead = Math.Min(header.CapacitySectors, (batchEnd / step + 1) * step);
        file.Write(Zeros.AsSpan(0, (ahead - batchEnd) * Sector.Size), Sector.Offset(batchEnd));
        _writtenEnd = ahead;
    }

    // A write that failed half-way may have left complete sectors. If a shorter batch were written over them and then
    // torn by a crash, it could seem to continue with one of them. So they are cleared first.
    private void WipeFailedWrite()
    {
        if (_dirtyEnd == End)
        {
            return;
        }

        Wipe(file, End, _dirtyEnd);
        Flushed = End;
        _dirtyEnd = End;
    }
}
