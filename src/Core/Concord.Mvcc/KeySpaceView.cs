using System.Collections.Immutable;
using Concord.Mvcc.Audit;
using Concord.Mvcc.Auth;
using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// An immutable view of the key space at one revision. Any thread can read it without a lock. Reads at its own revision
/// always succeed, however old the view is. Reads of earlier revisions fail with <see cref="StoreError.Compacted"/>
/// once the key space has begun to drop them.
/// </summary>
public sealed class KeySpaceView
{
    /// <summary>
    /// A restore raises the revision by this much. It is more than a busy cluster writes between two backups, and still
    /// a tiny part of the 2⁶³ revisions that there are.
    /// </summary>
    public const long DefaultRevisionBump = 1_000_000_000;

    /// <summary>A read passes over so many deleted keys in about the time that it needs for an existing one.</summary>
    private const int DeletedPerKey = 8;

    /// <summary>In that time, it gets about so many bytes of a long version that was spilled.</summary>
    private const int SpilledBytesPerKey = 4096;

    private readonly ReadState _state;
    private readonly ChangeLogView _log;
    private readonly ImmutableSortedDictionary<LeaseId, Lease> _leases;

    internal KeySpaceView(
        ReadState state,
        ChangeLogView log,
        ImmutableSortedDictionary<LeaseId, Lease> leases,
        long sizeBytes,
        AuthState auth,
        AuditLog audit
    )
    {
        _state = state;
        _log = log;
        _leases = leases;
        SizeBytes = sizeBytes;
        Auth = auth;
        Audit = audit;
    }

    public long Revision => _state.Revision;

    /// <summary>The number of existing keys.</summary>
    public long KeyCount => KeyTree.CountLive(_state.Tree.Root);

    /// <summary>Zero if there was no compaction.</summary>
    public long CompactedRevision => _state.CompactedRevision;

    /// <summary>
    /// True if a restore has happened since a revision. Data without an audit log shows it only by the jump of its
    /// revision. No command may depend on it: see <see cref="AuditLog.RestoredRevision"/>.
    /// </summary>
    public bool IsRestoredSince(long revision) =>
        revision <= Audit.RestoredRevision || Revision - revision >= DefaultRevisionBump;

    /// <summary><see cref="KeySpace.SizeBytes"/> when the view was made.</summary>
    public long SizeBytes { get; }

    /// <summary>The users, roles and permissions of this view.</summary>
    public AuthState Auth { get; }

    public AuditLog Audit { get; }

    public bool HasLeases => !_leases.IsEmpty;

    public int LeaseCount => _leases.Count;

    internal ReadState State => _state;

    internal ChangeLogView Log => _log;

    internal IReadOnlyDictionary<LeaseId, Lease> LeaseEntries => _leases;

    /// <summary>Checks whether the command's caller may run it.</summary>
    public StoreError CheckAccess(Command command) => AccessCheck.Check(Auth, _leases, command, isProposal: true);

    /// <summary>Checks whether a caller may run an operation.</summary>
    public StoreError CheckAccess(Caller? caller, Operation operation)
    {
        var error = Auth.Identify(caller, out var rights);
        return error != StoreError.None ? error
            : new AccessCheck(rights!, _leases, caller?.User).Allows(operation) ? StoreError.None
            : StoreError.PermissionDenied;
    }

    /// <summary>Checks whether a caller has this access to all keys of a lease.</summary>
    public StoreError CheckLeaseAccess(Caller? caller, LeaseId lease, Access access)
    {
        var error = Auth.Identify(caller, out var rights);
        if (error != StoreError.None || !_leases.TryGetValue(lease, out var found))
        {
            return error;
        }

        return (access & Access.Read) != 0 && !rights!.AllowsReading(found) ? StoreError.PermissionDenied
            : (access & Access.Write) != 0 && !new AccessCheck(rights!, _leases, caller?.User).AllowsUsing(lease)
                ? StoreError.PermissionDenied
            : StoreError.None;
    }

    /// <summary>Reads a range. The result is null exactly if there is an error.</summary>
    public StoreError Range(RangeOperation range, out RangeResult? result) => _state.Range(range, out result);

    /// <summary>The newest version of one key, or null.</summary>
    public KeyVersion? Get(ReadOnlySpan<byte> key) => _state.Get(key);

    /// <summary>
    /// True if a range has at most so many keys, and they have at most so many bytes with their values. It reads no
    /// further than that.
    /// </summary>
    public bool HasAtMost(KeyRange range, int keys, long bytes)
    {
        if (range.IsSingle)
        {
            return (Get(range.Start.Span)?.Length ?? 0) <= bytes;
        }

        var cursor = new KeyTreeCursor(_state.Tree, range);
        while (cursor.NextLive() is { } version)
        {
            if (--keys < 0 || (bytes -= version.Length) < 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// The work of a read beyond the keys that exist now, measured in keys. At the newest revision, it passes over
    /// deleted keys. A read that names a revision examines all keys of its range and their later versions.
    /// </summary>
    /// <param name="most">The count stops when it is above this.</param>
    public long CountHistory(RangeOperation range, long most)
    {
        if (range.Revision <= 0)
        {
            var deletedMax = (most + 1) * DeletedPerKey;
            return new DeletedKeys(range.Range, new RangeOrder(range).ItemsMax, deletedMax).CountIn(_state.Tree)
                / DeletedPerKey;
        }

        var (examined, listed) = (0L, new RangeOrder(range).ItemsMax);
        var cursor = new KeyTreeCursor(_state.Tree, range.Range);
        while (examined <= most && cursor.Next() is { } newest)
        {
            examined++;
            VersionRef version = newest;
            while (
                examined <= most
                && version.ModRevision > range.Revision
                && version.Previous is { Exists: true } previous
            )
            {
                examined++;
                version = previous;
            }

            if (version.IsLive && version.ModRevision <= range.Revision && listed-- > 0 && version.InMemory is null)
            {
                examined += version.Length / SpilledBytesPerKey;
            }
        }

        return examined;
    }

    /// <summary>The number of changes of all keys from one revision to the one before another.</summary>
    public long CountChanges(long fromRevision, long endRevision) => _log.Find(endRevision) - _log.Find(fromRevision);

    /// <summary>What the tombstones of the newest revision add to <see cref="SizeBytes"/>. It reads each.</summary>
    public long MeasureNewestTombstones()
    {
        var bytes = 0L;
        for (var position = _log.Find(Revision); position < _log.End; position++)
        {
            bytes += _log[position] is { IsLive: false } tombstone ? tombstone.SizeBytes : 0;
        }

        return bytes;
    }

    /// <summary>Runs a read-only transaction.</summary>
    /// <exception cref="ArgumentException">A chosen branch has a put or a delete.</exception>
    public CommandResult Read(TransactionOperation transaction)
    {
        var error = TransactionRunner.Run(_state, transaction, out var result);
        return new(error, Revision, result);
    }

    /// <summary>
    /// Appends the changes of <paramref name="range"/> from <paramref name="fromRevision"/> on to
    /// <paramref name="changes"/>, in order. It stops after the revision that reaches <paramref name="changesMax"/> or
    /// <paramref name="bytesMax"/>, or at the end of the view. A revision is never split. Returns the next revision to
    /// read (Revision + 1 at the end), or 0 if <paramref name="fromRevision"/> is below the compaction of this view. It
    /// works also while the key space drops these changes, unless they were spilled. It then returns 0 too.
    /// </summary>
    /// <param name="bytesMax">Counts the keys and values of the changes and of the versions before them.</param>
    /// <param name="examinedMax">It also stops after the revision that reaches so many changes of any keys.</param>
    public long ReadChanges(
        KeyRange range,
        long fromRevision,
        int changesMax,
        List<KeyVersion> changes,
        long bytesMax = long.MaxValue,
        long examinedMax = long.MaxValue
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(changesMax, 1);
        if (fromRevision < CompactedRevision)
        {
            return 0;
        }

        var (before, next) = (changes.Count, Math.Max(fromRevision, Revision + 1));
        var full = before + changesMax;
        var revision = fromRevision;
        var bytes = 0L;
        for (var position = _log.Find(fromRevision); position < _log.End; position++, examinedMax--)
        {
            var change = _log[position];
            if (change.ModRevision != revision && (changes.Count >= full || bytes >= bytesMax || examinedMax <= 0))
            {
                next = change.ModRevision;
                break;
            }

            revision = change.ModRevision;
            if (change.Run?.MayBeIn(change.Index, range) == false || change.Load() is not { } loaded)
            {
                continue;
            }

            if (range.Contains(loaded.KeySpan))
            {
                changes.Add(loaded);
                bytes += bytesMax == long.MaxValue ? 0 : EventBytes(loaded);
            }
            else if (change.InMemory is null)
            {
                examinedMax -= loaded.Length / SpilledBytesPerKey;
            }
        }

        if (fromRevision <= _log.FreedRevision)
        {
            changes.RemoveRange(before, changes.Count - before);
            return 0;
        }

        return next;
    }

    /// <summary>
    /// Like <see cref="ReadChanges"/>, but it searches the keys of the range instead of the changes of all keys. If it
    /// returns 0, it has appended nothing, and the caller must use <see cref="ReadChanges"/>. That happens if the steps
    /// are not enough, or if the key space has begun to drop these changes.
    /// </summary>
    /// <param name="steps">The work that is allowed. The <see cref="ChangeSearch"/> subtracts what it has used.</param>
    public long SearchChanges(
        KeyRange range,
        long fromRevision,
        int changesMax,
        List<KeyVersion> changes,
        long bytesMax,
        ref long steps
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(changesMax, 1);
        if (fromRevision < CompactedRevision)
        {
            return 0;
        }

        var search = new ChangeSearch(range, fromRevision, steps);
        var found = search.ListIn(_state.Tree);
        steps = search.StepsLeft;
        if (found is null)
        {
            return 0;
        }

        var (piece, bytes, next) = (new List<KeyVersion>(), 0L, Math.Max(fromRevision, Revision + 1));
        foreach (var change in found)
        {
            if ((piece.Count >= changesMax || bytes >= bytesMax) && change.ModRevision != piece[^1].ModRevision)
            {
                next = change.ModRevision;
                break;
            }

            if (change.Load() is not { } loaded)
            {
                return 0;
            }

            piece.Add(loaded);
            bytes += loaded.Length + LiveBefore(loaded, CompactedRevision).Length;
        }

        if (fromRevision < _state.Horizon.Revision)
        {
            return 0;
        }

        // The place of a spilled version within its revision is known only now.
        piece.Sort(
            static (one, other) => (one.ModRevision, one.SubRevision).CompareTo((other.ModRevision, other.SubRevision))
        );
        changes.AddRange(piece);
        return next;
    }

    /// <summary>The previous version of a changed key, or null if there was none or it was compacted.</summary>
    public KeyVersion? Before(KeyVersion change) => Before(change, CompactedRevision);

    /// <summary>The same for a view with this <see cref="CompactedRevision"/>.</summary>
    public static KeyVersion? Before(KeyVersion change, long compactedRevision) =>
        LiveBefore(change, compactedRevision).Load();

    /// <summary>The keys and values of a change and of the version before it. It loads nothing.</summary>
    public long EventBytes(KeyVersion change) => change.Length + LiveBefore(change, CompactedRevision).Length;

    /// <summary>The version that a change has replaced, unless it was spilled or trimmed.</summary>
    public static KeyVersion? BeforeInMemory(KeyVersion change) => change.PreviousRef.InMemory;

    /// <summary>
    /// The hash of all versions in the history up to a revision (≤ 0 means the newest). It is equal on all replicas
    /// with the same compaction, however far each has trimmed. It reads all data.
    /// </summary>
    public StoreError Hash(long revision, out uint hash)
    {
        hash = 0;
        var error = _state.Check(revision);
        if (error != StoreError.None)
        {
            return error;
        }

        var last = revision <= 0 ? Revision : revision;
        var walk = new HistoryWalk(_state.Tree, CompactedRevision);
        while (walk.Next() is { Count: > 0 } versions)
        {
            foreach (var (version, _) in versions)
            {
                hash += version.ModRevision <= last && walk.TryRead(version, out _, out var one) ? one : 0;
            }
        }

        return _state.Horizon.Revision > CompactedRevision ? StoreError.Compacted : StoreError.None;
    }

    /// <summary>
    /// Like <see cref="Hash"/>, but with users and roles. Replicas compare this hash. It covers the users and roles of
    /// this view, so two hashes can be compared only if <see cref="AuthState.Changes"/> is equal.
    /// </summary>
    public StoreError HashState(long revision, out uint hash)
    {
        var error = Hash(revision, out hash);
        hash += AuthStateCodec.Hash(Auth);
        return error;
    }

    /// <summary>The granted TTL in seconds, or null if the lease does not exist.</summary>
    public long? LeaseTtl(LeaseId lease) => _leases.TryGetValue(lease, out var found) ? found.TtlSeconds : null;

    /// <summary>All leases, in the order of their numbers.</summary>
    public IReadOnlyList<LeaseId> Leases() => [.. _leases.Keys];

    /// <summary>The length of <see cref="LeaseKeys"/>, without making the list.</summary>
    public int CountLeaseKeys(LeaseId lease) => _leases.TryGetValue(lease, out var found) ? found.Keys.Count : 0;

    /// <summary>The keys attached to a lease, in key order. Empty if the lease does not exist.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> LeaseKeys(LeaseId lease)
    {
        if (!_leases.TryGetValue(lease, out var found))
        {
            return [];
        }

        var keys = new List<ReadOnlyMemory<byte>>(found.Keys.Count);
        foreach (var key in found.Keys)
        {
            keys.Add(key);
        }

        return keys;
    }

    /// <summary>At or below the compaction, the link may already be cut. The answer must not depend on that.</summary>
    private static VersionRef LiveBefore(KeyVersion change, long compactedRevision) =>
        change.ModRevision > compactedRevision && change.PreviousRef is { IsLive: true } previous ? previous : default;
}
