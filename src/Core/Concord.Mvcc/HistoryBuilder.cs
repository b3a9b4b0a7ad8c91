using Concord.Mvcc.Audit;
using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// Builds a key space from the versions of another store, in the order in which they were written. Versions that the
/// other store has compacted are left out, even if it still had them. Input that breaks a rule of the key space causes
/// a <see cref="FormatException"/>.
/// </summary>
public sealed class HistoryBuilder
{
    private readonly KeyTreeEditor _tree = new();
    private readonly ChangeLog _log = new();
    private readonly SortedDictionary<LeaseId, (long TtlSeconds, List<byte[]> Keys)> _leases = [];
    private readonly long _compactedRevision;
    private (long Revision, int SubRevision) _last;
    private long _sizeBytes;
    private long _replacedBytes;

    /// <param name="compactedRevision">Zero if there was no compaction.</param>
    public HistoryBuilder(long compactedRevision)
    {
        Require(compactedRevision >= 0, $"the compaction revision is {compactedRevision}");
        _compactedRevision = compactedRevision;
    }

    public AuditLog Audit { get; init; } = AuditLog.Empty;

    /// <summary>The revision reached so far.</summary>
    public long Revision => Math.Max(Math.Max(1, _compactedRevision), _last.Revision);

    /// <summary>
    /// The number of keys whose lease does not exist. They are kept without a lease. It is known after
    /// <see cref="Complete"/>.
    /// </summary>
    public int KeysOfLostLeases { get; private set; }

    public void AddLease(LeaseId lease, long ttlSeconds)
    {
        Require(!lease.IsNone && ttlSeconds >= 0, $"lease {lease} has a time to live of {ttlSeconds} seconds");
        Require(_leases.TryAdd(lease, (ttlSeconds, [])), $"lease {lease} occurs twice");
    }

    /// <summary>A revision without a change of a key.</summary>
    public void AddRevision(long revision) => Advance(revision, 0);

    public void AddTombstone(ReadOnlySpan<byte> key, long revision, int subRevision)
    {
        Advance(revision, subRevision);
        var former = _tree.Seek(key);
        Require(
            former is { IsTombstone: false } || revision <= _compactedRevision,
            $"revision {revision} deletes a key that is not there"
        );
        Add(
            new(key.ToArray(), key.Length, 0, revision, subRevision, 0, LeaseId.None, Kept(former, revision)),
            replaces: former is not null
        );
    }

    /// <param name="revision">The mod revision.</param>
    /// <param name="version">1 for the put that created the key.</param>
    public void AddPut(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long createRevision,
        long revision,
        int subRevision,
        long version,
        LeaseId lease
    )
    {
        Advance(revision, subRevision);
        Require(
            version >= 1
                && createRevision >= 1
                && (version == 1 ? createRevision == revision : createRevision <= revision),
            $"the put of revision {revision} has version {version} and create revision {createRevision}"
        );
        var former = _tree.Seek(key);
        if (revision > _compactedRevision)
        {
            var (expectedVersion, expectedCreate) = former is { IsTombstone: false }
                ? (former.Version + 1, former.CreateRevision)
                : (1, revision);
            Require(
                version == expectedVersion && createRevision == expectedCreate,
                $"the put of revision {revision} does not follow the version before it: "
                    + $"it has version {version}, created at {createRevision}, "
                    + $"where {expectedVersion}, created at {expectedCreate}, is expected"
            );
        }

        var data = GC.AllocateUninitializedArray<byte>(key.Length + value.Length);
        key.CopyTo(data);
        value.CopyTo(data.AsSpan(key.Length));
        Add(
            new(data, key.Length, createRevision, revision, subRevision, version, lease, Kept(former, revision)),
            replaces: former is not null
        );
    }

    /// <param name="revisionBump">See <see cref="KeySpaceSnapshotReader.Complete(long, bool)"/>.</param>
    /// <param name="markCompacted">As above.</param>
    /// <exception cref="FormatException">The new revision would be too large.</exception>
    public KeySpace Complete(long revisionBump, bool markCompacted)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(revisionBump);
        Require(
            revisionBump <= long.MaxValue - Revision,
            $"the revision is {Revision} and cannot grow by {revisionBump}"
        );
        AttachKeys();
        var revision = Revision + revisionBump;
        var leases = new LeaseTable();
        foreach (var (id, (ttlSeconds, keys)) in _leases)
        {
            leases.Add(id, ttlSeconds, keys);
        }

        var editor = new KeySpaceEditor(_tree, _log, leases, revision)
        {
            CompactedRevision = markCompacted ? revision : _compactedRevision,
            SizeBytes = _sizeBytes,
            ReplacedBytes = _replacedBytes,
            Audit = Audit,
        };
        return new(editor);
    }

    private void Advance(long revision, int subRevision)
    {
        Require(revision >= 1 && subRevision >= 0, $"there is a revision {revision} with sub-revision {subRevision}");
        Require(
            (revision, subRevision).CompareTo(_last) > 0,
            $"revision {revision} comes after revision {_last.Revision}"
        );
        _last = (revision, subRevision);
    }

    /// <summary>
    /// The version before a change if it is still part of the history. Null if it was current only before the
    /// compaction.
    /// </summary>
    private KeyVersion? Kept(KeyVersion? former, long revision)
    {
        if (former is null || former.ModRevision >= _compactedRevision || revision > _compactedRevision)
        {
            return former;
        }

        _sizeBytes -= former.SizeBytes;
        return null;
    }

    /// <summary>Adds a version of the key that was looked up last.</summary>
    private void Add(KeyVersion version, bool replaces)
    {
        if (version.IsTombstone && version.ModRevision < _compactedRevision)
        {
            if (replaces)
            {
                _tree.Remove();
            }

            return;
        }

        _tree.Put(version);
        _sizeBytes += version.SizeBytes;
        _replacedBytes += version.Previous?.SizeBytes ?? 0;
        if (version.ModRevision >= _compactedRevision)
        {
            _log.Append(version);
        }
    }

    private void AttachKeys()
    {
        var lost = new List<KeyVersion>();
        var cursor = new KeyTreeCursor(_tree.Current, KeyRange.All);
        while (cursor.NextLive() is { } version)
        {
            if (version.Lease.IsNone)
            {
                continue;
            }

            if (_leases.TryGetValue(version.Lease, out var lease))
            {
                lease.Keys.Add(version.KeySpan.ToArray());
            }
            else
            {
                lost.Add(version);
            }
        }

        KeysOfLostLeases = lost.Count;
        foreach (var version in lost)
        {
            Detach(version);
        }
    }

    private void Detach(KeyVersion version)
    {
        var detached = version.WithoutLease();
        _tree.Seek(version.KeySpan);
        _tree.Put(detached);
        if (version.ModRevision >= _compactedRevision)
        {
            _log.Replace(version, detached);
        }
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new FormatException($"The history is invalid: {problem}.");
        }
    }
}
