namespace Concord.ZooKeeper;

/// <summary>The parts of a node's metadata that this client uses.</summary>
/// <param name="ModifiedId">The id of the transaction that wrote the data last (mzxid).</param>
/// <param name="Version">How often the data was written.</param>
public readonly record struct NodeStat(long ModifiedId, int Version, int Children);

/// <param name="Data">Null is not the same as empty: nodes that only hold others often have none.</param>
public sealed record ZooKeeperNode(byte[]? Data, NodeStat Stat);

/// <summary>A permission on a node.</summary>
/// <param name="Permissions">Read 1, write 2, create 4, delete 8, admin 16.</param>
public sealed record AccessRule(int Permissions, string Scheme, string Id)
{
    public const int All = 31;

    /// <summary>Full access for everybody who reaches the server. This is ZooKeeper's usual rule.</summary>
    public static IReadOnlyList<AccessRule> Open { get; } = [new(All, "world", "anyone")];

    /// <summary>Access only for the creator of the node, by the identities that it has signed in with.</summary>
    public static IReadOnlyList<AccessRule> Creator { get; } = [new(All, "auth", "")];
}
