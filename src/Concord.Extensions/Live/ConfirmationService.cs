using Concord.Extensions.Following;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Live;

/// <summary>
/// Connects the configuration with the start of the host. It passes the logger on before anything starts, and confirms
/// the configuration after everything has started.
/// </summary>
internal sealed class ConfirmationService(
    LiveOptionsValidator judge,
    ILoggerFactory loggers,
    IHostApplicationLifetime? lifetime = null
) : IHostedLifecycleService, IDisposable
{
    /// <summary>EX_TEMPFAIL. Some supervisors restart only a process that has failed.</summary>
    public const int RestartExitCode = 75;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        FollowerPool.Log.AttachTo(loggers);
        judge.Attach(again: true);
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        foreach (var follower in judge.Followers)
        {
            follower.Confirm(judge.Configuration, StopForRestart);
        }

        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        // A host whose start fails is disposed before its exception is unhandled.
        foreach (var follower in judge.Followers)
        {
            follower.Start?.Fail("Its host ended before it had started: see its log.");
        }

        FollowerPool.Log.DetachFrom(loggers);
    }

    private void StopForRestart()
    {
        ExtensionsLog.StopsForRestart(judge.Log, RestartExitCode);
        Environment.ExitCode = RestartExitCode;

        // Handlers of the stop may block, and this thread reads the stream.
        _ = Task.Run(() => lifetime?.StopApplication());
    }
}
