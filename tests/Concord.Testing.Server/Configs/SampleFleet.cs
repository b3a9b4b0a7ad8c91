using System.Collections.Concurrent;
using Concord.Client;
using Concord.Client.Registry;
using Concord.Client.Subscriptions;
using Concord.Tests.Client;

namespace Concord.Tests.Configs;

/// <summary>
/// Real clients that follow APP/prod and register as APP. They reject <c>mode=invalid</c>, and are critical while they
/// have <c>mode=unhealthy</c>. Each has a host of its own, APP-0 and so on; even ones are in the zone a, odd ones in b.
/// </summary>
internal sealed class SampleFleet(string application, Func<int, ConcordClientOptions> options) : IAsyncDisposable
{
    private readonly List<Instance> _instances = [];

    public IReadOnlyList<Instance> Instances => _instances;

    /// <summary>Returns when the servers know that each has applied what is published.</summary>
    public async Task AddAsync(int count)
    {
        foreach (var index in Enumerable.Range(_instances.Count, count))
        {
            _instances.Add(new(new(options(index) with { Host = $"{application}-{index}" }), application));
            await _instances[index].RegisterAsync(application, index % 2 == 0 ? "a" : "b");
        }

        var configs = _instances[^1].Client.Configs;
        await Wait.UntilAsync(
            async () =>
                (await configs.ListInstancesAsync(application, "prod")).Count(static one => one.AppliedRelease > 0)
                == _instances.Count,
            "all instances have reported"
        );
    }

    public Task UntilAsync(int count, string mode) =>
        Wait.UntilAsync(() => _instances.Count(one => one.Mode == mode) == count, $"{count} instances have {mode}");

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_instances.Select(static one => one.Client.DisposeAsync().AsTask()));

    internal sealed class Instance
    {
        private volatile ServiceRegistration? _registration;

        public Instance(ConcordClient client, string application)
        {
            Client = client;
            Subscription = client.Subscribe(new(application, "prod"), new ConfigSubscriptionOptions { Judge = Judge });
        }

        public ConcordClient Client { get; }

        public ConfigSubscription Subscription { get; }

        public string? Mode => Subscription.Current?.Settings["mode"];

        /// <summary>Every mode that it was sent in a release.</summary>
        public ConcurrentQueue<string?> Received { get; } = new();

        public async Task RegisterAsync(string service, string zone) =>
            _registration = await Client.Registry.RegisterAsync(
                new InstanceRegistration
                {
                    Service = service,
                    Id = Client.Options.Host,
                    Zone = zone,
                    State = InstanceState.Passing,
                    Endpoints = [],
                },
                new() { DrainTime = TimeSpan.Zero, TimeToLive = TimeSpan.FromMinutes(1) },
                default
            );

        public Task DrainAsync() => _registration!.DrainAsync();

        private ConfigVerdict Judge(SettingsSnapshot snapshot)
        {
            var mode = snapshot.Settings.GetValueOrDefault("mode");
            if (!snapshot.IsProposed)
            {
                Received.Enqueue(mode);
                _ =
                    mode == "unhealthy"
                        ? _registration?.SetStateAsync(InstanceState.Critical, "the database refuses", default)
                        : _registration?.SetStateAsync(InstanceState.Passing, "", default);
            }

            return mode == "invalid" ? ConfigVerdict.Rejected("mode must not be invalid") : ConfigVerdict.Accepted;
        }
    }
}
