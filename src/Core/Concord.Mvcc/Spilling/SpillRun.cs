namespace Concord.Mvcc.Spilling;

/// <summary>
/// The versions that some consecutive changes have replaced, outside of the memory. They are sorted by key, so a
/// snapshot reads each run once from its start to its end. Their revisions, lengths and links stay in memory. So a
/// search or a compaction reads nothing. Any thread may read a run.
/// </summary>
internal sealed class SpillRun
{
    /// <summary>A watch of one key reads about so many bytes of other keys in each run.</summary>
    private const int GroupBytes = 16 << 10;

    private const int GroupSizeMax = 64;

    /// <summary>A group keeps only the beginning of longer keys. Otherwise they would all stay in memory.</summary>
    private const int BoundBytesMax = 256;

    /// <summary>One more than the versions. The last one has only the offset of the end.</summary>
    private readonly Entry[] _entries;
    private readonly Group[] _groups;
    private readonly int _groupSize;
    private volatile KeyVersion?[]? _kept;

    /// <summary>Writes the versions, which must be sorted by key.</summary>
    public SpillRun(SpilledHistory history, ReadOnlySpan<KeyVersion> versions, ISpilledBytes bytes)
    {
        (History, Bytes) = (history, bytes);
        _entries = new Entry[versions.Length + 1];
        for (var i = 0; i < versions.Length; i++)
        {
            if (i % Prefetch.VersionsAtOnce == 0)
            {
                _ = Prefetch.Load(versions[i..Math.Min(i + Prefetch.VersionsAtOnce, versions.Length)]);
            }

            var version = versions[i];
            SpillRecord.Write(version, bytes);
            _entries[i].Revision = version.IsTombstone ? ~version.ModRevision : version.ModRevision;
            _entries[i + 1].Offset = _entries[i].Offset + SpillRecord.HeadBytes + version.Length;
        }

        _groupSize = Math.Clamp(GroupBytes / (Length / versions.Length), 1, GroupSizeMax);
        _groups = new Group[(versions.Length + _groupSize - 1) / _groupSize];
        for (var i = 0; i < _groups.Length; i++)
        {
            var first = _groups[i].FirstKey = BoundOf(versions[i * _groupSize].KeySpan).ToArray();
            var last = BoundOf(versions[Math.Min((i + 1) * _groupSize, versions.Length) - 1].KeySpan);
            _groups[i].LastKey = last.SequenceEqual(first) ? first : last.ToArray();
        }
    }

    public SpilledHistory History { get; }

    public ISpilledBytes Bytes { get; }

    public int Length => _entries[^1].Offset;

    /// <summary>The revision of the first of the changes.</summary>
    public required long FirstRevision { get; init; }

    public required long LastRevision { get; init; }

    public int OffsetOf(int index) => _entries[index].Offset;

    public int RecordLength(int index) => OffsetOf(index + 1) - OffsetOf(index);

    public bool IsTombstone(int index) => _entries[index].Revision < 0;

    public long ModRevision(int index) => IsTombstone(index) ? ~_entries[index].Revision : _entries[index].Revision;

    public VersionRef Previous(int index) => History.Find(_entries[index].Previous, replacedAt: ModRevision(index));

    public void LinkPrevious(int index, uint address) => _entries[index].Previous = address;

    /// <summary>False if the key of the version is certainly not in the range.</summary>
    public bool MayBeIn(int index, KeyRange range)
    {
        ref var group = ref _groups[index / _groupSize];
        return range.Start.Span.SequenceCompareTo(group.FirstKey) < 0
            ? range.Contains(group.FirstKey)
            : BoundOf(range.Start.Span).SequenceCompareTo(group.LastKey) <= 0;
    }

    /// <summary>
    /// Returns the version with its link, or null if the run was freed. Readers get the same object while one of them
    /// keeps it. The limits of calls count stored versions only once, however many answers refer to them.
    /// </summary>
    public KeyVersion? Load(int index)
    {
        var (group, slot) = Math.DivRem(index, _groupSize);
        if ((_kept?[index] ?? LoadedOf(group).Versions[slot]) is { } known)
        {
            return known;
        }

        // Other readers may have waited for the same bytes. Without a lock, only those that finish within the same
        // few instructions keep their own copies.
        var version = Read(index);
        var loaded = LoadedOf(group);
        version?.LinkSpilled(loaded, version.PreviousAddress);
        return loaded.Versions[slot] ??= version;
    }

    /// <summary>Like <see cref="Load"/>, but faster, for a reader that does not keep the version.</summary>
    public KeyVersion? Read(int index)
    {
        var record = GC.AllocateUninitializedArray<byte>(RecordLength(index));
        return Bytes.TryRead(record, OffsetOf(index)) ? Decode(index, record) : Kept(index);
    }

    /// <summary>Like <see cref="Read"/> for each version, but with few calls to the host.</summary>
    public IEnumerable<KeyVersion?> ReadAll() =>
        Enumerable.Range(0, _entries.Length - 1).Select(new RunReader(this).Read);

    public KeyVersion Decode(int index, byte[] record)
    {
        var version = SpillRecord.Read(record, ModRevision(index)) ?? throw Bytes.ReportDamage();
        version.LinkSpilled(History, _entries[index].Previous);
        return version;
    }

    /// <summary>Keeps all versions in memory from now on, and frees the bytes.</summary>
    public void Keep()
    {
        if (_kept is null)
        {
            _kept = [.. ReadAll().Select((copy, index) => HeldByReader(index) ?? copy)];
            Bytes.Free();
        }
    }

    /// <summary>The host must let all reads fail before, so that no reader misses a version.</summary>
    public void DropKept() => _kept = null;

    public void Free()
    {
        Bytes.Free();

        // The quota no longer counts these versions. So a slow reader of one must not keep the others in memory.
        foreach (var group in _groups)
        {
            if (group.Loaded is { } weak && weak.TryGetTarget(out var loaded))
            {
                Array.Clear(loaded.Versions);
            }
        }
    }

    /// <summary>The second read fails if <see cref="DropKept"/> was called since the first one.</summary>
    private KeyVersion? Kept(int index)
    {
        var version = _kept?[index];
        _ = Bytes.TryRead([], 0);
        return version;
    }

    private KeyVersion? HeldByReader(int index) =>
        _groups[index / _groupSize].Loaded is { } weak && weak.TryGetTarget(out var loaded)
            ? loaded.Versions[index % _groupSize]
            : null;

    private LoadedVersions LoadedOf(int group)
    {
        var weak = _groups[group].Loaded ??= new(null);
        if (!weak.TryGetTarget(out var loaded))
        {
            weak.SetTarget(loaded = new(History, new KeyVersion?[_groupSize]));
        }

        return loaded;
    }

    private static ReadOnlySpan<byte> BoundOf(ReadOnlySpan<byte> key) => key[..Math.Min(key.Length, BoundBytesMax)];

    private struct Entry
    {
        /// <summary>The mod revision. A tombstone has its complement, so that an entry needs only 16 bytes.</summary>
        public long Revision;
        public int Offset;

        /// <summary>It is volatile for the same reason as the link of a <see cref="KeyVersion"/>.</summary>
        public volatile uint Previous;
    }

    /// <summary>Some adjacent versions.</summary>
    private struct Group
    {
        public byte[] FirstKey;
        public byte[] LastKey;
        public WeakReference<LoadedVersions?>? Loaded;
    }

    /// <summary>The versions of a group that were read. Each of them keeps this object alive by its link.</summary>
    private sealed record LoadedVersions(SpilledHistory History, KeyVersion?[] Versions) : ISpilledVersions
    {
        public VersionRef Find(uint address, long replacedAt) => History.Find(address, replacedAt);
    }
}
