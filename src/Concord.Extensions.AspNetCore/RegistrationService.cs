using Concord.Client;
using Concord.Client.Registry;
using Concord.Protocol;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.AspNetCore;

/// <summary>
/// Registers the application when its server listens, reports its health, and deregisters it before the server stops.
/// It never blocks the application: without a reachable registry, the application starts, works and stops as usual.
/// </summary>
internal sealed class RegistrationService(
    ConcordClient client,
    RegistrationSettings settings,
    IServer? server,
    KestrelServerOptions? kestrel,
    HealthCheckService health,
    HostOptions host,
    ILogger log
) : IHostedLifecycleService, IAsyncDisposable
{
    /// <summary>
    /// How long the health checks may take. A check that hangs must not hide the others for longer than that.
    /// </summary>
    private static readonly TimeSpan HealthTimeLimit = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a registration may still take if the application stops meanwhile. If it were cancelled, the server
    /// would see a lost connection and mark the instance as critical.
    /// </summary>
    private static readonly TimeSpan RegisteringTimeLimit = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private InstanceRegistration? _instance;
    private ServiceRegistration? _registration;
    private bool _wasReady;
    private string? _problem;
    private int _failures;

    /// <summary>The last run of the health checks.</summary>
    private Task<HealthReport>? _looking;

    private string Id => _instance?.Id ?? settings.Id ?? Environment.MachineName.ToLowerInvariant();

    public Task StartingAsync(CancellationToken cancellationToken) =>
        settings.DrainTime < host.ShutdownTimeout || host.ShutdownTimeout == Timeout.InfiniteTimeSpan
            ? Task.CompletedTask
            : throw new InvalidOperationException(
                $"DrainTime ({settings.DrainTime}) uses up the host's ShutdownTimeout ({host.ShutdownTimeout}), "
                    + $"so requests in flight cannot finish: "
                    + $"make {RegistrationSettings.Section}:DrainTime shorter, or HostOptions.ShutdownTimeout longer."
            );

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>All services have started, so the server listens.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Runs before any service stops, including the web server. So requests are answered as long as callers may still
    /// send some.
    /// </summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        if (_registration is not { } registration)
        {
            return;
        }

        var instance = registration.Instance;
        try
        {
            RegistrationLog.Draining(log, instance.Service, instance.Id, settings.DrainTime);
            await registration.StopAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            RegistrationLog.NotDeregistered(log, instance.Service, instance.Id);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        if (_registration is { } registration)
        {
            await registration.DisposeAsync().ConfigureAwait(false);
        }

        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (await HoldAsync().ConfigureAwait(false) is { } wait)
            {
                await Task.Delay(wait, client.Options.TimeProvider, _stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The host stops.
        }
        catch (Exception error)
        {
            RegistrationLog.Failed(log, error, settings.Service);
        }
    }

    /// <summary>
    /// Registers, and keeps the registration until it ends. Returns how long to wait before the next attempt; null: no
    /// further attempt.
    /// </summary>
    private async Task<TimeSpan?> HoldAsync()
    {
        using var registering = new CancellationTokenSource();
        using var stopping = _stop.Token.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).CancelAfter(RegisteringTimeLimit),
            registering
        );
        try
        {
            if (_instance is null)
            {
                if (await EndpointsAsync().ConfigureAwait(false) is not { Count: > 0 } endpoints)
                {
                    RegistrationLog.NoEndpoint(log, settings.Service);
                    return null;
                }

                _instance = InstanceAt(endpoints);
            }

            if (_registration is { } former)
            {
                _registration = null;
                await former.DisposeAsync().ConfigureAwait(false);
            }

            var instance = _instance;
            var verdict = await JudgeAsync().ConfigureAwait(false);
            _registration = await client
                .Registry.RegisterAsync(
                    instance with
                    {
                        State = verdict.State,
                        Reason = verdict.Reason,
                    },
                    new() { TimeToLive = settings.TimeToLive, DrainTime = settings.DrainTime },
                    registering.Token
                )
                .ConfigureAwait(false);
            (_problem, _failures) = (null, 0);
            RegistrationLog.Registered(
                log,
                instance.Service,
                instance.Id,
                string.Join(' ', instance.Endpoints),
                verdict.State
            );
            await TellAsync(_registration, verdict).ConfigureAwait(false);
            return null;
        }
        catch (ConcordServerException refusal) when (refusal.Code == "superseded")
        {
            // Registering again would take the id from the other process, which would then do the same.
            RegistrationLog.Superseded(log, settings.Service, Id);
            return null;
        }
        catch (ConcordException error)
        {
            var wait = PauseAfter(error) * (0.5 + (Random.Shared.NextDouble() / 2));

            // The same reason is logged as a warning only once.
            RegistrationLog.Refused(
                log,
                error.Message == _problem ? LogLevel.Debug : LogLevel.Warning,
                settings.Service,
                Id,
                wait,
                error.Message
            );
            _problem = error.Message;
            return wait;
        }
    }

    /// <summary>
    /// A registry that starts at the same time as the application is available soon, so the pause is short. After a
    /// refusal, it is longer.
    /// </summary>
    private TimeSpan PauseAfter(ConcordException error)
    {
        var (min, max) = (client.Options.BackoffMin, client.Options.BackoffMax);
        return error.IsTransient ? RetryDelay.After(++_failures, min, max) : max;
    }

    /// <summary>Reports each change of health until the registration ends. Throws if it ended unexpectedly.</summary>
    private async Task TellAsync(ServiceRegistration registration, HostHealthState last)
    {
        using var timer = new PeriodicTimer(settings.HealthPeriod, client.Options.TimeProvider);

        // It may have taken long to find a server. So the first health check runs at once.
        for (var tick = Task.FromResult(true); ; tick = timer.WaitForNextTickAsync(_stop.Token).AsTask())
        {
            if (await Task.WhenAny(tick, registration.Completion).ConfigureAwait(false) == registration.Completion)
            {
                await registration.Completion.ConfigureAwait(false);
                return;
            }

            await tick.ConfigureAwait(false);
            var verdict = await JudgeAsync().ConfigureAwait(false);
            if (verdict == last)
            {
                continue;
            }

            if (verdict.State != last.State)
            {
                RegistrationLog.StateChanged(
                    log,
                    settings.Service,
                    registration.Instance.Id,
                    verdict.State,
                    verdict.Reason
                );
            }

            last = verdict;
            await SayAsync(registration, verdict).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits for a server only until the next health check is due. The registration itself sends the newest state as
    /// soon as a server can be reached.
    /// </summary>
    private async Task SayAsync(ServiceRegistration registration, HostHealthState verdict)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        timeLimit.CancelAfter(settings.HealthPeriod);
        try
        {
            await registration.SetStateAsync(verdict.State, verdict.Reason, timeLimit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            // No server can be reached at the moment.
        }
    }

    private async Task<HostHealthState> JudgeAsync()
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        timeLimit.CancelAfter(HealthTimeLimit);
        HostHealthState verdict;
        try
        {
            // A check that hangs may ignore the cancellation. No second run is started beside it.
            if (_looking is not { IsCompleted: false })
            {
                _looking = health.CheckHealthAsync(settings.HealthPredicate, timeLimit.Token);
            }

            verdict = HostHealthState.Of(await _looking.WaitAsync(timeLimit.Token).ConfigureAwait(false), _wasReady);
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            verdict = HostHealthState.Failed(
                $"The health checks did not answer within {HealthTimeLimit.TotalSeconds:0} s.",
                _wasReady
            );
            RegistrationLog.NoVerdict(log, settings.Service, verdict.Reason);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            verdict = HostHealthState.Failed(error.Message, _wasReady);
            RegistrationLog.NoVerdict(log, settings.Service, verdict.Reason);
        }

        _wasReady |= verdict.State is InstanceState.Passing or InstanceState.Warning;
        return verdict;
    }

    private async Task<IReadOnlyList<ServiceEndpoint>> EndpointsAsync()
    {
        var endpoints = settings.Endpoints.Count > 0 ? settings.Endpoints : await BoundAsync().ConfigureAwait(false);
        return endpoints.Count > 0 && settings.MapEndpoints is { } map ? map(endpoints) : endpoints;
    }

    private async Task<IReadOnlyList<ServiceEndpoint>> BoundAsync()
    {
        var registry = client.CurrentEndpoint;
        var bound = server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var endpoints = await AdvertisedEndpoints
            .OfAsync(bound, Http2OnlyPorts.Of(kestrel).Contains, settings.AdvertisedHost, isIPv4Only =>
                new LocalAddress(client, isIPv4Only).FindAsync(_stop.Token)
            )
            .ConfigureAwait(false);
        if (
            endpoints.Count > 0
            && endpoints.All(one => AdvertisedEndpoints.IsLoopback(one.Host))
            && !AdvertisedEndpoints.IsLoopback(registry.DnsSafeHost)
        )
        {
            RegistrationLog.OnlyLoopback(log, settings.Service, endpoints[0].Host, registry.Authority);
        }

        return endpoints;
    }

    private InstanceRegistration InstanceAt(IReadOnlyList<ServiceEndpoint> endpoints) =>
        new()
        {
            Service = settings.Service,
            Id = settings.Id ?? $"{Environment.MachineName.ToLowerInvariant()}-{endpoints[0].Port}",
            Endpoints = endpoints,
            Environment = settings.Environment ?? "",
            Zone = settings.Zone,
            Region = settings.Region,
            Version = settings.Version,
            Weight = settings.Weight,
            Tags = settings.Tags,
            Metadata = settings.Metadata,
        };
}
