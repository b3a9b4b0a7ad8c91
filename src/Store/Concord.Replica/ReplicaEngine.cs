using System.Diagnostics;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Replica.Spilling;
using Concord.Replica.Stores;
using Concord.Storage;
using Concord.Store;

namespace Concord.Replica;

/// <summary>The parts that the replica's loop passes work to.</summary>
/// <param name="Network">Null in a cluster of one member. Then <paramref name="SendSnapshot"/> is null too.</param>
/// <param name="SendSnapshot">Begins to send a snapshot. <see cref="ReplicaLoop.SnapshotDone"/> gets the
/// outcome.</param>
/// <param name="LoadSnapshot">Reads the state from a snapshot on the disk.</param>
/// <param name="DropOvertaken">See <see cref="SnapshotReceiver.DropOvertaken"/>. Null if nothing is received.</param>
internal sealed record ReplicaParts(
    LogWriter Writer,
    SnapshotWorker Snapshots,
    HistorySpiller Spiller,
    LogUnloader Unloader,
    IPeerNetwork? Network,
    Action<RaftMessage.InstallSnapshot>? SendSnapshot,
    Func<SnapshotMetadata, KeySpace> LoadSnapshot,
    Action? DropOvertaken
);

/// <summary>
/// Creates the parts of a replica from the data on the disk, and starts and stops them in the right order.
/// </summary>
internal sealed class ReplicaEngine : IDisposable
{
    /// <summary>
    /// How long a stop waits until another member leads. That takes a round trip and a flush, also on a slow disk.
    /// </summary>
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromMilliseconds(700);

    /// <summary>
    /// How long a stop waits for the LeavingAck messages of the others. That takes one round trip, unless a member is
    /// frozen or cut off and its connection still seems to exist.
    /// </summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromMilliseconds(300);

    private readonly ReplicaStorage _storage;
    private readonly LogWriter _writer;
    private readonly SnapshotWorker _snapshots;
    private readonly PeerNetwork? _network;

    /// <summary>The network as the turns use it. Null in a cluster of one member.</summary>
    private readonly IPeerNetwork? _others;
    private readonly SnapshotSender? _outgoing;
    private readonly SnapshotReceiver? _incoming;
    private readonly ReplicaLoop _loop;
    private readonly ReplicaLog _events;
    private readonly long _started;
    private readonly int _recoveredEntries;
    private readonly ReplicaOptions _options;
    private readonly PeerLog _peerEvents;
    private StoreSnapshotCopies? _copies;
    private GarbageCollectionPause _starting;

    private ReplicaEngine(
        ReplicaOptions options,
        ReplicaStorage storage,
        RecoveredReplica recovered,
        ReplicaLog events,
        PeerLog peerEvents,
        long started
    )
    {
        _storage = storage;
        _events = events;
        _started = started;
        _recoveredEntries = recovered.Entries;
        var node = recovered.Node;
        var steps = options.Steps;
        var watches = steps?.Watches(node.View) ?? new WatchHub(node.View, options.Time, options.WatchProgressInterval);
        Node = node;
        Shared = new(watches, node.View, options.Peers?.ReceivedBytesMax ?? 0, events, options);
        if (
            options.Peers is { } peers
            && (peers.ListensAlone || node.Membership.Voters is not [var only] || only != node.Id)
        )
        {
            Action<List<PeerMessage>, long> receive = steps is null
                ? Shared.Inbox.Receive
                : (messages, bytes) => Shared.Inbox.Receive(messages.ConvertAll(steps.Received), bytes);
            _incoming = new(
                storage.Snapshots,
                () => new(Shared.Facts.AppliedIndex),
                message => receive([message], 0),
                peerEvents,
                steps?.RunOnPool,
                // On a full disk, only a newer snapshot may make the room that the earlier one waits for.
                () => _loop!.HoldsReceivedState && !IsDiskFull
            );
            var transport = steps?.Transport(_incoming)
                ?? new SocketTransport(peers, SocketTransport.Feeding(_incoming), peerEvents);
            _network = new(peers, transport, options.Metrics, Report, receive, peerEvents);
            _others = steps?.Network(_network) ?? _network;
            _outgoing = new(
                peers,
                storage.Snapshots,
                _network,
                (member, delivered) => _loop!.SnapshotDone(member, delivered),
                index => _loop!.SnapshotUnreadable(index),
                peerEvents
            );
        }

        _writer = new(storage, events, options, Send, Shared.Inbox, Shared.Fail);
        _snapshots = new(storage.Snapshots, _writer, options, events);
        Spiller = new(node, Shared, storage.Disk, _writer, options, events);
        Unloader = new(node, storage.Log.Written, Shared.Inbox, options, events);
        var parts = new ReplicaParts(
            _writer,
            _snapshots,
            Spiller,
            Unloader,
            _others,
            _outgoing is null ? null : _outgoing.Send,
            snapshot =>
                new SnapshotLoad(events, CancellationToken.None, isStepped: steps is not null).Run(storage, snapshot),
            _incoming is null ? null : _incoming.DropOvertaken
        );
        _loop = new(options, node, Shared, parts, events);
        _options = options;
        _peerEvents = peerEvents;
        if (options.VoterStore is { } store)
        {
            _loop.Use(HostOf(store));
        }

        _others?.Follow(node.Membership);
    }

    public ReplicaSharedState Shared { get; }

    public PeerNetwork? Network => _network;

    /// <summary>Whether there may be other members.</summary>
    public bool HasNetwork => _others is not null;

    /// <inheritdoc cref="LogWriter.IsDiskFull"/>
    public bool IsDiskFull => _writer.IsDiskFull;

    /// <inheritdoc cref="LogWriter.IsDiskShort"/>
    public bool IsDiskShort => _writer.IsDiskShort;

    /// <inheritdoc cref="ReplicaLoop.IsDiskHanging"/>
    public bool IsDiskHanging => _loop.IsDiskHanging;

    /// <inheritdoc cref="LogWriter.IsReserveLow"/>
    public bool IsReserveLow => _writer.IsReserveLow;

    public IReadOnlyDictionary<MemberId, MemberCondition> Conditions => _loop.Conditions;

    /// <summary>For the simulator, like <see cref="Loop"/> and <see cref="Writer"/>.</summary>
    internal NodeCore Node { get; }

    internal ReplicaLoop Loop => _loop;

    internal LogWriter Writer => _writer;

    internal HistorySpiller Spiller { get; }

    internal LogUnloader Unloader { get; }

    public static ReplicaEngine Start(
        ReplicaOptions options,
        IDisk disk,
        ReplicaLog events,
        PeerLog peerEvents,
        CancellationToken cancellation
    )
    {
        var started = Stopwatch.GetTimestamp();
        var newest = new SnapshotLoad(events, cancellation);
        ReplicaStorage? storage = null;
        try
        {
            storage = ReplicaStorage.Open(disk, options.Identity, options.Storage, out var found, newest.Start);
            var engine = Load(options, storage, found, newest, events, peerEvents, started);
            engine._starting = newest.Pause;
            engine._writer.Start();
            engine._loop.Start();
            return engine;
        }
        catch
        {
            newest.Pause.Dispose();
            storage?.Dispose();
            throw;
        }
    }

    /// <summary>Creates the parts without starting the threads.</summary>
    internal static ReplicaEngine Load(
        ReplicaOptions options,
        ReplicaStorage storage,
        StoredState found,
        SnapshotLoad newest,
        ReplicaLog events,
        PeerLog peerEvents,
        long started
    ) =>
        new(
            options,
            storage,
            ReplicaRecovery.Load(options, storage, found, newest, events),
            events,
            peerEvents,
            started
        );

    /// <summary>
    /// Logs that the replica is ready: it knows a leader, and has applied what was committed when it started.
    /// </summary>
    public void ReportReady()
    {
        _starting.Dispose();
        var view = Shared.View;
        _events.Ready(
            (long)Stopwatch.GetElapsedTime(_started).TotalMilliseconds,
            view.Revision,
            _recoveredEntries,
            view.SizeBytes
        );
    }

    /// <inheritdoc cref="StoreVoterHost.Problem"/>
    public string? StoreProblem => _loop.StoreProblem;

    /// <inheritdoc cref="StoreVoterHost.Repair"/>
    public void RepairStore() => _loop.RepairStore();

    /// <summary>Transfers leadership to another voter (see <see cref="ReplicaLoop.HandOverAsync"/>).</summary>
    public Task<TransferResult?> HandOverAsync(MemberId target) => _loop.HandOverAsync(target);

    public Task<StateExport> ExportAsync() => _loop.ExportAsync();

    /// <summary>
    /// Transfers leadership first, so that clients need not wait for an election timeout. Then it stops the loop, then
    /// the parts that the loop passes work to, and at last the disk.
    /// </summary>
    public void Dispose()
    {
        if (_network is not null && !Shared.HasFailed)
        {
            // The replica stops, whatever the outcome of this is.
            Task.WaitAny([HandOverAsync(MemberId.None)], HandOverTimeout);
            _loop.TakeLeaveAsync().Wait(LeaveTimeout);
        }

        Shared.Watches.Close();
        Shared.Inbox.Stop();
        _loop.Join();
        _snapshots.Stop();
        Spiller.Stop();
        Unloader.Stop();
        _copies?.Stop();
        _writer.Stop();
        _outgoing?.Dispose();
        _incoming?.Dispose();
        _network?.Dispose();
        Shared.Watches.Dispose();
        _storage.Dispose();
        _events.Stopped(Shared.Facts.AppliedIndex, Shared.View.Revision);
    }

    /// <summary>From now on, a store takes part in the decisions, because the cluster moves to it.</summary>
    /// <param name="store">Null if the cluster has left its store.</param>
    public void Use(VoterStoreOptions? store)
    {
        var host = store is null ? null : HostOf(store);
        Shared.Inbox.Call(() => _loop.Use(host));
    }

    private StoreVoterHost HostOf(VoterStoreOptions store)
    {
        _copies ??= new(
            _storage.Snapshots,
            new(
                _storage.Snapshots,
                () => new(Shared.Facts.AppliedIndex),
                message => Shared.Inbox.Receive([message], 0),
                _peerEvents
            ),
            _incoming,
            _events,
            _options.NewSeed(),
            _options.Steps?.RunOnThread
        );
        return new(store, _options, Node, Shared.Inbox, _copies, _events);
    }

    private void Report(MemberId member, PeerEvent what) => _loop?.Report(member, what);

    private void Send(IReadOnlyList<RaftMessage> promises)
    {
        foreach (var message in promises)
        {
            if (message.To.IsStore)
            {
                _loop.SendToStore(message);
            }
            else
            {
                _others!.Send(message);
            }
        }

        _others!.Flush();
    }
}
