using Concord.Client.Subscriptions;
using Concord.Extensions.Live;

namespace Concord.Extensions.Following;

/// <summary>
/// Rejects the release of a rollout if the service fails to start with it. Otherwise the rollout would end only after
/// its timeout, and without the reason.
/// </summary>
internal sealed class StartGuard : IDisposable
{
    private static readonly TimeSpan AbortTime = TimeSpan.FromSeconds(10);

    private readonly ConfigSubscription _subscription;
    private bool _isOver;

    public StartGuard(ConfigSubscription subscription)
    {
        _subscription = subscription;
        AppDomain.CurrentDomain.UnhandledException += OnCrash;
    }

    /// <summary>
    /// It blocks until the abort arrives, so that the report is sent and the next start gets the stable release.
    /// </summary>
    public void Fail(string reason)
    {
        if (
            !Interlocked.Exchange(ref _isOver, true)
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
        Volatile.Write(ref _isOver, true);
        AppDomain.CurrentDomain.UnhandledException -= OnCrash;
    }

    private void OnCrash(object sender, UnhandledExceptionEventArgs crash)
    {
        // Any code may have thrown it, and may quote a part of a secret, such as a connection string.
        var mayQuote = FollowerPool.HasSecrets();
        var message =
            crash.ExceptionObject is Exception error && !mayQuote ? OptionsFault.Describe(error) : "see its log.";
        Fail($"It failed to start with {crash.ExceptionObject.GetType().Name}: {message}");
    }
}
