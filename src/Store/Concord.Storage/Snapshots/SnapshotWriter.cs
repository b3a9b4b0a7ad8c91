using System.Buffers.Binary;
using Concord.Raft;

namespace Concord.Storage;

/// <summary>
/// Writes one snapshot under a temporary name, from this member's own state or from the data that another member sends.
/// <see cref="Commit"/> gives it its final name. If the writer is disposed before that, it removes its file. It may be
/// used on another thread than the log.
/// </summary>
public sealed class SnapshotWriter : IDisposable
{
    /// <summary>
    /// The bytes between two flushes. On some file systems, a flush of the log waits for all unwritten bytes of the
    /// device. With frequent flushes here, it never waits for a whole snapshot.
    /// </summary>
    private const int FlushBytes = 8 << 20;

    /// <summary>The bytes that go to the disk at a time. A flush of the log waits behind them.</summary>
    private const int WritebackBytes = 1 << 20;

    private readonly IDisk _disk;
    private readonly IDiskFile _file;
    private readonly string _directory;
    private readonly string _finalPath;
    private readonly Action<DiskException>? _notDeleted;
    private readonly byte[] _chunk = GC.AllocateUninitializedArray<byte>(
        SnapshotFormat.ChunkHeadSize + SnapshotFormat.ChunkBytesMax
    );
    private int _filled;
    private long _position;
    private long _unflushed;
    private uint _chain;
    private bool _committed;

    /// <param name="directory">Where both paths are.</param>
    internal SnapshotWriter(
        IDisk disk,
        string directory,
        string temporaryPath,
        string finalPath,
        SnapshotMetadata metadata,
        MemberIdentity identity,
        Action<DiskException>? notDeleted = null
    )
    {
        byte[] header = SnapshotFormat.WriteHeader(metadata, identity);
        _disk = disk;
        _notDeleted = notDeleted;
        _directory = directory;
        _finalPath = finalPath;
        Position = new(metadata.Index, metadata.Term);
        _file = disk.Create(temporaryPath);
        try
        {
            _file.Write(header, 0);
        }
        catch (DiskException)
        {
            Dispose();
            throw;
        }

        _position = header.Length;
        _chain = BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(header.Length - 4));
    }

    /// <summary>The position of the snapshot in the log.</summary>
    public LogPosition Position { get; }

    /// <summary>The bytes of the body that were written so far.</summary>
    public long BodyBytes { get; private set; }

    /// <summary>
    /// The CRC-32C of the body so far. It does not depend on the size of the pieces that were written.
    /// </summary>
    public uint BodyChecksum { get; private set; }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        BodyBytes += bytes.Length;
        BodyChecksum = Crc32C.Append(BodyChecksum, bytes);
        while (bytes.Length > 0)
        {
            int count = Math.Min(bytes.Length, SnapshotFormat.ChunkBytesMax - _filled);
            bytes[..count].CopyTo(_chunk.AsSpan(SnapshotFormat.ChunkHeadSize + _filled));
            _filled += count;
            bytes = bytes[count..];
            if (_filled == SnapshotFormat.ChunkBytesMax)
            {
                WriteChunk();
            }
        }
    }

    /// <summary>Makes the snapshot durable and gives it its final name. Returns its position in the log.</summary>
    public LogPosition Commit()
    {
        ObjectDisposedException.ThrowIf(_committed, this);
        if (_filled > 0)
        {
            WriteChunk();
        }

        WriteTrailer();
        _file.Flush();
        _disk.Rename(_file.Path, _finalPath);
        _committed = true;
        _disk.FlushDirectory(_directory);
        return Position;
    }

    public void Dispose()
    {
        _file.Dispose();
        try
        {
            if (!_committed && _disk.Exists(_file.Path))
            {
                _disk.Delete(_file.Path);
            }
        }
        catch (DiskException error) when (_notDeleted is not null)
        {
            _notDeleted(error);
        }
    }

    private void WriteChunk()
    {
        Span<byte> chunk = _chunk.AsSpan(0, SnapshotFormat.ChunkHeadSize + _filled);
        BinaryPrimitives.WriteInt32LittleEndian(chunk, _filled);
        _chain = Crc32C.Append(Crc32C.Append(_chain, chunk[..4]), chunk[SnapshotFormat.ChunkHeadSize..]);
        BinaryPrimitives.WriteUInt32LittleEndian(chunk[4..], _chain);
        _file.Write(chunk, _position);
        _position += chunk.Length;
        _unflushed += chunk.Length;
        _filled = 0;
        if (_unflushed >= FlushBytes)
        {
            _file.Flush();
            _unflushed = 0;
        }
        else if (_unflushed % WritebackBytes < chunk.Length)
        {
            _file.StartWriteback(_position);
        }
    }

    private void WriteTrailer()
    {
        Span<byte> trailer = stackalloc byte[SnapshotFormat.TrailerSize];
        BinaryPrimitives.WriteInt32LittleEndian(trailer, 0);
        BinaryPrimitives.WriteInt64LittleEndian(trailer[4..], BodyBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(trailer[12..], BodyChecksum);
        BinaryPrimitives.WriteUInt32LittleEndian(trailer[16..], Crc32C.Append(_chain, trailer[..16]));
        _file.Write(trailer, _position);
    }
}
