using System.Text.RegularExpressions;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Registry;
using Concord.IntegrationTests.Faults;

namespace Concord.IntegrationTests.Chaos;

/// <summary>
/// Three servers and four hosts, each in a network of its own, a gateway, and twenty instances of one service. The
/// callers and followers run in the process of the test.
/// </summary>
internal sealed partial class ChaosWorld : IAsyncDisposable
{
    public const string Service = "shop";
    public const int Servers = 3;
    public const int Hosts = 4;

    /// <summary>
    /// All clients sign in as this user from the start. Access control is switched on and off during the test.
    /// </summary>
    public const string User = "root:root";

    private const string Routes = """
        routes:
          shop:
            service: shop
            match: { path: "/{**rest}" }
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly List<ChaosHost> _hosts = [];
    private readonly List<ConcordClient> _each = [];
    private TestProcess? _gateway;

    private ChaosWorld(NetworkNamespaces network, ClusterProcesses cluster)
    {
        (Network, Cluster) = (network, cluster);
        Client = Of(cluster.Addresses);
    }

    public NetworkNamespaces Network { get; }

    public ClusterProcesses Cluster { get; }

    public IReadOnlyList<ChaosHost> AllHosts => _hosts;

    /// <summary>A client that knows all servers.</summary>
    public ConcordClient Client { get; }

    public string Folder => _folder.Path;

    public string Gateway { get; private set; } = "";

    /// <summary>The processes that are running now, with their names.</summary>
    public IEnumerable<(string Name, int Process)> Processes =>
        [
            .. Cluster.Running.Select((server, i) => ($"server {i}", server.Process.Id)),
            .. _hosts.SelectMany(host =>
                host.Processes.Select((process, i) => ($"{(i == 0 ? "agent" : "service")} {host.Name}", process.Id))
            ),
            ("gateway", _gateway!.Id),
        ];

    /// <summary>The output of all processes. A failing test shows it.</summary>
    public string Output =>
        string.Join(
            "\n",
            [
                .. Cluster.Running.Select(server => server.Process.Output),
                .. _hosts.SelectMany(host => host.Processes).Select(process => process.Output),
                _gateway?.Output ?? "",
            ]
        );

    public static async Task<ChaosWorld> StartAsync(NetworkNamespaces network)
    {
        var cluster = await ClusterProcesses.StartAsync(
            Servers,
            network.Site,
            "--gossip-listen",
            $"{ClusterProcesses.HostOfMember}:0",
            "--gossip-profile",
            "fast",
            "--auth-token-ttl",
            "5",
            "--bcrypt-cost",
            "4",
            "--quota-backend-bytes",
            "33554432"
        );
        var world = new ChaosWorld(network, cluster);
        try
        {
            await world.StartAsync();
            return world;
        }
        catch
        {
            await world.DisposeAsync();
            throw;
        }
    }

    public static ConcordClient Of(IEnumerable<string> addresses) =>
        new(
            new ConcordClientOptions
            {
                Endpoints = [.. addresses.Select(address => new Uri(address))],
                Credentials = ConcordCredentials.Parse(User, null),
            }
        );

    /// <summary>Whether every server shows all instances as healthy, and no other instances.</summary>
    public async Task<bool> IsWholeAsync()
    {
        foreach (var client in _each)
        {
            var known = await TryListAsync(client);
            if (
                known?.Instances.Count != Hosts * ChaosHost.Instances
                || known.Instances.Any(one => one.State != InstanceState.Passing)
            )
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The number of instances of a host that receive calls.</summary>
    public async Task<int?> CallableAsync(ChaosHost host) =>
        (await TryListAsync(Client))?.Instances.Count(one =>
            one.State == InstanceState.Passing && one.Id.StartsWith(host.Name + "-", StringComparison.Ordinal)
        );

    public async Task PublishAsync(string path, string yaml)
    {
        var configuration = ConfigurationPath.Parse(path);
        while (true)
        {
            try
            {
                // It does no harm if the same draft is written twice.
                await Client.Configs.PutDraftAsync(
                    configuration,
                    new ConfigurationDocument(DocumentFormat.Yaml, yaml),
                    "chaos"
                );
                await Client.Configs.PublishAsync(
                    [ReleaseTarget.Of(configuration)],
                    new PublishOptions { Author = "chaos" }
                );
                return;
            }
            catch (ConcordException error)
                when (error.IsTransient || error is ConcordServerException { Code: "no_space" })
            {
                // If a server dies, nobody knows whether a write was applied. Freed space is usable a moment later.
            }
            catch (ConcordServerException error) when (error.Code == "nothing_to_publish")
            {
                // The previous attempt has succeeded.
                return;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _each.Append(Client))
        {
            await client.DisposeAsync();
        }

        if (_gateway is not null)
        {
            await _gateway.DisposeAsync();
        }

        foreach (var host in _hosts)
        {
            await host.DisposeAsync();
        }

        await Cluster.DisposeAsync();
        _folder.Dispose();
    }

    private async Task StartAsync()
    {
        _each.AddRange(Cluster.Addresses.Select(address => Of([address])));
        await PublishAsync("gateway/prod", Routes);
        await PublishAsync($"{Service}/prod", "number: 0");
        _hosts.AddRange(
            Enumerable
                .Range(0, Hosts)
                .Select(i => new ChaosHost(Network.Site(Servers + i), _folder.Path, $"h{i}", Cluster.Addresses))
        );
        await Task.WhenAll([StartGatewayAsync(), .. _hosts.Select(host => host.StartAsync())]);
        using var http = new HttpClient { BaseAddress = new Uri(Gateway) };
        await Chaos.UntilAsync(async () => (await http.GetAsync("/")).IsSuccessStatusCode, "the gateway has its route");
        await Chaos.UntilAsync(IsWholeAsync, "all instances are registered");
    }

    private async Task StartGatewayAsync()
    {
        _gateway = TestProcess.Start(
            Built.Gateway,
            [
                "--endpoints",
                string.Join(',', Cluster.Addresses),
                "--listen-urls",
                "http://127.0.0.1:0",
                "--listen-admin-url",
                "http://127.0.0.1:0",
                "--cache-dir",
                _folder["gateway"],
            ],
            new Dictionary<string, string> { ["CONCORD_USER"] = User }
        );
        Gateway = Traffic()
            .Match(await _gateway.WaitForLineAsync(line => Traffic().IsMatch(line)))
            .Groups["traffic"]
            .Value;
    }

    private static async Task<ServiceView?> TryListAsync(ConcordClient client)
    {
        try
        {
            return await client.Registry.ListInstancesAsync(InstanceFilter.Of(Service));
        }
        catch (ConcordException error) when (error.IsTransient)
        {
            return null;
        }
    }

    [GeneratedRegex(@"Traffic at (?<traffic>http://\S+?),? ")]
    private static partial Regex Traffic();
}
