using Concord.Admission;

namespace Concord.Checks;

/// <summary>
/// Runs checks again and again. Each has its own interval, and they do not all run at the same time. The number of
/// checks at once is limited.
/// </summary>
/// <param name="fault">Gets the exception of a check that failed because of a bug. The checks continue.</param>
public sealed class CheckSchedule(TimeProvider time, Action<Exception> fault)
{
    /// <summary>The maximum number of concurrent checks. Each needs a socket, a thread or a write.</summary>
    private const int ChecksMax = 128;

    /// <summary>The same for one service. Its checks may all hang, and those of others must go on.</summary>
    private const int ServiceChecksMax = 96;

    /// <summary>The same for all slow checks. One service cannot take all of these places.</summary>
    private const int SlowChecksMax = 112;

    /// <summary>A check is slow if its last run took longer than this.</summary>
    private static readonly TimeSpan QuickRun = TimeSpan.FromSeconds(1);

    /// <summary>A check is also slow if it may take longer than this.</summary>
    private static readonly TimeSpan QuickTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Slow checks need one of these too, because the checks of many services may hang at once.</summary>
    private readonly FairPlaces _slow = new(SlowChecksMax);
    private readonly FairPlaces _places = new(ChecksMax);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (FairPlaces Places, int Instances)> _services = new(StringComparer.Ordinal);

    /// <summary>Repeats the check of one instance until it is cancelled.</summary>
    /// <param name="service">The service of the instance. Services take turns, so a service whose instances do not
    /// answer does not delay the checks of the others.</param>
    /// <param name="probe">Runs one check.</param>
    /// <param name="take">Handles the result. The check keeps its place meanwhile, because thousands of instances may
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
                await ofService.EnterAsync(service, stop);
                try
                {
                    lastRun =
                        lastRun > QuickRun || check.TimeoutMs > QuickTimeout.TotalMilliseconds
                            ? await CheckSlowAsync(service, probe, take, stop)
                            : await CheckAsync(service, probe, take, stop);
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
                finally
                {
                    ofService.Leave();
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

    /// <summary>Returns the places of the service. They are kept while it has instances.</summary>
    private FairPlaces CountInstances(string service, int added)
    {
        lock (_lock)
        {
            var (places, instances) = _services.Remove(service, out var known) ? known : (new(ServiceChecksMax), 0);
            if (instances + added > 0)
            {
                _services.Add(service, (places, instances + added));
            }

            return places;
        }
    }

    private async Task<TimeSpan> CheckSlowAsync(
        string service,
        Func<CancellationToken, Task<ProbeResult>> probe,
        Func<ProbeResult, CancellationToken, Task> take,
        CancellationToken stop
    )
    {
        await _slow.EnterAsync(service, stop);
        try
        {
            return await CheckAsync(service, probe, take, stop);
        }
        finally
        {
            _slow.Leave();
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
        await _places.EnterAsync(service, stop);
        try
        {
            var began = time.GetTimestamp();
            var result = await probe(stop);
            var took = time.GetElapsedTime(began);
            await take(result, stop);
            return took;
        }
        finally
        {
            // Checks that fail at once would always find a free place, so thousands would run before any call.
            await Task.Yield();
            _places.Leave();
        }
    }
}
