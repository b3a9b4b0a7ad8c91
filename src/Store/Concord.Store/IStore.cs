using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// The store as all features of the server use it: one key space that the servers share, with an order of all changes.
/// It hides how the servers agree on this order.
/// </summary>
public interface IStore
{
    /// <summary>The newest state that this server knows. It does not wait.</summary>
    KeySpaceView View { get; }

    /// <summary>
    /// Completes when a view with changed users or permissions is published. Get the task before reading the view.
    /// </summary>
    Task AuthChange { get; }

    /// <summary>Reports the changes.</summary>
    WatchHub Watches { get; }

    StoreStatus Status { get; }

    /// <summary>The leader that this server knows; 0 if there is none. It costs less than the whole status.</summary>
    ulong LeaderId { get; }

    /// <summary>True if no other server shares the store.</summary>
    bool IsAlone { get; }

    /// <summary>The size of the calls of this server that the store has accepted and not answered yet.</summary>
    long PendingBytes { get; }

    /// <summary>The clock for deadlines.</summary>
    TimeProvider Time { get; }

    /// <summary>False if the data is older than the default retention of history, or of unknown origin.</summary>
    bool HasDefaultRetention => false;

    /// <summary>The names of the members that may not know the <see cref="NewFeatures"/> of a level.</summary>
    IReadOnlyList<string> MembersWithout(FeatureLevel level);

    /// <summary>Returns a view with every write that was acknowledged before this call (linearizable read).</summary>
    /// <exception cref="StoreException">There is no leader, the server stops, or the call timed out.</exception>
    ValueTask<KeySpaceView> ReadAsync(CancellationToken cancellation);

    /// <summary>
    /// Changes the key space. Completes when the change is durable and applied. The change of a cancelled call may
    /// still be applied.
    /// </summary>
    /// <exception cref="StoreException">The command was refused, or its outcome is unknown because the call timed
    /// out.</exception>
    ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation);

    /// <inheritdoc cref="ProposeAsync(Command, CancellationToken)"/>
    /// <param name="isBrief">
    /// The caller only writes a short answer afterwards, so any thread may continue it. It must not block, because
    /// other calls wait for that thread.
    /// </param>
    ValueTask<CommandResult> ProposeAsync(Command command, bool isBrief, CancellationToken cancellation);

    /// <summary>
    /// Like <see cref="ProposeAsync(Command, CancellationToken)"/>, but succeeds also a little beyond the quota, and on
    /// a full disk while the log has room. It is for small changes of existing data, without which the store would give
    /// wrong information.
    /// </summary>
    ValueTask<CommandResult> ProposeOverQuotaAsync(Command command, CancellationToken cancellation);

    /// <summary>
    /// Like <see cref="ProposeAsync(Command, CancellationToken)"/>, but succeeds also while growing writes are refused.
    /// It is for tiny writes, such as the record of the alarm that refuses them.
    /// </summary>
    ValueTask<CommandResult> ProposeAnywayAsync(Command command, CancellationToken cancellation);

    /// <summary>Renews a lease. Returns the granted time to live in seconds, or 0 if there is no such lease.</summary>
    ValueTask<long> KeepAliveAsync(LeaseId lease, CancellationToken cancellation);

    /// <summary>Keeps leases from expiring for two seconds. Repeated calls delay each only up to a limit.</summary>
    ValueTask DeferLeaseExpiryAsync(CancellationToken cancellation);

    /// <summary>
    /// Returns the whole seconds that a lease has left, or null if there is no such lease, and a view that agrees with
    /// it.
    /// </summary>
    ValueTask<(long? SecondsLeft, KeySpaceView View)> TimeToLiveAsync(LeaseId lease, CancellationToken cancellation);
}
