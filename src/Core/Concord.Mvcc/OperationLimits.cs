namespace Concord.Mvcc;

/// <summary>Limits for one request. The API checks them before it proposes a command.</summary>
public sealed record OperationLimits
{
    /// <summary>
    /// The deepest nesting of transactions, regardless of the other limits. It is needed because decoding and running
    /// them is recursive. It is above etcd's own limit, which follows from its default of 128 operations.
    /// </summary>
    public const int DepthMax = 256;

    public static OperationLimits Default { get; } = new();

    /// <summary>
    /// The most comparisons or operations in one branch. A nested transaction may use what its parent has left. 128 is
    /// etcd's default (--max-txn-ops).
    /// </summary>
    public int OperationsMax { get; init; } = 128;

    /// <summary>
    /// 64 KiB is much for a key. Tree nodes and leases hold copies of keys, so keys of megabytes would cost a lot of
    /// memory.
    /// </summary>
    public int KeyBytesMax { get; init; } = 64 * 1024;

    /// <summary>1.5 MiB is the default limit of a whole request (--max-request-bytes).</summary>
    public int ValueBytesMax { get; init; } = 1536 * 1024;
}
