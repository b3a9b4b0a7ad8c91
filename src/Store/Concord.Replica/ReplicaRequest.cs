using System.Threading.Tasks.Sources;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Store;

namespace Concord.Replica;

internal enum RequestKind : byte
{
    Propose,
    KeepAlive,
    TimeToLive,
    Read,
    Change,
}

/// <summary>A change of the cluster's members, or of their names and addresses.</summary>
/// <param name="News">
/// Only the names and addresses that the caller changes. Somebody else may change the others at the same time.
/// </param>
internal sealed record MembershipCall(
    IReadOnlyList<MemberChange> Changes,
    JointMode Mode,
    IReadOnlyDictionary<MemberId, MemberInfo> News
);

/// <summary>One call to the replica. It goes from the caller's thread to the loop and back.</summary>
internal abstract class ReplicaRequest
{
    public RequestKind Kind { get; protected init; }

    /// <summary>The time on the replica's clock when the call fails with an unknown outcome.</summary>
    public long Deadline { get; set; }

    /// <summary>The encoded command of a proposal.</summary>
    public ReadOnlyMemory<byte> Command { get; protected init; }

    /// <summary>What the command stores besides its own bytes. See <see cref="CommandGrowth"/>.</summary>
    public long ExtraBytes { get; set; }

    /// <summary>What the call counts towards <see cref="ReplicaOptions.PendingBytesMax"/>.</summary>
    public long Bytes => Command.Length + ExtraBytes;

    /// <summary>The user who sent the command. Empty for the server itself, and while access control is off.</summary>
    public string User { get; set; } = "";

    /// <summary>The command counts in the <see cref="SpareRoom"/> too.</summary>
    public bool UsesSpareRoom { get; set; }

    /// <summary>The call is beyond <see cref="ReplicaOptions.PendingMax"/>.</summary>
    public bool IsSpareCall { get; set; }

    public LeaseId Lease { get; protected init; }

    /// <summary>
    /// True if the caller's continuation takes a few microseconds and never waits, so that any thread may run it.
    /// </summary>
    public bool IsBrief { get; set; }

    public MembershipCall? Change { get; init; }

    /// <summary>
    /// Completes the call with the result or failure that was set before, and runs its continuation. Never called
    /// within a turn of the loop.
    /// </summary>
    public abstract void Complete();

    public abstract void SetFailure(StoreException failure);
}

/// <summary>
/// A call with an answer of type <typeparamref name="T"/>. The continuation runs on the thread that calls
/// <see cref="Complete"/>. So one thread wakes up for a batch of answers instead of one for each.
/// </summary>
/// <remarks>These objects are not pooled, because each call would take the lock of the pool twice.</remarks>
internal sealed class ReplicaRequest<T> : ReplicaRequest, IValueTaskSource<T>
{
    private ManualResetValueTaskSourceCore<T> _core;
    private CancellationTokenRegistration _cancellation;
    private int _isCompleted;
    private T _result = default!;
    private StoreException? _failure;

    private ReplicaRequest() { }

    public static ReplicaRequest<T> Of(MembershipCall change) => new() { Kind = RequestKind.Change, Change = change };

    public static ReplicaRequest<T> Of(RequestKind kind, ReadOnlyMemory<byte> command, LeaseId lease) =>
        new()
        {
            Kind = kind,
            Command = command,
            Lease = lease,
        };

    /// <summary>
    /// The task of the caller, to be awaited once. Call this before the request is passed to the loop.
    /// </summary>
    public ValueTask<T> WaitAsync(CancellationToken cancellation)
    {
        var task = new ValueTask<T>(this, _core.Version);
        if (cancellation.CanBeCanceled)
        {
            _cancellation = cancellation.UnsafeRegister(
                static (request, token) => ((ReplicaRequest<T>)request!).Cancel(token),
                this
            );
        }

        return task;
    }

    public void SetResult(T result) => _result = result;

    public override void SetFailure(StoreException failure) => _failure = failure;

    public override void Complete()
    {
        if (Interlocked.Exchange(ref _isCompleted, 1) != 0)
        {
            return;
        }

        if (_failure is not null)
        {
            _core.SetException(_failure);
        }
        else
        {
            _core.SetResult(_result);
        }
    }

    T IValueTaskSource<T>.GetResult(short token)
    {
        _cancellation.Dispose();
        return _core.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<T>.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource<T>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _core.OnCompleted(continuation, state, token, flags);

    private void Cancel(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _isCompleted, 1) == 0)
        {
            _core.SetException(new OperationCanceledException(token));
        }
    }
}
