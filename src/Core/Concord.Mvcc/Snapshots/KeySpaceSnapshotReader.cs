using System.Runtime.CompilerServices;
using Concord.Mvcc.Auth;
using Concord.Mvcc.Snapshots;

namespace Concord.Mvcc;

/// <summary>
/// Builds a key space from the bytes of a snapshot, which may come in pieces of any size. It reads a group of numbers
/// when all of them have arrived. It collects the bytes of a block and then decodes the whole block.
/// </summary>
public sealed class KeySpaceSnapshotReader
{
    /// <summary>
    /// A longer block gets its memory only while its bytes arrive, so that a damaged length cannot use up the memory.
    /// </summary>
    private const int AllocatedAtOnce = 1024 * 1024;

    /// <summary>Enough to keep all threads busy. It is at most 1 MiB, unless values are very large.</summary>
    private const int BlocksAtOnce = 16;

    private readonly Func<Action, Action> _startWork;
    private readonly SnapshotAssembly _assembly = new();
    private readonly Queue<(SnapshotBlock Block, Action Wait)> _decoding = new(BlocksAtOnce);
    private readonly Stack<byte[]> _buffers = new(BlocksAtOnce);
    private readonly byte[] _carry = new byte[SnapshotFormat.NumbersBytesMax];
    private int _carried;
    private Step _step = Step.Header;
    private long _revision;
    private long _compactedRevision;
    private long _leasesLeft;
    private byte[] _block = [];
    private int _blockLength;
    private int _blockFilled;

    /// <param name="startWork">Starts work on another thread. It returns a function that waits for the end of the work
    /// and throws its exception, if any. If null, all work is done on the calling thread.</param>
    public KeySpaceSnapshotReader(Func<Action, Action>? startWork = null) => _startWork = startWork ?? RunNow;

    private enum Step
    {
        Header,
        Users,
        Lease,
        BlockOrEnd,
        Block,
        AuditEntry,
        Done,
    }

    /// <exception cref="FormatException">The bytes are not a snapshot of a known format.</exception>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Feed(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            data = _step switch
            {
                Step.Block or Step.Users or Step.AuditEntry => FillBlock(data),
                Step.Done => throw new FormatException($"The snapshot has {data.Length} bytes after its end."),
                _ => ReadNumbers(data),
            };
        }
    }

    /// <exception cref="FormatException">The snapshot is incomplete.</exception>
    public KeySpace Complete() => Complete(revisionBump: 0, markCompacted: false);

    /// <summary>
    /// Returns the key space for a new cluster. Its revision is higher than any that clients of the old cluster have
    /// seen, so that they do not mistake a new change for an old one.
    /// </summary>
    /// <param name="revisionBump">The increase of the revision, at least 0.</param>
    /// <param name="markCompacted">Marks all revisions up to the new one as compacted. A watch from an old revision
    /// then fails, and its client starts with the present state.</param>
    /// <exception cref="FormatException">The snapshot is incomplete, or the new revision would be too
    /// large.</exception>
    public KeySpace Complete(long revisionBump, bool markCompacted)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(revisionBump);
        return _step == Step.Done
            ? _assembly.Complete(revisionBump, markCompacted)
            : throw new FormatException("The snapshot ends before it is complete.");
    }

    private ReadOnlySpan<byte> ReadNumbers(ReadOnlySpan<byte> data)
    {
        if (_carried == 0)
        {
            var consumed = TryRead(data);
            return consumed > 0 ? data[consumed..] : Carry(data);
        }

        var before = _carried;
        var added = Math.Min(data.Length, _carry.Length - _carried);
        data[..added].CopyTo(_carry.AsSpan(before));
        var used = TryRead(_carry.AsSpan(0, before + added));
        if (used == 0)
        {
            _carried += added;
            return data[added..];
        }

        _carried = 0;
        return data[(used - before)..];
    }

    private ReadOnlySpan<byte> Carry(ReadOnlySpan<byte> data)
    {
        data.CopyTo(_carry);
        _carried = data.Length;
        return [];
    }

    /// <summary>
    /// Reads the numbers of the present step and starts the next one. Returns 0 if they have not all arrived.
    /// </summary>
    private int TryRead(ReadOnlySpan<byte> input)
    {
        var fields = new SnapshotFields(input);
        switch (_step)
        {
            case Step.Header:
                ReadHeader(ref fields);
                break;
            case Step.Lease:
                ReadLease(ref fields);
                break;
            case Step.BlockOrEnd:
                ReadBlockOrEnd(ref fields);
                break;
            default:
                throw new InvalidOperationException($"There are no numbers in {_step}.");
        }

        return fields.IsComplete ? fields.Consumed : 0;
    }

    private void ReadHeader(ref SnapshotFields fields)
    {
        var version = fields.Byte();
        if (version is < SnapshotFormat.WithoutUsers or > SnapshotFormat.WithAudit)
        {
            throw new FormatException(
                $"A snapshot has format {version}; "
                    + $"this version reads formats {SnapshotFormat.WithoutUsers} to {SnapshotFormat.WithAudit}."
            );
        }

        var revision = fields.Number();
        var compacted = fields.Number();
        var leases = fields.Number();
        var usersLength = version >= SnapshotFormat.WithUsers ? (int)fields.Number(Array.MaxLength) : 0;
        if (fields.IsComplete)
        {
            _assembly.Begin(revision, compacted);
            (_revision, _compactedRevision) = (revision, compacted);
            _leasesLeft = leases;
            _step = AfterUsers;
            if (version == SnapshotFormat.WithUsers || usersLength > 0)
            {
                Require.That(usersLength > 0, "an empty section of users");
                Expect(Step.Users, usersLength);
            }
        }
    }

    private Step AfterUsers => _leasesLeft > 0 ? Step.Lease : Step.BlockOrEnd;

    private void ReadLease(ref SnapshotFields fields)
    {
        var lease = fields.Lease();
        var ttlSeconds = (long)fields.Unsigned();
        if (fields.IsComplete)
        {
            _assembly.AddLease(lease, ttlSeconds);
            _leasesLeft--;
            _step = AfterUsers;
        }
    }

    private void ReadBlockOrEnd(ref SnapshotFields fields)
    {
        var tag = fields.Byte();
        if (tag == SnapshotFormat.EndTag)
        {
            var count = fields.Number();
            var hash = fields.Number(uint.MaxValue);
            if (fields.IsComplete)
            {
                while (_decoding.Count > 0)
                {
                    AddDecoded();
                }

                _assembly.End(count, (uint)hash);
                _step = Step.Done;
            }

            return;
        }

        if (tag is not (SnapshotFormat.BlockTag or SnapshotFormat.AuditTag))
        {
            throw new FormatException($"{tag} is not a tag of a snapshot.");
        }

        var length = (int)fields.Number(Array.MaxLength);
        if (fields.IsComplete)
        {
            Require.That(length > 0, "an empty block");
            Expect(tag == SnapshotFormat.BlockTag ? Step.Block : Step.AuditEntry, length);
        }
    }

    private void Expect(Step step, int length)
    {
        _step = step;
        _blockLength = length;
        _blockFilled = 0;
        _block = BufferOf(Math.Min(length, AllocatedAtOnce));
    }

    private byte[] BufferOf(int length) =>
        _buffers.TryPop(out var buffer) && buffer.Length >= length
            ? buffer
            : GC.AllocateUninitializedArray<byte>(
                Math.Max(length, SnapshotFormat.BlockBytes + (SnapshotFormat.BlockBytes / 8))
            );

    private ReadOnlySpan<byte> FillBlock(ReadOnlySpan<byte> data)
    {
        if (_blockFilled == _block.Length)
        {
            Array.Resize(ref _block, (int)Math.Min(_blockLength, _block.Length * 2L));
        }

        var length = Math.Min(data.Length, Math.Min(_block.Length, _blockLength) - _blockFilled);
        data[..length].CopyTo(_block.AsSpan(_blockFilled));
        _blockFilled += length;
        if (_blockFilled == _blockLength)
        {
            BlockComplete();
        }

        return data[length..];
    }

    private void BlockComplete()
    {
        if (_step == Step.Users)
        {
            _assembly.SetUsers(AuthStateCodec.Decode(_block.AsMemory(0, _blockLength)));
            _block = [];
            _step = AfterUsers;
            return;
        }

        if (_step == Step.AuditEntry)
        {
            _assembly.AddAuditEntry(_block[.._blockLength]);
            _buffers.Push(_block);
            _step = Step.BlockOrEnd;
            return;
        }

        if (_decoding.Count == BlocksAtOnce)
        {
            AddDecoded();
        }

        var block = new SnapshotBlock(_block, _blockLength, _revision, _compactedRevision);
        _decoding.Enqueue((block, _startWork(block.Decode)));
        _block = [];
        _step = Step.BlockOrEnd;
    }

    private void AddDecoded()
    {
        var (block, wait) = _decoding.Dequeue();
        wait();
        _assembly.Add(block);
        if (block.Buffer.Length <= 2 * SnapshotFormat.BlockBytes)
        {
            _buffers.Push(block.Buffer);
        }
    }

    private static Action RunNow(Action work)
    {
        work();
        return static () => { };
    }
}
