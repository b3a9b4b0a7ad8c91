using Concord.Mvcc;
using Concord.Server.Settings;

namespace Concord.Server.Etcd;

/// <summary>The limits of the etcd API. The defaults and the derivations are etcd's.</summary>
internal sealed class EtcdLimits(ServerOptions options)
{
    /// <summary>The longest lease, in seconds: some 285 years; more would overflow clients' nanoseconds.</summary>
    public const long LeaseTtlSecondsMax = 9_000_000_000;

    /// <summary>Room for a message's framing above the request limit, as etcd's clients count on.</summary>
    private const int FramingBytesMax = 512 * 1024;

    /// <summary>
    /// A change of leader takes one election timeout and a half; a shorter lease would expire during the change.
    /// </summary>
    private const double ShortestLeaseElections = 1.5;

    /// <summary>What a single operation or transaction may hold.</summary>
    public OperationLimits Operations { get; } =
        OperationLimits.Default with
        {
            OperationsMax = options.MaxTxnOps,
            ValueBytesMax = options.MaxRequestBytes,
        };

    /// <summary>
    /// Keys and values that a transaction may read. Its answer is made in one piece, so it takes memory beside the key
    /// space; a range of its own is written while the client reads it, and needs no limit.
    /// </summary>
    public long AnswerBytesMax { get; init; } = Math.Clamp(ProcessLimits.MemoryBytes / 16, 16 << 20, 1 << 30);

    /// <summary>
    /// Keys that a transaction may examine. Members do nothing else while they apply it, and for so many keys it takes
    /// about a tenth of a second.
    /// </summary>
    public long KeysReadMax { get; init; } = 4_000_000;

    /// <summary>The size that chunks of a streamed range aim at.</summary>
    public int ChunkBytes { get; } = options.MaxRequestBytes;

    /// <summary>An answer of a watch that allows it is cut into pieces below this size.</summary>
    public int FragmentBytesMax { get; } = options.MaxRequestBytes + FramingBytesMax;

    /// <summary>Shorter leases are raised to this, in seconds.</summary>
    public long LeaseTtlSecondsMin { get; } =
        (long)Math.Ceiling(options.ElectionTimeout.TotalSeconds * ShortestLeaseElections);

    /// <summary>
    /// Watches that may be open at once at this member, those of the server itself included. A client may ask for any
    /// number on one stream.
    /// </summary>
    public int WatchesMax { get; init; } = MemoryShare.Watches(ProcessLimits.MemoryBytes);
}
