using System.Collections.Immutable;

namespace Concord.Mvcc.Audit;

/// <summary>
/// The audit log of one view. It lies beside the keys, so it makes no revision, and no range, delete or compaction
/// reaches it. Immutable.
/// </summary>
public sealed class AuditLog
{
    /// <summary>The action of the entry with which a restored cluster begins.</summary>
    public const string RestoreAction = "backup.restore";

    /// <summary>The array and the tree node of an entry. Retention depends on it, so it never changes.</summary>
    private const int EntryOverheadBytes = 80;

    /// <summary>Encoded entries take a third of the memory of decoded ones.</summary>
    private readonly ImmutableList<byte[]> _entries;

    private AuditLog(ImmutableList<byte[]> entries, long sizeBytes, long restoredRevision) =>
        (_entries, SizeBytes, RestoredRevision) = (entries, sizeBytes, restoredRevision);

    public static AuditLog Empty { get; } = new([], 0, 0);

    /// <summary>It never returns to 0, because retention keeps the newest entry.</summary>
    public int Count => _entries.Count;

    public long SizeBytes { get; }

    /// <summary>
    /// The highest level that all members have had; null without entries. Each entry inherits it from the one before,
    /// so retention cannot drop it, and every snapshot and backup has it.
    /// </summary>
    public FeatureLevel? Level => Count == 0 ? null : AuditEncoding.LevelOf(_entries[^1]);

    /// <summary>
    /// Keys up to this revision come from a backup. It is 0 without a restore, and after a restart if retention has
    /// dropped that entry. So it may differ between members, and no command may depend on it.
    /// </summary>
    public long RestoredRevision { get; }

    public AuditEntry? Newest => Count == 0 ? null : this[Count - 1];

    /// <summary>The entries for a backup, oldest first. The caller must not change them.</summary>
    public IEnumerable<byte[]> Encoded => _entries;

    private AuditEntry this[int index] => AuditEncoding.Decode(_entries[index]);

    /// <summary>
    /// Restores <see cref="Encoded"/>. A broken chain is kept as it is, so that a verification finds it.
    /// </summary>
    /// <exception cref="FormatException">An entry cannot be read.</exception>
    public static AuditLog Load(IReadOnlyList<byte[]> entries)
    {
        var (bytes, restored) = (0L, 0L);
        foreach (var entry in entries)
        {
            restored = RestoredAfter(AuditEncoding.Decode(entry), restored);
            bytes += SizeOf(entry);
        }

        return new([.. entries], bytes, restored);
    }

    /// <summary>The entries between two sequence numbers, without these two.</summary>
    public IEnumerable<AuditEntry> Entries(long after = 0, long before = long.MaxValue, bool newestFirst = false)
    {
        var (start, end) = (CountUpTo(after), CountUpTo(before - 1));
        for (var i = 0; i < end - start; i++)
        {
            yield return this[newestFirst ? end - 1 - i : start + i];
        }
    }

    internal AuditLog Append(AuditEvent audit, long revision)
    {
        var (keepBytes, keepSince, _, level) = audit.Options;
        var (dropped, bytes) = (0, SizeBytes);
        while (dropped < Count && ((keepBytes > 0 && bytes > keepBytes) || this[dropped].Event.TimeUnixMs < keepSince))
        {
            bytes -= SizeOf(_entries[dropped++]);
        }

        var previous = Newest;
        var sequence = (previous?.Sequence ?? 0) + 1;

        // Taken from the first stored entry, this number would cover up entries that somebody has removed.
        var oldest = (previous?.Oldest ?? 1) + dropped;
        var entry = new AuditEntry(sequence, oldest, revision, audit, previous?.Hash ?? "", "");
        var encoded = AuditEncoding.Encode(
            entry with
            {
                Hash = entry.ComputeHash(),
            },
            Level > level ? Level.Value : level
        );
        return new(
            _entries.RemoveRange(0, dropped).Add(encoded),
            bytes + SizeOf(encoded),
            RestoredAfter(entry, RestoredRevision)
        );
    }

    private static long RestoredAfter(AuditEntry entry, long before) =>
        entry.Event.Action == RestoreAction ? entry.Revision : before;

    private static long SizeOf(byte[] entry) => entry.Length + EntryOverheadBytes;

    private int CountUpTo(long sequence)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = this[middle].Sequence <= sequence ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
