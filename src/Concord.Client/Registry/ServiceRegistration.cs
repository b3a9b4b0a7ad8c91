using Concord.Client.Connection;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Registry;

/// <summary>
/// An instance that is registered as long as this object lives. It sends heartbeats, and registers at another server
/// when a connection breaks. Stop or dispose it to deregister. If the process just ends, the instance is critical at
/// once and is removed when its time to live is over.
/// </summary>
public sealed class ServiceRegistration : IAsyncDisposable
{
    private readonly RegistryClient _registry;
    private readonly ConcordClientOptions _options;
    private readonly ServiceRegistrationOptions _registration;
    private readonly RegistrationStream _stream;
    private readonly ILogger _log;
    private readonly Lock _gate = new();
    private Task? _stopped;

    internal ServiceRegistration(
        RegistryClient registry,
        FailoverInvoker invoker,
        ConcordClientOptions options,
        InstanceRegistration instance,
        ServiceRegistrationOptions registration
    )
    {
        (_registry, _options, _registration) = (registry, options, registration);
        _log = GuardedLogger.Create(options.LoggerFactory, "Concord.Client.Registry");
        _stream = new(invoker, options, instance, registration.TimeToLive);
    }

    /// <summary>The registered instance with its newest state.</summary>
    public InstanceRegistration Instance => _stream.Instance;

    /// <summary>The generation that the server gave it; 0 before it is registered.</summary>
    public long Generation => _stream.Generation;

    /// <summary>True while a server has this instance registered.</summary>
    public bool IsConnected => _stream.IsConnected;

    /// <summary>
    /// Completes when the registration has ended: after a stop, or with an exception if the server refuses it, for
    /// example because another process registers the same id. It also fails if the client is disposed first.
    /// </summary>
    public Task Completion => _stream.Completion;

    /// <summary>
    /// After <see cref="StopAsync"/>: true if a server has removed the instance. False if no server could be reached.
    /// Then the instance is removed when its time to live ends.
    /// </summary>
    public bool IsDeregistered { get; private set; }

    /// <summary>
    /// Completes when the instance is registered for the first time, or fails with the reason if it is refused.
    /// </summary>
    internal Task Registered => _stream.Registered;

    /// <summary>
    /// Reports the state of the instance. Completes when a server has accepted this state, or a later one.
    /// </summary>
    /// <exception cref="ConcordException">The registration has ended.</exception>
    public Task SetStateAsync(InstanceState state, string reason = "", CancellationToken cancellationToken = default) =>
        _stream.SetStateAsync(state, reason).WaitAsync(cancellationToken);

    /// <summary>Reports that the instance takes no new calls.</summary>
    public Task DrainAsync(string reason = "", CancellationToken cancellationToken = default) =>
        SetStateAsync(InstanceState.Draining, reason, cancellationToken);

    /// <summary>
    /// Reports that the instance is draining, waits for the drain time, and deregisters it. Does not throw: if no
    /// server can be reached in time, the instance is removed when its time to live ends
    /// (<see cref="IsDeregistered"/>).
    /// </summary>
    public Task StopAsync()
    {
        lock (_gate)
        {
            return _stopped ??= LeaveAsync();
        }
    }

    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    private async Task LeaveAsync()
    {
        using var timeLimit = new CancellationTokenSource(
            _options.CallTimeout + _registration.DrainTime,
            _options.TimeProvider
        );
        try
        {
            if (IsConnected)
            {
                if (_registration.DrainTime > TimeSpan.Zero)
                {
                    await DrainAsync(cancellationToken: timeLimit.Token).ConfigureAwait(false);
                    await Task.WhenAny(Completion, Task.Delay(_registration.DrainTime, _options.TimeProvider))
                        .ConfigureAwait(false);
                }

                _stream.Leave();
                await Task.WhenAny(Completion).WaitAsync(timeLimit.Token).ConfigureAwait(false);
                IsDeregistered = Completion.IsCompletedSuccessfully;
            }
            else if (Generation > 0 && !Completion.IsCompleted)
            {
                // The stream is moving to another server at this moment, so any server may get the request.
                await _registry
                    .DeregisterAsync(Instance.Service, Instance.Id, Generation, timeLimit.Token)
                    .ConfigureAwait(false);
                IsDeregistered = true;
            }
        }
        catch (Exception error)
            when (error is OperationCanceledException or ConcordException or ObjectDisposedException)
        {
            ClientLog.NotDeregistered(_log, Instance.Service, Instance.Id, error.Message);
        }

        await _stream.DisposeAsync().ConfigureAwait(false);
    }
}

/// <summary>
/// The stream that keeps one instance registered. It knows the state that the servers should have, and the state that
/// they have confirmed.
/// </summary>
/// <remarks>
/// It sends one request at a time, so an answer always belongs to the last request. Of several states only the newest
/// is sent.
/// </remarks>
internal sealed class RegistrationStream : ReconnectingDuplexStream<V1.RegisterRequest, V1.RegisterResponse>
{
    /// <summary>The number of heartbeats within one time to live.</summary>
    private const int HeartbeatsPerTtl = 3;

    /// <summary>
    /// The most generations that are remembered. Servers keep a lost instance for a minute. In that time, a store is
    /// not replaced more often than this.
    /// </summary>
    private const int GenerationsMax = 8;

    private readonly V1.Registry.RegistryClient _calls;
    private readonly TimeSpan _timeToLive;
    private readonly TaskCompletionSource _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // This field and those below are guarded by the gate.
    private InstanceRegistration _instance;
    private TaskCompletionSource _told = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _generation;
    private bool _isLeaving;

    /// <summary>
    /// All generations that the instance was given, the newest last, and those that were not tried on this stream. An
    /// empty store may be started by mistake. When the former store is back, it knows the instance by an earlier
    /// generation. It must not mistake the instance for another process.
    /// </summary>
    private readonly List<long> _given = [];
    private readonly Stack<long> _untried = [];
    private readonly long _nonce = Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Versions of the instance's state: the newest one, and the newest that a server has confirmed.</summary>
    private int _wanted = 1;
    private int _confirmed;

    /// <summary>
    /// The state of the present stream: whether the instance is registered there, which version the server has, which
    /// version is being sent (0: none), and when the next request is due.
    /// </summary>
    private bool _isKnown;
    private int _known;
    private int _saying;
    private bool _pauses;
    private long _nextHeartbeat;

    /// <summary>Counts the streams.</summary>
    private int _stream;

    public RegistrationStream(
        FailoverInvoker invoker,
        ConcordClientOptions options,
        InstanceRegistration instance,
        TimeSpan timeToLive
    )
        : base(invoker, options, "Concord.Client.Registry")
    {
        (_calls, _instance, _timeToLive) = (new(invoker), instance, timeToLive);
        lock (Gate)
        {
            Start_NeedsGate();
        }
    }

    public InstanceRegistration Instance
    {
        get
        {
            lock (Gate)
            {
                return _instance;
            }
        }
    }

    public long Generation
    {
        get
        {
            lock (Gate)
            {
                return _generation;
            }
        }
    }

    /// <summary>True while a server has this instance registered.</summary>
    public bool IsConnected
    {
        get
        {
            lock (Gate)
            {
                return _isKnown;
            }
        }
    }

    public Task Registered => _registered.Task;

    public Task Completion => _completion.Task;

    protected override string Name => "registration";

    protected override bool HasUsers_NeedsGate => !_completion.Task.IsCompleted;

    /// <summary>
    /// After an outage of all servers, the instance must be registered again before its time to live is over.
    /// </summary>
    protected override TimeSpan WaitMax_NeedsGate =>
        _timeToLive / HeartbeatsPerTtl < Options.BackoffMax ? _timeToLive / HeartbeatsPerTtl : Options.BackoffMax;

    public Task SetStateAsync(InstanceState state, string reason)
    {
        int version;
        lock (Gate)
        {
            _instance = _instance with { State = state, Reason = reason };
            version = ++_wanted;
        }

        Wake();
        return UntilToldAsync(version);
    }

    /// <summary>Requests the removal of the instance. <see cref="Completion"/> completes when it is removed.</summary>
    public void Leave()
    {
        lock (Gate)
        {
            _isLeaving = true;
        }

        Wake();
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync().ConfigureAwait(false);
        _registered.TrySetException(
            new ConcordUnavailableException("The registration was stopped before a server accepted it.")
        );
        _ = _registered.Task.Exception;
        _completion.TrySetResult();
    }

    /// <summary>
    /// When the stream moves to another server, the instance is critical for a moment. The server answers on this
    /// stream often enough to show whether it is alive.
    /// </summary>
    protected override bool LeavesWithOthers => false;

    protected override AsyncDuplexStreamingCall<V1.RegisterRequest, V1.RegisterResponse> Open(
        CallInvoker endpoint,
        CallOptions call
    ) => new V1.Registry.RegistryClient(endpoint).Register(call);

    protected override void Begin_NeedsGate()
    {
        (_stream, _isKnown, _known, _saying, _pauses) = (_stream + 1, false, 0, 0, false);
        _untried.Clear();
        foreach (var generation in _given.Where(one => one != _generation))
        {
            _untried.Push(generation);
        }
    }

    protected override TimeSpan TakeDue_NeedsGate(List<V1.RegisterRequest> due)
    {
        var now = Time.GetTimestamp();
        var isTimeForHeartbeat = now >= _nextHeartbeat;
        if (_saying == 0 && (!_pauses || isTimeForHeartbeat) && Next_NeedsGate() is { } next)
        {
            (_saying, _pauses) = (_wanted, false);
            due.Add(next);
        }
        else if (isTimeForHeartbeat)
        {
            due.Add(new V1.RegisterRequest { Heartbeat = new() });
        }

        if (due.Count > 0)
        {
            _nextHeartbeat = now + (long)((_timeToLive / HeartbeatsPerTtl).TotalSeconds * Time.TimestampFrequency);
        }

        return Time.GetElapsedTime(now, _nextHeartbeat);
    }

    /// <summary>
    /// This is long enough for one late heartbeat, and short enough to register at another server before the time to
    /// live is over.
    /// </summary>
    protected override TimeSpan SilenceLimit_NeedsGate() =>
        WasHeard ? _timeToLive * 2 / HeartbeatsPerTtl : Options.CallTimeout;

    protected override void OnAnswer(V1.RegisterResponse answer, Uri endpoint)
    {
        lock (Gate)
        {
            switch (answer.EventCase)
            {
                case V1.RegisterResponse.EventOneofCase.Registered:
                    (_generation, _isKnown) = (answer.Registered.Generation, true);
                    _given.Remove(_generation);
                    _given.Add(_generation);
                    _given.RemoveRange(0, Math.Max(0, _given.Count - GenerationsMax));
                    Confirm_NeedsGate();
                    _registered.TrySetResult();
                    break;
                case V1.RegisterResponse.EventOneofCase.Taken:
                    Confirm_NeedsGate();
                    break;
                case V1.RegisterResponse.EventOneofCase.Removed:
                    End_NeedsGate(refusal: null);
                    break;
                case V1.RegisterResponse.EventOneofCase.Refused:
                    OnRefused_NeedsGate(answer.Refused);
                    break;
                default:
                    return;
            }
        }

        Wake();
    }

    protected override void OnLost(LostStream lost)
    {
        lock (Gate)
        {
            _isKnown = false;

            // Without the permission to register, or with wrong credentials, another attempt would be refused too.
            if (
                lost.Reason
                    is ConcordServerException
                    {
                        Status: StatusCode.PermissionDenied
                            or StatusCode.Unauthenticated
                            or StatusCode.InvalidArgument
                            or StatusCode.Unimplemented
                    } refusal
                && !lost.NeedsToken
            )
            {
                End_NeedsGate(refusal);
            }
        }
    }

    protected override void OnClientDisposed()
    {
        lock (Gate)
        {
            End_NeedsGate(
                new ConcordUnavailableException("The registration has ended, because its client is disposed.")
            );
        }
    }

    protected override void LogLost(LogLevel level, LostStream lost) =>
        ClientLog.RegistrationLost(
            Log,
            level,
            Instance.Service,
            Instance.Id,
            CallErrors.Name(lost.Endpoint),
            lost.Reason.Message,
            lost.Wait
        );

    private V1.RegisterRequest? Next_NeedsGate()
    {
        if (!_isKnown)
        {
            return new V1.RegisterRequest
            {
                Put = new()
                {
                    Instance = RegistryMapping.ToMessage(_instance),
                    Generation = _generation,
                    Nonce = _nonce,
                    Attempt = _stream,
                    TtlSeconds = RegistryMapping.Seconds(_timeToLive),
                },
            };
        }

        if (_isLeaving)
        {
            return new V1.RegisterRequest
            {
                Remove = new() { Service = _instance.Service, Id = _instance.Id },
            };
        }

        return _known == _wanted
            ? null
            : new V1.RegisterRequest
            {
                Report = new()
                {
                    Service = _instance.Service,
                    Id = _instance.Id,
                    State = (V1.InstanceState)(_instance.State ?? InstanceState.Passing),
                    Reason = _instance.Reason,
                },
            };
    }

    private void OnRefused_NeedsGate(V1.ErrorDetail error)
    {
        switch (error.Code)
        {
            case CallErrors.Unauthenticated when MaySignInAgain && _isKnown && !_isLeaving:
                // Access control was switched on a moment ago, or the token has expired. The stream still keeps the
                // instance registered. Opening it again would make the instance critical for a moment.
                _ = ReportByCallAsync(_stream, _saying, _instance);
                break;
            case CallErrors.Unauthenticated when MaySignInAgain:
                throw CallErrors.TokenRefused(error.Message);
            case "unknown_instance" or "expired" or "contention":
                // The instance was removed, or its time to live was over. It is alive, so it registers again.
                if (error.Code == "unknown_instance")
                {
                    _generation = 0;
                }

                (_isKnown, _saying) = (false, 0);
                break;
            case "superseded" when !_isKnown && _untried.TryPop(out var former):
                (_generation, _saying) = (former, 0);
                break;
            case "stopped":
            case "no_leader" or "connection_lost" when !_isKnown:
                // This server cannot reach the others, which may work. If the instance is already registered here, the
                // stream stays open. Otherwise the server would mark the instance as critical as soon as there is a
                // leader again.
                throw new ConcordUnavailableException(error.Message);
            case "too_many_requests"
            or "no_leader"
            or "timed_out"
            or "connection_lost"
            or "leader_changed"
            or "disk_full"
            or "no_space":
                // The servers cannot accept the request at the moment. It is sent again with the next heartbeat.
                (_saying, _pauses) = (0, true);
                break;
            default:
                End_NeedsGate(CallErrors.From(error));
                break;
        }
    }

    /// <summary>
    /// Reports the state by a separate call, which signs in again, because the stream's token is no longer accepted.
    /// Never throws.
    /// </summary>
    private async Task ReportByCallAsync(int stream, int version, InstanceRegistration instance)
    {
        V1.ErrorDetail? refusal = null;
        try
        {
            var request = new V1.SetStateRequest
            {
                Service = instance.Service,
                Id = instance.Id,
                State = (V1.InstanceState)(instance.State ?? InstanceState.Passing),
                Reason = instance.Reason,
                Generation = Generation,
            };
            await _calls.SetStateAsync(request).ResponseAsync.ConfigureAwait(false);
        }
        catch (Exception error)
            when (error is ConcordException or OperationCanceledException or ObjectDisposedException)
        {
            refusal = error is ConcordServerException { IsTransient: false } answered
                ? answered.Detail
                : new() { Code = "timed_out", Message = error.Message };
        }

        lock (Gate)
        {
            if (_stream != stream || _saying != version)
            {
                return;
            }

            if (refusal is null)
            {
                Confirm_NeedsGate();
            }
            else if (refusal.Code == CallErrors.Unauthenticated)
            {
                End_NeedsGate(CallErrors.From(refusal));
            }
            else
            {
                OnRefused_NeedsGate(refusal);
            }
        }

        Wake();
    }

    private void Confirm_NeedsGate()
    {
        _known = _saying;
        _confirmed = Math.Max(_confirmed, _saying);
        _saying = 0;
        var told = _told;
        _told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        told.SetResult();
    }

    /// <summary>The registration has ended permanently, by request or because it was refused.</summary>
    private void End_NeedsGate(ConcordException? refusal)
    {
        _isKnown = false;
        if (refusal is null)
        {
            _completion.TrySetResult();
        }
        else
        {
            _registered.TrySetException(refusal);
            _completion.TrySetException(refusal);

            // The caller need not observe these exceptions.
            _ = _completion.Task.Exception;
            _ = _registered.Task.Exception;
        }

        _ = Stop_NeedsGate();
    }

    private async Task UntilToldAsync(int version)
    {
        while (true)
        {
            Task told;
            lock (Gate)
            {
                if (_confirmed >= version)
                {
                    return;
                }

                told = _told.Task;
            }

            // If both have completed, WhenAny may return either. A confirmation stays valid after the end.
            await Task.WhenAny(told, _completion.Task).ConfigureAwait(false);
            if (!told.IsCompleted)
            {
                await _completion.Task.ConfigureAwait(false);
                throw new ConcordUnavailableException("The registration has ended.");
            }
        }
    }
}
