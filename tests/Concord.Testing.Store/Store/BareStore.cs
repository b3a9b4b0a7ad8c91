using Concord.Mvcc;
using Concord.Store;

namespace Concord.Tests.Store;

/// <summary>
/// A store for tests of slices: a key space in this process, without a log, a network or other servers.
/// </summary>
internal class BareStore : IStore, IDisposable
{
    private readonly KeySpace _keys = new();
    private readonly Lock _lock = new();
    private TaskCompletionSource _authChange = new();
    private int _renewals;

    public BareStore(TimeProvider time)
    {
        Time = time;
        Watches = new(_keys.View, time, TimeSpan.FromMinutes(10));
    }

    /// <summary>Is called before each write, so that a test can write something in between.</summary>
    public Action? BeforeApply { get; set; }

    /// <summary>The older state that this server has until it reads the newest one. Null if it is up to date.</summary>
    public KeySpaceView? Lagging { get; set; }

    /// <summary>There is no leader, so the newest state is unknown.</summary>
    public bool IsWithoutLeader { get; set; }

    public bool Leads { get; set; } = true;

    /// <summary>The status names no leader. Calls still succeed, like those that wait until a leader is back.</summary>
    public bool KnowsNoLeader { get; set; }

    public bool IsAlone { get; set; } = true;

    /// <summary>The highest level that the other members have.</summary>
    public FeatureLevel Level { get; set; } = FeatureLevels.Newest;

    public IReadOnlyList<string> MembersWithout(FeatureLevel level) => level > Level ? ["previous"] : [];

    public long PendingBytes => 0;

    public bool IsStalled { get; set; }

    /// <summary>How often a lease was renewed.</summary>
    public int KeepAlives => Volatile.Read(ref _renewals);

    public TimeProvider Time { get; }

    public WatchHub Watches { get; }

    public KeySpaceView Keys => _keys.View;

    /// <summary>Is called before the next read of the state.</summary>
    public Action? BeforeLook { get; set; }

    public virtual KeySpaceView View
    {
        get
        {
            var before = BeforeLook;
            BeforeLook = null;
            before?.Invoke();
            return Lagging ?? _keys.View;
        }
    }

    public Task AuthChange => Volatile.Read(ref _authChange).Task;

    public virtual StoreStatus Status =>
        new(1, 7, "here", KnowsNoLeader ? 0 : LeaderWhenConnected, 1, 1, 1, 0, IsLearner: false)
        {
            IsStalled = IsStalled,
        };

    public ulong LeaderId => Status.LeaderId;

    private ulong LeaderWhenConnected => Leads ? 7u : 8u;

    public virtual ValueTask<KeySpaceView> ReadAsync(CancellationToken cancellation)
    {
        if (IsWithoutLeader)
        {
            throw StoreFailures.NoLeaderInTime();
        }

        Lagging = null;
        return new(_keys.View);
    }

    public virtual ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation) =>
        new(Apply(command));

    public ValueTask<CommandResult> ProposeAsync(Command command, bool isBrief, CancellationToken cancellation) =>
        ProposeAsync(command, cancellation);

    public ValueTask<CommandResult> ProposeAnywayAsync(Command command, CancellationToken cancellation) =>
        new(Apply(command));

    public virtual ValueTask<CommandResult> ProposeOverQuotaAsync(Command command, CancellationToken cancellation) =>
        ProposeAsync(command, cancellation);

    public virtual ValueTask<long> KeepAliveAsync(LeaseId lease, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _renewals);
        return new(_keys.View.LeaseTtl(lease) ?? 0);
    }

    public virtual ValueTask DeferLeaseExpiryAsync(CancellationToken cancellation) => default;

    /// <summary>Leases do not count down here.</summary>
    public virtual ValueTask<(long? SecondsLeft, KeySpaceView View)> TimeToLiveAsync(
        LeaseId lease,
        CancellationToken cancellation
    ) => new((_keys.View.LeaseTtl(lease), _keys.View));

    public CommandResult Apply(Command command)
    {
        var before = BeforeApply;
        BeforeApply = null;
        before?.Invoke();
        lock (_lock)
        {
            var result = _keys.Apply(command);
            Watches.Notify(_keys.Publish());
            return result;
        }
    }

    /// <summary>Reports a change of users or permissions.</summary>
    public void TellAuthChange() => Interlocked.Exchange(ref _authChange, new()).SetResult();

    public void Dispose()
    {
        Watches.Dispose();
        GC.SuppressFinalize(this);
    }
}
