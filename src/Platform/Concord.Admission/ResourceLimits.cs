namespace Concord.Admission;

/// <summary>How the memory of the process is divided if no flag sets it.</summary>
public static class ResourceLimits
{
    /// <summary>
    /// A larger key space must be set with the flag, because it takes long to load, to copy and to send to a new
    /// member.
    /// </summary>
    private const long QuotaMax = 8L << 30;

    /// <summary>The memory of the program with an empty key space.</summary>
    private const long ProgramBytes = 48 << 20;

    /// <summary>Of this much memory, clients get a quarter. The rest is for the data and for single requests.</summary>
    private const long SmallServerBytes = 256 << 20;

    /// <summary>The memory of an idle connection with TLS and its buffers.</summary>
    public const long ConnectionBytes = 64 << 10;

    /// <summary>
    /// The memory of a watch without events, as measured. The first watch of a range takes about twice as much.
    /// </summary>
    public const long WatchBytes = 512;

    /// <summary>A connection with a subscription and a registration. TLS adds memory outside of the heap.</summary>
    private const long ServiceBytes = 50 << 10;

    /// <inheritdoc cref="ServiceBytes"/>
    private const long TlsServiceBytes = 80 << 10;

    /// <summary>The message and the answer of a short call.</summary>
    private const long HotCallBytes = 32 << 10;

    /// <summary>
    /// File descriptors for the files of the program (about 330), for its log and its connections to members and a
    /// collector (about 50), for 16 deleted files, for 128 health checks, and for 32 connections to the addresses of
    /// metrics.
    /// </summary>
    private const long OwnDescriptors = 560;

    /// <summary>
    /// With a lower limit, even a small fleet would be refused. Then it is better to run out of descriptors.
    /// </summary>
    private const int ConnectionsMin = 64;

    /// <summary>
    /// The maximum size of the key space. A member that gets a whole state from the leader has two key spaces for a
    /// moment, and the garbage collector needs room too. So this is about a third of the memory.
    /// </summary>
    public static long QuotaBytes(long memoryBytes) =>
        Math.Clamp((memoryBytes - ProgramBytes) / 20 * 7, 16 << 20, QuotaMax);

    /// <summary>
    /// The size of the key space up to which known instances can still change: the quota and a sixteenth of the memory.
    /// The replica allows at most 64 MiB beyond the quota.
    /// </summary>
    public static long BeyondQuota(long quotaBytes, long memoryBytes) =>
        quotaBytes + Math.Min(memoryBytes / 16, long.MaxValue - quotaBytes);

    /// <summary>
    /// The bytes of the log in memory, before a snapshot and for members that are behind. Half of it is for calls in
    /// progress. With 1 GiB, this is as much as on a large host.
    /// </summary>
    public static long LogBytes(long memoryBytes) => Math.Clamp(memoryBytes / 16, 4 << 20, 64 << 20);

    /// <summary>The log that a leader keeps for a member that receives a snapshot: an eighth of the memory.</summary>
    public static long TransferLogBytes(long memoryBytes) => memoryBytes / 8;

    /// <summary>
    /// The number of client connections: one for each service that fits, with its two subscriptions, and all file
    /// descriptors that the server does not need itself.
    /// </summary>
    public static int Connections(long memoryBytes, long? descriptors, bool hasTls = false) =>
        (int)
            Math.Clamp(
                Math.Min(
                    Math.Max(
                        memoryBytes / 4 / ConnectionBytes,
                        Math.Min(memoryBytes - SmallServerBytes, memoryBytes / 3 * 2)
                            / (hasTls ? TlsServiceBytes : ServiceBytes)
                    ),
                    (descriptors ?? long.MaxValue) - OwnDescriptors
                ),
                ConnectionsMin,
                1_000_000
            );

    /// <summary>
    /// The memory for open calls and their messages: a quarter of the total. With 1 GiB, this is enough for about
    /// 16,000 watches.
    /// </summary>
    public static long CallBytes(long memoryBytes) => Math.Max(memoryBytes / 4, 32 << 20);

    /// <summary>The streams that services keep open: a quarter of a small server, and half of a larger one.</summary>
    public static long SubscriptionBytes(long memoryBytes) =>
        Math.Max(CallBytes(memoryBytes), Math.Min(memoryBytes / 2, memoryBytes - SmallServerBytes));

    /// <summary>Users and roles: an eighth of the memory. With 1 GiB, these are about 200,000 users.</summary>
    public static long AuthBytes(long memoryBytes) => Math.Max(memoryBytes / 8, 16 << 20);

    /// <summary>The TLS handshakes in progress: a sixteenth of the memory. With 1 GiB, these are 256.</summary>
    public static long HandshakeBytes(long memoryBytes) => Math.Max(memoryBytes / 16, 16 << 20);

    /// <summary>The events that wait for the clients of all watches: an eighth of the memory.</summary>
    public static long BacklogBytes(long memoryBytes) => Math.Max(memoryBytes / 8, 16 << 20);

    /// <summary>
    /// The number of short KV calls that are answered without being counted: one thirty-second of the memory.
    /// </summary>
    public static int HotCalls(long memoryBytes) => (int)Math.Clamp(memoryBytes / 32 / HotCallBytes, 64, 4096);

    /// <summary>
    /// The hashes of one release for Redis clients. Those of the release before are kept too, so together they may take
    /// an eighth of the memory.
    /// </summary>
    public static long HashBytes(long memoryBytes) => Math.Clamp(memoryBytes / 16, 8 << 20, 64 << 20);

    /// <summary>
    /// The decoded records of the registry: a third of the memory. With 1 GiB, these are about 200,000 usual ones.
    /// </summary>
    public static long RecordBytes(long memoryBytes) => memoryBytes / 3;

    /// <summary>
    /// The number of watches in all calls of etcd's API. With 1 GiB, these are about 520,000. They count in the memory
    /// of open calls, where one address gets half. With a lower limit, that address could take all watches.
    /// </summary>
    public static int Watches(long memoryBytes) => (int)Math.Min(CallBytes(memoryBytes) / WatchBytes, 20_000_000);

    /// <summary>
    /// The permits for large work, which may take an eighth of the memory. Two for each processor keep it busy, and
    /// more would only delay short requests.
    /// </summary>
    public static int Concurrency(long memoryBytes, long bytesEach) =>
        (int)Math.Clamp(memoryBytes / 8 / bytesEach, 1, Math.Min(64, 2 * Environment.ProcessorCount));

    /// <summary>The fields of one protobuf message. Their objects take about a tenth of the memory.</summary>
    public static long MessageFields(long memoryBytes) => memoryBytes / 2048;
}
