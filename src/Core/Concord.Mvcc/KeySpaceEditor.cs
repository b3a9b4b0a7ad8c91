using System.Runtime.InteropServices;
using Concord.Mvcc.Audit;
using Concord.Mvcc.Auth;
using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>
/// The state that a key space changes while it applies commands. All changes between two calls of <see cref="Commit"/>
/// have the same revision.
/// </summary>
internal sealed class KeySpaceEditor(KeyTreeEditor tree, ChangeLog log, LeaseTable leases, long revision)
{
    /// <summary>
    /// The most bytes besides key and value that a shared array may have. This is enough for the rest of a command with
    /// one put and its lease. The size of the key space does not count these bytes.
    /// </summary>
    private const int PaddingMax = 24;

    /// <summary>In a long array, 1/32 of the bytes may be padding, so that the name of a user fits too.</summary>
    private const int PaddingShare = 32;

    private int _changes;

    /// <summary>The bytes of the present command never change, so a version may keep them instead of a copy.</summary>
    public bool SharesBytes { get; set; }

    /// <summary>A version has kept the bytes of the present command.</summary>
    public bool HasShared { get; set; }

    public KeyTreeEditor Tree => tree;

    public ChangeLog Log => log;

    public LeaseTable Leases => leases;

    public long Revision { get; private set; } = revision;

    public long CompactedRevision { get; set; }

    public long SizeBytes { get; set; }

    /// <inheritdoc cref="KeySpace.ReplacedBytes"/>
    public long ReplacedBytes { get; set; }

    /// <inheritdoc cref="KeySpace.SpilledBytes"/>
    public long SpilledBytes { get; set; }

    /// <summary>The changes before this position have no previous version in memory.</summary>
    public long SpilledTo { get; set; }

    public AuthState Auth { get; set; } = AuthState.Initial;

    public AuditLog Audit { get; set; } = AuditLog.Empty;

    public TrimHorizon Horizon { get; } = new();

    /// <summary>
    /// The state with all changes so far. A transaction that has changed a key reads at its own new revision.
    /// </summary>
    public ReadState Current => new(tree.Current, _changes == 0 ? Revision : Revision + 1, CompactedRevision, Horizon);

    /// <summary>Ends a revision. If there were no changes since the last call, there is no new revision.</summary>
    public void Commit()
    {
        if (_changes > 0)
        {
            Revision++;
            _changes = 0;
        }
    }

    /// <summary>
    /// Writes a key. The caller has checked that the lease exists, and that the key exists if the put keeps its value
    /// or lease.
    /// </summary>
    /// <returns>The previous version if the key existed, else null.</returns>
    public KeyVersion? Put(PutOperation put)
    {
        var key = put.Key.Span;
        var former = tree.Seek(key);
        var previous = former is { IsTombstone: false } ? former : null;
        if (previous is null && (put.IgnoreValue || put.IgnoreLease))
        {
            throw new InvalidOperationException(
                "A put that keeps the value or the lease was accepted for a key that does not exist."
            );
        }

        var revision = Revision + 1;
        var lease = put.IgnoreLease ? previous!.Lease : put.Lease;

        // A kept value is not copied. Its command is so short that a log can have gigabytes of such copies.
        var (data, padding) = put.IgnoreValue ? previous!.Stored : Share(put) ?? (Join(key, put.Value.Span), default);
        Add(
            new(
                data,
                key.Length,
                previous?.CreateRevision ?? revision,
                revision,
                _changes,
                (previous?.Version ?? 0) + 1,
                lease,
                former,
                padding
            )
        );
        leases.Move(key, previous?.Lease ?? LeaseId.None, lease);
        return previous;
    }

    /// <summary>Deletes every key of a range, in key order.</summary>
    /// <returns>The previous versions of the deleted keys.</returns>
    public IReadOnlyList<KeyVersion> Delete(KeyRange range)
    {
        if (range.IsSingle)
        {
            if (Current.Get(range.Start.Span) is not { } single)
            {
                return [];
            }

            AddTombstone(single.KeySpan);
            leases.Move(single.KeySpan, single.Lease, LeaseId.None);
            return [single];
        }

        var found = new List<KeyVersion>();
        var cursor = new KeyTreeCursor(tree.Current, range);
        while (cursor.NextLive() is { } version)
        {
            found.Add(version);
        }

        var detached = LeaseId.None;
        foreach (var version in found)
        {
            AddTombstone(version.KeySpan);
            if (!version.Lease.IsNone && version.Lease != detached)
            {
                detached = version.Lease;
                leases.Detach(detached, version.KeySpan, range);
            }
        }

        return found;
    }

    /// <summary>Ends a lease and deletes its keys.</summary>
    public void Revoke(LeaseId id)
    {
        foreach (var key in leases.Find(id)!.Keys)
        {
            AddTombstone(key);
        }

        leases.Remove(id);
    }

    /// <summary>Drops all earlier versions of a key.</summary>
    public void DropBefore(VersionRef change)
    {
        for (var version = change.Previous; version.Exists; version = version.Previous)
        {
            SizeBytes -= version.SizeBytes;
            if (version.InMemory is null)
            {
                SpilledBytes -= version.SizeBytes;
            }
            else
            {
                ReplacedBytes -= version.SizeBytes;
            }
        }

        change.CutPrevious();
    }

    private static byte[] Join(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var data = GC.AllocateUninitializedArray<byte>(key.Length + value.Length);
        key.CopyTo(data);
        value.CopyTo(data.AsSpan(key.Length));
        return data;
    }

    /// <summary>
    /// Returns the array of the encoded command if it has little more than the key and the value of the put. Otherwise
    /// null.
    /// </summary>
    private (byte[] Data, KeyVersion.Padding Padding)? Share(PutOperation put)
    {
        if (
            !SharesBytes
            || !MemoryMarshal.TryGetArray(put.Key, out var key)
            || !MemoryMarshal.TryGetArray(put.Value, out var value)
            || key.Array is not { } data
            || data != value.Array
            || data.Length - key.Count - value.Count > Math.Clamp(data.Length / PaddingShare, PaddingMax, byte.MaxValue)
            || value.Offset < key.Offset + key.Count
        )
        {
            return null;
        }

        HasShared = true;
        var (between, after) = (value.Offset - key.Offset - key.Count, data.Length - value.Offset - value.Count);
        return (data, new((byte)key.Offset, (byte)between, (byte)after));
    }

    /// <summary>The caller takes the key out of its lease.</summary>
    private void AddTombstone(ReadOnlySpan<byte> key)
    {
        if (tree.Seek(key) is not { IsTombstone: false } version)
        {
            throw new InvalidOperationException("A key that does not exist was to be deleted.");
        }

        var (data, padding) = version.Stored;
        Add(new(data, version.KeyLength, 0, Revision + 1, _changes, 0, LeaseId.None, version, padding));
    }

    private void Add(KeyVersion version)
    {
        tree.Put(version);
        log.Append(version);
        SizeBytes += version.SizeBytes;
        ReplacedBytes += version.Previous?.SizeBytes ?? 0;
        _changes++;
    }
}
