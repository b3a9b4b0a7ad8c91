using Concord.Mvcc;
using Concord.Node;
using Concord.Node.State;
using Concord.Raft;
using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// The data that the replica's turns share with its callers. Turns publish facts for the callers, and callers put
/// requests into the inbox.
/// </summary>
internal sealed class ReplicaSharedState(
    WatchHub watches,
    KeySpaceView view,
    long messageBytesMax,
    ReplicaLog events,
    ReplicaOptions options
)
{
    private readonly SpareRoom _spare = new();
    private volatile KeySpaceView _view = view;
    private volatile ReplicaStatus _facts = ReplicaStatus.None;
    private int _pending;
    private long _pendingBytes;
    private long _commandBytes;
    private volatile Exception? _failure;
    private TaskCompletionSource _authChange = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public SingleWriterCount PeerConnects { get; } = new();

    public ReplicaInbox Inbox { get; } = new(messageBytesMax, options);

    public CompletionPump<ReplicaRequest> Pump { get; } =
        new(static request => request.Complete(), static request => request.IsBrief, options.Steps?.RunOnPool);

    public WatchHub Watches { get; } = watches;

    public KeySpaceView View => _view;

    /// <inheritdoc cref="LocalReplica.BeforeAccessControlSwitches"/>
    public Action<bool>? AccessControlSwitching { get; set; }

    public ReplicaStatus Facts => _facts;

    /// <summary>The last result of <see cref="QuotaMonitor"/>.</summary>
    public bool IsOverQuota
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>See <see cref="LocalReplica.StateReplacedAt"/>. The lowest number stands for null.</summary>
    public long StateReplacedAt
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = long.MinValue;

    /// <inheritdoc cref="LocalReplica.LogMemoryBytes"/>
    public long LogMemoryBytes
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <inheritdoc cref="LocalReplica.SpilledBytes"/>
    public long SpilledBytes
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    public bool HasFailed => _failure is not null;

    /// <summary>Completes with the reason when the replica cannot continue.</summary>
    public TaskCompletionSource<Exception> Failure { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when recovery is done and calls can be served.</summary>
    public TaskCompletionSource Ready { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public int Pending => Volatile.Read(ref _pending);

    /// <summary>The size of the pending commands, without what they will store.</summary>
    public long CommandBytes => Volatile.Read(ref _commandBytes);

    /// <summary>Counts a new call. False if the limit is reached.</summary>
    public bool TryReserve(ReplicaRequest request, ReplicaOptions options)
    {
        var count = Interlocked.Increment(ref _pending);
        var total = Interlocked.Add(ref _pendingBytes, request.Bytes);
        Interlocked.Add(ref _commandBytes, request.Command.Length);

        // Reads and renewals of leases have no bytes, so large writes must not make them fail.
        var fits = total <= options.PendingBytesMax || total == request.Bytes || request.Bytes == 0;
        var hasPlace = count <= options.PendingMax || _spare.TryTakeCall(request, options.PendingMax);
        if (hasPlace && (fits || _spare.TryTake(request, options.PendingBytesMax)))
        {
            return true;
        }

        Release(request);
        return false;
    }

    public void Release(ReplicaRequest request)
    {
        Interlocked.Decrement(ref _pending);
        Interlocked.Add(ref _pendingBytes, -request.Bytes);
        Interlocked.Add(ref _commandBytes, -request.Command.Length);
        if (request.UsesSpareRoom)
        {
            _spare.GiveBack(request);
        }

        if (request.IsSpareCall)
        {
            _spare.GiveBackCall(request);
        }
    }

    public void Publish(KeySpaceView view)
    {
        var before = _view;
        if (before.Auth.IsEnabled != view.Auth.IsEnabled)
        {
            AccessControlSwitching?.Invoke(view.Auth.IsEnabled);
        }

        _view = view;
        Watches.Notify(view);
        if (!ReferenceEquals(before.Auth, view.Auth))
        {
            Interlocked.Exchange(ref _authChange, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    /// <summary>Completes when a view with changed users or permissions is published.</summary>
    public Task AuthChange => Volatile.Read(ref _authChange).Task;

    public void Publish(NodeCore node)
    {
        LogMemoryBytes = Math.Min(node.Snapshots.OwnMemoryBytes, node.Unloading.AppliedBytes);
        SpilledBytes = node.SpilledBytes;
        _facts = new(
            node.Leader.Value,
            node.Term.Value,
            node.CommitIndex.Value,
            node.AppliedIndex.Value,
            node.SizeBytes,
            node.IsLearner,
            node.IsSoleVoter,
            node.IsStalled,
            node.AppliedMembership,
            node.Applied
        );

        // In a cluster of several members, calls can be served at once: a linearizable read waits for the leader
        // anyway.
        if (node.IsLeading || node.Membership.Voters is not [var only] || only != node.Id)
        {
            Ready.TrySetResult();
        }
    }

    /// <summary>Stops the replica with a reason. Only the first reason is kept.</summary>
    public void Fail(Exception error)
    {
        if (Interlocked.CompareExchange(ref _failure, error, null) is not null)
        {
            return;
        }

        events.Failed(error, error.Message);
        Failure.TrySetResult(error);
        Ready.TrySetException(error);
        Inbox.Stop();
    }
}

/// <summary>A consistent set of facts about the replica, published after each turn.</summary>
/// <param name="IsSoleVoter">This replica is the only voter, has no learner, and has applied its log.</param>
/// <param name="Membership">The committed configuration.</param>
internal sealed record ReplicaStatus(
    ulong LeaderId,
    long Term,
    long CommitIndex,
    long AppliedIndex,
    long SizeBytes,
    bool IsLearner,
    bool IsSoleVoter,
    bool IsStalled,
    Membership Membership,
    AppliedOperations Applied
)
{
    public static ReplicaStatus None { get; } = new(0, 0, 0, 0, 0, false, false, false, Membership.Empty, default);
}
