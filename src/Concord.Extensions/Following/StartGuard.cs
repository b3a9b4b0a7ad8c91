using Concord.Client.Subscriptions;

namespace Concord.Extensions.Following;

/// <summary>
/// Rejects the release of a rollout if the service fails to start with it. Otherwise the rollout would end only after
/// its timeout, and without the reason.
/// </summary>
internal sealed class StartGuard : IDisposable
{
    private static readonly TimeSpan AbortTime = TimeSpan.FromSeconds(10);

    /// <summary>After an abort, a start that is only slow gets this long to finish.</summary>
    private static readonly TimeSpan HangTime = TimeSpan.FromSeconds(30);

    private readonly ConfigSubscription _subscription;
    private readonly ITimer? _hanging;
    private bool _wasStaged;
    private int _isOver;

    /// <param name="exit">
    /// Ends a process whose start hangs with an aborted release. Null if none would follow it.
    /// </param>
    public StartGuard(ConfigSubscription subscription, TimeProvider time, Action? exit)
    {
        _subscription = subscription;
        _hanging = exit is null
            ? null
            : time.CreateTimer(_ => exit(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        subscription.Changed += OnChanged;
        subscription.Renewed += OnRenewed;
        _wasStaged |= subscription.Current is { IsStaged: true };
        AppDomain.CurrentDomain.UnhandledException += OnCrash;
        AppDomain.CurrentDomain.ProcessExit += OnExit;
    }

    /// <summary>
    /// It blocks until the abort arrives, so that the report is sent and the next start gets the stable release.
    /// </summary>
    public void Fail(string reason)
    {
        if (
            Interlocked.Exchange(ref _isOver, 1) == 0
            && _subscription.Current is { IsStaged: true } staged
            && _subscription.FallBack(staged, staged, reason)
        )
        {
            _subscription.StartReporting();
            SpinWait.SpinUntil(() => _subscription.Received is not { IsStaged: true }, AbortTime);

            // The goodbye keeps this process from being listed as lost beside its successor.
            _subscription.DisposeAsync().AsTask().Wait(AbortTime);
        }
    }

    public void Dispose()
    {
        Volatile.Write(ref _isOver, 1);
        _hanging?.Dispose();
        _subscription.Changed -= OnChanged;
        _subscription.Renewed -= OnRenewed;
        AppDomain.CurrentDomain.UnhandledException -= OnCrash;
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
    }

    private void OnChanged(SettingsSnapshot snapshot)
    {
        if (_wasStaged && !snapshot.IsStaged && _isOver == 0)
        {
            _hanging?.Change(HangTime, Timeout.InfiniteTimeSpan);
        }

        OnRenewed(snapshot);
    }

    private void OnRenewed(SettingsSnapshot snapshot) => _wasStaged = snapshot.IsStaged;

    /// <summary>Any code may have thrown it, so its message may quote a secret that Concord does not know.</summary>
    private void OnCrash(object sender, UnhandledExceptionEventArgs crash) =>
        Fail($"It failed to start with {crash.ExceptionObject.GetType().Name}: see its log.");

    private void OnExit(object? sender, EventArgs exit)
    {
        if (Environment.ExitCode != 0)
        {
            Fail($"It failed to start, with the exit code {Environment.ExitCode}: see its log.");
        }
    }
}
