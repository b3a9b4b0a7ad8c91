using Concord.Client.Connection;
using Grpc.Core;
using Etcd = Concord.Protocol.Etcd;

namespace Concord.Client.Leases;

/// <summary>
/// Renews all kept leases of a client over one stream. The cost of an answer does not depend on the number of leases.
/// </summary>
internal sealed class LeaseStream(FailoverInvoker invoker, ConcordClientOptions options)
    : ReconnectingDuplexStream<Etcd.LeaseKeepAliveRequest, Etcd.LeaseKeepAliveResponse>(
        invoker,
        options,
        "Concord.Client.Leases"
    )
{
    /// <summary>The number of revocations at the same time. One connection can carry this many.</summary>
    private const int RevocationsMax = 64;

    /// <summary>
    /// How many entries of ended leases may stay in the queue, in addition to one for each living lease.
    /// </summary>
    private const int PassedOverMax = 1024;

    private readonly Etcd.Lease.LeaseClient _calls = new(invoker);
    private readonly SemaphoreSlim _revoking = new(RevocationsMax);
    private readonly Dictionary<long, KeptLease> _leases = [];
    private readonly HashSet<Task> _revocations = [];

    /// <summary>
    /// The leases that wait for their next renewal, by its time. Entries of ended or rescheduled leases are skipped.
    /// </summary>
    private readonly PriorityQueue<KeptLease, long> _due = new();

    /// <summary>The number of unanswered renewals for each time to live. There are few different ones.</summary>
    private readonly SortedDictionary<TimeSpan, int> _unanswered = [];

    /// <summary>
    /// True if the client ends and no server can be reached. Trying to revoke each of a hundred thousand leases would
    /// then take hours.
    /// </summary>
    private volatile bool _leavesTheRest;

    private volatile bool _isEnding;

    /// <summary>The number of planned renewals, including those of leases that have ended since.</summary>
    internal int Planned
    {
        get
        {
            lock (Gate)
            {
                return _due.Count;
            }
        }
    }

    protected override string Name => "lease";

    protected override bool HasUsers_NeedsGate => _leases.Count > 0;

    /// <summary>Several attempts must fit into the shortest lease.</summary>
    protected override TimeSpan WaitMax_NeedsGate =>
        TimeSpan.FromTicks(_leases.Values.Select(lease => lease.Ttl.Ticks / 8).Append(Options.BackoffMax.Ticks).Min());

    public async Task<KeptLease> GrantAsync(long seconds, CancellationToken cancellationToken)
    {
        var sent = Time.GetTimestamp();
        var answer = await _calls
            .LeaseGrantAsync(new() { TTL = seconds }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        var lease = new KeptLease(this, Time, answer.ID, TimeSpan.FromSeconds(answer.TTL), sent);
        lock (Gate)
        {
            if (!_isEnding)
            {
                Keep_NeedsGate(lease);
                return lease;
            }
        }

        // Nothing would renew this lease.
        await lease.DisposeAsync().ConfigureAwait(false);
        throw new ObjectDisposedException(typeof(ConcordClient).FullName);
    }

    public void Remove(KeptLease lease)
    {
        lock (Gate)
        {
            if (!_leases.Remove(lease.Id))
            {
                return;
            }

            EndWait_NeedsGate(lease);

            // The entry stays until its time, which may be hours away, and a busy lock can leave thousands of them a
            // second.
            if (_due.Count > (2 * _leases.Count) + PassedOverMax)
            {
                Queue_NeedsGate();
            }
        }
    }

    /// <summary>Never throws: a lease that cannot be revoked ends by itself, and the log says so.</summary>
    public async Task RevokeAsync(KeptLease lease)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (Gate)
        {
            _revocations.Add(done.Task);
        }

        await _revoking.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!_leavesTheRest)
            {
                await _calls.LeaseRevokeAsync(new() { ID = lease.Id }).ResponseAsync.ConfigureAwait(false);
            }
        }
        catch (ConcordServerException error) when (error.Status == StatusCode.NotFound)
        {
            // The lease has ended already.
        }
        catch (Exception error) when (error is ConcordException or ObjectDisposedException)
        {
            _leavesTheRest = _isEnding && error is not ConcordServerException;
            ClientLog.LeaseNotRevoked(Log, lease.Id, lease.Ttl, error.Message);
        }
        finally
        {
            _revoking.Release();
            lock (Gate)
            {
                _revocations.Remove(done.Task);
            }

            done.SetResult();
        }
    }

    public void LogLost(KeptLease lease, ConcordException reason) => ClientLog.LeaseLost(Log, lease.Id, reason.Message);

    public void LogHandlerFailed(KeptLease lease, Exception error) =>
        ClientLog.LeaseHandlerFailed(Log, error, lease.Id);

    /// <summary>
    /// Revokes the leases that are still held: when a program disposes of its client, its work has ended.
    /// </summary>
    public override async ValueTask DisposeAsync()
    {
        _isEnding = true;
        KeptLease[] held;
        lock (Gate)
        {
            held = [.. _leases.Values];
        }

        await Task.WhenAll(held.Select(lease => lease.DisposeAsync().AsTask())).ConfigureAwait(false);

        // Other tasks may have begun to revoke their leases, and they need the connections too.
        Task revoked;
        lock (Gate)
        {
            revoked = Task.WhenAll(_revocations);
        }

        await revoked.ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    protected override AsyncDuplexStreamingCall<Etcd.LeaseKeepAliveRequest, Etcd.LeaseKeepAliveResponse> Open(
        CallInvoker endpoint,
        CallOptions call
    ) => new Etcd.Lease.LeaseClient(endpoint).LeaseKeepAlive(call);

    protected override void Begin_NeedsGate()
    {
        _unanswered.Clear();
        var now = Time.GetTimestamp();
        foreach (var lease in _leases.Values.Where(static lease => lease.SentAt is not null))
        {
            (lease.SentAt, lease.NextDue) = (null, now);
        }

        Queue_NeedsGate();
    }

    private void Keep_NeedsGate(KeptLease lease)
    {
        // If the grant took longer than the time to live, the lease is already lost.
        if (lease.IsOver)
        {
            return;
        }

        _leases.Add(lease.Id, lease);
        _due.Enqueue(lease, lease.NextDue);
        Start_NeedsGate();

        // The grant shows that a server answers. The pause after an outage may be longer than the new lease.
        EndPause();
    }

    private void Queue_NeedsGate()
    {
        _due.Clear();
        _due.EnqueueRange(
            _leases.Values.Where(static lease => lease.SentAt is null).Select(static lease => (lease, lease.NextDue))
        );
    }

    protected override TimeSpan TakeDue_NeedsGate(List<Etcd.LeaseKeepAliveRequest> due)
    {
        var now = Time.GetTimestamp();
        while (_due.TryPeek(out var lease, out var at))
        {
            if (lease.SentAt is null && lease.NextDue == at && _leases.GetValueOrDefault(lease.Id) == lease)
            {
                // Renewals that are due soon are sent now as well. So a thousand leases wake the writer some twenty
                // times per round, not a thousand times.
                if (at - lease.ToTimestamp(lease.Ttl / 60) > now)
                {
                    return TimeSpan.FromMilliseconds(Math.Ceiling(Time.GetElapsedTime(now, at).TotalMilliseconds));
                }

                (lease.SentAt, lease.AwaitedTtl) = (now, lease.Ttl);
                _unanswered[lease.Ttl] = _unanswered.GetValueOrDefault(lease.Ttl) + 1;
                due.Add(new() { ID = lease.Id });
            }

            _due.Dequeue();
        }

        return Timeout.InfiniteTimeSpan;
    }

    protected override TimeSpan SilenceLimit_NeedsGate() =>
        _unanswered.Count == 0 ? Timeout.InfiniteTimeSpan : LeaseTerm.TimeLimit(_unanswered.First().Key);

    protected override void OnAnswer(Etcd.LeaseKeepAliveResponse answer, Uri endpoint)
    {
        KeptLease? lease;
        var ended = answer.TTL <= 0;
        var isNext = false;
        lock (Gate)
        {
            if (!_leases.TryGetValue(answer.ID, out lease) || lease.SentAt is not { } sent)
            {
                return;
            }

            EndWait_NeedsGate(lease);
            if (!ended)
            {
                lease.Confirm(sent, TimeSpan.FromSeconds(answer.TTL));
                lease.NextDue = sent + lease.ToTimestamp(LeaseTerm.RenewAfter(lease.Ttl));
                _due.Enqueue(lease, lease.NextDue);
                isNext = _due.Peek() == lease;
            }
        }

        if (ended)
        {
            lease.Lose(
                CallErrors.From(
                    new Protocol.V1.ErrorDetail
                    {
                        Code = "lease_ended",
                        Message = $"The server says that the lease {lease.Id:x} has ended.",
                    }
                )
            );
        }
        else if (isNext)
        {
            Wake();
        }
    }

    protected override void OnLost(LostStream lost)
    {
        // Each lease counts its own time. Unanswered renewals are sent first on the next stream.
    }

    private void EndWait_NeedsGate(KeptLease lease)
    {
        if (lease.SentAt is null)
        {
            return;
        }

        lease.SentAt = null;
        if (_unanswered.TryGetValue(lease.AwaitedTtl, out var count) && count > 1)
        {
            _unanswered[lease.AwaitedTtl] = count - 1;
        }
        else
        {
            _unanswered.Remove(lease.AwaitedTtl);
        }
    }
}
