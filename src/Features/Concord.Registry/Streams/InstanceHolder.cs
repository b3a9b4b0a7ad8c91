using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Views;
using Concord.Store;
using InstanceKey = (string Service, string Id);

namespace Concord.Registry.Streams;

/// <summary>Why a stream no longer holds an instance.</summary>
public sealed record InstanceLoss(string Service, string Id, RegistryError Reason);

/// <summary>
/// The instances of one registration stream, and their lease. The client's requests come one at a time; all other
/// members may be called concurrently with them.
/// </summary>
/// <param name="caller">Writes with the client's permissions.</param>
public sealed class InstanceHolder(RegistryWriter caller, StreamServices server) : IDisposable
{
    /// <summary>How many instances are changed at once when a stream ends; they share flushes.</summary>
    private const int WritesAtOnce = 16;

    /// <summary>The memory of an instance in the tables, without the characters of its names.</summary>
    private const long HeldBytes = 160;

    private readonly Lock _lock = new();
    private readonly Dictionary<InstanceKey, StreamClaim> _held = [];

    /// <summary>The instance of the request in progress. Its claim may be out of date.</summary>
    private InstanceKey? _writing;

    /// <summary>The forbidden instance that is being removed. Its loss is reported with the refusal instead.</summary>
    private InstanceKey? _removing;

    /// <summary>The lease of all instances that this stream has written.</summary>
    private LeaseId _ownLease;

    /// <summary>The lease of an earlier stream, which keeps the one instance that this stream has resumed.</summary>
    private LeaseId _resumedLease;
    private long _verifiedRevision;
    private volatile bool _isInvalidated;

    /// <summary>0 until the first instance is registered.</summary>
    public int TtlSeconds { get; private set; }

    public int Count => _held.Count;

    /// <summary>A heartbeat key has changed, so <see cref="FindLosses"/> should not wait for a renewal.</summary>
    public bool IsInvalidated => _isInvalidated;

    private RegistryStore Store => server.Store;

    public bool Holds(string service, string id)
    {
        lock (_lock)
        {
            return _held.ContainsKey((service, id));
        }
    }

    /// <summary>The memory that the list needs before it takes this instance. Null if it has it already.</summary>
    public long? BytesToAdd(Registration registration)
    {
        lock (_lock)
        {
            return _held.ContainsKey((registration.Service, registration.Id))
                ? null
                : (HeldBytes * Math.Max(_held.Count, _held.Capacity / 2))
                    + (sizeof(char) * _held.Keys.Sum(static one => one.Service.Length + one.Id.Length));
        }
    }

    /// <param name="ttlSeconds">Only the value of the first instance counts.</param>
    public async Task<Registered> PutAsync(
        Registration registration,
        long generation,
        int ttlSeconds,
        CancellationToken cancellation
    )
    {
        InstanceKey key = (registration.Service, registration.Id);
        var isFirst = TtlSeconds == 0;
        using var writing = BeginWrite(key);
        var (registered, lease, isResumed) = await caller.RegisterAsync(
            registration with
            {
                IsOnStream = true,
            },
            generation,
            _ownLease,
            isFirst ? ttlSeconds : TtlSeconds,
            isFirst ? known => TryResumeAsync(known, registration, ttlSeconds, cancellation) : null,
            cancellation
        );

        var claim = new StreamClaim(registered.Generation, lease, registered.Revision, registration.Attempt);
        lock (_lock)
        {
            StopRenewingResumed(key);
            (isResumed ? ref _resumedLease : ref _ownLease) = lease;
            (_held[key], TtlSeconds) = (claim, registered.TtlSeconds);
            server.Holders.Set(key, this);
        }

        // The permission may have been taken away after the write and before the instance was in the list.
        if (caller.Refusal(key.Service, key.Id) is { } refusal)
        {
            await RemoveIfOwnAsync(key, claim, cancellation);
            throw new RegistryException(refusal);
        }

        return isResumed ? registered with { Revision = Store.View().Revision } : registered;
    }

    /// <summary>
    /// Registers and removes instances of a service in one write. Unchanged ones are left out, and so are the removals
    /// of instances that this stream no longer holds.
    /// </summary>
    /// <param name="state">Has all writes that were acknowledged before the request.</param>
    public async Task ReplaceAsync(
        RegistryState state,
        string service,
        IEnumerable<Registration> wanted,
        IEnumerable<string> unwanted,
        int ttlSeconds
    )
    {
        List<Registration> changed =
        [
            .. wanted
                .Select(static one => one with { IsOnStream = true })
                .Where(one => ClaimOf(one.Id) is not { } claim || !caller.IsCurrent(state, one, claim)),
        ];
        List<(string Id, long Generation)> removed =
        [
            .. from id in unwanted let claim = ClaimOf(id) where claim is not null select (id, claim.Generation),
        ];

        // A write that its call had cancelled could commit without the holder's knowledge.
        if (changed is [var single] && removed.Count == 0)
        {
            // A fleet registers single instances, and these share their transactions.
            await PutAsync(single, 0, ttlSeconds, CancellationToken.None);
            return;
        }

        RequirePlaces(changed.Count(one => ClaimOf(one.Id) is null) - removed.Count);
        var written = await caller.WriteAsync(
            new(service, changed, removed),
            _ownLease,
            ttlSeconds,
            CancellationToken.None
        );
        lock (_lock)
        {
            removed.ForEach(one => Drop((service, one.Id)));

            // FindLosses may have dropped the former claims during the write.
            foreach (var key in changed.Select(one => (service, one.Id)))
            {
                StopRenewingResumed(key);
                (_held[key], _ownLease, TtlSeconds, _isInvalidated) = (written, written.Lease, ttlSeconds, true);
                server.Holders.Set(key, this);
            }
        }

        StreamClaim? ClaimOf(string id)
        {
            lock (_lock)
            {
                return _held.GetValueOrDefault((service, id));
            }
        }
    }

    public async Task<long> ReportAsync(
        string service,
        string id,
        InstanceState state,
        string reason,
        CancellationToken cancellation
    )
    {
        var (key, claim) = Require(service, id);
        using var writing = BeginWrite(key);
        var revision = await caller.SetStateAsync(
            key.Service,
            key.Id,
            claim.Generation,
            state,
            reason,
            cancellation,
            isOwn: true,
            claim
        );
        Advance(key, revision);
        return revision ?? Store.View().Revision;
    }

    public async Task<long> RemoveAsync(string service, string id, CancellationToken cancellation)
    {
        var (key, claim) = Require(service, id);
        using var writing = BeginWrite(key);
        var revision = await caller.DeregisterAsync(key.Service, key.Id, claim.Generation, cancellation);
        Drop(key);
        return revision ?? Store.View().Revision;
    }

    /// <summary>False if the lease of this stream is gone. The end of a resumed one shows as a loss.</summary>
    public async ValueTask<bool> RenewAsync()
    {
        if (_resumedLease is { IsNone: false } resumed)
        {
            await Store.KeepAlive(resumed, CancellationToken.None);
        }

        return _ownLease.IsNone || await Store.KeepAlive(_ownLease, CancellationToken.None) > 0;
    }

    /// <summary>
    /// The instances that others have changed. One that can be continued stays in the list. Otherwise a report would
    /// get <c>unknown_instance</c>, and the client would give up its generation.
    /// </summary>
    public IReadOnlyList<InstanceLoss> FindLosses()
    {
        if (!_isInvalidated && Store.View().Revision == _verifiedRevision)
        {
            return [];
        }

        _isInvalidated = false;
        lock (_lock)
        {
            var (state, losses) = (Store.State(), new List<InstanceLoss>());
            _verifiedRevision = state.Revision;
            foreach (var (key, claim) in _held)
            {
                if (key != _writing && key != _removing && LossOf(state, key, claim) is { } reason)
                {
                    losses.Add(new(key.Service, key.Id, reason));
                    if (reason.Code != RegistryErrorCode.Expired)
                    {
                        Drop(key);
                    }
                }
            }

            return losses;
        }
    }

    /// <summary>Removes the instances that the client may no longer register, as nothing else would end them.</summary>
    /// <exception cref="RegistryException">The user no longer exists, or has to sign in again.</exception>
    public async Task RemoveForbiddenAsync(Action<InstanceLoss> removed, CancellationToken cancellation)
    {
        foreach (var (key, claim) in Held())
        {
            if (caller.Refusal(key.Service, key.Id) is not { } refusal)
            {
                continue;
            }

            if (refusal.Code == RegistryErrorCode.Unauthenticated)
            {
                // Access control was switched on, or the password was changed. The client signs in and continues its
                // instances on another stream; until then the lease keeps them. Removing them would be an outage.
                DropAll();
                throw new RegistryException(refusal);
            }

            SetRemoving(key);
            try
            {
                await RemoveIfOwnAsync(key, claim, cancellation);
            }
            finally
            {
                SetRemoving(null);
            }

            removed(new(key.Service, key.Id, refusal));
        }

        caller.RequireCaller();
    }

    /// <summary>
    /// Makes a stream at another member show itself if it has resumed the instance. True if there may be one. It then
    /// needs a moment to take the instance with a write.
    /// </summary>
    public async Task<bool> ChallengeAsync(CancellationToken cancellation)
    {
        if (Store.IsAlone() || Held() is not [(var key, { Attempt: > 0 } claim)])
        {
            return false;
        }

        var revision = await server.Writer.ChallengeAsync(key.Service, key.Id, claim, cancellation);
        Advance(key, revision);
        return revision is not null;
    }

    /// <summary>The instances are critical until another stream continues them or their time to live is over.</summary>
    public Task LoseAsync(string reason, CancellationToken cancellation) =>
        ForEachAsync(
            async (key, claim) =>
            {
                try
                {
                    await server.Writer.LoseAsync(key.Service, key.Id, claim, reason, cancellation);
                }
                catch (Exception e) when (e is StoreException or RegistryException)
                {
                    server.Log.LossNotWritten(e, key.Service, key.Id);
                }
            }
        );

    /// <summary>Removes the instances, and the lease unless another stream has resumed it.</summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        await ForEachAsync((key, claim) => RemoveIfOwnAsync(key, claim, cancellation));
        if (!_ownLease.IsNone && Store.View().CountLeaseKeys(_ownLease) == 0)
        {
            await Store.RevokeAsync(_ownLease, cancellation);
        }
    }

    /// <summary>Writes nothing. The lease keeps the instances until another stream resumes them.</summary>
    public void Dispose() => DropAll();

    internal void Invalidate() => _isInvalidated = true;

    /// <summary>Takes an unchanged instance over by renewing its lease. False if that needs a write.</summary>
    private async Task<bool> TryResumeAsync(
        RegistryInstance known,
        Registration registration,
        int ttlSeconds,
        CancellationToken cancellation
    )
    {
        // Only a write fences an earlier stream that is still open here, or one of a client that does not number them.
        var lease = new LeaseId(known.Lease);
        var mayResume =
            (registration.Attempt > 0 || Store.IsAlone())
            && StreamOwnership.IsResumable(Store.State(), known, ttlSeconds)
            && server.Holders.TryAdd((known.Service, known.Id), this);
        Task<long> reading,
            renewing;
        using (CallBatch.Begin())
        {
            reading = Store.SecondsLeftAsync(lease, cancellation);
            renewing = mayResume ? Store.KeepAlive(lease, cancellation).AsTask() : Task.FromResult(0L);
        }

        var seconds = await Task.WhenAll(reading, renewing);
        var (left, renewed) = (seconds[0], seconds[1]);
        if (left < ttlSeconds / 2)
        {
            server.Grace.ReportLateClient();
        }

        return renewed > 0;
    }

    private RegistryError? LossOf(RegistryState state, InstanceKey key, StreamClaim claim)
    {
        if (state.Revision < claim.BeatRevision)
        {
            return null;
        }

        try
        {
            var known = RegistryPlanner.Require(state, key.Service, key.Id, claim.Generation);

            // This stream must not keep instances alive that the earlier one has added to its lease since.
            var keepsOthers = claim.Lease == _resumedLease && state.Store.CountLeaseKeys(claim.Lease) > 1;
            return known.BeatRevision != claim.BeatRevision || keepsOthers
                ? StreamOwnership.NotKept(known).Error
                : null;
        }
        catch (RegistryException e)
        {
            return e.Error;
        }
    }

    private async ValueTask RemoveIfOwnAsync(InstanceKey key, StreamClaim claim, CancellationToken cancellation)
    {
        try
        {
            await server.Writer.DeregisterAsync(key.Service, key.Id, claim.Generation, cancellation, claim);
        }
        catch (RegistryException e)
            when (e.Error.Code is RegistryErrorCode.Expired
                && !_ownLease.IsNone
                && Store.State().Instance(key.Service, key.Id) is { } known
                && known.Lease == _ownLease.Value
                && caller.Refusal(key.Service, key.Id) is not null
            )
        {
            // A report has overtaken the removal. The heartbeats of this stream must not keep a forbidden instance.
            await RemoveIfOwnAsync(key, claim with { BeatRevision = known.BeatRevision }, cancellation);
        }
        catch (RegistryException e)
            when (e.Error.Code
                    is RegistryErrorCode.Superseded
                        or RegistryErrorCode.UnknownInstance
                        or RegistryErrorCode.Expired
            )
        {
            // Another registration or another stream owns the instance now.
        }

        Drop(key);
    }

    private Task ForEachAsync(Func<InstanceKey, StreamClaim, ValueTask> write) =>
        Parallel.ForEachAsync(Held(), new ParallelOptions { MaxDegreeOfParallelism = WritesAtOnce }, (one, _) =>
            write(one.Key, one.Value)
        );

    private KeyValuePair<InstanceKey, StreamClaim>[] Held()
    {
        lock (_lock)
        {
            return [.. _held];
        }
    }

    private (InstanceKey Key, StreamClaim Claim) Require(string service, string id)
    {
        InstanceKey key = (RegistryNames.Service(service, "service"), RegistryNames.Id(id, "id"));
        lock (_lock)
        {
            return _held.TryGetValue(key, out var claim)
                ? (key, claim)
                : throw new RegistryException(
                    RegistryErrorCode.UnknownInstance,
                    $"{key.Service}/{key.Id} is not registered on this stream.",
                    "id",
                    "Send put first."
                );
        }
    }

    /// <param name="revision">Of this stream's write of the heartbeat key. Null if nothing was written.</param>
    private void Advance(InstanceKey key, long? revision)
    {
        lock (_lock)
        {
            if (revision is { } written && _held.TryGetValue(key, out var claim))
            {
                _held[key] = claim with { BeatRevision = written };
            }
        }
    }

    private void DropAll() => Array.ForEach(Held(), one => Drop(one.Key));

    private void Drop(InstanceKey key)
    {
        lock (_lock)
        {
            StopRenewingResumed(key);
            _held.Remove(key);
            server.Holders.Remove(key, this);
        }
    }

    private void StopRenewingResumed(InstanceKey key)
    {
        if (_held.GetValueOrDefault(key)?.Lease == _resumedLease)
        {
            _resumedLease = LeaseId.None;
        }
    }

    private void SetRemoving(InstanceKey? key)
    {
        lock (_lock)
        {
            (_removing, _isInvalidated) = (key, true);
        }
    }

    private void RequirePlaces(int added)
    {
        if (Count + added > RegistryLimits.InstancesPerStream)
        {
            throw new RegistryException(
                RegistryErrorCode.TooMany,
                $"A stream can have {RegistryLimits.InstancesPerStream} instances; more are not allowed.",
                "instance",
                "Open another stream."
            );
        }
    }

    private WriteScope BeginWrite(InstanceKey key)
    {
        lock (_lock)
        {
            RequirePlaces(_held.ContainsKey(key) ? 0 : 1);
            _writing = key;
            return new(this, key);
        }
    }

    private void EndWrite(InstanceKey key)
    {
        lock (_lock)
        {
            (_writing, _isInvalidated) = (null, true);
            if (!_held.ContainsKey(key))
            {
                server.Holders.Remove(key, this);
            }
        }
    }

    private readonly struct WriteScope(InstanceHolder holder, InstanceKey key) : IDisposable
    {
        public void Dispose() => holder.EndWrite(key);
    }
}
