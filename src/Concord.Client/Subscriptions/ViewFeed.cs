using Concord.Client.Configs;
using Concord.Client.Connection;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Outcome = Concord.Protocol.V1.WatchConfigRequest.Types.Outcome;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Subscriptions;

/// <summary>
/// The protocol of one subscription: snapshots come in through <see cref="Arrived"/>, and verdicts go out through <see
/// cref="Report"/>. It decides nothing and saves nothing; <see cref="ConfigSubscription"/> does. Thread-safe.
/// </summary>
internal sealed class ViewFeed(
    ConfigurationView view,
    ConfigSubscriptionOptions options,
    ConcordClientOptions client,
    ILogger log
) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<SettingsSnapshot> _first = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _answeredOrOutOfReach = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private ConfigStream? _stream;
    private volatile ConfigSubscriptionState _state = new() { Since = client.TimeProvider.GetUtcNow() };
    private volatile bool _holdsReports = options.HoldReports;

    // Only the reader of the stream writes it.
    private volatile SettingsSnapshot? _received = options.Known;

    // How many members in a row could not tell whether the view exists. Only the reader of the stream uses it.
    private long _uncertainAnswers;

    // Guarded by the gate.
    private long _knownRevision = options.Known?.Revision ?? 0;
    private bool _wantsFullView;
    private int _subscribedOn;
    private bool _isAnswered;

    /// <summary>The time of the next attempt after a refusal on this connection.</summary>
    private long? _askAgainAt;

    // What the server should know, and what it was told since the last request. The difference is due.
    private Status _status;
    private Status _sentStatus;
    private V1.WatchConfigRequest.Types.Report _keys = new();
    private V1.WatchConfigRequest.Types.Report? _sentKeys;
    private V1.WatchConfigRequest.Types.PodReport? _pods;
    private V1.WatchConfigRequest.Types.PodReport? _sentPods;
    private readonly List<V1.WatchConfigRequest> _answers = [];

    /// <summary>Raised for each snapshot, even with known content, on the thread that reads the stream.</summary>
    public event Action<SettingsSnapshot>? Arrived;

    /// <summary>Raised for each question, on the thread that reads the stream. See <see cref="Answer"/>.</summary>
    public event Action<ConfigQuestion>? Asked;

    /// <summary>True if the leader asks for a restart or permits one. False if a queued program must wait.</summary>
    public event Action<bool>? RestartAnswered;

    public event Action<ConfigSubscriptionState>? StateChanged;

    public ConfigurationView View => view;

    /// <summary>What the server sent last. The next change starts from it.</summary>
    public SettingsSnapshot? Received => _received;

    /// <summary>The state of the connection. It shows no rejection.</summary>
    public ConfigSubscriptionState State => _state;

    /// <inheritdoc cref="ConfigSubscription.FirstAttempt"/>
    public Task FirstAttempt => _answeredOrOutOfReach.Task;

    public bool HoldsReports => _holdsReports;

    public int Number { get; private set; }

    private TimeProvider Time => client.TimeProvider;

    /// <inheritdoc cref="ConfigSubscription.WaitForServerAsync"/>
    public Task<SettingsSnapshot> WaitForServerAsync(CancellationToken cancellationToken) =>
        _first.Task.WaitAsync(cancellationToken);

    /// <summary>Tells the server that a snapshot is applied, or why not. A repetition sends nothing.</summary>
    /// <remarks><see cref="SettingsSnapshot.Retry"/> tells when a rejection must be dropped.</remarks>
    public void Report(SettingsSnapshot snapshot, string? rejection) =>
        Change(() =>
        {
            // For another instance, a verdict about older settings is withdrawn already.
            if (options.OnBehalfOf is null || snapshot == _received)
            {
                _status = _status with { Judged = snapshot, Rejection = rejection };
            }
        });

    /// <param name="verdict">Its reason has no secrets. Null if this process cannot tell.</param>
    public void Answer(ConfigQuestion question, ConfigVerdict? verdict)
    {
        var answer = new V1.WatchConfigRequest.Types.Answer { Id = question.Id };
        if (verdict is not null)
        {
            (answer.Accepted, answer.Reason) = (verdict.Reason is null, verdict.Reason ?? "");
        }

        Change(() => _answers.Add(new() { Answer = answer }));
    }

    /// <summary>Sets what goes with each verdict: how the process restarts, and whether it may still fail.</summary>
    public void SetRestart(RestartMode mode, bool isWatched = false) =>
        Change(() => _status = _status with { Mode = mode, IsWatched = isWatched });

    /// <inheritdoc cref="ConfigSubscription.ReportUsage"/>
    public void SetUsage(KeyUsageReport usage)
    {
        var keys = usage.ToMessage();
        Change(() => _keys = keys.Equals(_keys) ? _keys : keys);
    }

    /// <summary>
    /// Reports the pods of <see cref="ConfigSubscriptionOptions.OnBehalfOf"/>. Call it in each pass that has settings,
    /// before <see cref="Report"/>, and also while there is no verdict yet. A repetition sends nothing. Passes
    /// should be one to five seconds apart: the gate "healthy" waits ten seconds for the news that a pod is stopping.
    /// </summary>
    /// <param name="snapshot">The newest settings, also if they are rejected.</param>
    /// <param name="wanted">The replicas of the workload, or the nodes of a DaemonSet.</param>
    /// <param name="pods">
    /// The pods that were made with the settings of <paramref name="snapshot"/>, ready or not. Leave out those with
    /// other settings, those that are terminating (deletionTimestamp), and those that have ended (Succeeded, Failed).
    /// So the list is empty when a replacement begins. Pass all: this method counts, sorts and cuts them.
    /// </param>
    public void ReportPods(SettingsSnapshot snapshot, int wanted, IReadOnlyCollection<V1.Pods.Types.Pod> pods)
    {
        var sorted = pods.OrderBy(static pod => pod.Ready).ThenBy(static pod => pod.Name, StringComparer.Ordinal);
        var report = new V1.WatchConfigRequest.Types.PodReport
        {
            Subscription = Number,
            Version = snapshot.Version,
            Pods = new()
            {
                Listed = { sorted.Take(V1.PodLimits.Listed) },
                Ready = pods.Count(static pod => pod.Ready),
                Wanted = wanted,
            },
        };
        Change(() => _pods = report.Equals(_pods) ? _pods : report);
    }

    public void StartReporting() => Change(() => _holdsReports = false);

    /// <summary>Repeats the request, so that the newest snapshot arrives again.</summary>
    public void AskAgain() => Change(() => _subscribedOn = 0);

    public ValueTask DisposeAsync() => _stream?.RemoveAsync(this) ?? ValueTask.CompletedTask;

    internal void Attach(ConfigStream stream, int number) => (_stream, Number) = (stream, number);

    /// <summary>Adds the messages that are due on this connection.</summary>
    /// <returns>The time until the next message is due. Null if there is none before something happens.</returns>
    internal TimeSpan? TakeDue(int connection, V1.Instance instance, List<V1.WatchConfigRequest> due)
    {
        lock (_gate)
        {
            var wait = _askAgainAt is { } at ? Time.GetElapsedTime(Time.GetTimestamp(), at) : (TimeSpan?)null;
            if (_subscribedOn != connection || wait <= TimeSpan.Zero)
            {
                (_subscribedOn, _askAgainAt, _isAnswered) = (connection, null, false);
                (_sentStatus, _sentKeys, _sentPods) = (default, null, null);
                due.Add(new V1.WatchConfigRequest { Subscribe = SubscribeRequest_NeedsGate(instance) });
                return null;
            }

            TakeReports_NeedsGate(due);
            due.AddRange(_answers);
            _answers.Clear();
            return wait;
        }
    }

    /// <summary>Adds the last messages. A process that ends because of a rejection must still report it.</summary>
    internal void TakeGoodbye(List<V1.WatchConfigRequest> due)
    {
        lock (_gate)
        {
            TakeReports_NeedsGate(due);
        }

        due.Add(new() { Unsubscribe = new() { Subscription = Number } });
    }

    /// <summary>
    /// True if a member without a leader does not know the view, and others were not asked yet. After one round the
    /// stream stays where it is, because its other subscriptions need it while no member has a leader.
    /// </summary>
    internal bool NeedsAnotherMember(V1.WatchConfigResponse message, int endpoints)
    {
        _uncertainAnswers = message.Refusal?.Error.Code == CallErrors.NoLeader ? _uncertainAnswers + 1 : 0;
        return _uncertainAnswers > 0 && _uncertainAnswers < endpoints;
    }

    internal void OnMessage(V1.WatchConfigResponse message, Uri endpoint)
    {
        switch (message.EventCase)
        {
            case V1.WatchConfigResponse.EventOneofCase.Full:
                OnSnapshot(SettingsSnapshot.From(message.Full, _received), endpoint);
                break;
            case V1.WatchConfigResponse.EventOneofCase.Delta:
                OnDelta(message.Delta, endpoint);
                break;
            case V1.WatchConfigResponse.EventOneofCase.Heartbeat:
                lock (_gate)
                {
                    _knownRevision = Math.Max(_knownRevision, message.Heartbeat.Revision);
                }

                break;
            case V1.WatchConfigResponse.EventOneofCase.Refusal
                when message.Refusal.Error.Code == CallErrors.ServersAway:
                // The request is sent again with the next stream, when the servers are back.
                OnDisconnected(endpoint, message.Refusal.Error.Message, everyEndpointFailed: true);
                break;
            case V1.WatchConfigResponse.EventOneofCase.Refusal when message.Refusal.Error.Code == CallErrors.NoLeader:
                // The member may get a leader without ending the stream.
                OnDisconnected(endpoint, message.Refusal.Error.Message, everyEndpointFailed: true);
                AskAgainLater();
                break;
            case V1.WatchConfigResponse.EventOneofCase.Refusal:
                OnRefused(
                    new ConcordServerException(StatusCode.FailedPrecondition, message.Refusal.Error, inner: null)
                );
                break;
            case V1.WatchConfigResponse.EventOneofCase.Restart or V1.WatchConfigResponse.EventOneofCase.Queued:
                Raise(RestartAnswered, message.Restart is not null);
                break;
            case V1.WatchConfigResponse.EventOneofCase.Question:
                Raise(Asked, ConfigQuestion.From(message.Question));
                break;
            default:
                // A newer server may send events that this client does not know.
                break;
        }
    }

    internal void OnDisconnected(Uri endpoint, string reason, bool everyEndpointFailed)
    {
        ChangeState(state =>
            state with
            {
                Connected = false,
                Since = state.Connected ? Time.GetUtcNow() : state.Since,
                Endpoint = endpoint,
                LastError = reason,
            }
        );
        if (everyEndpointFailed)
        {
            _answeredOrOutOfReach.TrySetResult();
        }
    }

    internal void EndWaits()
    {
        _first.TrySetException(
            new ObjectDisposedException(
                nameof(ConfigSubscription),
                "The subscription was disposed before a server had sent its settings."
            )
        );

        // Often nobody waits. .NET would then report an unobserved exception.
        _ = _first.Task.Exception;
        _answeredOrOutOfReach.TrySetResult();
    }

    /// <summary>A handler that fails must not end the stream, or keep the news from the others.</summary>
    internal void Raise<T>(Action<T>? handlers, T value)
    {
        foreach (var handler in Delegate.EnumerateInvocationList(handlers))
        {
            try
            {
                handler(value);
            }
            catch (Exception error)
            {
                ClientLog.HandlerFailed(log, error, View);
            }
        }
    }

    private void OnDelta(V1.WatchConfigResponse.Types.Delta delta, Uri endpoint)
    {
        var known = _received;
        if (known is not null && !WantsFullView() && known.Version == delta.FromVersion)
        {
            OnSnapshot(known.With(delta), endpoint);
            return;
        }

        if (WantsFullView())
        {
            return;
        }

        ClientLog.DeltaDoesNotFit(log, View, delta.FromVersion, known?.Version ?? "nothing");
        Change(() => (_wantsFullView, _subscribedOn) = (true, 0));
    }

    private bool WantsFullView()
    {
        lock (_gate)
        {
            return _wantsFullView;
        }
    }

    private void OnSnapshot(SettingsSnapshot snapshot, Uri endpoint)
    {
        _received = snapshot;
        ChangeState(state =>
            state with
            {
                Connected = true,
                Since = state.Connected ? state.Since : Time.GetUtcNow(),
                Endpoint = endpoint,
                Refusal = null,
            }
        );
        Raise(Arrived, snapshot);
        Change(() =>
        {
            (_knownRevision, _wantsFullView, _isAnswered) = (Math.Max(_knownRevision, snapshot.Revision), false, true);
            if (options.OnBehalfOf is not null && _status.Judged is { } old && old.Version != snapshot.Version)
            {
                // Without its version, the old verdict cannot count for a later release of the same content.
                _status = _status with { Judged = old.WithoutSettings(version: "") };
            }
        });
        _first.TrySetResult(snapshot);
        _answeredOrOutOfReach.TrySetResult();
    }

    private void OnRefused(ConcordServerException refusal)
    {
        // The request is repeated every few seconds. The same refusal is a warning only once.
        ClientLog.SubscriptionRefused(
            log,
            _state.Refusal?.Message == refusal.Message ? LogLevel.Debug : LogLevel.Warning,
            View,
            refusal.Message
        );
        ChangeState(state =>
            state with
            {
                Connected = false,
                Since = state.Connected ? Time.GetUtcNow() : state.Since,
                LastError = refusal.Message,
                Refusal = refusal,
            }
        );
        _answeredOrOutOfReach.TrySetResult();

        // It may be published later.
        AskAgainLater();
    }

    private void AskAgainLater()
    {
        var wait = client.BackoffMax * (0.5 + (Random.Shared.NextDouble() / 2));
        Change(() => _askAgainAt = Time.GetTimestamp() + (long)(wait.TotalSeconds * Time.TimestampFrequency));
    }

    private V1.WatchConfigRequest.Types.Subscribe SubscribeRequest_NeedsGate(V1.Instance instance)
    {
        var request = new V1.WatchConfigRequest.Types.Subscribe
        {
            Subscription = Number,
            View = View.ToMessage(),
            Instance = options.OnBehalfOf
                ?? new(instance)
                {
                    Workload = options.Workload,
                    ProgramRestarts = options.ProgramRestarts,
                    Validator = options.Validator ?? "",
                },
            KnownRevision = options.KnownRevision,
            QuestionFormat = (V1.Format)options.QuestionFormat,
        };
        if (_received is { } known && !_wantsFullView)
        {
            request.KnownVersion = known.Version;
            request.KnownRevision = _knownRevision;
        }

        return request;
    }

    private void TakeReports_NeedsGate(List<V1.WatchConfigRequest> due)
    {
        if (_isAnswered && !ReferenceEquals(_pods, _sentPods))
        {
            // The number -1 marks a report that has no verdict about a subscription.
            _sentPods = _pods;
            due.Add(
                new()
                {
                    Report = new() { Subscription = -1, Pods = _pods },
                }
            );
        }

        if (!_isAnswered || _holdsReports || _status.Judged is not { } judged)
        {
            return;
        }

        // During a change, news about keys waits for the next verdict.
        var hasNewKeys = !ReferenceEquals(_keys, _sentKeys) && judged.Version == _received?.Version;
        if (_status != _sentStatus || hasNewKeys)
        {
            due.Add(new() { Report = ReportOf(judged) });
            (_sentStatus, _sentKeys) = (_status, _keys);
        }
    }

    private V1.WatchConfigRequest.Types.Report ReportOf(SettingsSnapshot judged) =>
        new()
        {
            Subscription = Number,
            Version = judged.Version,
            Release = judged.Release,
            Outcome = _status.Rejection is null ? Outcome.Applied : Outcome.Rejected,
            Reason = _status.Rejection ?? "",
            Retry = judged.Retry,
            Restart = _status.Mode,
            IsWatched = _status.IsWatched,
            Usage = Equals(_keys.Usage, _sentKeys?.Usage) ? null : _keys.Usage,
            ChangedKeys = { _keys.ChangedKeys },
            RestartKeys = { _keys.RestartKeys },
        };

    /// <summary>Makes a change under the gate, and lets the stream send what has become due.</summary>
    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
        }

        _stream?.Wake();
    }

    private void ChangeState(Func<ConfigSubscriptionState, ConfigSubscriptionState> change)
    {
        ConfigSubscriptionState before,
            after;
        lock (_gate)
        {
            before = _state;
            after = change(before);
            _state = after;
        }

        if (after != before)
        {
            Raise(StateChanged, after);
        }
    }

    private readonly record struct Status(
        SettingsSnapshot? Judged,
        string? Rejection,
        RestartMode Mode,
        bool IsWatched
    );
}
