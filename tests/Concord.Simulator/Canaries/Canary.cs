using Concord.Node;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Simulator.Hosts;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Canaries;

/// <summary>
/// A variant with a fault that was built in on purpose. If no run finds it, the checks of the simulator do not work.
/// </summary>
/// <param name="Seeds">The number of seeds to run. At least one must fail.</param>
/// <param name="First">The first seed. It is not 1 where the search from there would make the tests slow.</param>
/// <param name="Members">The number of members. Null means that the seed determines it.</param>
/// <param name="HasStore">A store has the only vote.</param>
/// <param name="HasUpgrades">Operators update the cluster in every run.</param>
/// <param name="IsRare">The fault takes minutes to find, so only the long tests search for it.</param>
internal sealed record Canary(
    string Name,
    string Breaks,
    int Seeds,
    Func<HostRules> Rules,
    ulong First = 1,
    int? Members = null,
    bool IsRare = false,
    bool HasStore = false,
    bool HasUpgrades = false
)
{
    public static IReadOnlyList<Canary> All { get; } =
    [
        new("flush-ignored", "the disk says that it has flushed and has not", 5, () => new FlushIgnored()),
        new("vote-not-persisted", "the hard state is written without the vote", 3, () => new VoteNotPersisted()),
        new("report-not-flushed", "writes are reported durable when they were appended, before the flush", 5, () =>
            new ReportNotFlushed()
        ),
        new("entry-lost-on-disk", "the last entry of a larger write is not written", 5, () => new EntryLostOnDisk()),
        new("read-without-quorum", "linearizable reads are answered from the member's own view", 5, () =>
            new ReadWithoutQuorum()
        ),
        new(
            "renew-without-quorum",
            "leases are renewed by whoever believes to lead",
            50,
            () => new RenewWithoutQuorum(),
            First: 9
        ),
        new("lease-by-local-clock", "a leader ends leases by the time since it saw them first", 10, () =>
            new LeaseByLocalClock()
        ),
        new(
            "tick-too-early",
            "the core is given ticks faster than their interval says",
            10,
            () => new TickTooEarly(),
            First: 3
        ),
        new("snapshot-not-loaded", "an installed snapshot's state is not loaded", 10, () => new SnapshotNotLoaded()),
        new("watch-skips-catch-up", "a watch that begins in the past starts at the present", 5, () =>
            new WatchSkipsCatchUp()
        ),
        new("watch-loses-tombstones", "deletes are not told to watchers", 5, () => new WatchLosesTombstones()),
        new("watch-hides-compaction", "a watch that compaction has overtaken goes on after it", 10, () =>
            new WatchHidesCompaction()
        ),
        new("forward-twice", "commands that are brought to the leader arrive twice", 15, () => new ForwardTwice()),
        new(
            "damage-ignored",
            "a member whose data is damaged starts with nothing under its old name",
            30,
            () => new DamageIgnored(),
            First: 9
        ),
        new("commit-old-term", "the leader commits by counting an entry of an earlier term", 20, () =>
            new BrokenCore(BrokenRules.CommitsEarlierTerms)
        ),
        new(
            "stale-flush-counts",
            "a flush of entries that were overwritten since counts for the new ones",
            30,
            () => new BrokenCore(BrokenRules.CountsStaleFlushes),
            First: 13,
            Members: 5
        ),
        new("vote-for-older-log", "a vote is given to a candidate whose log is older", 20, () =>
            new BrokenCore(BrokenRules.VotesForOlderLogs)
        ),
        new(
            "leader-reads-alone",
            "a leader answers linearizable reads without a quorum",
            400,
            () => new BrokenCore(BrokenRules.AnswersReadsAlone),
            IsRare: true
        ),
        new("transfer-asks-first", "whoever is to take over leadership asks for pre-votes", 5, () =>
            new BrokenCore(BrokenRules.AsksBeforeTransfer)
        ),
        new(
            "settled-by-append",
            "who waits for a command is told that it is superseded when a later leader has appended at its place",
            400,
            () => new BrokenReplica(BrokenNodeRules.SettlesByAppend),
            IsRare: true
        ),
        new(
            "export-by-log",
            "a backup cannot begin while a snapshot is on its way in",
            2000,
            () => new BrokenReplica(BrokenNodeRules.ExportsByLog),
            IsRare: true
        ),
        new(
            "commit-beyond-snapshot",
            "a received snapshot is stored with the commit index of entries that follow it",
            300,
            () => new CommitBeyondSnapshot(),
            First: 3
        ),
        new(
            "expires-revoked",
            "a lease that was revoked and granted again ends when the time of the old one does",
            400,
            () => new BrokenReplica(BrokenNodeRules.ExpiresRevoked),
            IsRare: true
        ),
        new(
            "reads-alone-beside-learners",
            "a lone voter with learners answers reads without a round",
            1000,
            () => new BrokenReplica(BrokenNodeRules.ReadsAloneBesideLearners),
            Members: 1,
            IsRare: true
        ),
        new(
            "lease-from-old-view",
            "a member says that a lease does not exist because it has not applied it yet",
            30,
            () => new LeaseFromOldView()
        ),
        new(
            "removed-by-one-word",
            "a member stops when one other says that it is removed",
            30,
            () => new RemovedByOneWord(),
            First: 7
        ),
        new(
            "meaning-without-version",
            "the next release changes what a command does and keeps its version",
            10,
            () => new MeaningWithoutVersion(),
            First: 3,
            HasUpgrades: true
        ),
        new(
            "version-written-early",
            "the release that first reads a new version of commands also writes it",
            10,
            () => new VersionWrittenEarly(),
            First: 3,
            HasUpgrades: true
        ),
        new(
            "unknown-change-removes",
            "a leader takes a kind of membership change that it does not know for a removal",
            30,
            () => new UnknownChangeRemoves(),
            First: 3,
            HasUpgrades: true
        ),
        new(
            "unknown-outcome-stops",
            "a member stops at an outcome that only a newer release knows",
            30,
            () => new UnknownOutcomeStops(),
            First: 7,
            HasUpgrades: true
        ),
        new(
            "store-confirms-alone",
            "reads are confirmed without asking the store that votes",
            200,
            () => new BrokenStore(BrokenStoreRules.ConfirmsAlone),
            First: 29,
            HasStore: true
        ),
        new(
            "store-votes-for-older-log",
            "a store votes for a server that lacks acknowledged entries",
            20,
            () => new BrokenStore(BrokenStoreRules.VotesForOlderLogs),
            HasStore: true
        ),
        new(
            "store-trusts-lost-writes",
            "a write to the store counts as done when its answer is lost",
            20,
            () => new BrokenStore(BrokenStoreRules.TrustsLostWrites),
            HasStore: true
        ),
        new(
            "store-lends-without-term",
            "a store brings a server up to date in the term of the former leader",
            20,
            () => new BrokenStore(BrokenStoreRules.LendsWithoutTerm),
            HasStore: true
        ),
        new("tombstone-lost", "a compaction drops a tombstone, and what it hid is there again", 10, () =>
            new TombstoneLost()
        ),
    ];

    public ulong Last => First + (ulong)Seeds - 1;

    /// <summary>The first run that finds the fault, or null if none does.</summary>
    public RunReport? FirstNoticed()
    {
        for (ulong seed = First; seed <= Last; seed++)
        {
            var report = RunReport.Of(
                seed,
                new()
                {
                    Rules = Rules,
                    Members = Members,
                    HasStore = HasStore,
                    HasUpgrades = HasUpgrades,
                    IsBusy = false,
                    Spills = false,
                }
            );
            if (report.Failure is not null)
            {
                return report;
            }
        }

        return null;
    }

    public static Canary? Find(string name) => All.FirstOrDefault(canary => canary.Name == name);
}
