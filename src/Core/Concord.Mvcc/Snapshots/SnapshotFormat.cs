namespace Concord.Mvcc.Snapshots;

/// <summary>
/// The format of a snapshot. Numbers are varints, and lease ids are signed ones:
/// <code>
/// format version (one byte), revision, compacted revision, number of leases
/// users and roles:            length, bytes (see AuthStateCodec); not in the format without users
/// per lease, by number:       lease, granted TTL in seconds
/// per audit entry, in order:  tag 2, length, bytes (see AuditEncoding); only in the format with the audit log
/// per block:                  tag 1, length in bytes, versions in key order, those of one key oldest first:
///   start of the version:     what follows (see VersionStart, one byte); if not Same: key length, key
///   the version:              mod revision, sub-revision, create revision, version, lease, value length, value
/// end:                        tag 0, number of all versions, the hash of all (see VersionHash)
/// </code>
/// Each block can be decoded without the others, so several are decoded in parallel. The history of a key may continue
/// in the next block, so no block is much longer than <see cref="BlockBytes"/>. The keys are sorted, so the reader can
/// build the tree bottom-up. The change log needs one sort of the versions by revision. The keys of a lease follow from
/// the newest version of each key. Compacted versions are left out, even if they are not trimmed yet. The format with
/// users is written only if there ever was a user. So other snapshots can be read by versions without users.
/// </summary>
internal static class SnapshotFormat
{
    public const byte WithoutUsers = 2;

    public const byte WithUsers = 3;

    /// <summary>Written only if the audit log has entries. Its section of users may be empty.</summary>
    public const byte WithAudit = 4;

    public const byte BlockTag = 1;

    public const byte AuditTag = 2;

    public const byte EndTag = 0;

    /// <summary>
    /// A block ends with the version that reaches this size. It is small enough that the buffer is no large object for
    /// the garbage collector. It is large enough that handing a block to another thread costs little compared with
    /// decoding it.
    /// </summary>
    public const int BlockBytes = 64 << 10;

    /// <summary>The longest group of numbers between two byte strings: six numbers of ten bytes and a tag.</summary>
    public const int NumbersBytesMax = 64;
}
