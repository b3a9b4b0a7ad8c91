using Concord.Admission;
using Concord.Api.Errors;
using Concord.Api.Native.Rpc;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>
/// One registration stream. All its instances use one lease, which this server renews as long as the client sends
/// heartbeats. So a thousand instances cost one renewal, and renewals do not use the replicated log.
/// </summary>
/// <param name="caller">Writes with the client's permissions.</param>
/// <param name="server">Writes with the server's own permissions, for changes after the client is gone.</param>
/// <param name="share">Counts the list of the instances. Null where memory is not counted.</param>
internal sealed class RegistrationSession(
    RegistryWriter caller,
    RegistryWriter server,
    RegistryStore store,
    TimeProvider time,
    RegistryLog log,
    IServerStreamWriter<RegisterResponse> output,
    RequestMemory? share = null
) : IDisposable
{
    /// <summary>
    /// Renewals within one time to live. If one fails, the client still has time to find another member.
    /// </summary>
    private const int RenewalsPerTtl = 3;

    /// <summary>Attempts within one renewal, if the store cannot renew the lease at the moment.</summary>
    private const int RetriesPerRenewal = 8;

    /// <summary>How many instances are marked as lost at once when a stream breaks; they share flushes.</summary>
    private const int LossesAtOnce = 16;

    /// <summary>The memory of an instance in the list of the stream, without the characters of its names.</summary>
    private const long HeldBytes = 96;

    /// <summary>Pause before an instance that could not be removed is tried again.</summary>
    private static readonly TimeSpan RemovalRetry = TimeSpan.FromSeconds(1);

    /// <summary>The time that a client gets to continue its instances after a proxy has reset their stream.</summary>
    private static readonly TimeSpan ResetGrace = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Service, string Id), long> _held = [];
    private readonly HashSet<(string Service, string Id)> _putting = [];
    private LeaseId _lease;
    private int _ttlSeconds;
    private long _lastHeard = time.GetTimestamp();
    private volatile bool _isAnswering;

    /// <summary>Null until the stream has a lease.</summary>
    private volatile Renewal? _renewal;

    /// <summary>The last renewal of the lease.</summary>
    /// <param name="Begun">The time when it began.</param>
    private sealed record Renewal(long Begun)
    {
        /// <summary>Completed if the next renewal must not wait for the end of the period.</summary>
        public TaskCompletionSource Due { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private TimeSpan Period => TimeSpan.FromSeconds(_ttlSeconds) / RenewalsPerTtl;

    public void Dispose() => _writing.Dispose();

    /// <summary>Takes requests until the client has no more.</summary>
    /// <exception cref="RegistryException"> The client was silent for its whole time to live, the lease has ended, or
    /// the client's user is no longer accepted.
    /// </exception>
    /// <exception cref="StoreException">This member cannot reach the leader. The majority may end the instances of this
    /// stream, so the client has to use another member.</exception>
    public async Task RunAsync(IAsyncStreamReader<RegisterRequest> requests, CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = ReadAsync(requests, started, ending.Token);
        var keeping = KeepAsync(started.Task, ending.Token);
        var judging = FollowRightsAsync(ending.Token);
        try
        {
            var firstToEnd = await Task.WhenAny(reading, keeping, judging);
            await firstToEnd;
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(reading, keeping, judging).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The client has ended the stream, so its instances are removed.</summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        await Parallel.ForEachAsync(
            Held(),
            new ParallelOptions { MaxDegreeOfParallelism = LossesAtOnce, CancellationToken = cancellation },
            (one, stop) => RemoveIfOwnAsync(one.Service, one.Id, one.Generation, stop)
        );
        if (!_lease.IsNone)
        {
            await store.RevokeAsync(_lease, cancellation);
        }
    }

    /// <summary>
    /// Gives the client time to open another stream. A process that dies closes its connection, whereas a proxy with a
    /// timeout resets only the stream.
    /// </summary>
    public async Task AwaitReconnectAsync(CancellationToken connectionClosed)
    {
        if (Held().Length > 0)
        {
            await Task.Delay(ResetGrace, time, connectionClosed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// The stream broke. Its instances are critical until another stream continues them or their time to live is over.
    /// </summary>
    public Task LoseAsync(string reason) =>
        Parallel.ForEachAsync(
            Held(),
            new ParallelOptions { MaxDegreeOfParallelism = LossesAtOnce },
            async (one, stop) =>
            {
                try
                {
                    await server.LoseAsync(one.Service, one.Id, one.Generation, _lease, reason, stop);
                }
                catch (Exception e) when (e is StoreException or RegistryException)
                {
                    // The lease ends by itself.
                    log.LossNotWritten(e, one.Service, one.Id);
                }
            }
        );

    private async ValueTask RemoveIfOwnAsync(string service, string id, long generation, CancellationToken cancellation)
    {
        try
        {
            await server.DeregisterAsync(service, id, generation, cancellation, _lease);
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
    }

    private (string Service, string Id, long Generation)[] Held()
    {
        lock (_lock)
        {
            return [.. _held.Select(static one => (one.Key.Service, one.Key.Id, one.Value))];
        }
    }

    private async Task ReadAsync(
        IAsyncStreamReader<RegisterRequest> requests,
        TaskCompletionSource started,
        CancellationToken cancellation
    )
    {
        while (await requests.MoveNext(cancellation))
        {
            Volatile.Write(ref _lastHeard, time.GetTimestamp());

            // During a slow request (an election, for example) heartbeats are not read, so the client must not count as
            // silent.
            _isAnswering = true;
            var answer = await AnswerAsync(requests.Current, started, cancellation);
            Volatile.Write(ref _lastHeard, time.GetTimestamp());
            _isAnswering = false;

            // If this server freezes after the answer, the client waits two periods before it moves. The lease must
            // last longer than that. So renewals fall in step with the heartbeats, and are then no more frequent.
            if (_renewal is { } last && time.GetElapsedTime(last.Begun) >= Period / 2)
            {
                last.Due.TrySetResult();
            }

            await WriteAsync(answer, cancellation);
        }
    }

    private async Task<RegisterResponse> AnswerAsync(
        RegisterRequest request,
        TaskCompletionSource started,
        CancellationToken cancellation
    )
    {
        if (request.RequestCase != RegisterRequest.RequestOneofCase.Heartbeat && store.IsStalled())
        {
            // The lease keeps the instances until the client continues them at another member.
            throw StoreFailures.Stalled();
        }

        var (service, id) = request.RequestCase switch
        {
            RegisterRequest.RequestOneofCase.Put => (
                request.Put.Instance?.Service ?? "",
                request.Put.Instance?.Id ?? ""
            ),
            RegisterRequest.RequestOneofCase.Report => (request.Report.Service, request.Report.Id),
            RegisterRequest.RequestOneofCase.Remove => (request.Remove.Service, request.Remove.Id),
            _ => ("", ""),
        };
        try
        {
            return request.RequestCase switch
            {
                RegisterRequest.RequestOneofCase.Put => new()
                {
                    Service = service,
                    Id = id,
                    Registered = await PutAsync(request.Put, started, cancellation),
                },
                RegisterRequest.RequestOneofCase.Report => new()
                {
                    Service = service,
                    Id = id,
                    Taken = new() { Revision = await SetStateAsync(request.Report, cancellation) },
                },
                RegisterRequest.RequestOneofCase.Remove => new()
                {
                    Service = service,
                    Id = id,
                    Removed = new() { Revision = await RemoveAsync(request.Remove, cancellation) },
                },
                RegisterRequest.RequestOneofCase.Heartbeat => new()
                {
                    Heartbeat = new() { Revision = store.View().Revision },
                },
                _ => throw new RegistryException(
                    RegistryErrorCode.InvalidRequest,
                    "The request is empty.",
                    "request",
                    "Send put, report, remove or heartbeat."
                ),
            };
        }
        catch (RegistryException e)
        {
            return new()
            {
                Service = service,
                Id = id,
                Refused = RpcErrors.Detail(e.Error),
            };
        }
        catch (StoreException e) when (e.Failure == StoreFailure.DiskFull && !store.IsAlone() && Held().Length == 0)
        {
            // After a refusal, the client would try here again and again, although other members may have room.
            throw StoreFailures.DiskFullHere();
        }
        catch (StoreException e) when (e.Failure != StoreFailure.Stopped && store.HasLeader())
        {
            return new()
            {
                Service = service,
                Id = id,
                Refused = RpcErrors.Detail(ApiError.Of(e)),
            };
        }
    }

    private async Task<RegisterResponse.Types.Registered> PutAsync(
        RegisterRequest.Types.Put put,
        TaskCompletionSource started,
        CancellationToken cancellation
    )
    {
        var registration = RegistryRequests.Registration(put.Instance) with
        {
            Nonce = put.Nonce,
            Attempt = put.Attempt,
        };
        if (registration.Persistent)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "A persistent instance cannot be registered on a stream.",
                "instance.persistent",
                "Register it by RegisterInstance."
            );
        }

        var key = (registration.Service, registration.Id);
        lock (_lock)
        {
            if (_held.Count >= RegistryLimits.InstancesPerStream && !_held.ContainsKey(key))
            {
                throw new RegistryException(
                    RegistryErrorCode.TooMany,
                    $"The stream has {RegistryLimits.InstancesPerStream} instances; more are not allowed.",
                    "instance",
                    "Open another stream."
                );
            }

            if (!_held.ContainsKey(key) && !TryCountHeld())
            {
                throw new StoreException(StoreFailure.TooManyRequests, MemoryBudget.ExhaustedMessage);
            }
        }

        var ttl = RegistryNames.Number(
            put.TtlSeconds,
            RegistryLimits.TtlSecondsMin,
            RegistryLimits.TtlSecondsMax,
            RegistryLimits.TtlSecondsDefault,
            "ttl_seconds"
        );
        if (_lease.IsNone)
        {
            var isKnown = await caller.CheckAsync(registration, put.Generation, cancellation);
            _ttlSeconds = ttl;
            _lease = await store.GrantAsync(ttl, cancellation, isKnown);
            started.TrySetResult();
        }

        lock (_lock)
        {
            _putting.Add(key);
        }

        try
        {
            var registered = await caller.RegisterAsync(
                registration,
                put.Generation,
                _lease,
                _ttlSeconds,
                cancellation
            );
            lock (_lock)
            {
                _held[key] = registered.Generation;
            }

            // The permission may have been taken away after the write and before the instance was in the list.
            if (caller.Refusal(key.Service, key.Id) is { } refusal)
            {
                await RemoveForbiddenAsync(key.Service, key.Id, registered.Generation, cancellation);
                throw new RegistryException(refusal);
            }

            return new()
            {
                Generation = registered.Generation,
                Revision = registered.Revision,
                TtlSeconds = _ttlSeconds,
            };
        }
        finally
        {
            lock (_lock)
            {
                _putting.Remove(key);
            }
        }
    }

    /// <summary>
    /// The list keeps an instance that another stream has taken over until the next renewal. So the limit of the
    /// registry does not limit the lists. Requires the lock.
    /// </summary>
    private bool TryCountHeld()
    {
        var characters = _held.Keys.Sum(static one => one.Service.Length + one.Id.Length);
        var bytes = (HeldBytes * Math.Max(_held.Count, _held.Capacity / 2)) + (sizeof(char) * characters);
        return share?.TryHoldList(bytes > MemoryBudget.BytesPerCall / 2 ? bytes : 0) != false;
    }

    private async Task<long> SetStateAsync(RegisterRequest.Types.Report report, CancellationToken cancellation)
    {
        var (service, id, generation) = Own(report.Service, report.Id);
        return await caller.SetStateAsync(
            service,
            id,
            generation,
            InstanceStates.From((int)report.State, "report.state"),
            report.Reason,
            cancellation,
            isOwn: true,
            _lease
        ) ?? store.View().Revision;
    }

    private async Task<long> RemoveAsync(RegisterRequest.Types.Remove remove, CancellationToken cancellation)
    {
        var (service, id, generation) = Own(remove.Service, remove.Id);
        var revision = await caller.DeregisterAsync(service, id, generation, cancellation) ?? store.View().Revision;
        lock (_lock)
        {
            _held.Remove((service, id));
        }

        return revision;
    }

    private (string Service, string Id, long Generation) Own(string service, string id)
    {
        var key = (RegistryNames.Service(service, "service"), RegistryNames.Id(id, "id"));
        lock (_lock)
        {
            return _held.TryGetValue(key, out var generation)
                ? (key.Item1, key.Item2, generation)
                : throw new RegistryException(
                    RegistryErrorCode.UnknownInstance,
                    $"{key.Item1}/{key.Item2} is not registered on this stream.",
                    "id",
                    "Send put first."
                );
        }
    }

    /// <summary>
    /// Renews the lease while the client sends heartbeats, and checks whether the instances still belong to the stream.
    /// </summary>
    private async Task KeepAsync(Task started, CancellationToken cancellation)
    {
        await started.WaitAsync(cancellation);
        var period = Period;
        var last = _renewal = new(time.GetTimestamp());
        while (true)
        {
            var pause = period - time.GetElapsedTime(last.Begun);
            await last
                .Due.Task.WaitAsync(pause > TimeSpan.Zero ? pause : TimeSpan.Zero, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (!_isAnswering && time.GetElapsedTime(Volatile.Read(ref _lastHeard)) >= period * RenewalsPerTtl)
            {
                throw new RegistryException(
                    RegistryErrorCode.Expired,
                    $"No message was received for {_ttlSeconds} s.",
                    "heartbeat",
                    "Send a heartbeat at least three times within the time to live."
                );
            }

            last = _renewal = new(time.GetTimestamp());
            if (await RenewAsync(period, cancellation) == 0)
            {
                throw new RegistryException(
                    RegistryErrorCode.Expired,
                    "The lease of the stream is gone.",
                    "",
                    "Open another stream and register the instances again with their generations."
                );
            }

            foreach (var (service, id, generation) in Held())
            {
                if (Loss(service, id, generation) is { } error && Drop(service, id, generation, error))
                {
                    await WriteAsync(
                        new()
                        {
                            Service = service,
                            Id = id,
                            Refused = RpcErrors.Detail(error),
                        },
                        cancellation
                    );
                }
            }
        }
    }

    /// <summary>
    /// When permissions change, removes the instances that the client may no longer register. The client's heartbeats
    /// keep the lease alive, so nothing else would end them.
    /// </summary>
    /// <exception cref="RegistryException">
    /// The user of the client no longer exists, or the client has to sign in again.
    /// </exception>
    private async Task FollowRightsAsync(CancellationToken cancellation)
    {
        // Notices are sent concurrently with the removals. Otherwise a client that does not read them could keep its
        // instances.
        var telling = Task.CompletedTask;
        try
        {
            await FollowRightsAsync(notices => telling = TellAsync(telling, notices, cancellation), cancellation);
        }
        finally
        {
            await telling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowRightsAsync(Action<List<RegisterResponse>> tell, CancellationToken cancellation)
    {
        while (true)
        {
            var change = store.AuthChange();
            var isDone = true;
            var removed = new List<RegisterResponse>();
            foreach (var (service, id, generation) in Held())
            {
                if (caller.Refusal(service, id) is not { } refusal)
                {
                    continue;
                }

                if (refusal.Code == RegistryErrorCode.Unauthenticated)
                {
                    // Access control was switched on, or the password was changed. The client signs in and continues
                    // its instances on another stream; until then the rest of the lease keeps them. Removing them now
                    // would be an outage.
                    lock (_lock)
                    {
                        _held.Clear();
                    }

                    throw new RegistryException(refusal);
                }

                if (await RemoveForbiddenAsync(service, id, generation, cancellation))
                {
                    removed.Add(
                        new()
                        {
                            Service = service,
                            Id = id,
                            Refused = RpcErrors.Detail(refusal),
                        }
                    );
                }
                else
                {
                    isDone = false;
                }
            }

            if (removed.Count > 0)
            {
                // Empty lists would pile up behind a notice that the client does not read.
                tell(removed);
            }

            if (isDone)
            {
                caller.RequireCaller();
                await change.WaitAsync(cancellation);
            }
            else
            {
                await Task.Delay(RemovalRetry, time, cancellation);
            }
        }
    }

    /// <summary>False: the store did not answer, and the instance is still there.</summary>
    private async Task<bool> RemoveForbiddenAsync(
        string service,
        string id,
        long generation,
        CancellationToken cancellation
    )
    {
        try
        {
            await RemoveIfOwnAsync(service, id, generation, cancellation);
        }
        catch (StoreException e) when (e.Failure != StoreFailure.Stopped)
        {
            return false;
        }

        lock (_lock)
        {
            _held.Remove((service, id));
        }

        return true;
    }

    /// <summary>
    /// Tries one renewal repeatedly for a limited time. The majority counts the lease down even if this member is cut
    /// off, so the client must have a third of the time to live left to find another member.
    /// </summary>
    private async Task<long> RenewAsync(TimeSpan timeLimit, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(timeLimit, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            while (true)
            {
                try
                {
                    return await store.KeepAlive(_lease, ending.Token);
                }
                catch (StoreException e) when (e.Failure != StoreFailure.Stopped)
                {
                    await Task.Delay(timeLimit / RetriesPerRenewal, time, ending.Token);
                }
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw StoreFailures.NoLeaderForLease();
        }
    }

    /// <summary>
    /// Drops an instance that no longer belongs to the stream. False if the client has registered it again since the
    /// check. An instance that can be continued stays in the list. Otherwise a report would get
    /// <c>unknown_instance</c>, and the client would give up its generation.
    /// </summary>
    private bool Drop(string service, string id, long generation, RegistryError reason)
    {
        lock (_lock)
        {
            return !_putting.Contains((service, id))
                && _held.GetValueOrDefault((service, id)) == generation
                && (reason.Code == RegistryErrorCode.Expired || _held.Remove((service, id)));
        }
    }

    /// <summary>Why an instance no longer belongs to this stream. Null if it still does.</summary>
    private RegistryError? Loss(string service, string id, long generation)
    {
        var known = store.State().Instance(service, id);
        if (known?.Record.Generation < generation)
        {
            // This member is behind, and has not applied the registration yet.
            return null;
        }

        try
        {
            // A late request of an earlier stream may have moved the instance to a lease that nobody renews.
            known = RegistryPlanner.Require(known, service, id, generation);
            return known.Lease == _lease.Value ? null : StreamOwnership.NotKept(known).Error;
        }
        catch (RegistryException e)
        {
            return e.Error;
        }
    }

    private async Task TellAsync(Task before, List<RegisterResponse> notices, CancellationToken cancellation)
    {
        await before;
        foreach (var notice in notices)
        {
            await WriteAsync(notice, cancellation);
        }
    }

    private async Task WriteAsync(RegisterResponse response, CancellationToken cancellation)
    {
        await _writing.WaitAsync(cancellation);
        try
        {
            await output.WriteAsync(response, cancellation);
        }
        finally
        {
            _writing.Release();
        }
    }
}
