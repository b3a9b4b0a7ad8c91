using Concord.Mvcc;
using Concord.Storage;

namespace Concord.EtcdBackend;

/// <summary>
/// Computes the hash that etcd's HashKV returns for a revision. It is a CRC-32C of the bucket's name and of all changes
/// up to the revision, in the format of etcd's database. Of the changes up to the compaction, it includes only the
/// versions that are still current at the revision, and no deletions. So the hash does not depend on how much a member
/// has deleted yet. For the same history, it is the same on etcd and Concord.
/// </summary>
public static class RevisionHash
{
    /// <summary>Computes the hash, which reads all data.</summary>
    public static StoreError Of(KeySpaceView view, long revision, out uint hash)
    {
        ArgumentNullException.ThrowIfNull(view);
        hash = Crc32C.Compute("key"u8);
        var error = view.Range(new(KeyRange.All) { Revision = revision, CountOnly = true }, out var atRevision);
        if (error != StoreError.None)
        {
            return error;
        }

        var record = new VersionRecord();
        var buffer = new byte[1024];
        var order = new RevisionOrder(view);
        foreach (var (checksum, length) in order.Summaries(revision, ChecksumOf))
        {
            hash = Crc32C.Combine(hash, checksum, length);
        }

        return order.IsOvertaken ? StoreError.Compacted : StoreError.None;

        (uint Checksum, int Length) ChecksumOf(KeyVersion version)
        {
            // etcd skips deletions up to the compaction, and versions that are no longer current. If the revision has
            // no keys at all, it skips only the deletions.
            if (
                version.ModRevision <= view.CompactedRevision
                && (version.IsTombstone || (atRevision!.Count > 0 && !IsInForce(view, version, revision)))
            )
            {
                return default;
            }

            record.Set(version);
            var length = record.Key.Length + record.ValueLength;
            if (buffer.Length < length)
            {
                buffer = new byte[length];
            }

            record.Key.Write(buffer);
            record.CopyValue(buffer.AsSpan(record.Key.Length, record.ValueLength));
            return (Crc32C.Compute(buffer.AsSpan(0, length)), length);
        }
    }

    private static bool IsInForce(KeySpaceView view, KeyVersion version, long revision)
    {
        if (revision == view.Revision)
        {
            return IsSame(view.Get(version.KeySpan), version);
        }

        // An error can be ignored: it means that the view's history was compacted, and then the hash is not used.
        _ = view.Range(new(KeyRange.Single(version.Key)) { Revision = revision }, out var found);
        return found?.Items is [var item] && IsSame(item, version);
    }

    /// <summary>A version that is read from the disk can be another object each time.</summary>
    private static bool IsSame(KeyVersion? one, KeyVersion other) =>
        one?.ModRevision == other.ModRevision && one.SubRevision == other.SubRevision;
}
