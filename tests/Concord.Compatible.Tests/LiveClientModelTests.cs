using System.Diagnostics;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible;

/// <summary>
/// Random events take registrations from their clients. After each round, an address is listed exactly if it has a live
/// process with the right to register. A round waits for the servers' timers, so many services share it. Leases do not
/// run out: the test revokes them.
/// </summary>
public sealed class LiveClientModelTests
{
    private const int Rounds = 6;
    private const int AuthRound = 1;
    private const int RestartRound = 4;

    /// <summary>The APIs through which the processes of one address register.</summary>
    private static readonly string[][] Families =
    [
        ["nacos"],
        ["nacos", "nacos-http"],
        ["eureka"],
        ["consul"],
    ];

    private static readonly string[] Events = ["join", "leave", "die", "delete", "deregister", "expire", "revoke"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, Tier.IsLong ? 5 : 1)];

    [SystemTest]
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_live_and_permitted_client_ends_up_listed_and_no_dead_one(int seed)
    {
        await using var host = await AdapterHost.StartAsync(3, configure: static options =>
            options with
            {
                ElectionTimeout = TimeSpan.FromSeconds(5),
            }
        );
        await host.CliAsync("role", "add", "r");
        await host.CliAsync("user", "add", "alice:alice", "--role", "r");
        var random = new Random(seed);
        var all = Enumerable.Range(0, 41).Select(n => new Address(host, $"s{n}", Families[n % 4], random)).ToList();
        try
        {
            foreach (var address in all)
            {
                await address.ApplyAsync("grant");
                await address.ApplyAsync("join");
                await address.ApplyAsync("join");
            }

            // Nothing happens to the two connections of the first address.
            for (var round = 0; round < Rounds; round++)
            {
                if (round == AuthRound)
                {
                    await host.EnableAuthAsync(3);
                }
                else if (round == RestartRound)
                {
                    var member = random.Next(1, 3);
                    await host.Cluster.StopAsync(member);
                    await host.Cluster.StartAsync(member, "existing");
                    await host.Cluster.LeaderAsync();
                }
                else
                {
                    foreach (var address in all.Skip(1))
                    {
                        var possible = Events.Where(one => round > AuthRound || one != "revoke").ToArray();
                        await address.ApplyAsync(address.Forced ?? possible[random.Next(possible.Length)]);
                    }
                }

                await SettleAsync(all);
            }

            // They register at the start, after 'auth enable' and after the restart, and never evict each other.
            Assert.All(all[0].Live, static one => Assert.InRange(one.Registrations, 1, 3));
            Assert.Empty(Events.Except(all.SelectMany(static one => one.Log)));
        }
        finally
        {
            all.ForEach(static address => address.Live.ForEach(static one => one.Dispose()));
        }
    }

    private static async Task SettleAsync(List<Address> all)
    {
        var waited = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(300));
        while (await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken))
        {
            await Task.WhenAll(all.SelectMany(static one => one.Live).Select(static one => one.TickAsync()));
            var wrong = all.FindAll(static one => !one.IsRight());
            if (wrong.Count == 0)
            {
                return;
            }

            Assert.True(waited.Elapsed < Wait.Bound, string.Join('\n', wrong));
        }
    }

    /// <summary>A service whose processes all have the same address.</summary>
    private sealed class Address(AdapterHost host, string service, string[] apis, Random random)
    {
        private bool _isPermitted;

        public List<LiveClient> Live { get; } = [];

        public List<string> Log { get; } = [];

        /// <summary>The only event that is possible next.</summary>
        public string? Forced =>
            !_isPermitted ? "grant"
            : Live.Count == 0 ? "join"
            : null;

        private RegistryStore Store => host.Server().Services.GetRequiredService<RegistryStore>();

        private RegistryInstance? Instance => Store.State().Instances(service).SingleOrDefault();

        private string Keys => $"/concord/registry/instances/{service}/";

        public async Task ApplyAsync(string action)
        {
            Log.Add(action);
            switch (action)
            {
                case "join":
                    Live.Add(new(host, apis[random.Next(apis.Length)], service, random.Next(3)));
                    await Live[^1].TickAsync();
                    break;
                case "leave" or "die":
                    await EndAsync(Live[random.Next(Live.Count)], deregisters: action == "leave");
                    break;
                case "delete":
                    // A predecessor's request arrives late.
                    await (apis[0] == "nacos" ? Live[0].DeleteOverHttpAsync() : Live[0].DeregisterAsync());
                    break;
                case "deregister":
                    await host.CliAsync("service", "deregister", service, Instance!.Id);
                    break;
                case "expire":
                    await ExpireAsync(alsoOfStream: true);
                    break;
                case "revoke":
                    await host.CliAsync("role", "revoke", "r", Keys, "--prefix");
                    _isPermitted = false;
                    await ExpireAsync(alsoOfStream: false);
                    break;
                default:
                    await host.CliAsync("role", "grant", "r", "readwrite", Keys, "--prefix");
                    _isPermitted = true;
                    break;
            }

            // The model reads the first member, which must have applied the event.
            await Store.ReadAsync(TestContext.Current.CancellationToken);
        }

        public bool IsRight()
        {
            var listed = Instance is { IsExpired: false } known && known.State.IsHealthy() ? known : null;
            if (!_isPermitted || Live.Count == 0)
            {
                return listed is null;
            }

            // A closed connection keeps its instance for some seconds, and so does one from before access control.
            var isSecure = Store.View().Auth.IsEnabled;
            return listed is not null
                && (
                    !IsOnStream(listed)
                    || Live.Exists(one => one.Mark == listed.Record.Metadata.GetValueOrDefault("mark"))
                )
                && Live.TrueForAll(one =>
                    one.BelievesRegistered && (one.Api != "nacos" || one.WasIdentified == isSecure)
                );
        }

        public override string ToString() =>
            $"{service} of [{string.Join(' ', Live.Select(static one => $"{one.Api}:{one.BelievesRegistered}"))}] "
            + $"is '{Instance?.State}' after {string.Join(' ', Log)}";

        private async Task EndAsync(LiveClient process, bool deregisters)
        {
            if (deregisters)
            {
                await process.DeregisterAsync();
            }

            process.Dispose();
            Live.Remove(process);

            // Without heartbeats, a lease would run out.
            if (Live.TrueForAll(static one => one.Api == "nacos"))
            {
                await ExpireAsync(alsoOfStream: false);
            }
        }

        private async Task ExpireAsync(bool alsoOfStream)
        {
            var stop = TestContext.Current.CancellationToken;
            await Store.ReadAsync(stop);
            if (Instance is { BeatRevision: > 0 } known && (alsoOfStream || !IsOnStream(known)))
            {
                await Store.RevokeAsync(new(known.Lease), stop);
            }
        }

        private bool IsOnStream(RegistryInstance known) => StreamOwnership.IsOnStream(Store.State(), known);
    }
}
