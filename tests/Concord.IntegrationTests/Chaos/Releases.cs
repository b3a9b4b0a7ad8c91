using System.Globalization;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Subscriptions;

namespace Concord.IntegrationTests.Chaos;

/// <summary>
/// Publishes one release after another, and checks who uses the newest one: the processes behind agents, and the
/// clients of the servers.
/// </summary>
internal sealed class Releases(ChaosWorld world) : IAsyncDisposable
{
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(2) };
    private readonly List<(ConcordClient Client, ConfigSubscription Subscription)> _followers =
    [
        .. Enumerable
            .Range(0, 3)
            .Select(_ =>
            {
                var client = ChaosWorld.Of(world.Cluster.Addresses);
                return (client, client.Subscribe(new ConfigurationView(ChaosWorld.Service, "prod")));
            }),
    ];

    private int _number;

    /// <summary>The longest time that a reachable follower waited for the newest release.</summary>
    public TimeSpan Worst { get; private set; }

    public int Count => _number;

    /// <summary>
    /// Publishes a release and waits until all followers have it, except for one host that cannot get it.
    /// </summary>
    public async Task PublishAsync(ChaosHost? without = null)
    {
        _number++;
        await world.PublishAsync($"{ChaosWorld.Service}/prod", $"number: {_number}");
        await HaveAsync(without);
    }

    /// <summary>Waits until all followers have the newest release.</summary>
    public async Task HaveAsync(ChaosHost? without = null)
    {
        var newest = _number.ToString(CultureInfo.InvariantCulture);
        var took = await Task.WhenAll([
            .. world
                .AllHosts.Where(host => host != without)
                .Select(host =>
                    Chaos.UntilAsync(() => AnswersAsync(host, newest), $"{host.Name} has release {newest}")
                ),
            .. _followers.Select(
                (one, i) =>
                    Chaos.UntilAsync(
                        () => Task.FromResult(one.Subscription.Current?.Settings.GetValueOrDefault("number") == newest),
                        $"follower {i} has release {newest}"
                    )
            ),
        ]);
        Worst = took.Append(Worst).Max();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (client, subscription) in _followers)
        {
            await subscription.DisposeAsync();
            await client.DisposeAsync();
        }

        _http.Dispose();
    }

    private async Task<bool> AnswersAsync(ChaosHost host, string number)
    {
        try
        {
            return (await _http.GetStringAsync(host.Service)).EndsWith(" " + number, StringComparison.Ordinal);
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
