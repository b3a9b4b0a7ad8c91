using Concord.Extensions.Following;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Live;

/// <summary>
/// Connects the configuration with the start of the host. It passes the logger on before anything starts, and confirms
/// the configuration after everything has started.
/// </summary>
internal sealed class ConfirmationService(LiveOptionsValidator judge, ILoggerFactory loggers)
    : IHostedLifecycleService,
        IDisposable
{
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
            follower.Confirm();
        }

        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => FollowerPool.Log.DetachFrom(loggers);
}
