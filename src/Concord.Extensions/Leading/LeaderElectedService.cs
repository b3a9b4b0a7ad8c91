using System.Diagnostics.CodeAnalysis;
using Concord.Client;
using Concord.Client.Coordination;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Leading;

/// <summary>Campaigns as long as the host runs, and runs a new instance of the service for each term.</summary>
/// <param name="client">Null if Concord is switched off. This process then never leads.</param>
internal sealed class LeaderElectedService<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService
>(IServiceScopeFactory scopes, ConcordClient? client, string name, LeaderElectedOptions options, ILogger log)
    : BackgroundService
    where TService : class, IHostedService
{
    private string? _problem;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        client is null ? Task.CompletedTask : StandAsync(client, stoppingToken);

    private async Task StandAsync(ConcordClient client, CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (await CampaignAsync(client, stoppingToken).ConfigureAwait(false) is not { } leadership)
                {
                    continue;
                }

                await using var ending = leadership.ConfigureAwait(false);
                _problem = null;
                ExtensionsLog.LeaderElected(log, name, leadership.FencingToken);
                await LeadAsync(client, leadership, stoppingToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>Null if the campaign failed. The next one can begin.</summary>
    private async Task<Leadership?> CampaignAsync(ConcordClient client, CancellationToken stop)
    {
        try
        {
            return await client
                .Elections.CampaignAsync(name, options.Value, new() { Ttl = options.Ttl }, stop)
                .ConfigureAwait(false);
        }
        catch (ConcordException error)
        {
            // After any error, this instance stays a candidate while the host runs. A repeated error is logged once.
            ExtensionsLog.CampaignFailed(
                log,
                error.Message == _problem ? LogLevel.Debug : LogLevel.Warning,
                name,
                error.Message
            );
            _problem = error.Message;
            var wait = client.Options.BackoffMax * (0.5 + (Random.Shared.NextDouble() / 2));
            await Task.Delay(wait, client.Options.TimeProvider, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }
    }

    private async Task LeadAsync(ConcordClient client, Leadership leadership, CancellationToken stop)
    {
        var scope = scopes.CreateAsyncScope();
        await using var ending = scope.ConfigureAwait(false);
        scope.ServiceProvider.GetRequiredService<LeaderTerm>().Leadership = leadership;
        var service = ActivatorUtilities.CreateInstance<TService>(scope.ServiceProvider);
        try
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, leadership.Lost);
            await service.StartAsync(end.Token).ConfigureAwait(false);

            // If the service fails, this one fails in the same way, and the host reacts as to any failed service. If
            // the service is done, this process stays the leader, because the work must not begin again elsewhere.
            var running = (service as BackgroundService)?.ExecuteTask ?? Task.CompletedTask;
            await running.WaitAsync(end.Token).ConfigureAwait(false);
            await Task.Delay(Timeout.InfiniteTimeSpan, end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
            when (leadership.Lost.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            ExtensionsLog.LeadershipLost(log, name, leadership.LostReason?.Message ?? "");
        }
        finally
        {
            await StopAsync(client, service, leadership, stop).ConfigureAwait(false);
        }
    }

    private async Task StopAsync(ConcordClient client, TService service, Leadership leadership, CancellationToken stop)
    {
        // When the host stops, the leadership is kept until the service has stopped. If the leadership is lost, the
        // service must stop within the margin.
        using var timeLimit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, client.Options.TimeProvider);
        if (!stop.IsCancellationRequested)
        {
            timeLimit.CancelAfter(leadership.Margin);
        }

        await service.StopAsync(timeLimit.Token).ConfigureAwait(false);
        if (service is BackgroundService { ExecuteTask: { IsCompleted: false } running })
        {
            // Another instance may lead now. This one does not campaign before its service has really stopped.
            ExtensionsLog.LeaderDoesNotStop(log, name, typeof(TService).Name, leadership.Margin);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (service is IAsyncDisposable asynchronous)
        {
            await asynchronous.DisposeAsync().ConfigureAwait(false);
        }
        else
        {
            (service as IDisposable)?.Dispose();
        }
    }
}
