using Concord.Mvcc.Spilling;
using Concord.Storage;
using Concord.Store;

namespace Concord.Replica.Spilling;

/// <summary>
/// The file for the spilled versions of one key space. It has no name, so it ends with the process and needs no
/// cleanup. Its blocks are used again, because freeing room on a disk delays the flushes of the log. One thread at
/// a time may call these methods. Any thread may read and free the parts.
/// </summary>
/// <param name="fail">Stops the replica. A restart gets the history from the snapshot and the log again.</param>
internal sealed class SpillFile(IDisk disk, int blockBytes, Action<Exception> fail)
{
    public const string Name = "history.tmp";

    /// <summary>A disk frees this many blocks of the usual size in a few milliseconds.</summary>
    private const int BlocksPerShrink = 32;

    /// <summary>The lowest block is used first, so that the end of the file becomes free.</summary>
    private readonly SortedSet<int> _free = [];
    private readonly List<Part> _parts = [];
    private readonly byte[] _buffer = new byte[blockBytes];
    private IDiskFile? _file;
    private int _blocks;
    private volatile bool _isClosed;

    public long Bytes => (long)_blocks * blockBytes;

    /// <summary>Stores one part. If this fails, the part is freed.</summary>
    /// <exception cref="DiskException">The disk has refused the bytes. Earlier parts are not affected.</exception>
    public void Write(Action<ISpilledBytes> write)
    {
        TakeBackFreed();
        var part = new Part(this, blockBytes);
        _parts.Add(part);
        try
        {
            write(part);
            part.WriteBlock();

            // A write that the disk refuses must fail now, while the versions are still in memory.
            _file?.Flush();
        }
        catch
        {
            part.Free();
            throw;
        }
    }

    /// <summary>Returns some room to the disk if most of the file is unused.</summary>
    public void Shrink()
    {
        TakeBackFreed();
        var before = _blocks;
        while (before - _blocks < BlocksPerShrink && _free.Count > _blocks / 2 && _free.Remove(_blocks - 1))
        {
            _blocks--;
        }

        if (_blocks < before)
        {
            _file?.Truncate(Bytes);
        }
    }

    /// <summary>Returns all room to the disk at once, if all parts were freed.</summary>
    public void Empty()
    {
        TakeBackFreed();

        // A compaction may be just about to free a part. The next check of the disk then empties the file.
        if (_parts.Count > 0)
        {
            return;
        }

        _file?.Truncate(0);
        _free.Clear();
        _blocks = 0;
    }

    /// <summary>Gives the key space up. Its readers get an error, and their next try uses the new state.</summary>
    public void Close()
    {
        _isClosed = true;
        _file?.Dispose();
    }

    private void TakeBackFreed() =>
        _parts.RemoveAll(part =>
        {
            var isFreed = part.IsFreed;
            if (isFreed)
            {
                _free.UnionWith(part.Blocks);
            }

            return isFreed;
        });

    private int TakeBlock()
    {
        var lowest = _free.Min;
        return _free.Remove(lowest) ? lowest : _blocks++;
    }

    private IDiskFile Create()
    {
        // A crash may have left the name.
        if (disk.Exists(Name))
        {
            disk.Delete(Name);
        }

        var file = disk.Create(Name);
        try
        {
            disk.Delete(Name);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private int Read(Span<byte> buffer, long position)
    {
        try
        {
            return _file!.Read(buffer, position);
        }
        catch (ObjectDisposedException)
        {
            throw StoreFailures.StateReplaced();
        }
        catch (DiskException error)
        {
            throw Fail(error.Message, error);
        }
    }

    /// <summary>Returns the error for the reader. It makes clients use another member.</summary>
    private StoreException Fail(string reason, Exception? inner = null)
    {
        var error = new DiskException(
            $"Could not read old versions of keys from the temporary file in the data directory. {reason} "
                + "Check the disk and start this member again. The snapshot and the log have the same versions.",
            inner
        );
        fail(error);
        return StoreFailures.Stopped();
    }

    private sealed class Part(SpillFile owner, int blockBytes) : ISpilledBytes
    {
        private volatile bool _isFreed;
        private int _length;

        public List<int> Blocks { get; } = [];

        public bool IsFreed => _isFreed;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            while (!bytes.IsEmpty)
            {
                var room = owner._buffer.AsSpan(_length - (Blocks.Count * blockBytes));
                var count = Math.Min(bytes.Length, room.Length);
                bytes[..count].CopyTo(room);
                bytes = bytes[count..];
                _length += count;
                if (count == room.Length)
                {
                    WriteBlock();
                }
            }
        }

        public void WriteBlock()
        {
            if (_length - (Blocks.Count * blockBytes) is > 0 and var count)
            {
                var file = owner._file ??= owner.Create();
                Blocks.Add(owner.TakeBlock());
                file.Write(owner._buffer.AsSpan(0, count), (long)Blocks[^1] * blockBytes);
            }
        }

        public bool TryRead(Span<byte> buffer, int offset)
        {
            var isComplete = true;
            while (!buffer.IsEmpty && !_isFreed)
            {
                var (block, start) = Math.DivRem(offset, blockBytes);
                var count = Math.Min(buffer.Length, blockBytes - start);
                isComplete &= owner.Read(buffer[..count], ((long)Blocks[block] * blockBytes) + start) == count;
                buffer = buffer[count..];
                offset += count;
            }

            // If this part was freed meanwhile, another one may have written to its blocks.
            Interlocked.MemoryBarrier();
            if (owner._isClosed)
            {
                throw StoreFailures.StateReplaced();
            }

            return !_isFreed && (isComplete ? true : throw owner.Fail("The file became shorter."));
        }

        public Exception ReportDamage() => owner.Fail("The bytes differ from those that were written.");

        public void Free() => _isFreed = true;
    }
}
