using Concord.Admission;
using Concord.Mvcc;
using Concord.Settings;

namespace Concord.Api.Etcd;

/// <summary>The limits of the etcd API. The defaults and the derived values are the same as in etcd.</summary>
public sealed class EtcdLimits(ServerOptions options)
{
    /// <summary>
    /// The longest lease in seconds, about 285 years. A longer one would overflow the nanosecond counters of clients.
    /// </summary>
    public const long LeaseTtlSecondsMax = 9_000_000_000;

    /// <summary>
    /// Room for the framing of a message, in addition to the request limit. The clients of etcd rely on it.
    /// </summary>
    private const int FramingBytesMax = 512 * 1024;

    /// <summary>
    /// A change of leader takes one and a half election timeouts. A shorter lease would expire during the change.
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
    /// The size of the keys and values that a transaction may read. Its answer is made in one piece, so it takes memory
    /// in addition to the key space. A range outside of a transaction needs no limit, because it is written while the
    /// client reads it.
    /// </summary>
    public long AnswerBytesMax { get; init; } = Math.Clamp(ProcessLimits.MemoryBytes / 16, 16 << 20, 1 << 30);

    /// <summary>
    /// The number of keys that a transaction may examine. Members do nothing else while they apply it. With this many
    /// keys, that takes about a tenth of a second.
    /// </summary>
    public long KeysReadMax { get; init; } = 4_000_000;

    /// <summary>The target size for the chunks of a streamed range.</summary>
    public int ChunkBytes { get; } = options.MaxRequestBytes;

    /// <summary>If a watch allows fragments, its answers are split into pieces below this size.</summary>
    public int FragmentBytesMax { get; } = options.MaxRequestBytes + FramingBytesMax;

    /// <summary>Shorter leases are raised to this, in seconds.</summary>
    public long LeaseTtlSecondsMin { get; } =
        (long)Math.Ceiling(options.ElectionTimeout.TotalSeconds * ShortestLeaseElections);

    /// <summary>
    /// Watches that may be open at once at this member, including those of the server itself. A client may ask for any
    /// number on one stream.
    /// </summary>
    public int WatchesMax { get; init; } = ResourceLimits.Watches(ProcessLimits.MemoryBytes);
}
