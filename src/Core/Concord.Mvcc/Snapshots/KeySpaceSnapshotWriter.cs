using System.Buffers;
using Concord.Kernel;
using Concord.Mvcc.Auth;
using Concord.Mvcc.Snapshots;

namespace Concord.Mvcc;

/// <summary>
/// Writes a view as the bytes of a snapshot, one piece at a time. A snapshot has the history since the compaction, the
/// leases and the revisions. It works on any thread while the key space continues to apply commands. Until it is done,
/// the key space must not trim for a compaction that is newer than the view.
/// </summary>
public sealed class KeySpaceSnapshotWriter
{
    private readonly KeySpaceView _view;
    private readonly IEnumerator<ReadOnlyMemory<byte>> _parts;
    private readonly ArrayBufferWriter<byte> _block = new(SnapshotFormat.BlockBytes);
    private readonly byte[] _numbers = new byte[SnapshotFormat.NumbersBytesMax];
    private ReadOnlyMemory<byte> _rest;

    public KeySpaceSnapshotWriter(KeySpaceView view)
    {
        _view = view;
        _parts = Parts();
    }

    /// <summary>
    /// Writes the next piece of at most <paramref name="bytesMax"/> bytes. False if the snapshot is complete.
    /// </summary>
    /// <exception cref="InvalidOperationException">History that the view needs was trimmed meanwhile. The snapshot is
    /// useless.</exception>
    public bool WriteNext(IBufferWriter<byte> output, int bytesMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytesMax, 1);
        var left = bytesMax;
        while (left > 0 && (!_rest.IsEmpty || MoveNext()))
        {
            var length = Math.Min(left, _rest.Length);
            output.Write(_rest.Span[..length]);
            _rest = _rest[length..];
            left -= length;
        }

        if (_view.State.Horizon.Revision > _view.CompactedRevision)
        {
            throw new InvalidOperationException(
                "The key space was trimmed beyond the view while a snapshot of it was written."
            );
        }

        return left < bytesMax;
    }

    private bool MoveNext()
    {
        while (_rest.IsEmpty)
        {
            if (!_parts.MoveNext())
            {
                return false;
            }

            _rest = _parts.Current;
        }

        return true;
    }

    /// <summary>
    /// The parts of the snapshot in order. They share buffers, so each part is valid until the next one is requested.
    /// </summary>
    private IEnumerator<ReadOnlyMemory<byte>> Parts()
    {
        var auth = _view.Auth.Changes == 0 ? [] : AuthStateCodec.Encode(_view.Auth);
        yield return Header(auth.Length);
        yield return auth;
        foreach (var (id, lease) in _view.LeaseEntries)
        {
            yield return Numbers([], Varint.Fold(id.Value), (ulong)lease.TtlSeconds);
        }

        foreach (var entry in _view.Audit.Encoded)
        {
            yield return Numbers([SnapshotFormat.AuditTag], (ulong)entry.Length);
            yield return entry;
        }

        var count = 0UL;
        var hash = auth.Length == 0 ? 0 : AuthStateCodec.Hash(auth);
        var walk = new HistoryWalk(_view.State.Tree, _view.CompactedRevision);
        while (walk.Next() is { Count: > 0 } versions)
        {
            foreach (var (version, isOldest) in versions)
            {
                if (walk.TryRead(version, out var fields, out var versionHash))
                {
                    Add(fields, isOldest);
                    count++;
                    hash += versionHash;
                }

                if (_block.WrittenCount >= SnapshotFormat.BlockBytes)
                {
                    yield return BlockHead();
                    yield return _block.WrittenMemory;
                    _block.ResetWrittenCount();
                }
            }
        }

        if (_block.WrittenCount > 0)
        {
            yield return BlockHead();
            yield return _block.WrittenMemory;
        }

        yield return Numbers([SnapshotFormat.EndTag], count, hash);
    }

    /// <summary>Adds a version to the block.</summary>
    private void Add(in VersionFields version, bool isOldest)
    {
        var start =
            isOldest ? VersionStart.Key
            : _block.WrittenCount == 0 ? VersionStart.Continued
            : VersionStart.Same;
        var value = version.Value;
        var room = _block.GetSpan((2 * SnapshotFormat.NumbersBytesMax) + version.Key.Length + value.Length);
        var length = 0;
        room[length++] = (byte)start;
        if (start != VersionStart.Same)
        {
            length += Varint.Write(room[length..], (ulong)version.Key.Length);
            version.Key.CopyTo(room[length..]);
            length += version.Key.Length;
        }

        length += Varint.Write(room[length..], (ulong)version.ModRevision);
        length += Varint.Write(room[length..], (ulong)version.SubRevision);
        length += Varint.Write(room[length..], (ulong)version.CreateRevision);
        length += Varint.Write(room[length..], (ulong)version.Version);
        length += Varint.Write(room[length..], Varint.Fold(version.Lease.Value));
        length += Varint.Write(room[length..], (ulong)value.Length);
        value.CopyTo(room[length..]);
        _block.Advance(length + value.Length);
    }

    private ReadOnlyMemory<byte> BlockHead() => Numbers([SnapshotFormat.BlockTag], (ulong)_block.WrittenCount);

    private ReadOnlyMemory<byte> Header(int authBytes)
    {
        var (revision, compacted, leases) = (
            (ulong)_view.Revision,
            (ulong)_view.CompactedRevision,
            (ulong)_view.LeaseEntries.Count
        );
        return _view.Audit.Count > 0
                ? Numbers([SnapshotFormat.WithAudit], revision, compacted, leases, (ulong)authBytes)
            : authBytes == 0 ? Numbers([SnapshotFormat.WithoutUsers], revision, compacted, leases)
            : Numbers([SnapshotFormat.WithUsers], revision, compacted, leases, (ulong)authBytes);
    }

    private ReadOnlyMemory<byte> Numbers(ReadOnlySpan<byte> tag, params ReadOnlySpan<ulong> values)
    {
        tag.CopyTo(_numbers);
        var length = tag.Length;
        foreach (var value in values)
        {
            length += Varint.Write(_numbers.AsSpan(length), value);
        }

        return _numbers.AsMemory(0, length);
    }
}
