using System.Diagnostics;
using Concord.Client.Configs;
using Concord.Client.Connection;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Outcome = Concord.Protocol.V1.WatchConfigRequest.Types.Outcome;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Subscriptions;

/// <summary>
/// Follows one view. <see cref="Current"/> is always a whole, accepted snapshot and is replaced in one step; readers
/// take no lock. All subscriptions of the client share one connection. It is restored after a failure, and the
/// subscription continues where it was. Background work never throws: faults are logged and shown in <see
/// cref="State"/>.
/// </summary>
public sealed class ConfigSubscription : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly ConfigStream _stream;
    private readonly ConfigSubscriptionOptions _options;
    private readonly ILogger _log;
    private readonly ConcordClientOptions _client;
    private readonly TaskCompletionSource<SettingsSnapshot> _first = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _answeredOrOutOfReach = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    private volatile SettingsSnapshot? _current;
    private volatile ConfigSubscriptionState _state;

    // What the server sent last, whether it was accepted or not. The next change starts from it. Only the reader of the
    // stream writes it.
    private volatile SettingsSnapshot? _received;

    private volatile bool _judgesAgain;

    // How many members in a row could not tell whether the view exists. Only the reader of the stream uses it.
    private long _uncertainAnswers;

    // Guarded by the gate.
    private long _knownRevision;
    private bool _wantsFullView;
    private int _subscribedOn;

    /// <summary>The time of the next attempt after a refusal on this connection.</summary>
    private long? _askAgainAt;
    private bool _reportDue;
    private bool _holdReports;
    private RestartMode _restartMode;
    private bool _isWatched;

    /// <summary>What each report says about keys. Its usage is sent once for each connection and change.</summary>
    private V1.WatchConfigRequest.Types.Report _keys = new();
    private V1.KeyUsage? _sentUsage;
    private V1.WatchConfigRequest.Types.PodReport? _pods;
    private bool _podsDue;

    /// <summary>
    /// The last decision, with the reason of a rejection. A snapshot is reported only after the decision.
    /// </summary>
    private (SettingsSnapshot Snapshot, string? Rejection)? _verdict;

    internal ConfigSubscription(
        ConfigStream stream,
        int number,
        ConfigurationView view,
        ConfigSubscriptionOptions options,
        ConcordClientOptions client,
        ILogger log
    )
    {
        _stream = stream;
        _options = options;
        _client = client;
        _log = log;
        Number = number;
        View = view;
        _current = _received = options.Known;
        _knownRevision = options.Known?.Revision ?? 0;
        _holdReports = options.HoldReports;
        _state = new ConfigSubscriptionState { Since = Time.GetUtcNow() };
    }

    public ConfigurationView View { get; }

    /// <summary>The snapshot to use; null until the first one.</summary>
    public SettingsSnapshot? Current => _current;

    /// <summary>What the server sent last. It differs from <see cref="Current"/> if it was rejected.</summary>
    public SettingsSnapshot? Received => _received;

    public ConfigSubscriptionState State => _state;

    /// <summary>
    /// Completes when the server has answered, or when every endpoint has failed once. Waiting longer may not help.
    /// It also completes when the subscription or its client is disposed.
    /// </summary>
    public Task FirstAttempt => _answeredOrOutOfReach.Task;

    /// <summary>Raised after <see cref="Current"/> has new content, on the thread that reads the stream.</summary>
    public event Action<SettingsSnapshot>? Changed;

    /// <summary>
    /// Raised if <see cref="Current"/> has the same content as before but another release, for instance after a
    /// rollback. It is also raised when the rollout of its release is completed.
    /// </summary>
    public event Action<SettingsSnapshot>? Renewed;

    /// <summary>Raised after <see cref="State"/> was replaced.</summary>
    public event Action<ConfigSubscriptionState>? StateChanged;

    /// <summary>
    /// Raised once, when a rollout asks this process to stop, so that its supervisor starts it again. Only a process
    /// with a <see cref="ConfigSubscriptionOptions.Workload"/> that had a handler at its last report is asked.
    /// </summary>
    public event Action<ConfigSubscription>? RestartRequested;

    /// <summary>The leader's answer to a queued program: true if it may restart, false if it must wait.</summary>
    internal event Action<bool>? Paced;

    /// <summary>Raised when the same settings have come with a higher <see cref="SettingsSnapshot.Retry"/>.</summary>
    internal event Action<SettingsSnapshot>? RetryAsked;

    internal int Number { get; }

    private TimeProvider Time => _client.TimeProvider;

    /// <summary>Waits for the first snapshot from the server. One from an earlier run does not count.</summary>
    /// <exception cref="ObjectDisposedException">The subscription or its client was disposed before that.</exception>
    public Task<SettingsSnapshot> WaitForServerAsync(CancellationToken cancellationToken) =>
        _first.Task.WaitAsync(cancellationToken);

    /// <summary>
    /// Ends <see cref="ConfigSubscriptionOptions.HoldReports"/> and reports the decision about the last snapshot.
    /// </summary>
    public void StartReporting()
    {
        lock (_gate)
        {
            if (!_holdReports)
            {
                return;
            }

            _holdReports = false;
            _reportDue = _verdict is not null;
        }

        _stream.Wake();
    }

    /// <summary>
    /// Tells the server how this process uses its keys, unless that is known. Call it from <see cref="Changed"/> too,
    /// so that a release that needs a restart never counts as fully applied.
    /// </summary>
    public void ReportUsage(KeyUsageReport usage)
    {
        ArgumentNullException.ThrowIfNull(usage);
        var keys = usage.ToMessage();
        lock (_gate)
        {
            if (keys.Equals(_keys))
            {
                return;
            }

            // During a change, and after a new request, the next decision takes it along.
            _keys = keys;
            _reportDue |= _state.Connected && _verdict?.Snapshot.Version == _received?.Version;
        }

        _stream.Wake();
    }

    /// <summary>
    /// Rejects a snapshot that was accepted before. An earlier one becomes current again, and the rejection is reported
    /// to the server.
    /// </summary>
    /// <returns>False if other settings have become current. Then nothing changes.</returns>
    public bool FallBack(SettingsSnapshot rejected, SettingsSnapshot earlier, string reason)
    {
        ArgumentNullException.ThrowIfNull(rejected);
        ArgumentNullException.ThrowIfNull(earlier);
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        reason = rejected.Redact(reason);
        SettingsSnapshot newest;
        ConfigSubscriptionState state;
        lock (_gate)
        {
            // The same settings may have come again with another release.
            if (_current is not { } current || current.Version != rejected.Version)
            {
                return false;
            }

            (newest, _current) = (current, earlier);
            (_verdict, _reportDue) = ((newest, reason), true);
            _state = state = _state with { RejectedRelease = newest.Release, RejectedReason = reason };
        }

        TellRejected(newest, reason);
        Raise(StateChanged, state);
        _stream.Wake();
        return true;
    }

    /// <summary>
    /// Asks the server for the newest settings and decides about them again. Use it when the reason for a rejection
    /// lay outside the settings, and has gone.
    /// </summary>
    public void Reconsider()
    {
        lock (_gate)
        {
            (_judgesAgain, _subscribedOn) = (true, 0);
        }

        _stream.Wake();
    }

    /// <summary>Stops following. <see cref="Current"/> stays readable.</summary>
    public ValueTask DisposeAsync() => _stream.RemoveAsync(this);

    /// <summary>Reports for <see cref="ConfigSubscriptionOptions.OnBehalfOf"/>. A repetition sends nothing.</summary>
    /// <remarks><see cref="SettingsSnapshot.Retry"/> tells when a rejection must be dropped.</remarks>
    internal void ReportOnBehalf(SettingsSnapshot snapshot, string? rejection)
    {
        lock (_gate)
        {
            if (_verdict == (snapshot, rejection) || snapshot != _received)
            {
                return;
            }

            (_verdict, _reportDue) = ((snapshot, rejection), true);
        }

        _stream.Wake();
    }

    /// <summary>
    /// Reports the pods of <see cref="ConfigSubscriptionOptions.OnBehalfOf"/>. Call it in each pass that has settings,
    /// before <see cref="ReportOnBehalf"/>, and also while there is no verdict yet. A repetition sends nothing. Passes
    /// should be one to five seconds apart: the gate "healthy" waits ten seconds for the news that a pod is stopping.
    /// </summary>
    /// <param name="snapshot">The newest settings, also if they are rejected.</param>
    /// <param name="wanted">The replicas of the workload, or the nodes of a DaemonSet.</param>
    /// <param name="pods">
    /// The pods that were made with the settings of <paramref name="snapshot"/>, ready or not. Leave out those with
    /// other settings, those that are terminating (deletionTimestamp), and those that have ended (Succeeded, Failed).
    /// So the list is empty when a replacement begins. Pass all: this method counts, sorts and cuts them.
    /// </param>
    internal void ReportPods(SettingsSnapshot snapshot, int wanted, IReadOnlyCollection<V1.Pods.Types.Pod> pods)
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
        lock (_gate)
        {
            if (report.Equals(_pods))
            {
                return;
            }

            (_pods, _podsDue) = (report, true);
        }

        _stream.Wake();
    }

    /// <summary>Reports for <see cref="ConfigSubscriptionOptions.ProgramRestarts"/>, unless nothing is new.</summary>
    /// <param name="snapshot">The last one that the program has tried.</param>
    internal void ReportProgram(SettingsSnapshot snapshot, string? rejection, RestartMode mode, bool isWatched)
    {
        lock (_gate)
        {
            if (_verdict == (snapshot, rejection) && _restartMode == mode && _isWatched == isWatched)
            {
                return;
            }

            (_verdict, _restartMode, _isWatched, _reportDue) = ((snapshot, rejection), mode, isWatched, true);
        }

        _stream.Wake();
    }

    /// <summary>Adds the messages that are due on this connection.</summary>
    /// <returns>The time until the next message is due. Null if there is none before something happens.</returns>
    internal TimeSpan? TakeDue(int connection, V1.Instance instance, List<V1.WatchConfigRequest> due)
    {
        lock (_gate)
        {
            var wait = _askAgainAt is { } at ? Time.GetElapsedTime(Time.GetTimestamp(), at) : (TimeSpan?)null;
            if (_subscribedOn != connection || wait <= TimeSpan.Zero)
            {
                (_subscribedOn, _askAgainAt, _sentUsage) = (connection, null, null);
                // A new report follows the answer to the request.
                _reportDue = false;
                _podsDue = _pods is not null;
                due.Add(new V1.WatchConfigRequest { Subscribe = SubscribeRequest_NeedsGate(instance) });
                return null;
            }

            if (_podsDue && _state.Connected)
            {
                // An older server would take a report without a verdict for a rejection. It knows no number -1.
                _podsDue = false;
                due.Add(
                    new V1.WatchConfigRequest
                    {
                        Report = new() { Subscription = -1, Pods = _pods },
                    }
                );
            }

            if (_reportDue && !_holdReports && _verdict is { } verdict)
            {
                _reportDue = false;
                due.Add(new V1.WatchConfigRequest { Report = ReportOf(verdict.Snapshot, verdict.Rejection) });
                _sentUsage = _keys.Usage;
            }

            return wait;
        }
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
            case V1.WatchConfigResponse.EventOneofCase.Restart
            or V1.WatchConfigResponse.EventOneofCase.Queued when _options.ProgramRestarts != V1.ProgramRestarts.None:
                Raise(Paced, message.Restart is not null);
                break;
            case V1.WatchConfigResponse.EventOneofCase.Restart when _restartMode != RestartMode.Stopping:
                lock (_gate)
                {
                    (_restartMode, _reportDue) = (RestartMode.Stopping, true);
                }

                _stream.Wake();
                Raise(RestartRequested, this);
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

        ClientLog.DeltaDoesNotFit(_log, View, delta.FromVersion, known?.Version ?? "nothing");
        lock (_gate)
        {
            _wantsFullView = true;
            _subscribedOn = 0;
        }

        _stream.Wake();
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
        if (View.RefusalOf(snapshot.Release) is { } refusal)
        {
            OnRefused(refusal);
            return;
        }

        var sameContent = _received?.Version == snapshot.Version;
        var isRetry = sameContent && snapshot.Retry > _received!.Retry;
        var fits = _options.TryHold?.Invoke(snapshot) ?? true;
        _received = fits ? snapshot : null;
        ChangeState(state =>
            state with
            {
                Connected = true,
                Since = state.Connected ? state.Since : Time.GetUtcNow(),
                Endpoint = endpoint,
                Refusal = null,
            }
        );
        if (!fits)
        {
            // The report needs only the version.
            snapshot = SettingsSnapshot.From(
                new()
                {
                    Version = snapshot.Version,
                    Release = snapshot.Release,
                    Retry = snapshot.Retry,
                }
            );
            Reject(snapshot, "The settings are too large for this process. Shorten them, or give it more memory.");
        }
        else if (!sameContent || _current is null || _judgesAgain || (isRetry && _state.RejectedReason is not null))
        {
            _judgesAgain = false;
            Decide(snapshot);
        }
        else
        {
            Renew(snapshot);
        }

        lock (_gate)
        {
            _knownRevision = Math.Max(_knownRevision, snapshot.Revision);
            _wantsFullView = false;
            if (_options is { OnBehalfOf: null, ProgramRestarts: V1.ProgramRestarts.None })
            {
                _verdict = (snapshot, _state.RejectedReason);
            }
            else if (_options.OnBehalfOf is not null && _verdict is { } old && old.Snapshot.Version != snapshot.Version)
            {
                // Without its version, the old verdict cannot count for a later release of the same content.
                _verdict = (
                    SettingsSnapshot.From(new() { Release = old.Snapshot.Release, Retry = old.Snapshot.Retry }),
                    old.Rejection
                );
            }

            _reportDue = true;
        }

        if (isRetry)
        {
            Raise(RetryAsked, snapshot);
        }

        _first.TrySetResult(snapshot);
        _answeredOrOutOfReach.TrySetResult();
        _stream.Wake();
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

    private void Decide(SettingsSnapshot snapshot)
    {
        using var activity = ClientTelemetry.Activities.StartActivity("concord.config.apply");
        activity
            ?.SetTag("concord.application", View.Application)
            .SetTag("concord.environment", View.Environment)
            .SetTag("concord.release", snapshot.Release);
        var verdict = Judge(snapshot);
        if (verdict.Reason is { } reason)
        {
            reason = snapshot.Redact(reason);
            Reject(snapshot, reason);
            activity?.SetStatus(ActivityStatusCode.Error, reason);
            return;
        }

        var before = _current;
        _current = snapshot;
        ChangeState(state => state with { RejectedRelease = 0, RejectedReason = null });
        ClientTelemetry.Settled(View, "applied");
        if (before?.Version == snapshot.Version)
        {
            RaiseIfRenewed(before, snapshot);
            return;
        }

        ClientLog.SnapshotApplied(_log, View, snapshot.Release, snapshot.Revision, snapshot.Settings.Count);
        foreach (var problem in snapshot.Problems)
        {
            ClientLog.SnapshotProblem(_log, View, snapshot.Release, problem);
        }

        Raise(Changed, snapshot);
    }

    /// <summary>Handles a new release whose settings were already accepted or rejected.</summary>
    private void Renew(SettingsSnapshot snapshot)
    {
        SettingsSnapshot? before = null;
        lock (_gate)
        {
            if (_state.RejectedReason is null)
            {
                (before, _current) = (_current, snapshot);
            }
        }

        if (before is not null)
        {
            RaiseIfRenewed(before, snapshot);
        }
        else
        {
            ChangeState(state => state with { RejectedRelease = snapshot.Release });
        }
    }

    private void RaiseIfRenewed(SettingsSnapshot before, SettingsSnapshot snapshot)
    {
        if (before.Release != snapshot.Release || before.IsStaged != snapshot.IsStaged)
        {
            Raise(Renewed, snapshot);
        }
    }

    private ConfigVerdict Judge(SettingsSnapshot snapshot)
    {
        try
        {
            return _options.Judge?.Invoke(snapshot) ?? ConfigVerdict.Accepted;
        }
        catch (Exception error)
        {
            ClientLog.JudgeFailed(_log, error, View, snapshot.Release);
            return ConfigVerdict.Rejected($"{error.GetType().Name}: {error.Message}");
        }
    }

    private void TellRejected(SettingsSnapshot snapshot, string reason)
    {
        ClientLog.SnapshotRejected(_log, View, snapshot.Release, reason);
        ClientTelemetry.Settled(View, "rejected");
    }

    private void Reject(SettingsSnapshot snapshot, string reason)
    {
        TellRejected(snapshot, reason);
        ChangeState(state => state with { RejectedRelease = snapshot.Release, RejectedReason = reason });
    }

    private void OnRefused(ConcordServerException refusal)
    {
        // The request is repeated every few seconds. The same refusal is a warning only once.
        ClientLog.SubscriptionRefused(
            _log,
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
        var wait = _client.BackoffMax * (0.5 + (Random.Shared.NextDouble() / 2));
        lock (_gate)
        {
            _askAgainAt = Time.GetTimestamp() + (long)(wait.TotalSeconds * Time.TimestampFrequency);
        }

        _stream.Wake();
    }

    private V1.WatchConfigRequest.Types.Subscribe SubscribeRequest_NeedsGate(V1.Instance instance)
    {
        var request = new V1.WatchConfigRequest.Types.Subscribe
        {
            Subscription = Number,
            View = View.ToMessage(),
            Instance = _options.OnBehalfOf
                ?? new(instance) { Workload = _options.Workload, ProgramRestarts = _options.ProgramRestarts },
            KnownRevision = _options.KnownRevision,
        };
        if (_received is { } known && !_wantsFullView)
        {
            request.KnownVersion = known.Version;
            request.KnownRevision = _knownRevision;
        }

        return request;
    }

    private V1.WatchConfigRequest.Types.Report ReportOf(SettingsSnapshot snapshot, string? rejection) =>
        new()
        {
            Subscription = Number,
            Version = snapshot.Version,
            Release = snapshot.Release,
            Outcome = rejection is null ? Outcome.Applied : Outcome.Rejected,
            Reason = rejection ?? "",
            Retry = snapshot.Retry,
            IsWatched = _isWatched,
            Usage = Equals(_keys.Usage, _sentUsage) ? null : _keys.Usage,
            ChangedKeys = { _keys.ChangedKeys },
            RestartKeys = { _keys.RestartKeys },
            Restart =
                _restartMode == RestartMode.Manual && RestartRequested is not null
                    ? RestartMode.OnRequest
                    : _restartMode,
        };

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

    private void Raise<T>(Action<T>? handlers, T value)
    {
        foreach (var handler in Delegate.EnumerateInvocationList(handlers))
        {
            try
            {
                handler(value);
            }
            catch (Exception error)
            {
                ClientLog.HandlerFailed(_log, error, View);
            }
        }
    }
}
