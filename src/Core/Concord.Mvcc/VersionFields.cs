namespace Concord.Mvcc;

/// <summary>
/// A version without an object. Snapshots read millions of spilled versions. An object for each would cause garbage
/// collections, and these stop the writes.
/// </summary>
internal readonly ref struct VersionFields
{
    public required ReadOnlySpan<byte> Key { get; init; }

    public required ReadOnlySpan<byte> Value { get; init; }

    public required long CreateRevision { get; init; }

    public required long ModRevision { get; init; }

    public required int SubRevision { get; init; }

    public required long Version { get; init; }

    public required LeaseId Lease { get; init; }

    public static VersionFields Of(KeyVersion version) =>
        new()
        {
            Key = version.KeySpan,
            Value = version.ValueSpan,
            CreateRevision = version.CreateRevision,
            ModRevision = version.ModRevision,
            SubRevision = version.SubRevision,
            Version = version.Version,
            Lease = version.Lease,
        };
}
