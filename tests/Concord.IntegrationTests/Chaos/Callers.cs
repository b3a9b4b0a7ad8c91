using System.Collections.Concurrent;
using System.Diagnostics;
using Concord.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.IntegrationTests.Chaos;

/// <summary>
/// Callers that call the service all the time. Some choose the instance themselves, as the documentation shows. Others
/// go through the gateway and do not handle failures.
/// </summary>
internal sealed class Callers : IAsyncDisposable
{
    /// <summary>
    /// The usual run has few callers, because they share a small machine with twelve other processes.
    /// </summary>
    private static readonly int OfEachKind = Tier.IsLong ? 4 : 2;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _stop = new();
    private readonly ServiceProvider _services;
    private readonly HttpClient _users;
    private readonly Task[] _all;
    private readonly ConcurrentQueue<string> _failures = [];
    private long _count;
    private long _worstTicks;

    public Callers(ChaosWorld world, string cacheDirectory)
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddConcordClient(
            new ConcordClientOptions
            {
                Endpoints = [.. world.Cluster.Addresses.Select(address => new Uri(address))],
                Credentials = ConcordCredentials.Parse(ChaosWorld.User, null),
            }
        );
        services.AddConcordBalancing(options => options.CacheDirectory = cacheDirectory);
        services
            .AddHttpClient(ChaosWorld.Service, http => http.BaseAddress = new Uri($"http://{ChaosWorld.Service}"))
            .AddConcordBalancing()
            .AddStandardResilienceHandler();
        _services = services.BuildServiceProvider();
        _users = new HttpClient { BaseAddress = new Uri(world.Gateway), Timeout = TimeSpan.FromSeconds(60) };
        var balanced = _services.GetRequiredService<IHttpClientFactory>();
        _all =
        [
            .. Enumerable
                .Range(0, OfEachKind)
                .Select(_ => CallAsync("caller", () => balanced.CreateClient(ChaosWorld.Service))),
            .. Enumerable.Range(0, OfEachKind).Select(_ => CallAsync("user", () => _users)),
        ];
    }

    public long Count => Interlocked.Read(ref _count);

    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>The longest that anybody waited for an answer.</summary>
    public TimeSpan Worst => TimeSpan.FromTicks(Interlocked.Read(ref _worstTicks));

    /// <summary>Describes the current fault. It is recorded with each failure.</summary>
    public string Meanwhile { get; set; } = "nothing";

    /// <summary>Waits for more answers.</summary>
    public Task MoreAsync(int count)
    {
        var goal = Count + count;
        return Chaos.UntilAsync(() => Task.FromResult(Count >= goal), $"{count} more answers");
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_all);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _users.Dispose();
        await _services.DisposeAsync();
        _stop.Dispose();
    }

    private async Task CallAsync(string who, Func<HttpClient> client)
    {
        await Task.Yield();
        using var timer = new PeriodicTimer(Pace);
        while (!_stop.IsCancellationRequested)
        {
            var (started, began) = (Stopwatch.GetTimestamp(), Meanwhile);
            string? failure = null;
            try
            {
                using var answer = await client().GetAsync("/");
                failure = answer.IsSuccessStatusCode
                    ? null
                    : $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
            }
            catch (Exception error)
            {
                failure = $"{error.GetType().Name}: {error.Message}";
            }

            var took = Stopwatch.GetElapsedTime(started);
            if (failure is not null)
            {
                _failures.Enqueue($"{who}, after {took.TotalSeconds:0.0} s, begun during '{began}': {failure}");
            }

            for (
                var worst = Interlocked.Read(ref _worstTicks);
                took.Ticks > worst;
                worst = Interlocked.Read(ref _worstTicks)
            )
            {
                Interlocked.CompareExchange(ref _worstTicks, took.Ticks, worst);
            }

            Interlocked.Increment(ref _count);
            await timer.WaitForNextTickAsync();
        }
    }
}
