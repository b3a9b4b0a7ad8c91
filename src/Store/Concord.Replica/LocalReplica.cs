using Concord.Mvcc;
using Concord.Node;
using Concord.Node.State;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Storage;
using Concord.Store;
using Microsoft.Extensions.Logging;

namespace Concord.Replica;

/// <summary>
/// The replica of the store in this process, as the slices of the server use it: they propose commands, read views and
/// watch changes.
/// </summary>
/// <remarks>
/// How a write works: the caller's thread encodes the command and puts it into the inbox. A turn of the loop gives it
/// to the node, which appends it and asks for a write. The thread of the log writer flushes all waiting writes and
/// reports them. The node commits and applies the command. The turn publishes the view and gives the answers to the
/// completion pump, whose threads continue the callers. Reads use none of this.
/// </remarks>
public sealed class LocalReplica : IStore, IStoreMaintenance, ICluster, IAsyncDisposable
{
    /// <summary>
    /// The pause between two tries to announce this member to the cluster. While there is no leader, a try costs
    /// nothing.
    /// </summary>
    private static readonly TimeSpan AnnounceRetry = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The bytes allowed beyond the quota. They are enough for some hundred thousand changes of instance states, until
    /// an operator has made room.
    /// </summary>
    private const long OverQuotaBytesMax = 64 << 20;

    private readonly ReplicaOptions _options;
    private readonly ReplicaEngine _engine;
    private readonly ReplicaSharedState _shared;
    private readonly long _timeoutTimestamps;
    private volatile bool _refusesGrowth;
    private volatile int _requestBytesMax;
    private volatile bool _hasVoterStore;
    private Task? _stopped;
    private readonly Lock _stopLock = new();

    internal LocalReplica(ReplicaOptions options, ReplicaEngine engine)
    {
        _options = options;
        _engine = engine;
        _shared = engine.Shared;
        _requestBytesMax = RequestBytesMaxWith(options.VoterStore);
        _hasVoterStore = options.VoterStore is not null;
        _timeoutTimestamps = (long)(options.RequestTimeout.TotalSeconds * options.Time.TimestampFrequency);
    }

    /// <summary>The newest applied view. Serializable reads use it without waiting.</summary>
    public KeySpaceView View => _shared.View;

    /// <summary>
    /// Completes when users or permissions have changed in a published view. Get the task before reading the view.
    /// </summary>
    public Task AuthChange => _shared.AuthChange;

    public WatchHub Watches => _shared.Watches;

    /// <summary>Completes with the reason when the replica cannot continue. The process should end then.</summary>
    public Task<Exception> Failure => _shared.Failure.Task;

    public bool HasFailed => Failure.IsCompleted;

    public bool HasDiverged => Failure is { IsCompletedSuccessfully: true, Result: StateDivergedException };

    /// <summary>The clock for ticks and deadlines.</summary>
    public TimeProvider Time => _options.Time;

    public long? StateReplacedAt => _shared.StateReplacedAt is var at and not long.MinValue ? at : null;

    /// <summary>The metrics of this replica.</summary>
    internal ReplicaMetrics Metrics => _options.Metrics;

    /// <summary>How many operations were applied here since the start.</summary>
    internal AppliedOperations Applied => _shared.Facts.Applied;

    /// <summary>The traffic with each of the other members.</summary>
    internal IReadOnlyList<PeerTraffic> Peers => _engine.Network?.Traffic ?? [];

    public IReadOnlyList<string> GossipAddresses => _engine.Network?.GossipAddresses ?? [];

    long ICluster.PeerConnects => _shared.PeerConnects.Value;

    bool ICluster.IsConnected(ulong member) => IsConnected(new(member));

    string ICluster.ReleaseOf(ulong member) => _engine.Network?.LastReleaseOf(new(member)) ?? "";

    internal bool IsConnected(MemberId member) => _engine.Network?.IsConnected(member) ?? false;

    /// <summary>Calls in progress.</summary>
    public int Pending => _shared.Pending;

    public StoreStatus Status
    {
        get
        {
            var facts = _shared.Facts;
            return new(
                _options.Identity.ClusterId,
                _options.Identity.MemberId,
                _options.Identity.Name,
                facts.LeaderId,
                facts.Term,
                facts.CommitIndex,
                facts.AppliedIndex,
                facts.SizeBytes,
                facts.IsLearner
            )
            {
                IsStalled = (_engine.IsDiskFull || _engine.IsDiskHanging || facts.IsStalled) && !facts.IsSoleVoter,
            };
        }
    }

    public bool IsAlone => Members.Count <= 1;

    public IReadOnlyList<string> MembersWithout(FeatureLevel level) =>
        level <= FeatureLevels.Baseline || View.HasPermanently(level)
            ? []
            :
            [
                .. Members
                    .Where(one => MayLack(one, level))
                    .Select(static one => one.Name.Length > 0 ? one.Name : $"{one.Id:x}"),
            ];

    public long PendingBytes => _shared.CommandBytes;

    /// <summary>The leader that this member knows; 0 if there is none.</summary>
    public ulong LeaderId => _shared.Facts.LeaderId;

    /// <summary>The members of the cluster, as agreed on, in the order of their ids.</summary>
    public IReadOnlyList<ClusterMember> Members
    {
        get
        {
            var membership = _shared.Facts.Membership;
            var directory = MemberDirectory.Of(membership);
            return
            [
                .. membership
                    .Voters.Union(membership.OutgoingVoters)
                    .Union(membership.Learners)
                    .Where(static id => !id.IsStore)
                    .Order()
                    .Select(id =>
                    {
                        var info = directory[id];
                        return new ClusterMember(
                            id.Value,
                            info.Name,
                            info.PeerUrls,
                            info.ClientUrls,
                            membership.Learners.Contains(id) && !membership.IsDecidedByStores,
                            info.BecomesVoter,
                            info.Replaces.Value
                        );
                    }),
            ];
        }
    }

    /// <summary>The action gets the new setting in the replica's turn, before any reader can see it.</summary>
    internal void BeforeAccessControlSwitches(Action<bool> action) => _shared.AccessControlSwitching = action;

    /// <summary>Connects this replica with a store that has a vote, or is about to get one.</summary>
    /// <param name="store">Null if the cluster has left its store.</param>
    internal void Use(Stores.VoterStoreOptions? store)
    {
        _engine.Use(store);
        _requestBytesMax = RequestBytesMaxWith(store);
        _hasVoterStore = store is not null;
    }

    private int RequestBytesMaxWith(Stores.VoterStoreOptions? store) =>
        Math.Min(_options.RequestBytesMax, store?.Store.CommandBytesMax ?? int.MaxValue);

    /// <inheritdoc cref="Stores.StoreVoterHost.Problem"/>
    internal string? StoreProblem => _engine.StoreProblem;

    /// <inheritdoc cref="Stores.StoreVoterHost.Repair"/>
    internal void RepairStore() => _engine.RepairStore();

    /// <summary>The committed configuration, as this member knows it.</summary>
    internal Membership Membership => _shared.Facts.Membership;

    /// <summary>
    /// True if this member has received the log of the cluster. Before that, it only knows its start settings.
    /// </summary>
    internal bool HasJoined => _shared.Facts.AppliedIndex > 0;

    /// <summary>Writes are refused because the key space has reached its quota.</summary>
    public bool IsOverQuota => _shared.IsOverQuota;

    /// <summary>
    /// Writes that make the data grow are refused because the disk is full. Other writes succeed as long as the log has
    /// room for them.
    /// </summary>
    public bool IsDiskFull => _engine.IsDiskShort;

    /// <summary>The memory that the log since the last snapshot takes besides the state, at most.</summary>
    public long LogMemoryBytes => _shared.LogMemoryBytes;

    /// <summary>The part of the size of the key space that is only on the disk. It is an estimate.</summary>
    public long SpilledBytes => Math.Min(_shared.SpilledBytes, SpillFileBytes);

    /// <summary>The room that the file for old versions takes on the disk.</summary>
    public long SpillFileBytes => _engine.Spiller.FileBytes;

    public bool RefusesGrowth
    {
        get => _refusesGrowth;
        set => _refusesGrowth = value;
    }

    public IEnumerable<ulong> MembersWithoutSpace => Conditions.Keys;

    /// <summary>All members without room for writes that make the data grow, including this one.</summary>
    internal IReadOnlyDictionary<ulong, MemberCondition> Conditions
    {
        get
        {
            var all = _engine.Conditions.ToDictionary(static one => one.Key.Value, static one => one.Value);
            var own = (IsDiskFull ? MemberCondition.DiskFull : 0) | (IsOverQuota ? MemberCondition.OverQuota : 0);
            if (own != MemberCondition.None)
            {
                all[_options.Identity.MemberId] = own;
            }

            return all;
        }
    }

    /// <summary>Recovers the data on the disk and starts the replica. Completes when it can serve calls.</summary>
    /// <exception cref="StorageDamagedException">The data has changed in a way that a crash cannot explain.</exception>
    /// <exception cref="StorageMismatchException">The data belongs to another member, or another version of the program
    /// wrote it.</exception>
    /// <exception cref="DiskInUseException">Another process has the data directory.</exception>
    public static async Task<LocalReplica> StartAsync(
        ReplicaOptions options,
        IDisk disk,
        ILogger<LocalReplica> logger,
        CancellationToken cancellation
    )
    {
        // Recovery may block on the disk for seconds.
        var engine = await Task.Run(
            () => ReplicaEngine.Start(options, disk, new ReplicaLog(logger), new PeerLog(logger), cancellation),
            cancellation
        );
        var replica = new LocalReplica(options, engine);
        try
        {
            await engine.Shared.Ready.Task.WaitAsync(cancellation);
            engine.ReportReady();
            return replica;
        }
        catch
        {
            await replica.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a view with every write that was acknowledged before this call (linearizable read).</summary>
    /// <remarks>
    /// A cluster of one member needs no read round, and not even a turn of the replica. Only this replica acknowledges
    /// writes. It first publishes the view that holds them (see <see cref="ReplicaLoop"/>). So a caller that comes
    /// after an acknowledgement reads a view that is at least as new. The volatile write of the view comes before the
    /// acknowledgement, which comes before this volatile read. The view also has all writes from before the last
    /// restart. A replica counts as the sole voter only when it has applied an entry of its present term, and with it
    /// all earlier entries. No other member can acknowledge a write either. When a member is added, this replica stops
    /// counting as the sole voter in the same turn. The new member can only acknowledge what a later turn has appended.
    /// </remarks>
    /// <exception cref="StoreException">No leader, stopped or timed out.</exception>
    public ValueTask<KeySpaceView> ReadAsync(CancellationToken cancellation)
    {
        if (_shared.HasFailed)
        {
            return ValueTask.FromException<KeySpaceView>(StoreFailures.Stopped());
        }

        return _shared.Facts.IsSoleVoter
            ? new(_shared.View)
            : Submit<KeySpaceView>(RequestKind.Read, default, default, cancellation);
    }

    /// <summary>
    /// Proposes a command. Completes when it is durable and applied. The command of a cancelled call may still be
    /// applied.
    /// </summary>
    /// <exception cref="StoreException">The command was refused, or its outcome is unknown because the call timed
    /// out.</exception>
    public ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation) =>
        ProposeAsync(command, isBrief: false, cancellation);

    /// <inheritdoc cref="ProposeAsync(Command, CancellationToken)"/>
    /// <param name="isBrief">See <see cref="ReplicaRequest.IsBrief"/>.</param>
    public ValueTask<CommandResult> ProposeAsync(Command command, bool isBrief, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(command);

        // Deletions need a majority too, so writes through this member must not use up the rest of the others' logs.
        var isShort = _engine.IsDiskShort || (_engine.Conditions.Count > 0 && !MajorityHasRoom());
        if (isShort && CommandGrowth.Grows(command))
        {
            return ValueTask.FromException<CommandResult>(StoreFailures.DiskFull());
        }

        if ((IsOverQuota || RefusesGrowth) && CommandGrowth.Grows(command))
        {
            return ValueTask.FromException<CommandResult>(
                IsOverQuota ? StoreFailures.NoSpace(_options.QuotaBytes) : StoreFailures.NoSpaceByHand()
            );
        }

        return Propose(command, isBrief, cancellation);
    }

    /// <summary>
    /// Like <see cref="ProposeAsync(Command, CancellationToken)"/>, but succeeds also a little beyond the quota. It is
    /// for small changes of existing data, without which the cluster would give wrong information.
    /// </summary>
    /// <remarks>
    /// On a full disk, these changes may use the rest of the log. Half of it is kept for the deletes that make room,
    /// unless a majority of the members can store those deletes without this one.
    /// </remarks>
    public ValueTask<CommandResult> ProposeOverQuotaAsync(Command command, CancellationToken cancellation) =>
        !CommandGrowth.Grows(command) ? ProposeAnywayAsync(command, cancellation)
        : _engine.IsReserveLow && !MajorityHasRoom() ? ValueTask.FromException<CommandResult>(StoreFailures.DiskFull())
        : IsOverQuota && _shared.Facts.SizeBytes - OverQuotaBytesMax > _options.QuotaBytes
            ? ValueTask.FromException<CommandResult>(StoreFailures.NoSpace(_options.QuotaBytes))
        : ProposeAnywayAsync(command, cancellation);

    public ValueTask<CommandResult> ProposeAnywayAsync(Command command, CancellationToken cancellation) =>
        Propose(command, isBrief: false, cancellation);

    private bool MajorityHasRoom()
    {
        var (voters, conditions) = (Membership.Voters, Conditions);
        return voters.Count(id => !conditions.GetValueOrDefault(id.Value).HasFlag(MemberCondition.DiskFull))
            > voters.Count / 2;
    }

    /// <summary>The highest level that all members have.</summary>
    private FeatureLevel SharedLevel() => FeatureLevels.All.Last(level => MembersWithout(level).Count == 0);

    /// <summary>A member that has never started holds nothing back: it has no version yet.</summary>
    private bool MayLack(ClusterMember member, FeatureLevel level)
    {
        var version =
            member.Id == _options.Identity.MemberId
                ? (_options.Peers?.Versions ?? PeerVersions.Spoken).Newest
                : _engine.Network?.LastVersionOf(new(member.Id)) ?? 0;
        return version < level.PeerVersion() && (version > 0 || member.ClientUrls.Count > 0 || member.Id == LeaderId);
    }

    private ValueTask<CommandResult> Propose(Command command, bool isBrief, CancellationToken cancellation) =>
        command.Audit is null ? Enqueue(command, isBrief, cancellation) : ProposeAuditedAsync(command, cancellation);

    private async ValueTask<CommandResult> ProposeAuditedAsync(Command command, CancellationToken cancellation)
    {
        var mayRaiseLevel = View.Audit.Level is not { } stored || SharedLevel() > stored;
        if (mayRaiseLevel && !_engine.IsDiskFull)
        {
            // A member that lags knows neither the level of the audit log, nor who the members are.
            await ReadAsync(cancellation).ConfigureAwait(false);
        }

        var audit = AuditStamp.Apply(command.Audit!, _options, SharedLevel());
        return await Enqueue(command with { Audit = audit }, isBrief: false, cancellation).ConfigureAwait(false);
    }

    /// <summary>For a command above the request limit. Engines take no bulk writes.</summary>
    private StoreException? SizeRefusal(Command command, int bytes) =>
        command is not WriteCommand { IsBulk: true } || _options.BulkBytesMax <= _requestBytesMax || _hasVoterStore
            ? StoreFailures.TooLarge(bytes, _requestBytesMax)
        : bytes > _options.BulkBytesMax
            ? new(
                StoreFailure.RequestTooLarge,
                $"The change has {bytes} bytes, and at most {_options.BulkBytesMax} are written at once. Split it."
            )
        : null;

    private ValueTask<CommandResult> Enqueue(Command command, bool isBrief, CancellationToken cancellation)
    {
        if (_engine.IsDiskFull)
        {
            var isForOthers = !CommandGrowth.Grows(command) && !_shared.Facts.IsSoleVoter;
            return ValueTask.FromException<CommandResult>(
                isForOthers ? StoreFailures.DiskFullHere() : StoreFailures.DiskFull()
            );
        }

        var encoded = CommandCodec.Encode(command);
        if (encoded.Length > _requestBytesMax && SizeRefusal(command, encoded.Length) is { } tooLarge)
        {
            return ValueTask.FromException<CommandResult>(tooLarge);
        }

        // One command may go beyond the quota only by as much as a request may contain.
        var copied = CommandGrowth.CopiedBytes(command, View);
        if (copied > _requestBytesMax && _shared.Facts.SizeBytes + copied > _options.QuotaBytes)
        {
            return ValueTask.FromException<CommandResult>(StoreFailures.NoSpace(_options.QuotaBytes));
        }

        var request = ReplicaRequest<CommandResult>.Of(RequestKind.Propose, encoded, default);

        // The largest transaction must still find room beside other calls.
        request.ExtraBytes = copied + Math.Min(CommandGrowth.VersionBytes(command), _options.PendingBytesMax / 2);
        request.IsBrief = isBrief;
        request.User = command.Caller?.User ?? "";
        return Submit(request, cancellation);
    }

    /// <summary>Renews a lease. Returns the granted time to live in seconds, or 0 if there is no such lease.</summary>
    public async ValueTask<long> KeepAliveAsync(LeaseId lease, CancellationToken cancellation) =>
        lease.IsNone
            ? 0
            : await Submit<long?>(RequestKind.KeepAlive, default, lease, cancellation).ConfigureAwait(false) ?? 0;

    public async ValueTask DeferLeaseExpiryAsync(CancellationToken cancellation) =>
        await Submit<long?>(RequestKind.KeepAlive, default, LeaseId.None, cancellation).ConfigureAwait(false);

    /// <summary>
    /// Returns the whole seconds that a lease has left, or null if there is no such lease, and a view that agrees with
    /// it.
    /// </summary>
    /// <remarks>
    /// The leader counts leases down. It may know a lease that this member has not applied yet, so the view waits for
    /// it.
    /// </remarks>
    public async ValueTask<(long? SecondsLeft, KeySpaceView View)> TimeToLiveAsync(
        LeaseId lease,
        CancellationToken cancellation
    )
    {
        var left = await Submit<long?>(RequestKind.TimeToLive, default, lease, cancellation).ConfigureAwait(false);
        var waits = left is not null && _options.Steps?.LooksUpLeasesAtOnce != true;
        return (left, waits ? await ReadAsync(cancellation).ConfigureAwait(false) : View);
    }

    /// <summary>
    /// Changes the members of the cluster. Completes when the change is committed and the joint configuration, if any,
    /// has ended. It may be called on every member.
    /// </summary>
    /// <param name="info">Names and addresses of members, including new ones.</param>
    /// <param name="known">
    /// The names and addresses that the caller knew before. Values that are the same in <paramref name="info"/> are not
    /// written, because somebody else may have changed them since.
    /// </param>
    /// <exception cref="StoreException">The change is not possible (<see cref="StoreFailure.InvalidChange"/>), or its
    /// outcome is unknown.</exception>
    internal async Task ChangeMembershipAsync(
        IReadOnlyList<MemberChange> changes,
        IReadOnlyDictionary<MemberId, MemberInfo> info,
        IReadOnlyDictionary<MemberId, MemberInfo> known,
        CancellationToken cancellation
    )
    {
        if (!_engine.HasNetwork && changes.Count > 0)
        {
            throw new StoreException(
                StoreFailure.InvalidChange,
                "this member does not listen for other members: "
                    + "restart it with --listen-peer-urls and --initial-advertise-peer-urls that they can reach"
            );
        }

        var news = info.ToDictionary(
            static one => one.Key,
            one => known.TryGetValue(one.Key, out var before) ? one.Value.ChangesSince(before) : one.Value
        );
        var call = new MembershipCall(changes, JointMode.Auto, news);
        await Submit(ReplicaRequest<bool>.Of(call), cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Changes the members of the cluster, and overwrites all names and addresses that the caller gives.
    /// </summary>
    internal Task ChangeMembershipAsync(
        IReadOnlyList<MemberChange> changes,
        IReadOnlyDictionary<MemberId, MemberInfo> info,
        CancellationToken cancellation
    ) => ChangeMembershipAsync(changes, info, new Dictionary<MemberId, MemberInfo>(), cancellation);

    public void Tell(Func<ReadOnlyMemory<byte>> what)
    {
        if (_engine.Network is { } network)
        {
            network.Tell = what;
        }
    }

    public void Answer(Func<string, ReadOnlyMemory<byte>> answer) => _engine.Network?.Answer = answer;

    public void NotifyOthers(ReadOnlyMemory<byte> notice) => _engine.Network?.Notify(notice);

    public void OnNotice(Action<ReadOnlyMemory<byte>> receive) => _engine.Network?.Noticed = receive;

    /// <summary>Sets <see cref="PeerNetwork.Admit"/>.</summary>
    internal void AdmitWith(Func<PeerOptions, Func<PeerHello, string?>> create) =>
        _engine.Network?.Admit = create(_options.Peers!);

    public async Task<IReadOnlyList<(string Member, ReadOnlyMemory<byte>? Told)>> AskOthersAsync(
        string question,
        CancellationToken cancellation
    )
    {
        if (_engine.Network is not { } network)
        {
            return [];
        }

        // Each question blocks, so each has a thread. There are only a few members, and questions are rare.
        return await Task.WhenAll(
                Members
                    .Where(member => member.Id != _options.Identity.MemberId && member.Name.Length > 0)
                    .Select(member =>
                        Task.Factory.StartNew(
                            () => (member.Name, network.Ask(new(member.Id), question, cancellation)),
                            CancellationToken.None,
                            TaskCreationOptions.LongRunning,
                            TaskScheduler.Default
                        )
                    )
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Whether the cluster has removed this member. The others stop sending to a removed member, so it has to ask them
    /// like a server that is not a member.
    /// </summary>
    /// <param name="since">
    /// An entry that this member has applied while it belonged to the cluster. Another member may not have applied this
    /// entry yet, and so may not know yet that this member was added.
    /// </param>
    internal Task<bool> HasLeftAsync(IReadOnlyList<ClusterMember> others, long since, CancellationToken cancellation) =>
        Task.Run(
            () =>
                _options.Peers is { } peers
                && others
                    .SelectMany(member => member.PeerUrls)
                    .Any(url =>
                        ClusterInfo.Ask(new(url), peers, cancellation).Facts
                            is { Membership: { Voters.Count: > 0 } applied } facts
                        && facts.ClusterId == _options.Identity.ClusterId
                        && facts.Applied.Value > since
                        && !applied
                            .Voters.Union(applied.OutgoingVoters)
                            .Union(applied.Learners)
                            .Contains(new(_options.Identity.MemberId))
                    ),
            cancellation
        );

    /// <summary>
    /// Announces this member's name and client URLs to the cluster. It repeats this until the members have agreed on
    /// them or the token is cancelled.
    /// </summary>
    internal async Task AnnounceAsync(IReadOnlyList<string> clientUrls, CancellationToken cancellation)
    {
        var self = new MemberId(_options.Identity.MemberId);
        while (!cancellation.IsCancellationRequested)
        {
            var membership = _shared.Facts.Membership;
            if (!membership.Voters.Contains(self) && !membership.Learners.Contains(self))
            {
                // A joining member first has to learn what was agreed on when it was added, or it would overwrite it.
                await Task.Delay(AnnounceRetry, _options.Time, cancellation).ConfigureAwait(false);
                continue;
            }

            try
            {
                // This member's own data may be from before it stopped. Without this read it could undo a newer
                // address, and the others would look for it in the wrong place.
                await ReadAsync(cancellation).ConfigureAwait(false);
                var known = MemberDirectory.Of(_shared.Facts.Membership)[self];

                // Where a store has the only vote, a server may come back with another address. Nobody depends on its
                // vote, so the others need not agree to the new address first.
                var keepsAddress = known.PeerUrls.Count > 0 && !_shared.Facts.Membership.IsDecidedByStores;
                var wanted = known with
                {
                    Name = _options.Identity.Name,
                    PeerUrls = keepsAddress ? known.PeerUrls : _options.Peers?.AdvertiseUrls ?? [],
                    ClientUrls = clientUrls,
                };
                if (wanted.Equals(known))
                {
                    return;
                }

                await ChangeMembershipAsync(
                        [],
                        new Dictionary<MemberId, MemberInfo> { [self] = wanted },
                        new Dictionary<MemberId, MemberInfo> { [self] = known },
                        cancellation
                    )
                    .ConfigureAwait(false);
                return;
            }
            catch (StoreException error) when (error.Failure != StoreFailure.Stopped)
            {
                await Task.Delay(AnnounceRetry, _options.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    public async Task HandOverAsync(ulong target, CancellationToken cancellation)
    {
        TransferResult? result;
        try
        {
            result = await _engine
                .HandOverAsync(new(target))
                .WaitAsync(_options.RequestTimeout, _options.Time, cancellation)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // A transfer has no outcome while nobody leads.
            throw new StoreException(
                StoreFailure.TimedOut,
                "The target has not taken over yet. Check that it and a majority of the members can be reached."
            );
        }

        if (result is TransferResult.Started or TransferResult.AlreadyLeader)
        {
            return;
        }

        throw result switch
        {
            TransferResult.NotLeader => new StoreException(
                StoreFailure.NotLeader,
                "This member is not the leader; ask the leader."
            ),
            TransferResult.NotAVoter => new StoreException(
                StoreFailure.BadTransferTarget,
                "Leadership can only be transferred to another member with a vote."
            ),
            _ => new StoreException(
                StoreFailure.TimedOut,
                Status.LeaderId == Status.MemberId
                        ? "The target did not take over in time; this member is still the leader."
                    : Status.LeaderId == 0 ? "The target did not take over; no leader is known now."
                    : "The target did not take over; another member leads now."
            ),
        };
    }

    public async Task<IStateExport> ExportAsync(CancellationToken cancellation)
    {
        var export = _engine.ExportAsync();
        try
        {
            return await export.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Nobody will read the export, so it is disposed when it comes.
            _ = export.ContinueWith(
                static late => late.Result.Dispose(),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion,
                TaskScheduler.Default
            );
            throw;
        }
    }

    /// <summary>
    /// Transfers leadership because the process is about to stop. Another member then leads while this one lets its
    /// clients finish.
    /// </summary>
    internal void BeginHandOver() => _ = _engine.HandOverAsync(MemberId.None);

    /// <summary>
    /// Stops the replica: refuses new calls, waits a while for those in progress, makes everything durable and ends the
    /// threads and watch streams.
    /// </summary>
    public Task StopAsync()
    {
        lock (_stopLock)
        {
            return _stopped ??= Task.Run(_engine.Dispose);
        }
    }

    public bool HasDefaultRetention => _options.Identity.HasDefaultRetention;

    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    private ValueTask<T> Submit<T>(
        RequestKind kind,
        ReadOnlyMemory<byte> command,
        LeaseId lease,
        CancellationToken cancellation
    ) => Submit(ReplicaRequest<T>.Of(kind, command, lease), cancellation);

    private ValueTask<T> Submit<T>(ReplicaRequest<T> request, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellation);
        }

        if (!_shared.TryReserve(request, _options))
        {
            return ValueTask.FromException<T>(StoreFailures.TooManyRequests());
        }

        request.Deadline = _options.Time.GetTimestamp() + _timeoutTimestamps;
        var answer = request.WaitAsync(cancellation);
        if (!_shared.Inbox.TryAdd(request))
        {
            _shared.Release(request);
            request.SetFailure(StoreFailures.Stopped());
            request.Complete();
        }

        return answer;
    }
}
