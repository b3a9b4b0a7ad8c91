using Concord.Admission;

namespace Concord.Checks;

/// <summary>
/// Runs checks again and again. Each has its own interval, and they do not all run at the same time. The number of
/// checks at once is limited.
/// </summary>
/// <param name="fault">Gets the exception of a check that failed because of a bug. The checks continue.</param>
public sealed class CheckSchedule(AdmissionControl admission, TimeProvider time, Action<Exception> fault)
{
    /// <summary>A check is slow if its last run took longer than this.</summary>
    private static readonly TimeSpan QuickRun = TimeSpan.FromSeconds(1);

    /// <summary>A check is also slow if it may take longer than this.</summary>
    private static readonly TimeSpan QuickTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (FairScheduler Scheduler, int Instances)> _services = new(
        StringComparer.Ordinal
    );

    /// <summary>Repeats the check of one instance until it is cancelled.</summary>
    /// <param name="service">The service of the instance. Services take turns, so a service whose instances do not
    /// answer does not delay the checks of the others.</param>
    /// <param name="probe">Runs one check.</param>
    /// <param name="take">Handles the result. The check holds its permit meanwhile, because thousands of instances may
    /// fail at once and each result may need a write.</param>
    public async Task RunAsync(
        string service,
        CheckSpec check,
        Func<CancellationToken, Task<ProbeResult>> probe,
        Func<ProbeResult, CancellationToken, Task> take,
        CancellationToken stop
    )
    {
        ArgumentNullException.ThrowIfNull(check);
        ArgumentNullException.ThrowIfNull(probe);
        ArgumentNullException.ThrowIfNull(take);
        var interval = TimeSpan.FromMilliseconds(check.IntervalMs);
        var lastRun = TimeSpan.Zero;
        var ofService = CountInstances(service, 1);
        try
        {
            // Many instances may be registered or taken over at once. This spreads their checks.
            await Task.Delay(interval * (Random.Shared.NextDouble() / 2), time, stop);
            while (true)
            {
                try
                {
                    var isSlow = lastRun > QuickRun || check.TimeoutMs > QuickTimeout.TotalMilliseconds;
                    using var servicePermit = await ofService.AcquireAsync(service, stop);
                    using var slowPermit = isSlow
                        ? await admission.Scheduler(WorkClass.SlowCheck).AcquireAsync(service, stop)
                        : null;
                    lastRun = await CheckAsync(service, probe, take, stop);
                }
                catch (Exception error)
                {
                    if (stop.IsCancellationRequested)
                    {
                        // Errors are normal while everything stops.
                        return;
                    }

                    fault(error);
                }

                await Task.Delay(interval * (0.9 + (Random.Shared.NextDouble() / 5)), time, stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The instance was removed, or somebody else checks it now.
        }
        finally
        {
            CountInstances(service, -1);
        }
    }

    /// <summary>Returns the scheduler of the service. It is kept while the service has instances.</summary>
    private FairScheduler CountInstances(string service, int added)
    {
        lock (_lock)
        {
            var (scheduler, instances) = _services.Remove(service, out var known)
                ? known
                : (admission.Partition(WorkClass.ServiceCheck), 0);
            if (instances + added > 0)
            {
                _services.Add(service, (scheduler, instances + added));
            }

            return scheduler;
        }
    }

    /// <summary>Returns how long the probe took.</summary>
    private async Task<TimeSpan> CheckAsync(
        string service,
        Func<CancellationToken, Task<ProbeResult>> probe,
        Func<ProbeResult, CancellationToken, Task> take,
        CancellationToken stop
    )
    {
        using var permit = await admission.Scheduler(WorkClass.HealthCheck).AcquireAsync(service, stop);
        var began = time.GetTimestamp();
        var result = await probe(stop);
        var took = time.GetElapsedTime(began);
        await take(result, stop);
        return took;
    }
}
