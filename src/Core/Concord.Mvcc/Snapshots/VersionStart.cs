namespace Concord.Mvcc.Snapshots;

/// <summary>The first byte of a version in a block. It tells how the version relates to the one before it.</summary>
internal enum VersionStart : byte
{
    /// <summary>The next newer version of the same key. The key is not repeated.</summary>
    Same = 0,

    /// <summary>The oldest version of the next key.</summary>
    Key = 1,

    /// <summary>The next newer version of the last key in the previous block. Only at the start of a block.</summary>
    Continued = 2,
}
