namespace Concord.Mvcc;

/// <summary>
/// Selects the versions of a key that belong to the state after a compaction at revision C. These are all versions at
/// or above C, and the version below C that was current at C, unless it is a tombstone. The other versions may still be
/// in memory, because trimming takes time. Hashes and snapshots use this selection, so that they are the same however
/// far a replica has trimmed.
/// </summary>
internal static class History
{
    /// <summary>False if no version of the key is selected.</summary>
    public static bool Has(KeyVersion newest, long compactedRevision) =>
        newest.ModRevision >= compactedRevision || !newest.IsTombstone;

    /// <summary>The previous version if it is selected, or none. The given version must be selected.</summary>
    public static VersionRef Before(VersionRef version, long compactedRevision) =>
        version.Previous is { Exists: true } previous
        && (previous.ModRevision >= compactedRevision || (version.ModRevision > compactedRevision && previous.IsLive))
            ? previous
            : default;

    /// <summary>The version from before the compaction that is still part of the state, or none.</summary>
    public static VersionRef InForceFromBefore(KeyVersion newest, long compactedRevision)
    {
        var version = newest.AsOf(compactedRevision);
        return version.IsLive && version.ModRevision < compactedRevision ? version : default;
    }
}
