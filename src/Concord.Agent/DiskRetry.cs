using Concord.Agent.Cache;
using Concord.Agent.Checks;

namespace Concord.Agent;

/// <summary>
/// Writes what still waits for the disk. Otherwise a disk that was full for a minute would keep an old release until
/// the next one, and the agent would serve it in an outage months later.
/// </summary>
internal sealed class DiskRetry(AnswerStore store, SeenRegistrations seen, TimeProvider time) : BackgroundService
{
    /// <summary>An attempt costs nothing while nothing waits.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        Retry();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                Retry();
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The agent is stopping.
        }
    }

    private void Retry()
    {
        store.Retry();
        seen.Retry();
    }
}
