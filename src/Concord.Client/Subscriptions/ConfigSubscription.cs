using System.Diagnostics;
using Concord.Client.Cache;
using Concord.Client.Configs;
using Microsoft.Extensions.Logging;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Client.Subscriptions;

/// <summary>
/// Follows one view. <see cref="Current"/> is always a whole, accepted snapshot and is replaced in one step; readers
/// take no lock. It begins with the last known good file, stays after a rejection, and is saved after each change.
/// All subscriptions of the client share one connection. It is restored after a failure, and the subscription
/// continues where it was. Background work never throws: faults are logged and shown in <see cref="State"/>.
/// </summary>
public sealed class ConfigSubscription : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Lock _saving = new();
    private readonly ConfigSubscriptionOptions _options;
    private readonly ILogger _log;
    private readonly CacheSaver? _saver;
    private volatile Verdict _verdict;
    private volatile bool _judgesAgain;
    private volatile bool _isStopping;
    private Action<ConfigSubscription>? _restartRequested;
    private Task<string?> _answering = Task.FromResult<string?>(null);

    /// <summary>What the file is known to have. The lock for saving guards it.</summary>
    private SettingsSnapshot? _saved;

    internal ConfigSubscription(
        ConfigurationView view,
        ConfigSubscriptionOptions options,
        ConcordClientOptions client,
        ILogger log
    )
    {
        (View, _options, _log) = (view, options, log);
        var known = options.Known ?? Load();
        _verdict = new(known, options.JudgesLater ? null : known, null);
        _saver = options.Cache is null ? null : new(Save, log);
        var validator = options.Validator ?? (options.Judge is null ? "" : InstanceIdentity.Build);
        Feed = new(view, options with { Known = known, Validator = validator }, client, log);
        if (options.Judge is not null && validator.Length > 0)
        {
            Feed.Asked += OnAsked;
        }

        Feed.Arrived += OnArrived;
        Feed.RestartAnswered += OnRestartAnswered;
        Feed.StateChanged += _ => Feed.Raise(StateChanged, State);
    }

    public ConfigurationView View { get; }

    /// <summary>The snapshot to use; null until the first one.</summary>
    public SettingsSnapshot? Current => _verdict.InUse;

    /// <summary>What the server sent last. It differs from <see cref="Current"/> if it was rejected.</summary>
    internal SettingsSnapshot? Received => Feed.Received;

    public ConfigSubscriptionState State =>
        _verdict is { Rejection: { } reason, Judged: { } rejected }
            ? Feed.State with
            {
                RejectedRelease = rejected.Release,
                RejectedReason = reason,
            }
            : Feed.State;

    /// <summary>
    /// Completes when the server has answered, or when every endpoint has failed once. Waiting longer may not help.
    /// It also completes when the subscription or its client is disposed.
    /// </summary>
    internal Task FirstAttempt => Feed.FirstAttempt;

    /// <summary>Raised after <see cref="Current"/> has new content, on the thread that reads the stream.</summary>
    public event Action<SettingsSnapshot>? Changed;

    /// <summary>
    /// Raised if <see cref="Current"/> has the same content as before but another release, for instance after a
    /// rollback. It is also raised when the rollout of its release is completed.
    /// </summary>
    internal event Action<SettingsSnapshot>? Renewed;

    /// <summary>Raised after <see cref="State"/> was replaced.</summary>
    public event Action<ConfigSubscriptionState>? StateChanged;

    /// <summary>
    /// Raised once, when a rollout asks this process to stop, so that its supervisor starts it again. Only a process
    /// with a <see cref="ConfigSubscriptionOptions.Workload"/> and a handler is asked.
    /// </summary>
    internal event Action<ConfigSubscription>? RestartRequested
    {
        add => ChangeRestart(() => _restartRequested += value);
        remove => ChangeRestart(() => _restartRequested -= value);
    }

    internal ViewFeed Feed { get; }

    /// <summary>The newest snapshot if it needs a verdict: its content is new, or a retry has asked for one.</summary>
    internal SettingsSnapshot? Pending => Received is { } newest && !_verdict.Covers(newest) ? newest : null;

    /// <summary>Waits for the first snapshot from the server. One from an earlier run does not count.</summary>
    /// <exception cref="ObjectDisposedException">The subscription or its client was disposed before that.</exception>
    public Task<SettingsSnapshot> WaitForServerAsync(CancellationToken cancellationToken) =>
        Feed.WaitForServerAsync(cancellationToken);

    /// <summary>
    /// Ends <see cref="ConfigSubscriptionOptions.HoldReports"/>: saves the current snapshot, and reports the decision
    /// about the last one.
    /// </summary>
    internal void StartReporting()
    {
        Feed.StartReporting();
        RequestSave();
    }

    /// <summary>
    /// Tells the server how this process uses its keys, unless that is known. Call it from <see cref="Changed"/> too,
    /// so that a release that needs a restart never counts as fully applied.
    /// </summary>
    internal void ReportUsage(KeyUsageReport usage)
    {
        ArgumentNullException.ThrowIfNull(usage);
        Feed.SetUsage(usage);
    }

    /// <summary>
    /// Rejects a snapshot that was accepted before. An earlier one becomes current again, and the rejection is reported
    /// to the server.
    /// </summary>
    /// <returns>False if other settings have become current. Then nothing changes.</returns>
    internal bool FallBack(SettingsSnapshot rejected, SettingsSnapshot earlier, string reason)
    {
        ArgumentNullException.ThrowIfNull(rejected);
        ArgumentNullException.ThrowIfNull(earlier);
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        reason = rejected.Redact(reason);

        // The same settings may have come again with another release.
        return Update(old => old.InUse?.Version == rejected.Version ? new(earlier, old.InUse, reason) : null);
    }

    /// <summary>
    /// Asks the server for the newest settings and decides about them again. Use it when the reason for a rejection
    /// lay outside the settings, and has gone.
    /// </summary>
    internal void Reconsider()
    {
        _judgesAgain = true;
        Feed.AskAgain();
    }

    /// <summary>Stops following. <see cref="Current"/> stays readable.</summary>
    public async ValueTask DisposeAsync()
    {
        await Feed.DisposeAsync().ConfigureAwait(false);
        await (_saver?.FlushAsync() ?? Task.CompletedTask).ConfigureAwait(false);
    }

    /// <summary>Gives the verdict about a snapshot. Without a rejection, it becomes current and is saved.</summary>
    internal void Report(SettingsSnapshot snapshot, string? rejection) =>
        Update(old => rejection is null ? new(snapshot, snapshot, null) : new(old.InUse, snapshot, rejection));

    private SettingsSnapshot? Load()
    {
        if (_options.Cache is not { } cache || !cache.TryLoad(out var saved))
        {
            return null;
        }

        if (Judge(saved) is { } rejection)
        {
            cache.Ignore(rejection);
            return null;
        }

        // Secrets are saved again, because the file may no longer be allowed to have them.
        _saved = saved.Masks.Count == 0 ? saved : null;
        return saved;
    }

    private void OnArrived(SettingsSnapshot snapshot)
    {
        if (!_options.JudgesLater && (Pending is not null || Current is null || _judgesAgain))
        {
            _judgesAgain = false;
            Decide(snapshot);
        }
        else
        {
            Update(static old => old);
        }
    }

    /// <summary>
    /// The stream waits for the judge only as long as the server does. A judge that hangs on unpublished settings must
    /// not keep releases from this process.
    /// </summary>
    private void OnAsked(ConfigQuestion question)
    {
        if (!_answering.IsCompleted)
        {
            Feed.Answer(question, null);
            return;
        }

        var judging = _answering = Task.Factory.StartNew(
            () => Judge(question.Settings),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        if (judging.Wait(ConfigQuestion.TimeLimit))
        {
            Feed.Answer(
                question,
                judging.Result is { } reason ? ConfigVerdict.Rejected(reason) : ConfigVerdict.Accepted
            );
        }
    }

    private void Decide(SettingsSnapshot snapshot)
    {
        using var activity = ClientTelemetry.Activities.StartActivity("concord.config.apply");
        activity
            ?.SetTag("concord.application", View.Application)
            .SetTag("concord.environment", View.Environment)
            .SetTag("concord.release", snapshot.Release);
        var rejection = Judge(snapshot);
        activity?.SetStatus(rejection is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, rejection);
        Report(snapshot, rejection);
    }

    /// <returns>The reason for a rejection, without secrets.</returns>
    private string? Judge(SettingsSnapshot snapshot)
    {
        try
        {
            return _options.Judge?.Invoke(snapshot).Reason is { } reason ? snapshot.Redact(reason) : null;
        }
        catch (Exception error)
        {
            if (!snapshot.IsProposed)
            {
                ClientLog.JudgeFailed(_log, error, View, snapshot.Release);
            }

            return snapshot.Redact($"{error.GetType().Name}: {error.Message}");
        }
    }

    /// <summary>Makes every change of the verdict. Handlers run before the report, without the lock.</summary>
    /// <param name="change">Returns its argument if only the release may be new, and null to do nothing.</param>
    private bool Update(Func<Verdict, Verdict?> change)
    {
        Verdict before,
            after;
        bool isDecision;
        lock (_gate)
        {
            if (change(before = _verdict) is not { } changed)
            {
                return false;
            }

            isDecision = changed != before;
            _verdict = after = changed.RenewedBy(Received);
        }

        if (isDecision)
        {
            ClientTelemetry.Settled(View, after.Rejection is null ? "applied" : "rejected");
        }

        if (isDecision && after.Rejection is { } reason)
        {
            ClientLog.SnapshotRejected(_log, View, after.Judged!.Release, reason);
        }

        Announce(before, after);
        RequestSave();
        lock (_gate)
        {
            // Another thread has a newer verdict otherwise, and reports it after its handlers.
            if (_verdict == after && after.Judged is { } judged)
            {
                Feed.Report(judged, after.Rejection);
            }
        }

        return true;
    }

    private void Announce(Verdict before, Verdict after)
    {
        if (
            before.Rejection != after.Rejection
            || (after.Rejection is not null && !IsSame(before.Judged, after.Judged))
        )
        {
            Feed.Raise(StateChanged, State);
        }

        if (after is not { Rejection: null, InUse: { } snapshot } || IsSame(before.InUse, snapshot))
        {
            return;
        }

        if (before.InUse?.Version == snapshot.Version)
        {
            Feed.Raise(Renewed, snapshot);
            return;
        }

        ClientLog.SnapshotApplied(_log, View, snapshot.Release, snapshot.Revision, snapshot.Settings.Count);
        foreach (var problem in snapshot.Problems)
        {
            ClientLog.SnapshotProblem(_log, View, snapshot.Release, problem);
        }

        Feed.Raise(Changed, snapshot);
    }

    private void RequestSave()
    {
        if (_saver is null || Feed.HoldsReports)
        {
            return;
        }

        if (_options.SavesInBackground)
        {
            _saver.Request();
        }
        else
        {
            _saver.Save();
        }
    }

    private void Save()
    {
        // Several threads save. The slower one must not write an older release.
        lock (_saving)
        {
            if (Current is { } current && !IsSame(_saved, current))
            {
                _options.Cache!.Save(_saved = current);
            }
        }
    }

    private void OnRestartAnswered(bool isRequested)
    {
        if (isRequested && !_isStopping && _restartRequested is { } handlers)
        {
            ChangeRestart(() => _isStopping = true);
            Feed.Raise(handlers, this);
        }
    }

    private void ChangeRestart(Action change)
    {
        lock (_gate)
        {
            change();
            Feed.SetRestart(
                _isStopping ? RestartMode.Stopping
                : _restartRequested is null ? RestartMode.Manual
                : RestartMode.OnRequest
            );
        }
    }

    private static bool IsSame(SettingsSnapshot? one, SettingsSnapshot? other) =>
        (one?.Version, one?.Release, one?.IsStaged) == (other?.Version, other?.Release, other?.IsStaged);

    /// <summary>The snapshot that was judged last, and the one in use. They differ after a rejection.</summary>
    private sealed class Verdict(SettingsSnapshot? inUse, SettingsSnapshot? judged, string? rejection)
    {
        public SettingsSnapshot? InUse => inUse;

        public SettingsSnapshot? Judged => judged;

        public string? Rejection => rejection;

        public bool Covers(SettingsSnapshot newest) =>
            newest.Version == judged?.Version && (rejection is null || newest.Retry <= judged.Retry);

        /// <summary>The same settings may come with another release, or with the end of their rollout.</summary>
        public Verdict RenewedBy(SettingsSnapshot? newest) =>
            newest is not null && Covers(newest) ? new(rejection is null ? newest : inUse, newest, rejection) : this;
    }
}
