using System.Globalization;
using System.Text;
using Concord.Admission;
using Concord.Connectors;
using Concord.Engines;
using Concord.Kernel;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Stores;
using Concord.Settings;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Server.Administration;

/// <summary>
/// Manages the store that orders the changes of the cluster. It connects this server with the store, lets new servers
/// join, and moves the cluster to another store or to its servers when an operator wants it.
/// </summary>
internal sealed class EngineKeeper(LocalReplica replica, ServerOptions options, ILoggerFactory logging)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Most clusters never use an engine. Their steps then come with the other timers of the server.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    /// <summary>Somebody may change the settings of the store, or give it a replica.</summary>
    private static readonly TimeSpan RiskInterval = TimeSpan.FromMinutes(1);

    private readonly EngineLog _log = new(logging.CreateLogger("Concord.Server.Engine"));
    private readonly EngineJoining _joining = new(replica, options, new(logging.CreateLogger("Concord.Server.Engine")));
    private string? _lastFailure;

    /// <summary>The revision of the state that this step has read.</summary>
    private long _stateRevision;

    /// <summary>The revision of the request for a move at the beginning of this step.</summary>
    private long _moveRevision;
    private (ClusterEngine? Engine, bool Leads, long Time) _risksFound;

    /// <summary>The store that this server is connected to. Null while the servers order the changes.</summary>
    public ClusterEngine? Engine { get; set; }

    /// <summary>
    /// The risks of the store's settings, the reason why it does not answer, and the problems of its data.
    /// </summary>
    public IEnumerable<string> Warnings =>
        (Engine?.Risks ?? [])
            .Select(static risk => risk.Text)
            .Concat(Engine is { IsAway: true, Problem: { } away } ? [away] : [])
            .Concat(replica.StoreProblem is { } one ? [one] : []);

    /// <summary>The store answers, and has the data of this cluster.</summary>
    public bool IsWell => Engine is { IsAway: false } && replica.StoreProblem is null;

    private MemberId Self => new(replica.Status.MemberId);

    private string ClusterId => replica.Status.ClusterId.ToString("x", CultureInfo.InvariantCulture);

    public override void Dispose()
    {
        // The container disposes a hosted service twice.
        Engine?.Dispose();
        Engine = null;
        base.Dispose();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        _ = DiscardAfterFailureAsync();
        var runner = new StoreFollower(replica, replica.Time, error => _log.KeepingFailed(error.ToString()));
        return runner.RepeatAsync(RoundAsync, stoppingToken);

        async Task RoundAsync(CancellationToken stopping)
        {
            try
            {
                // Some calls to a store block.
                await Task.Run(() => StepAsync(stopping), stopping).ConfigureAwait(false);
                _lastFailure = null;
            }
            catch (Exception error)
                when (error
                        is VoterStoreException
                            or StoreException
                            or UnknownEntryException
                            or OperationCanceledException
                )
            {
                // The next step tries again. While there is no leader, this happens in each step.
                if (error.Message != _lastFailure && error is not OperationCanceledException)
                {
                    _log.KeepingFailed(error.Message);
                    _lastFailure = error.Message;
                }
            }

            await replica
                .Time.NextTickAsync(Engine is null && _stateRevision == 0 ? IdleInterval : Interval, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// If the store has lost writes that this server had applied, their histories differ. Then this server stops. Its
    /// next start gets everything from the store.
    /// </summary>
    private async Task DiscardAfterFailureAsync()
    {
        var error = await replica.Failure.ConfigureAwait(false);
        if (error is InvariantViolationException or StateDivergedException && replica.Membership.IsDecidedByStores)
        {
            EngineFounding.DiscardAtNextStart(options, error.Message);
        }
    }

    private async Task StepAsync(CancellationToken cancellation)
    {
        if (Engine is { } first && replica.Status.AppliedIndex < first.CommittedAtStart.Value)
        {
            // This server is still getting the data. What it has so far may name a store that the cluster has left.
            await _joining.StepAsync(first, cancellation).ConfigureAwait(false);
            return;
        }

        var stored = Get(EngineRecords.StateKey);
        _stateRevision = stored?.ModRevision ?? 0;
        _moveRevision = Get(EngineRecords.MoveKey)?.ModRevision ?? 0;
        var state = stored is null ? null : EngineRecords.DecodeState(stored.ValueSpan);
        var membership = replica.Membership;
        if (state?.Owner is { } owner && owner != ClusterId)
        {
            // This is a restored backup. It must not change the store of the original cluster.
            await ForgetAsync(cancellation).ConfigureAwait(false);
            return;
        }

        if (
            state is { IsDone: true, Store: > 0 }
            && membership is { IsJoint: false, IsDecidedByStores: false }
            && !membership.Learners.Contains(new(state.Store))
        )
        {
            // The servers order the changes, so this state is outdated. Either the cluster has just moved to the
            // servers, or a server was forced to continue without the store. In the second case the server must not
            // return to the store by itself, because the store may be running again with another history.
            await (
                RequestedMove?.Url == state.Url && (!state.IsLeaving || options.ForceNewCluster)
                    ? ForgetAsync(cancellation)
                : replica.Status.Leads ? TellAsync(new("", 0, "", IsDone: true, null), state, cancellation)
                : Task.CompletedTask
            ).ConfigureAwait(false);
            return;
        }

        if (state is { Store: 0 } && membership is { IsJoint: false, IsDecidedByStores: false })
        {
            Disconnect();
        }

        Connect(state);
        if (Engine is { } engine && membership.IsDecidedByStores)
        {
            await _joining.StepAsync(engine, cancellation).ConfigureAwait(false);
            await FindRisksAsync(engine, cancellation).ConfigureAwait(false);
        }

        if (
            replica.Status.Leads
            && Engine is { } used
            && replica.Membership.IsDecidedByStores
            && state?.Store != used.Id.Value
        )
        {
            // The cluster was founded in the store, so nobody has moved it there.
            state = new(used.Address.Url, used.Id.Value, used.Cluster, IsDone: true, null);
            await TellAsync(state, null, cancellation).ConfigureAwait(false);
        }

        if (replica.Status.Leads && state is { IsDone: true, Store: > 0 } && Engine?.Id.Value == state.Store)
        {
            var risks =
                Engine.Risks.Count == 0 ? null : string.Join('\n', Engine.Risks.Select(static risk => risk.Text));
            await TellAsync(state with { Risks = risks }, state, cancellation).ConfigureAwait(false);
            state = state with { Risks = risks };
        }

        if (replica.Status.Leads && replica.HasJoined && RequestedMove is { } move)
        {
            await MoveAsync(move, state, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The risks were accepted when the store was chosen. From then on they are only reported.</summary>
    private async Task FindRisksAsync(ClusterEngine engine, CancellationToken cancellation)
    {
        var leads = replica.Status.Leads;
        if (
            (_risksFound.Engine, _risksFound.Leads) == (engine, leads)
            && replica.Time.GetElapsedTime(_risksFound.Time) < RiskInterval
        )
        {
            return;
        }

        EngineRisk? missing = null;
        if (leads)
        {
            await CheckAsync(async () => missing = await engine.FindMissingAsync(cancellation).ConfigureAwait(false))
                .ConfigureAwait(false);
        }

        if (missing is not null)
        {
            replica.RepairStore();
        }

        await CheckAsync(() => engine.FindRisksAsync(missing, cancellation)).ConfigureAwait(false);
        _risksFound = (engine, leads, replica.Time.GetTimestamp());
    }

    /// <summary>The store may always refuse a check. The cluster must still be able to leave that store.</summary>
    private async Task CheckAsync(Func<Task> check)
    {
        try
        {
            await check().ConfigureAwait(false);
        }
        catch (VoterStoreException error) when (!error.IsAway)
        {
            _log.KeepingFailed(error.Message);
        }
    }

    /// <summary>The risks and limits of a store end when the cluster has left it.</summary>
    private void Disconnect()
    {
        if (Engine is { } left)
        {
            Engine = null;
            replica.Use(null);
            left.Dispose();
        }
    }

    private void Connect(EngineState? state)
    {
        if (
            state is not { Store: > 0 }
            || Engine?.Id.Value == state.Store
            || EngineAddress.Parse(state.Url, out _) is not { } address
        )
        {
            return;
        }

        var before = Engine;
        Engine = new(address with { TlsDirectories = options.EngineTls }, state.Cluster, _log)
        {
            Id = new(state.Store),
        };
        replica.Use(Engine.VoterFor(Self, EngineFounding.Describe(options)));
        before?.Dispose();
        _log.Uses(address.ToString());
    }

    /// <summary>
    /// Makes the next step of the requested move. Between two stores, the cluster first moves to its servers, because
    /// two stores cannot decide together.
    /// </summary>
    private async Task MoveAsync(EngineMove move, EngineState? state, CancellationToken cancellation)
    {
        var membership = replica.Membership;
        if (membership.IsJoint)
        {
            return;
        }

        var isInStore = membership.IsDecidedByStores;
        var coming = membership.Learners.FirstOrDefault(static member => member.IsStore);

        // The command line may name the same store with another host name or a new password. That does not start a
        // move.
        var isThere = isInStore ? move.Url == state?.Url || move.Url == Engine?.Address.Url : move.Url.Length == 0;
        if (isThere && coming.IsNone)
        {
            if (isInStore && state is { IsLeaving: true })
            {
                // A change of the members may still be in the log. This write is applied after it.
                await TellAsync(state, before: null, cancellation).ConfigureAwait(false);
                if (replica.Membership is { IsJoint: true } or { IsDecidedByStores: false })
                {
                    return;
                }
            }

            // The leader that made the last step may have stopped before it could report that.
            await TellAsync(Done(move) with { Risks = isInStore ? state?.Risks : null }, state, cancellation)
                .ConfigureAwait(false);
            return;
        }

        try
        {
            if (isInStore)
            {
                if (move.Url.Length > 0)
                {
                    // The servers may have no durable disks. So a wrong address must not leave the data with them.
                    using var next = Open(move);
                    await RequireUsableAsync(next, move, cancellation).ConfigureAwait(false);
                    var found = await next.ReadAsync(cancellation).ConfigureAwait(false);
                    next.RequireFree(found.Record, replica.Status.ClusterId, leaving: membership.Voters[0]);
                }

                if (state is { IsLeaving: false })
                {
                    // Without this mark, the command line would confirm a cancellation while the data leaves the store.
                    await TellAsync(state with { IsLeaving = true }, state, cancellation, needsSameWish: true)
                        .ConfigureAwait(false);
                    state = state with { IsLeaving = true };
                }

                await MoveToServersAsync(membership, cancellation).ConfigureAwait(false);
                await TellAsync(new("", 0, "", IsDone: true, null), state, cancellation).ConfigureAwait(false);
            }
            else if (
                move.Url.Length == 0
                || (
                    !coming.IsNone
                    && (
                        state?.Url != move.Url
                        || (await Engine!.ReadAsync(cancellation).ConfigureAwait(false)).Record?.Id != coming
                    )
                )
            )
            {
                // The operator changed the request before the store had a vote, or somebody has prepared the store
                // again.
                await ChangeAsync([new(MemberChangeKind.Remove, coming)], default, null, cancellation)
                    .ConfigureAwait(false);
                await TellAsync(new("", 0, "", IsDone: true, null), state, cancellation).ConfigureAwait(false);
            }
            else if (coming.IsNone)
            {
                await BeginAsync(move, state, cancellation).ConfigureAwait(false);
            }
            else if (!await Engine!.HasCaughtUpAsync(cancellation).ConfigureAwait(false))
            {
                await TellErrorAsync(Engine.Problem).ConfigureAwait(false);
            }
            else
            {
                MemberChange[] changes =
                [
                    new(MemberChangeKind.AddVoter, coming),
                    .. membership.Voters.Select(static server => new MemberChange(MemberChangeKind.AddLearner, server)),
                ];
                await ChangeAsync(changes, default, null, cancellation).ConfigureAwait(false);
                _log.Moved(Engine!.Address.ToString());
                await TellAsync(state! with { IsDone = true, Error = null }, state, cancellation).ConfigureAwait(false);
            }
        }
        catch (StoreException error)
            when (error.Failure
                    is StoreFailure.LearnerNotReady
                        or StoreFailure.Unhealthy
                        or StoreFailure.NotEnoughStarted
            )
        {
            // The store is still getting the data, or a server has to come back.
            await TellErrorAsync(coming.IsNone ? error.Message : Engine?.Problem).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.Failure is StoreFailure.InvalidChange)
        {
            await TellErrorAsync(error.Message).ConfigureAwait(false);
        }
        catch (VoterStoreException error)
        {
            await TellErrorAsync(error.Message).ConfigureAwait(false);
        }

        Task TellErrorAsync(string? error)
        {
            if (error is not null && error != state?.Error)
            {
                _log.KeepingFailed(error);
            }

            return TellAsync((state ?? new("", 0, "", IsDone: true, null)) with { Error = error }, state, cancellation);
        }
    }

    private EngineState Done(EngineMove move) =>
        new(
            move.Url,
            move.Url.Length == 0 ? 0 : Engine!.Id.Value,
            move.Url.Length == 0 ? "" : Engine!.Cluster,
            IsDone: true,
            null
        );

    /// <summary>The servers that run get the votes. The others get theirs when they are back.</summary>
    private async Task MoveToServersAsync(Membership membership, CancellationToken cancellation)
    {
        var directory = MemberDirectory.Of(membership);
        var running = membership.Learners.Where(server => server == Self || replica.IsConnected(server)).ToArray();
        MemberChange[] changes =
        [
            .. running.Select(static server => new MemberChange(MemberChangeKind.AddVoter, server)),
            new(MemberChangeKind.Remove, membership.Voters[0]),
        ];
        await replica
            .ChangeMembershipAsync(
                changes,
                membership
                    .Learners.Except(running)
                    .ToDictionary(static server => server, server => directory[server] with { BecomesVoter = true }),
                cancellation
            )
            .ConfigureAwait(false);
        _log.Moved("the servers");
    }

    /// <summary>Prepares the store, tells all servers about it, and adds it as a member without a vote.</summary>
    private async Task BeginAsync(EngineMove move, EngineState? state, CancellationToken cancellation)
    {
        // Two leaders, one after the other, may both have prepared the store.
        if (
            state is not { Store: > 0, IsDone: false }
            || state.Url != move.Url
            || (await Engine!.ReadAsync(cancellation).ConfigureAwait(false)).Record?.Id.Value != state.Store
        )
        {
            using var store = Open(move);
            await RequireUsableAsync(store, move, cancellation).ConfigureAwait(false);
            var id = await store
                .PrepareAsync(replica.Status.ClusterId, replica.Membership, cancellation)
                .ConfigureAwait(false);

            // The next step finds this state here too, and connects this server.
            await TellAsync(
                    new(move.Url, id.Value, options.InitialClusterToken, IsDone: false, null),
                    state,
                    cancellation,
                    needsSameWish: true
                )
                .ConfigureAwait(false);
            return;
        }

        await ChangeAsync(
                [new(MemberChangeKind.AddLearner, new(state.Store))],
                new(state.Store),
                new(Engine!.Address.ToString(), [], []),
                cancellation
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Writes do not need this store yet, so its failures are not logged. The state of the move reports them.
    /// </summary>
    private ClusterEngine Open(EngineMove move) =>
        new(
            EngineAddress.Parse(move.Url, out var problem) is { } address
                ? address with
                {
                    TlsDirectories = options.EngineTls,
                }
                : throw new VoterStoreException($"The address is wrong: {problem}."),
            options.InitialClusterToken,
            new(NullLogger.Instance)
        );

    private async Task RequireUsableAsync(ClusterEngine store, EngineMove move, CancellationToken cancellation)
    {
        await store
            .ChooseAsync(move.AcceptsFailover, options.AcceptsVolatileEngine, cancellation)
            .ConfigureAwait(false);
        if (
            Get(EngineRecords.MoveKey) is { } own
            && await store.Store.HasAsync(own.Key, own.ModRevision, cancellation).ConfigureAwait(false)
        )
        {
            throw new VoterStoreException(
                $"{store.Address} leads to this cluster itself, which answers like an etcd. "
                    + $"Write the address of the etcd that you mean."
            );
        }
    }

    private Task ChangeAsync(
        MemberChange[] changes,
        MemberId member,
        MemberInfo? info,
        CancellationToken cancellation
    ) =>
        replica.ChangeMembershipAsync(
            changes,
            info is null ? new Dictionary<MemberId, MemberInfo>() : new() { [member] = info },
            cancellation
        );

    private async Task TellAsync(
        EngineState state,
        EngineState? before,
        CancellationToken cancellation,
        bool needsSameWish = false
    )
    {
        state = state with { Owner = ClusterId };
        if (state != before)
        {
            await ChangeStateAsync(
                    [new PutOperation(Bytes(EngineRecords.StateKey), EngineRecords.Encode(state))],
                    needsSameWish,
                    cancellation
                )
                .ConfigureAwait(false);
        }
    }

    /// <summary>Also deletes the request for a move. The data stays where it is until an operator moves it.</summary>
    private async Task ForgetAsync(CancellationToken cancellation)
    {
        if (replica.Status.Leads)
        {
            await ChangeStateAsync(
                    [
                        new DeleteOperation(KeyRange.Single(Bytes(EngineRecords.MoveKey))),
                        new DeleteOperation(KeyRange.Single(Bytes(EngineRecords.StateKey))),
                    ],
                    needsSameWish: true,
                    cancellation
                )
                .ConfigureAwait(false);
        }
    }

    private async Task ChangeStateAsync(Operation[] changes, bool needsSameWish, CancellationToken cancellation)
    {
        // Another leader may have continued the move. This one must not undo that.
        List<Comparison> unchanged = [At(EngineRecords.StateKey, _stateRevision)];
        if (needsSameWish)
        {
            unchanged.Add(At(EngineRecords.MoveKey, _moveRevision));
        }

        // A full key space must not keep the cluster in a store that it has to leave.
        var answer = await replica
            .ProposeOverQuotaAsync(
                new WriteCommand(new TransactionOperation(unchanged, changes, [])) { Caller = Caller.Server },
                cancellation
            )
            .ConfigureAwait(false);
        if (answer.Result is not TransactionResult { Succeeded: true })
        {
            throw new OperationCanceledException("the state or the request has changed");
        }

        _stateRevision = answer.Revision;
    }

    /// <summary>Where an operator wants the data to be. Null if no move was requested.</summary>
    private EngineMove? RequestedMove =>
        Get(EngineRecords.MoveKey) is { } asked ? EngineRecords.DecodeMove(asked.ValueSpan) : null;

    private KeyVersion? Get(string key) => replica.View.Get(Bytes(key));

    private static Comparison At(string key, long revision) =>
        new(KeyRange.Single(Bytes(key)), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = revision };

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
