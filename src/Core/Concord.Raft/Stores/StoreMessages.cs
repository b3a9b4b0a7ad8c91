namespace Concord.Raft.Stores;

/// <summary>
/// What a <see cref="StoreVoter"/> wants from the store. Each request changes everything or nothing. Its answer may get
/// lost, and then nobody knows what has happened.
/// </summary>
public abstract record StoreRequest
{
    private StoreRequest() { }

    /// <summary>Read the record and the liveness counter, which the leader changes to show that it is alive.</summary>
    public sealed record Read : StoreRequest;

    /// <summary>Replace the record and add a block, if the record still has this version.</summary>
    /// <param name="Block">Null if only the record changes. Its number is the <see cref="StoreRecord.NextBlock"/> of
    /// the record before.</param>
    public sealed record Write(long Version, StoreRecord Record, StoreBlock? Block) : StoreRequest
    {
        /// <summary>The record names a new snapshot, which replaces a part of the log. There is no block.</summary>
        public bool AdoptsSnapshot { get; init; }
    }

    /// <summary>
    /// Ask whether the record still has this version. The answer must not come from an outdated copy of the record.
    /// </summary>
    /// <param name="IsHeartbeat">Also change the liveness counter, so that others see that the leader is alive.</param>
    public sealed record Confirm(long Version, bool IsHeartbeat) : StoreRequest;

    /// <summary>Read the blocks from <paramref name="First"/> up to, but not including, <paramref name="End"/>. The
    /// answer may have only the first of them.</summary>
    public sealed record ReadBlocks(long First, long End) : StoreRequest;
}

/// <summary>A block of the log: the entries of one write, as a message of the leader.</summary>
public readonly record struct StoreBlock(long Number, RaftMessage.AppendEntries Entries);

/// <summary>The store's answer to a <see cref="StoreRequest"/>.</summary>
public abstract record StoreAnswer
{
    private StoreAnswer() { }

    /// <param name="Record">Null if the store is empty.</param>
    /// <param name="Life">The liveness counter. It changes when a leader shows that it is alive.</param>
    public sealed record Found(long Version, StoreRecord? Record, long Life) : StoreAnswer;

    /// <summary>It is done, and the record has this version now.</summary>
    public sealed record Done(long Version) : StoreAnswer;

    /// <summary>Another server has changed the record, and nothing was done.</summary>
    public sealed record Outdated : StoreAnswer;

    /// <summary>The store lacks a piece of the snapshot that a write would adopt, and nothing was done.</summary>
    public sealed record Incomplete : StoreAnswer;

    public sealed record Blocks(IReadOnlyList<RaftMessage.AppendEntries> Messages) : StoreAnswer;

    /// <summary>There was no answer. The request may have been done.</summary>
    public sealed record Lost : StoreAnswer;
}

/// <summary>Work with the data of a snapshot, which takes long.</summary>
public abstract record SnapshotWork
{
    private SnapshotWork() { }

    /// <summary>
    /// Copy this snapshot of the server into the store under a new name, then call <see cref="StoreSnapshots.Saved"/>.
    /// </summary>
    /// <param name="Record">What the store has. Its snapshot is still needed.</param>
    /// <param name="IsOwnTerm">
    /// This process has begun the record's term. So others give up the copies that they began in earlier terms.
    /// </param>
    public sealed record Save(SnapshotMetadata Snapshot, StoreRecord Record, bool IsOwnTerm) : SnapshotWork;

    /// <summary>
    /// Load this snapshot from the store, give the message to this server's member when it is complete, then call
    /// <see cref="StoreSnapshots.Loaded"/>.
    /// </summary>
    public sealed record Load(string Name, RaftMessage.InstallSnapshot Message) : SnapshotWork;

    /// <summary>
    /// Remove a snapshot that nobody needs from the store, then call <see cref="StoreSnapshots.Removed"/>.
    /// </summary>
    public sealed record Remove(string Name) : SnapshotWork;
}

/// <summary>The options of a <see cref="StoreVoter"/>, with the reason for each limit.</summary>
public sealed record StoreVoterOptions
{
    public required ulong ClusterId { get; init; }

    /// <summary>The member of this server.</summary>
    public required MemberId Server { get; init; }

    /// <summary>The store as a member.</summary>
    public required MemberId Store { get; init; }

    /// <summary>
    /// Ticks without a change of the liveness counter after which the leader counts as dead. This is an election
    /// timeout, as between servers.
    /// </summary>
    public int SilenceTicks { get; init; } = 10;

    /// <summary>The ticks between two changes of the liveness counter, and between two checks of it.</summary>
    public int LifeTicks { get; init; } = 3;

    /// <summary>
    /// The most bytes of entries in one block. It must be small enough for the store, and a single entry may be larger.
    /// </summary>
    public int BlockBytesMax { get; init; } = 512 * 1024;

    /// <summary>
    /// How many blocks of the largest size this server can read at once. Such blocks may follow small ones, and their
    /// size is not known before the answer.
    /// </summary>
    public long BlocksInMemoryMax { get; init; } = long.MaxValue;

    /// <summary>The largest command that the store takes. It gets larger ones only as a part of a snapshot.</summary>
    public int CommandBytesMax { get; init; } = int.MaxValue;

    /// <summary>
    /// Adds this server to a configuration that does not have it, because it is new or has lost its disk. Null if it
    /// was removed. Then it is not elected, although it may be the only server that is running.
    /// </summary>
    public Func<Membership, Membership?> Join { get; init; } = static membership => membership;

    /// <summary>The seed of all random choices. It must differ between servers.</summary>
    public ulong Seed { get; init; }

    /// <summary>
    /// After this many leaders since the last snapshot, the store needs a new snapshot. The record lists their terms,
    /// and each write contains the record. Without writes, no snapshot would be due for a long time.
    /// </summary>
    public int TermsMax { get; init; } = 1000;

    /// <summary>Tests break a rule on purpose.</summary>
    internal BrokenStoreRules Broken { get; init; }
}

/// <summary>Faults that tests build in on purpose. The simulator must find each of them.</summary>
[Flags]
internal enum BrokenStoreRules
{
    None = 0,

    /// <summary>Reads are confirmed from memory, without asking the store.</summary>
    ConfirmsAlone = 1,

    /// <summary>A vote is given to a candidate whose log is older than that of the store.</summary>
    VotesForOlderLogs = 2,

    /// <summary>A lost answer counts as success.</summary>
    TrustsLostWrites = 4,

    /// <summary>
    /// The store leads for a moment without beginning a new term, so the former leader can still write.
    /// </summary>
    LendsWithoutTerm = 8,
}
