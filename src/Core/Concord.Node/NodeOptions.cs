using Concord.Mvcc;

namespace Concord.Node;

/// <summary>The options of a <see cref="NodeCore"/> besides those of Raft, with the reason for each limit.</summary>
public sealed record NodeOptions
{
    /// <summary>The length of a tick in milliseconds. The host must not tick faster, or leases end early.</summary>
    public int TickMilliseconds { get; init; } = 100;

    /// <summary>
    /// The election timeout. A new leader adds it to every lease, because clients could not renew their leases while
    /// there was no leader.
    /// </summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>
    /// The most leases that one command ends. This bounds the turn that applies it. The next command ends the rest.
    /// </summary>
    public int ExpirePerCommandMax { get; init; } = 500;

    /// <summary>
    /// A learner becomes a voter only when it lacks fewer entries than this. With a voter that is far behind, the next
    /// failure of another one would be an outage.
    /// </summary>
    public long PromotionLagEntries { get; init; } = 5_000;

    /// <summary>
    /// Where a store has the only vote, a member that is silent for this time is removed. With the default tick, that
    /// is ten minutes. A host restarts in less time, and Kubernetes waits at most five minutes before it starts a
    /// failing container again. Until then, the list and the metrics show that a server is missing.
    /// </summary>
    public int AbsenceTicks { get; init; } = 6000;

    /// <summary>A snapshot is due after this many entries, if they have enough bytes too.</summary>
    public long SnapshotEntries { get; init; } = 10_000;

    /// <summary>
    /// A snapshot writes the whole state. So it waits until the log since the last one has reached the size of the
    /// state divided by this number. Snapshots then write at most this many times the bytes of the log, and a restart
    /// replays about a quarter of what it loads. The host may wait longer (<see cref="SnapshotSchedule.MayWait"/>).
    /// </summary>
    public int SnapshotStateShare { get; init; } = 4;

    /// <summary>
    /// A snapshot is due with this much log, however large the state is. A longer log would take too long to replay.
    /// </summary>
    public long SnapshotLogBytesMax { get; init; } = 512L << 20;

    /// <summary>A snapshot is due with this much log, however few the entries are. This is for large values.</summary>
    public long SnapshotLogBytes { get; init; } = 64L << 20;

    /// <summary>The size of the state above which the host refuses writes that add data.</summary>
    public long QuotaBytes { get; init; } = long.MaxValue;

    /// <summary>
    /// How far the state may grow beyond the quota while it has compacted versions. It is more than the writes in
    /// progress, so only a replica that catches up reaches it. During a snapshot, the log may also grow by this much
    /// more than the state. Short entries that take this much memory need not reach their share of the state.
    /// </summary>
    public long UntrimmedBytesMax { get; init; } = 16 << 20;

    /// <summary>
    /// Decodes the commands in the log. Only tests set it, to run a member of a next release, which knows one more
    /// command, beside this one.
    /// </summary>
    internal Func<ReadOnlyMemory<byte>, Command> Decode { get; init; } = CommandCodec.Decode;

    /// <summary>Only tests set it.</summary>
    internal BrokenNodeRules Broken { get; init; }
}
