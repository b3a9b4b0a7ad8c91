using System.Diagnostics;
using Concord.Engines;
using Concord.Node;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Stores;

namespace Concord.Server.Administration;

/// <summary>A connection to the store that orders the changes of the cluster, or that it moves to.</summary>
internal sealed class ClusterEngine : IDisposable
{
    /// <summary>This time is longer than the pause after a failed copy of the data.</summary>
    private static readonly TimeSpan ProblemTime = TimeSpan.FromSeconds(10);

    private readonly EngineLog _log;
    private int _isAway;
    private volatile Failure? _lastFailure;

    /// <param name="cluster">Separates the data of several clusters in one store.</param>
    public ClusterEngine(EngineAddress address, string cluster, EngineLog log)
    {
        (Address, Cluster, _log) = (address, cluster, log);
        Store = address.Open(cluster, Report);
    }

    public EngineAddress Address { get; }

    public string Cluster { get; }

    public EngineStore Store { get; }

    /// <summary>The store gives no answers at the moment.</summary>
    public bool IsAway => Volatile.Read(ref _isAway) != 0;

    /// <summary>Why a request has failed in the last seconds; null if none has.</summary>
    public string? Problem =>
        _lastFailure is { } last && Stopwatch.GetElapsedTime(last.Time) < ProblemTime ? last.Text : null;

    /// <summary>The risks of the store's settings.</summary>
    public IReadOnlyList<EngineRisk> Risks { get; private set; } = [];

    /// <summary>The member id of the store, as soon as it is known.</summary>
    public MemberId Id { get; set; }

    /// <summary>What the store had committed when this server started on it. Older states are ignored.</summary>
    public LogIndex CommittedAtStart { get; set; }

    /// <summary>
    /// Connects the replica with the store, and describes this server in case it is not a member yet.
    /// </summary>
    public VoterStoreOptions VoterFor(MemberId server, MemberInfo info) =>
        new(Id, Store, membership =>
            MemberDirectory.Of(membership).Removed.Contains(server) ? null : Add(membership, server, info)
        );

    /// <summary>Makes sure that a cluster may use the store as it is set up, and logs its risks.</summary>
    /// <param name="acceptsFailover">An operator knows that a failover can lose acknowledged writes.</param>
    /// <param name="acceptsVolatile">An operator knows that a crash of the store can lose all data.</param>
    /// <exception cref="VoterStoreException">There was no answer, or the store must not be used.</exception>
    public async Task ChooseAsync(bool acceptsFailover, bool acceptsVolatile, CancellationToken cancellation)
    {
        var risks = await Store.RisksAsync(cancellation).ConfigureAwait(false);
        if (risks.FirstOrDefault(static risk => risk.IsRefused) is { } refused)
        {
            throw new VoterStoreException(refused.Text);
        }

        if (!acceptsVolatile && risks.FirstOrDefault(static risk => risk.IsVolatile) is { } forgetful)
        {
            throw new VoterStoreException(
                $"{forgetful.Text} To accept the loss instead, start the servers with --engine-volatile"
            );
        }

        if (!acceptsFailover && risks.FirstOrDefault(static risk => risk.IsFailover) is { } failover)
        {
            throw new VoterStoreException(
                $"{failover.Text} To accept that, add --engine-failover, or --failover to 'concord engine move'"
            );
        }

        Note(risks);
    }

    /// <summary>Asks the store again how it is set up, and logs new risks.</summary>
    /// <param name="missing">Describes the data that is missing in the store.</param>
    /// <exception cref="VoterStoreException">There was no answer.</exception>
    public async Task FindRisksAsync(EngineRisk? missing, CancellationToken cancellation)
    {
        var risks = await Store.RisksAsync(cancellation).ConfigureAwait(false);
        Note(missing is null ? risks : [.. risks, missing]);
    }

    private void Note(IReadOnlyList<EngineRisk> risks)
    {
        foreach (var risk in risks.Except(Risks))
        {
            _log.Risk(risk.Text);
        }

        Risks = risks;
    }

    /// <summary>
    /// Compares what the store has with what it should have. Only the leader asks, because it can write the missing
    /// data again.
    /// </summary>
    /// <exception cref="VoterStoreException">There was no answer, or the store refuses.</exception>
    public async Task<EngineRisk?> FindMissingAsync(CancellationToken cancellation)
    {
        if ((await ReadAsync(cancellation).ConfigureAwait(false)).Record is not { DecidesAlone: true } record)
        {
            return null;
        }

        var missing = await Store.FindMissingAsync(record, cancellation).ConfigureAwait(false);
        if (missing is null)
        {
            return null;
        }

        // A new snapshot may have replaced this part of the log meanwhile.
        var now = (await ReadAsync(cancellation).ConfigureAwait(false)).Record;
        return now?.FirstBlock == record.FirstBlock && now.SnapshotName == record.SnapshotName
            ? new(
                $"{Address} lacks {missing}. Somebody has deleted it there, or the store has evicted it. "
                    + $"This server writes the data there again."
            )
            : null;
    }

    /// <summary>
    /// Whether the store accepts writes and has all data from before the move. The store may have no room even for a
    /// few missing entries. If it had a vote then, the cluster could decide nothing, not even to leave the store.
    /// </summary>
    /// <exception cref="VoterStoreException">There was no answer, or the store refuses.</exception>
    public async Task<bool> HasCaughtUpAsync(CancellationToken cancellation) =>
        (await ReadAsync(cancellation).ConfigureAwait(false)).Record is { } record
        && record.Membership.Learners.Contains(Id)
        && !IsAway;

    /// <summary>Logs that the cluster has left this store, although the command line still names it.</summary>
    public void ReportNotUsed() => _log.NotUsed(Address.ToString());

    /// <summary>What the store has. Null if it is empty.</summary>
    /// <exception cref="VoterStoreException">There was no answer, or the store refuses.</exception>
    public async Task<StoreAnswer.Found> ReadAsync(CancellationToken cancellation) =>
        (StoreAnswer.Found)await Store.AskAsync(new StoreRequest.Read(), cancellation).ConfigureAwait(false);

    /// <summary>Makes sure that the cluster may replace this record.</summary>
    /// <param name="leaving">The store that the cluster leaves first. It may be this one, at another address.</param>
    /// <exception cref="VoterStoreException">The store has data that must stay.</exception>
    public void RequireFree(StoreRecord? record, ulong cluster, MemberId leaving)
    {
        if (record is { } other && other.ClusterId != cluster)
        {
            throw new VoterStoreException(
                $"{Address} has the data of another cluster ({other.ClusterId:x}). Choose another store or database."
            );
        }

        // A leader that was frozen may reach this line after another one has finished the move.
        if (record is { DecidesAlone: true } && record.Id != leaving)
        {
            throw new VoterStoreException(
                $"{Address} orders the changes of this cluster already, or did so before its servers were "
                    + $"forced to continue alone. Choose another store or database, or remove this data from it."
            );
        }
    }

    /// <summary>Makes the store a voter without any data, for a cluster that is about to move here.</summary>
    /// <returns>The store as a new member.</returns>
    /// <param name="members">The current voters. The record names them, so that a new server does not mistake it for
    /// the record of an empty cluster.</param>
    /// <exception cref="VoterStoreException">It has data that must stay, or cannot be used.</exception>
    public async Task<MemberId> PrepareAsync(ulong cluster, Membership members, CancellationToken cancellation)
    {
        while (true)
        {
            var found = await ReadAsync(cancellation).ConfigureAwait(false);
            RequireFree(found.Record, cluster, leaving: MemberId.None);

            // The cluster may have used this store before. Block numbers are not used again.
            var next = found.Record?.NextBlock ?? 0;
            var record = StoreRecord.New(cluster, EngineFounding.NewStoreId()) with
            {
                Snapshot = new(LogIndex.Zero, Term.Zero, members),
                FirstBlock = next,
                NextBlock = next,
            };
            var answer = await Store
                .AskAsync(new StoreRequest.Write(found.Version, record, null), cancellation)
                .ConfigureAwait(false);
            if (answer is StoreAnswer.Done)
            {
                return record.Id;
            }
        }
    }

    /// <summary>
    /// Adds a server while no server leads. A member with the same address is this server from before it lost its disk.
    /// If the list is full, arbitrary other members are removed, because it is unknown which ones run. A removed member
    /// that still runs joins again.
    /// </summary>
    public static Membership Add(Membership membership, MemberId id, MemberInfo info)
    {
        var directory = MemberDirectory.Of(membership);
        var others = membership
            .Learners.Except(EarlierSelves(directory, id, info))
            .Where(other => other != id)
            .ToList();
        while (true)
        {
            var next = membership with { Learners = [.. others.Append(id).Order()] };
            next = next with { Context = directory.Within(next).With(id, info).Encode() };
            if (
                others.Count == 0
                || (
                    next.Voters.Count + next.Learners.Count <= RaftOptions.UsualMembersMax
                    && next.Context.Length <= MembershipCodec.MaxContextBytes
                )
            )
            {
                return next;
            }

            others.RemoveAt(0);
        }
    }

    public static MemberId[] EarlierSelves(MemberDirectory directory, MemberId id, MemberInfo info) =>
        [
            .. directory
                .Members.Where(member => member.Key != id && member.Value.PeerUrls.Intersect(info.PeerUrls).Any())
                .Select(static member => member.Key),
        ];

    public void Dispose() => Store.Dispose();

    private void Report(VoterStoreException? problem)
    {
        _lastFailure = problem is null ? _lastFailure : new(problem.Message, Stopwatch.GetTimestamp());
        if (problem is null)
        {
            Interlocked.Exchange(ref _isAway, 0);
            _log.StoreBack();
        }
        else if (Interlocked.Exchange(ref _isAway, 1) == 0)
        {
            _log.StoreAway(problem.Message);
        }
    }

    private sealed record Failure(string Text, long Time);
}
