using Concord.Mvcc;

namespace Concord.Node.State;

/// <summary>
/// Counts the leases down and answers calls about them, on the one replica that is responsible for leases. The state of
/// that replica is complete: every end of a lease that another replica has proposed is applied already.
/// </summary>
internal sealed class LeaseKeeper(NodeOptions options)
{
    private readonly LeaseClock _clock = new(options.TickMilliseconds);
    private readonly SortedDictionary<LeaseId, List<RequestToken>> _waitingForEnd = [];
    private int _waitingCount;
    private bool _isExpiryUnderWay;

    public bool IsActive { get; private set; }

    /// <summary>
    /// The last expiry had as many leases as a command may have, so the next one should not wait for a tick. Otherwise
    /// a client could grant leases faster than they end, and the locks of others would outlast their owners.
    /// </summary>
    public bool MayExpireMore { get; private set; }

    public void Tick() => _clock.Tick();

    /// <summary>This replica counts the lease down, and has not proposed its expiry.</summary>
    public bool IsRenewable(LeaseId lease) => _clock.Find(lease) is { IsExpiring: false };

    /// <param name="lease">None defers the expiry of all leases.</param>
    public void KeepAlive(RequestToken token, LeaseId lease, StateEffects effects)
    {
        if (!IsActive)
        {
            effects.Leases.Add(new(token, RequestOutcome.NotLeader, null));
            return;
        }

        if (lease.IsNone)
        {
            _clock.Defer();
        }

        var countdown = _clock.Find(lease);
        if (countdown is { IsExpiring: true } && _waitingCount == WaitingReads.CountMax)
        {
            // A majority that takes no entries still confirms renewals. So the end of a lease can wait for days.
            effects.Leases.Add(new(token, RequestOutcome.Overloaded, null));
            return;
        }

        if (countdown is { IsExpiring: true })
        {
            // The end of the lease is in the log but not applied. The answer "renewed" would be wrong, and "gone" would
            // be too early.
            if (!_waitingForEnd.TryGetValue(lease, out var waiting))
            {
                _waitingForEnd.Add(lease, waiting = []);
            }

            waiting.Add(token);
            _waitingCount++;
            return;
        }

        if (countdown is not null)
        {
            _clock.Renew(countdown);
        }

        effects.Leases.Add(new(token, RequestOutcome.Done, countdown?.TtlSeconds));
    }

    public void TimeToLive(RequestToken token, LeaseId lease, StateEffects effects)
    {
        var countdown = IsActive ? _clock.Find(lease) : null;
        effects.Leases.Add(
            new(
                token,
                IsActive ? RequestOutcome.Done : RequestOutcome.NotLeader,
                countdown is null ? null : _clock.SecondsLeft(countdown)
            )
        );
    }

    /// <summary>
    /// Returns the leases to end now, or null. There is only one such command at a time, so that a slow replica is not
    /// given more.
    /// </summary>
    /// <remarks>
    /// A lease with a revocation in the log may be granted again under the same number right after it. If the expiry
    /// were proposed too, it would come after both and end the new lease. So no expiry is proposed for such a lease,
    /// and the revocation ends it.
    /// </remarks>
    public IReadOnlyList<LeaseId>? TakeExpired(Func<IReadOnlySet<LeaseId>> underWay)
    {
        MayExpireMore = false;
        if (!IsActive || _isExpiryUnderWay)
        {
            return null;
        }

        var expired = new List<LeaseId>();
        _clock.TakeExpired(options.ExpirePerCommandMax, expired);
        if (expired.Count > 0 && underWay() is { Count: > 0 } revoked)
        {
            _clock.PutBack(expired.FindAll(revoked.Contains));
            expired.RemoveAll(revoked.Contains);
        }

        _isExpiryUnderWay = expired.Count > 0;
        return expired.Count > 0 ? expired : null;
    }

    public void PutBack(IReadOnlyList<LeaseId> expired)
    {
        _isExpiryUnderWay = false;
        _clock.PutBack(expired);
    }

    /// <summary>Updates the count-down after a command was applied.</summary>
    public void Follow(Command command, CommandResult result, StateEffects effects)
    {
        if (!IsActive || !result.IsOk)
        {
            return;
        }

        switch (command)
        {
            case LeaseGrantCommand grant:
                _clock.Add(grant.Lease, grant.TtlSeconds);
                break;
            case LeaseRevokeCommand revoke:
                End(revoke.Lease, effects);
                break;
            case LeaseExpireCommand expire:
                foreach (var lease in expire.Leases)
                {
                    End(lease, effects);
                }

                _isExpiryUnderWay = false;
                MayExpireMore = expire.Leases.Count >= options.ExpirePerCommandMax;
                break;
        }
    }

    /// <summary>
    /// Gives every lease its full time, because the time that has passed under the last leader is not known.
    /// </summary>
    public void Start(KeySpaceView view)
    {
        IsActive = true;
        foreach (var lease in view.Leases())
        {
            _clock.Add(lease, view.LeaseTtl(lease)!.Value, options.ElectionTicks);
        }
    }

    public void Stop(StateEffects effects)
    {
        IsActive = false;
        _isExpiryUnderWay = false;
        _clock.Clear();
        foreach (var token in _waitingForEnd.SelectMany(pair => pair.Value))
        {
            effects.Leases.Add(new(token, RequestOutcome.NotLeader, null));
        }

        _waitingForEnd.Clear();
        _waitingCount = 0;
    }

    private void End(LeaseId lease, StateEffects effects)
    {
        _clock.Remove(lease);
        if (_waitingForEnd.Remove(lease, out var waiting))
        {
            _waitingCount -= waiting.Count;
            foreach (var token in waiting)
            {
                effects.Leases.Add(new(token, RequestOutcome.Done, null));
            }
        }
    }
}
