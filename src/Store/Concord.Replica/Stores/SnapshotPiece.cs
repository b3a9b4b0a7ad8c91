namespace Concord.Replica.Stores;

/// <summary>In a store, a snapshot has pieces that are numbered from 0. The first byte of each is its kind.</summary>
public static class SnapshotPiece
{
    /// <summary>A part of the body follows.</summary>
    public const byte Body = 1;

    /// <summary>The last piece. The size and the checksum of the whole body follow.</summary>
    public const byte End = 2;
}
