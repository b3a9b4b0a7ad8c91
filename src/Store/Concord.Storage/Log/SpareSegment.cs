namespace Concord.Storage;

/// <summary>
/// The file that becomes the next segment. It is allocated and empty, and has a temporary name. One thread may prepare
/// it while another writes to the log. If the log needs the file before it is ready, it waits, but no longer than it
/// would take to make the file.
/// </summary>
internal sealed class SpareSegment(IDisk disk) : IDisposable
{
    private readonly Lock _lock = new();
    private volatile IDiskFile? _file;
    private bool _isDisposed;

    public bool IsReady => _file is not null;

    /// <summary>
    /// Makes the file if there is none. Does nothing after <see cref="Dispose"/>, because another process may have the
    /// directory by then.
    /// </summary>
    public void Prepare(long bytes)
    {
        lock (_lock)
        {
            if (_file is null && !_isDisposed)
            {
                Allocate(bytes);
            }
        }
    }

    /// <summary>
    /// Turns the spare file into a segment with a durable header and its final name. The file is made now if there is
    /// none. The directory is not flushed yet. After <see cref="DiskFullException"/> nothing of the file is left.
    /// </summary>
    public LogSegment Use(in SegmentHeader header, MemberIdentity identity)
    {
        lock (_lock)
        {
            long bytes = Sector.Offset(header.CapacitySectors);
            if (_file is null)
            {
                Allocate(bytes);
            }

            IDiskFile file = _file!;
            Span<byte> sector = stackalloc byte[Sector.Size];
            header.Write(sector, identity);
            try
            {
                if (file.Length < bytes)
                {
                    file.Preallocate(bytes);
                }

                file.Write(sector, 0);
                Flush(file);
                disk.Rename(SegmentName.SparePath, header.Name.Path);
            }
            catch (DiskFullException)
            {
                Discard();
                throw;
            }

            _file = null;
            return new LogSegment(file, header, Sector.Salt(identity, header.Name.Sequence), end: 1);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _file?.Dispose();
            _file = null;
        }
    }

    private void Allocate(long bytes)
    {
        _file = disk.Create(SegmentName.SparePath);
        try
        {
            _file.Preallocate(bytes);
            Flush(_file);
        }
        catch (DiskException)
        {
            Discard();
            throw;
        }
    }

    /// <summary>A full disk is not final in this flush, because the file has no entries and is discarded.</summary>
    private static void Flush(IDiskFile file)
    {
        try
        {
            file.Flush();
        }
        catch (DiskException error) when (error.LacksRoom)
        {
            throw new DiskFullException(error.Message, error);
        }
    }

    private void Discard()
    {
        _file?.Dispose();
        _file = null;
        disk.Delete(SegmentName.SparePath);
    }
}
