using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Concord.Client;
using Concord.Client.Cache;
using Concord.Client.Subscriptions;
using Concord.Extensions.Live;
using Concord.Extensions.References;
using Concord.Extensions.Usage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Following;

/// <summary>
/// Follows one view for all configuration providers that show it. It has the settings that they give, and asks every
/// <see cref="LiveOptionsValidator"/> before it replaces them.
/// </summary>
internal sealed class ConfigFollower : IAsyncDisposable
{
    private static readonly ActivitySource Activities = new(ClientTelemetry.Name);

    private readonly ConfigSubscription _subscription;
    private readonly ConfigCacheFile? _file;
    private readonly ILogger _log;
    private readonly Lock _gate = new();
    private readonly ReferenceResolver? _resolver;
    private readonly PeriodicTimer? _refreshTimer;
    private readonly Task _refreshing = Task.CompletedTask;

    // A release and a refresh of references validate and announce their settings one at a time.
    private readonly Lock _changing = new();
    private volatile IReadOnlyList<string> _referenceFaults = [];
    private volatile FollowedData _data = FollowedData.Empty;

    // The gate guards these arrays. They are replaced and never changed, so they can be read without the gate.
    private Action[] _listeners = [];
    private LiveOptionsValidator[] _judges = [];

    // The settings from the file, until the service has started with newer ones.
    private volatile FollowedData? _lastGood;

    // The settings that were accepted last. MapValue may fail or give other values if it is asked again.
    private volatile FollowedData? _judged;

    public ConfigFollower(FollowerSettings settings, ConcordClient client)
    {
        Settings = settings;
        _log = GuardedLogger.Create(client.Options.LoggerFactory, "Concord.Configuration");
        _resolver = settings.References is null ? null : new(settings.References);
        if (settings.CacheDirectory is { } directory)
        {
            _file = new ConfigCacheFile(directory, settings.View, _log, settings.Protector)
            {
                AllowClearSecrets = settings.AllowClearSecrets,
            };
        }

        // The file is judged on this thread. The lock keeps the settings of a server waiting until it is taken.
        lock (_changing)
        {
            _subscription = client.Subscribe(
                settings.View,
                new ConfigSubscriptionOptions
                {
                    Cache = _file,
                    Judge = snapshot => snapshot.IsProposed ? Answer(snapshot) : Judge(snapshot),
                    // No options are made from flags, so nothing validates them.
                    Validator = settings.Mapping.IsForFlags ? "" : null,
                    HoldReports = settings.ConfirmedByHost,
                    Workload = settings.Workload ?? client.Options.Host,
                }
            );
            if (_judged is { } saved)
            {
                _data = _lastGood = saved;
                ExtensionsLog.CacheLoaded(_log, settings.View, saved.Snapshot!.Release, _file!.Path);
            }
        }

        Usage = new(this, _subscription, client.Options.TimeProvider, _log);
        Start = settings.ConfirmedByHost
            ? new(_subscription, client.Options.TimeProvider, settings.StopForRestart ? ExitForRestart : null)
            : null;
        _subscription.Changed += OnChanged;
        _subscription.Renewed += OnChanged;
        // A snapshot may have arrived before the handler was added.
        if (_subscription.Current is { } current && current != _data.Snapshot)
        {
            OnChanged(current);
        }

        if (settings.References is { } references)
        {
            _refreshTimer = new(references.RefreshInterval, client.Options.TimeProvider);
            _refreshing = RefreshPeriodicallyAsync(_refreshTimer);
        }
    }

    public FollowerSettings Settings { get; }

    public FollowedData Data => _data;

    public KeyTracker Keys { get; } = new();

    public UsageReporter Usage { get; }

    /// <summary>Null if no host says when the service has started.</summary>
    public StartGuard? Start { get; }

    /// <summary>What is in use; null before the first snapshot.</summary>
    public SettingsSnapshot? Current => _subscription.Current;

    /// <summary>Why references have kept older values at the last refresh.</summary>
    public IReadOnlyList<string> ReferenceFaults => _referenceFaults;

    public ConfigSubscriptionState State => _subscription.State;

    /// <summary>
    /// True if a server has answered since the process started. Otherwise the settings come from the file, or there are
    /// none.
    /// </summary>
    public bool ServerHasAnswered => _subscription.WaitForServerAsync(CancellationToken.None).IsCompletedSuccessfully;

    /// <summary>The server says that no feature flags are published. Code often ships before its first flag.</summary>
    public bool AwaitsFirstFlag =>
        Settings.Mapping.IsForFlags
        && State.Refusal?.Code is "unknown_application" or "unknown_environment" or "unknown_configuration";

    /// <summary>Raised when values change, inside a <see cref="Reload"/>.</summary>
    public event Action Reloading
    {
        add
        {
            lock (_gate)
            {
                _listeners = [.. _listeners, value];
            }
        }
        remove
        {
            lock (_gate)
            {
                _listeners = [.. _listeners.Where(listener => listener != value)];
            }
        }
    }

    public void Add(LiveOptionsValidator judge)
    {
        lock (_gate)
        {
            _judges = _judges.Contains(judge) ? _judges : [.. _judges, judge];
        }
    }

    public void Remove(LiveOptionsValidator judge)
    {
        lock (_gate)
        {
            _judges = [.. _judges.Where(other => other != judge)];
        }
    }

    /// <summary>
    /// Waits until there are settings, or until waiting longer is useless. It blocks the thread, because .NET loads
    /// configuration synchronously. The stream runs on other threads and does not need this one.
    /// </summary>
    /// <param name="settings">The settings of the source that waits. Another source of the same view may wait for a
    /// shorter time, or may start with no settings.</param>
    /// <exception cref="ConcordUnavailableException">The source is required, and neither a server nor a file has
    /// settings that can be used.</exception>
    public void WaitUntilReady(FollowerSettings settings)
    {
        using var activity = Activities.StartActivity("concord.config.load");
        var started = Stopwatch.GetTimestamp();
        var server = _subscription.WaitForServerAsync(CancellationToken.None);
        if (_subscription.FirstAttempt.Wait(settings.StartupBudget) && server.IsCompletedSuccessfully)
        {
            RequireAccepted(settings);
            return;
        }

        // Without published flags there is no file, and that must not keep a service from starting during an outage.
        var isOptional = settings.Optional || (Settings.Mapping.IsForFlags && State.Refusal is null);
        var canStart = isOptional || _data.Snapshot is not null;
        var rest = settings.StartupBudget - Stopwatch.GetElapsedTime(started);
        if (
            !canStart
            && State.Refusal is null
            && rest > TimeSpan.Zero
            && Task.WaitAny([server], rest) == 0
            && server.IsCompletedSuccessfully
        )
        {
            RequireAccepted(settings);
            return;
        }

        if (AwaitsFirstFlag)
        {
            return;
        }

        activity?.SetStatus(ActivityStatusCode.Error, State.LastError);
        if (!canStart)
        {
            throw new ConcordUnavailableException(CannotStart(settings.StartupBudget), State.Refusal);
        }

        ExtensionsLog.StartedWithoutServer(
            _log,
            Settings.View,
            _data.Snapshot is null ? "empty" : $"from the last known good file {_file!.Path}",
            State.Refusal is { } refusal
                ? $"the server refuses: {refusal.Message.TrimEnd('.')}"
                : $"no server answered: {(State.LastError ?? "no answer yet").TrimEnd('.')}"
        );
    }

    /// <summary>
    /// The service has started with its settings. They are the last known good ones now, and are reported.
    /// </summary>
    /// <param name="stop">Ends the service, so that its supervisor starts it again.</param>
    public void Confirm(IConfiguration configuration, Action stop)
    {
        Start?.Dispose();
        if (Settings.StopForRestart)
        {
            _subscription.RestartRequested += _ => stop();
        }

        // Microsoft's library follows all flags, and caches them between changes.
        if (!Settings.Mapping.IsForFlags)
        {
            Usage.Start(configuration);
        }

        _lastGood = null;
        _subscription.StartReporting();
    }

    /// <summary>
    /// Used during the start. Returns to the settings from the file if an options object can be made from them, but not
    /// from those of the server.
    /// </summary>
    public bool TryFallBack(Func<bool> worksWithCandidate, string reason)
    {
        var (bad, good) = (_data, _lastGood);
        if (good is null || bad == good || bad.Snapshot is null)
        {
            return false;
        }

        var works = false;
        ReadScope.WithCandidate(this, good, () => works = worksWithCandidate());
        if (!works || !_subscription.FallBack(bad.Snapshot, good.Snapshot!, reason))
        {
            return false;
        }

        ExtensionsLog.FellBack(
            _log,
            Settings.View,
            bad.Snapshot.Release,
            good.Snapshot!.Release,
            State.RejectedReason ?? ""
        );
        _judged = null;
        Replace(good);
        return true;
    }

    /// <summary>Resolves the references again. New values are validated and announced like a release.</summary>
    public async Task RefreshReferencesAsync()
    {
        var data = _data;
        var refreshed = await _resolver!.ResolveAsync(data.References.References).ConfigureAwait(false);
        var faults = refreshed.Select(static one => one.Fault).OfType<string>().ToList();
        lock (_changing)
        {
            // A release has come in between, or is about to be applied. The next refresh starts from it.
            if (_data != data || (_judged ?? data).Snapshot?.Version != data.Snapshot?.Version)
            {
                return;
            }

            var candidate = data.With(data.References.With(refreshed));
            if (Validate(candidate) is { } fault)
            {
                faults.Add($"The new values are rejected. {fault}");
            }
            else
            {
                Replace(_judged = candidate);
            }
        }

        foreach (var fault in faults.Except(_referenceFaults))
        {
            ExtensionsLog.ReferenceStale(_log, Settings.View, fault);
        }

        _referenceFaults = faults;
        ReconsiderRejected();
    }

    public async ValueTask DisposeAsync()
    {
        _refreshTimer?.Dispose();
        Start?.Dispose();
        Usage.Dispose();
        await _subscription.DisposeAsync().ConfigureAwait(false);
        await _refreshing.ConfigureAwait(false);
        _resolver?.Dispose();
    }

    private async Task RefreshPeriodicallyAsync(PeriodicTimer timer)
    {
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            await RefreshReferencesAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A rejected release becomes valid if its secret is created or corrected, or if Vault is back.</summary>
    private void ReconsiderRejected()
    {
        if (
            State.RejectedReason is not null
            && _subscription.Received is { } rejected
            && TryMap(rejected, out var candidate, out _)
            && candidate.References.Keys.Count > 0
            && Validate(candidate) is null
        )
        {
            _subscription.Reconsider();
        }
    }

    private void ExitForRestart()
    {
        ExtensionsLog.StopsForRestart(_log, ConfirmationService.RestartExitCode);
        Environment.Exit(ConfirmationService.RestartExitCode);
    }

    private void RequireAccepted(FollowerSettings settings)
    {
        if (!settings.Optional && _data.Snapshot is null && State is { RejectedReason: { } reason } state)
        {
            throw new ConcordUnavailableException(
                $"No configuration for {Settings.View}: "
                    + $"release {state.RejectedRelease} is rejected: {reason.TrimEnd('.')}. "
                    + "There is no usable last known good file. Correct the value, or set Optional to start without."
            );
        }
    }

    private FollowedData Map(SettingsSnapshot snapshot)
    {
        var data = new FollowedData(snapshot, Settings.Mapping.Map(snapshot));
        return _resolver is null ? data : data.With(_data.References.For(data.Values, _resolver));
    }

    private bool TryMap(
        SettingsSnapshot snapshot,
        [NotNullWhen(true)] out FollowedData? data,
        [NotNullWhen(false)] out string? fault
    )
    {
        (data, fault) = (null, null);
        try
        {
            data = Map(snapshot);
            return true;
        }
        catch (InvalidOperationException error)
        {
            fault = error.Message;
            return false;
        }
    }

    private ConfigVerdict Judge(SettingsSnapshot snapshot)
    {
        lock (_changing)
        {
            if ((TryMap(snapshot, out var candidate, out var fault) ? Validate(candidate) : fault) is { } reason)
            {
                return ConfigVerdict.Rejected(reason);
            }

            _judged = candidate;
            return ConfigVerdict.Accepted;
        }
    }

    /// <summary>
    /// Judges unpublished settings. Nothing of them is kept, and no read counts as the use of a key. It takes no lock,
    /// so a validator that hangs does not hold up releases.
    /// </summary>
    private ConfigVerdict Answer(SettingsSnapshot proposed)
    {
        var reason = KeyTracker.Look(() => TryMap(proposed, out var data, out var fault) ? Validate(data) : fault);
        return reason is null ? ConfigVerdict.Accepted : ConfigVerdict.Rejected(reason);
    }

    /// <returns>Why the settings cannot be used; null if they can.</returns>
    private string? Validate(FollowedData candidate)
    {
        var changed = candidate.DifferenceTo(_data);
        if (changed.Count == 0)
        {
            return null;
        }

        var faults = new List<string>();
        foreach (var judge in Volatile.Read(ref _judges))
        {
            judge.Judge(this, candidate, changed, faults);
        }

        return faults.Count == 0 ? null : string.Join(" ", faults.Distinct());
    }

    private void OnChanged(SettingsSnapshot snapshot)
    {
        lock (_changing)
        {
            Replace(_judged is { } judged && judged.Snapshot == snapshot ? judged : Map(snapshot));
        }
    }

    private void Replace(FollowedData data)
    {
        HashSet<string> changed;
        lock (_gate)
        {
            // Newer settings are current now. The thread that made them current applies them here too.
            if (_subscription.Current?.Version != data.Snapshot?.Version)
            {
                return;
            }

            changed = data.DifferenceTo(_data);
            _data = data;
        }

        if (changed.Count == 0)
        {
            return;
        }

        Usage.BeginChange();
        var reload = new Reload(this, changed);
        var configurations = Volatile.Read(ref _judges).Select(static judge => judge.Configuration).ToArray();
        foreach (var listener in Volatile.Read(ref _listeners))
        {
            reload.Announce(configurations, () => Tell(listener));
        }

        Usage.EndChange();
    }

    private void Tell(Action listener)
    {
        try
        {
            listener();
        }
        catch (Exception error)
        {
            // A listener has failed. The new values are still in use.
            ExtensionsLog.ListenerFailed(_log, WithheldMessages.OfListener(error, this), Settings.View);
        }
    }

    private string CannotStart(TimeSpan budget)
    {
        var file =
            _file is null ? "The last known good file is switched off."
            : _file.Problem is { } problem
                ? $"There is no usable last known good file at {_file.Path}: {problem.TrimEnd('.')}."
            : $"There is no usable last known good file at {_file.Path}.";
        if (State.Refusal is { } refusal)
        {
            // The server has answered, and its error contains the remedy. So the message does not mention endpoints.
            return $"No configuration for {Settings.View}: the server refuses it: {refusal.Message} {file} "
                + "To start without it, set Optional.";
        }

        return $"No configuration for {Settings.View}: "
            + $"none of the endpoints {Settings.EndpointNames} answered within {budget.TotalSeconds:0.#} s"
            + (State.LastError is { } last ? $" (last: {last}). " : ". ")
            + $"{file} Start the server or correct the endpoints "
            + $"(option Endpoints, {ConcordEndpoints.EnvironmentVariable}, "
            + $"ConnectionStrings:concord or Concord:Endpoints); "
            + "set Optional to start without it.";
    }
}
