using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Node;
using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica;

/// <param name="Entries">The number of log entries after the snapshot.</param>
internal sealed record RecoveredReplica(NodeCore Node, int Entries);

/// <summary>Builds the node from the disk: the state of the snapshot, then the log entries after it.</summary>
internal static class ReplicaRecovery
{
    /// <summary>
    /// A leader whose flush takes this many heartbeats transfers its leadership. With the default heartbeat, that is
    /// five seconds.
    /// </summary>
    public const int SlowFlushHeartbeats = 50;

    public static RecoveredReplica Load(
        ReplicaOptions options,
        ReplicaStorage storage,
        StoredState found,
        SnapshotLoad newest,
        ReplicaLog events
    )
    {
        foreach (var notice in found.Notices)
        {
            events.RecoveryNotice(notice);
        }

        var id = new MemberId(options.Identity.MemberId);
        if (found.Snapshot is null && found.Entries.Count == 0 && options.EmptyLogProblem is { } problem)
        {
            throw new StorageMismatchException(problem);
        }

        var space = found.Snapshot is { } snapshot ? newest.ResultFor(storage, snapshot) : new KeySpace();
        var recovered = new RecoveredState(
            found.HardState,
            found.Snapshot ?? new(LogIndex.Zero, Term.Zero, options.FirstMembership ?? Membership.Of(id)),
            found.Entries.ToArray()
        );
        if (options.CheckOpenData is { } check && !space.View.Auth.IsEnabled && !found.Entries.Any(MayEnableAuth))
        {
            var stored = new RaftCore(new() { Id = id, Seed = 1 }, recovered);
            check(stored.Membership, stored.LastIndex);
        }

        if (options.ForceNewCluster && recovered.Snapshot.Index + recovered.Entries.Length > LogIndex.Zero)
        {
            recovered = ContinueAlone(id, recovered, storage, events);
        }

        storage.WasForced = options.ForceNewCluster;
        var (node, raft) = (NodeOptionsOf(options), RaftOptionsOf(options, id));
        if (options.Steps is { } steps)
        {
            (node, raft) = (steps.Node(node), steps.Raft(raft));
        }

        return new(new(node, raft, recovered, space), found.Entries.Count);
    }

    /// <summary>
    /// Appends a membership entry with this member as the only one, as if a majority had agreed on it. All entries
    /// before it become committed, because this log may hold the last copy of an acknowledged write.
    /// </summary>
    /// <exception cref="StorageMismatchException">The last start had the flag too, and there are other members now. So
    /// the flag was probably forgotten. The others would continue without this member, and both sides would take
    /// writes.</exception>
    private static RecoveredState ContinueAlone(
        MemberId self,
        RecoveredState recovered,
        ReplicaStorage storage,
        ReplicaLog events
    )
    {
        var before = new RaftCore(new() { Id = self, Seed = 1 }, recovered);
        if (storage.WasForced && OthersOf(before.Membership, self).ToArray() is { Length: > 0 } others)
        {
            throw new StorageMismatchException(
                $"--force-new-cluster was given at the last start too, "
                    + $"and since then the cluster has other members ({string.Join(", ", others)}). "
                    + "This member would continue without them, and both sides would accept writes. "
                    + "Start it without this flag. "
                    + "If the majority is lost again, start it once without the flag, and then with it."
            );
        }

        var alone = Membership.Of(self);
        alone = alone with
        {
            Context = MemberDirectory
                .Of(before.Membership)
                .Within(alone)
                .WithRemoved(OthersOf(before.Membership, self))
                .Encode(),
        };
        var term = before.Term.Next;
        var entry = new LogEntry(before.LastIndex.Next, term, EntryKind.Membership, MembershipCodec.Encode(alone));
        var hardState = new HardState(term, self, entry.Index);
        storage.Log.Append(hardState, [entry]);
        storage.Log.Flush();
        events.ContinuedAlone(
            entry.Index.Value,
            string.Join(", ", before.Membership.Voters.Where(voter => voter != self))
        );
        return new(hardState, recovered.Snapshot, (LogEntry[])[.. recovered.Entries.Span, entry]);
    }

    private static bool MayEnableAuth(LogEntry entry)
    {
        try
        {
            return entry is { Kind: EntryKind.Command, Data.IsEmpty: false }
                && CommandCodec.Decode(entry.Data) is AuthCommand command
                && Enables(command.Change);
        }
        catch (FormatException)
        {
            // The replica reports the entry when it applies it.
            return true;
        }

        static bool Enables(AuthChange change) =>
            change is EnableAuth || (change is AuthBatch batch && batch.Changes.Any(Enables));
    }

    private static IEnumerable<MemberId> OthersOf(Membership membership, MemberId self) =>
        membership.Voters.Union(membership.OutgoingVoters).Union(membership.Learners).Where(member => member != self);

    private static NodeOptions NodeOptionsOf(ReplicaOptions options) =>
        new()
        {
            TickMilliseconds = (int)options.TickInterval.TotalMilliseconds,
            ElectionTicks = options.ElectionTicks,
            AbsenceTicks = (int)(options.AbsenceMax / options.TickInterval),
            SnapshotEntries = options.SnapshotEntries,
            SnapshotLogBytes = options.SnapshotLogBytes,
            QuotaBytes = options.QuotaBytes,
            UntrimmedBytesMax = Math.Max(options.QuotaBytes / 4, 2 * options.PendingBytesMax),
        };

    private static RaftOptions RaftOptionsOf(ReplicaOptions options, MemberId id) =>
        new()
        {
            Id = id,
            Seed = options.NewSeed(),
            ElectionTicks = options.ElectionTicks,
            HeartbeatTicks = options.HeartbeatTicks,
            QuickElectionTicks = options.QuickElectionTicks,
            SlowFlushTicks = SlowFlushHeartbeats * options.HeartbeatTicks,
            CatchUpEntries = options.CatchUpEntries,
            CatchUpBytes = options.CatchUpBytes,
            TransferLogBytes = options.TransferLogBytes,
            MaxEntryBytes = MessageCodec.MaxEntryBytes,

            // One append to the log takes at most 64 MiB, frames included. All uncommitted entries must fit into one.
            MaxUncommittedBytes = 2 * options.PendingBytesMax > 48 << 20 ? 48 << 20 : 2 * options.PendingBytesMax,
        };
}
