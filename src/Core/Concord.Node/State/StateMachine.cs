using Concord.Mvcc;

namespace Concord.Node.State;

/// <summary>
/// Applies the commands that the replicas have agreed on: it owns the key space, its views and the count-down of
/// leases. It does not know who decides the order of the commands. <see cref="NodeCore"/> leaves that to Raft. Anything
/// else that gives every replica the same commands in the same order would do too.
/// </summary>
public sealed class StateMachine
{
    private const int TrimAtOnce = 1 << 20;

    private readonly LeaseKeeper _leases;
    private readonly NodeOptions _options;
    private KeySpace _space;
    private int _readers;

    /// <summary>The size of the state when it last had no compacted versions.</summary>
    private long _trimmedBytes;

    /// <param name="space">The state before the first command that will be applied.</param>
    public StateMachine(NodeOptions options, KeySpace space)
    {
        _options = options;
        _space = space;
        _trimmedBytes = space.SizeBytes;
        _leases = new(options);
    }

    /// <summary>The view published last.</summary>
    public KeySpaceView View => _space.View;

    public long SizeBytes => _space.SizeBytes;

    /// <summary>How many operations were applied, for metrics.</summary>
    public AppliedOperations Applied { get; private set; }

    /// <inheritdoc cref="KeySpace.KeepsLastCommand"/>
    internal bool KeepsLastCommand => _space.KeepsLastCommand;

    /// <summary>Commands were applied that no published view shows yet.</summary>
    public bool IsUnpublished { get; private set; }

    /// <summary>This replica counts the leases down and answers calls about them. Only one replica does.</summary>
    public bool KeepsLeases => _leases.IsActive;

    /// <inheritdoc cref="LeaseKeeper.MayExpireMore"/>
    internal bool MayExpireMore => _leases.MayExpireMore;

    /// <summary>The whole state is being read, so nothing can be dropped.</summary>
    public bool HasReaders => _readers > 0;

    /// <summary>The state is too large for further commands until the readers end and it can be trimmed.</summary>
    public bool WaitsForReaders => HasReaders && _space.HasTrimming && IsTooLarge;

    private bool IsTooLarge => SizeBytes - Math.Max(_options.QuotaBytes, _trimmedBytes) > _options.UntrimmedBytesMax;

    /// <summary>How often <see cref="LimitCompacted"/> has dropped versions.</summary>
    internal long TrimsAtOnce { get; private set; }

    internal KeySpace Space => _space;

    /// <summary>Applies the next command in the agreed order. Its bytes must not change afterwards.</summary>
    public CommandResult Apply(Command command, StateEffects effects)
    {
        if (command is CompactCommand)
        {
            // Watchers get the changes from before the compaction from a view that still has them.
            Publish(effects);
        }

        var result = _space.ApplyShared(command);
        IsUnpublished = true;
        _leases.Follow(command, result, effects);
        Applied = Applied.With(command, result);
        LimitCompacted(effects);
        return result;
    }

    /// <summary>Replaces the state by that of another replica.</summary>
    public void Load(KeySpace space)
    {
        _space = space;
        _trimmedBytes = space.SizeBytes;
        IsUnpublished = true;
    }

    public void Publish(StateEffects effects)
    {
        if (IsUnpublished)
        {
            effects.Views.Add(_space.Publish());
            IsUnpublished = false;
        }
    }

    /// <summary>
    /// Begins a read of the whole present state on another thread. <see cref="EndReading"/> must follow.
    /// </summary>
    public KeySpaceView BeginReading()
    {
        Invariant.Check(!IsUnpublished, "a copy was begun before the effects were taken");
        _readers++;
        return _space.View;
    }

    public void EndReading()
    {
        Invariant.Check(_readers > 0, "a copy was ended that was not begun");
        _readers--;
    }

    /// <summary>
    /// Drops some of the versions that are not needed after a compaction. Call it when the replica is idle. Does
    /// nothing while the whole state is read, because that view may be older than the compaction.
    /// </summary>
    /// <returns>False when there is nothing to do now.</returns>
    public bool Trim(int versionsMax, StateEffects effects)
    {
        if (HasReaders || !_space.HasTrimming)
        {
            return false;
        }

        _space.Trim(versionsMax);
        _trimmedBytes = Math.Min(_trimmedBytes, _space.SizeBytes);

        // Views refer to the list of changes, so dropped changes stay in memory until there is a new view.
        effects.Views.Add(_space.Publish());
        return true;
    }

    public void Tick() => _leases.Tick();

    /// <summary>
    /// This replica counts the leases down from now on. Its state must hold everything that the replica before it has
    /// acknowledged.
    /// </summary>
    public void BeginLeases(StateEffects effects)
    {
        Publish(effects);
        _leases.Start(_space.View);
    }

    /// <summary>Another replica counts the leases down from now on.</summary>
    public void EndLeases(StateEffects effects) => _leases.Stop(effects);

    /// <inheritdoc cref="LeaseKeeper.IsRenewable"/>
    internal bool IsRenewable(LeaseId lease) => _leases.IsRenewable(lease);

    /// <summary>Gives a lease its full time again.</summary>
    public void KeepAlive(RequestToken token, LeaseId lease, StateEffects effects) =>
        _leases.KeepAlive(token, lease, effects);

    /// <summary>Tells the time that a lease has left.</summary>
    public void TimeToLive(RequestToken token, LeaseId lease, StateEffects effects) =>
        _leases.TimeToLive(token, lease, effects);

    /// <summary>
    /// Returns the command that ends the leases whose time is over. The replicas have to agree on it as on any other.
    /// Null if there is none now.
    /// </summary>
    /// <param name="revoked">The leases that are revoked by commands that are not applied yet.</param>
    public LeaseExpireCommand? TakeExpired(Func<IReadOnlySet<LeaseId>> revoked) =>
        _leases.TakeExpired(revoked) is { } expired ? new(expired) : null;

    /// <summary>The command from <see cref="TakeExpired"/> was not accepted. The next tick returns it again.</summary>
    public void PutBack(LeaseExpireCommand expired) => _leases.PutBack(expired.Leases);

    /// <summary>
    /// Drops the compacted versions at once if the state grows far beyond the quota. After a restart or an absence, a
    /// replica applies a long log without a pause for <see cref="Trim"/>. With compactions in between, the versions of
    /// that log can be many times the quota.
    /// </summary>
    private void LimitCompacted(StateEffects effects)
    {
        if (!_space.HasTrimming)
        {
            _trimmedBytes = SizeBytes;
            return;
        }

        // A state that was above the quota before its compaction is trimmed in short steps, so that no call waits.
        if (HasReaders || !IsTooLarge)
        {
            return;
        }

        while (_space.HasTrimming)
        {
            _space.Trim(TrimAtOnce);
        }

        _trimmedBytes = SizeBytes;
        TrimsAtOnce++;

        // These views would keep the dropped versions. Watchers that need them learn of the compaction.
        effects.Views.Clear();
        _space.Publish();
    }
}
