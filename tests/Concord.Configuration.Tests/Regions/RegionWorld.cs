using Concord.Client;
using Concord.Client.Cluster;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Regions;

/// <summary>Several clusters of one server each, as regions that know each other.</summary>
internal sealed class RegionWorld : IAsyncDisposable
{
    private readonly List<(ConcordServer? Server, ServerOptions Options, string Directory)> _clusters = [];

    public ConcordClient this[int region] => Clients[region];

    public List<ConcordClient> Clients { get; } = [];

    public IServiceProvider Services(int region) => _clusters[region].Server!.Services;

    /// <param name="areLinked">Whether they know each other.</param>
    /// <param name="configure">Changes the options of the region with a number.</param>
    public static async Task<RegionWorld> StartAsync(
        int count,
        bool areLinked = true,
        Func<int, ServerOptions, ServerOptions>? configure = null
    )
    {
        var world = new RegionWorld();
        for (var i = 0; i < count; i++)
        {
            var directory = System.IO.Directory.CreateTempSubdirectory("concord-region-").FullName;
            var options = new ServerOptions
            {
                Name = $"r{i}",
                DataDir = directory,

                // A region that comes back must have the address that the others know.
                ListenClientUrls = [new($"http://127.0.0.1:{ReservedPorts.Next()}")],
                LogLevel = LogLevel.Warning,
            };
            options = configure?.Invoke(i, options) ?? options;
            var server = await ConcordServer.StartAsync(options);
            world._clusters.Add((server, options, directory));
            world.Clients.Add(
                new ConcordClient(new ConcordClientOptions { Endpoints = server.ClientUrls, CallTimeout = Wait.Bound })
            );
        }

        for (var i = 1; areLinked && i < count; i++)
        {
            await world.AddAsync(0, i);
        }

        return world;
    }

    /// <summary>Regions wait for each other only briefly, and a new server on a busy machine may need longer.</summary>
    public Task AddAsync(int from, int region) =>
        Wait.UntilAsync(
            async () =>
            {
                try
                {
                    await this[from].Regions.AddAsync(Region(region), Region(from));
                    return true;
                }
                catch (ConcordException error) when (error.Message.Contains("in time", StringComparison.Ordinal))
                {
                    return false;
                }
            },
            $"{Name(region)} is added"
        );

    public NewRegion Region(int region) =>
        new(Name(region), [_clusters[region].Options.ListenClientUrls[0].GetLeftPart(UriPartial.Authority)]);

    public static string Name(int region) => $"region{region}";

    public async Task StopAsync(int region)
    {
        var (server, options, directory) = _clusters[region];
        await server!.DisposeAsync();
        _clusters[region] = (null, options, directory);
    }

    /// <summary>The region comes back with an empty disk.</summary>
    public async Task ReplaceAsync(int region)
    {
        await StopAsync(region);
        System.IO.Directory.Delete(_clusters[region].Directory, recursive: true);
        await RestartAsync(region);
    }

    public async Task RestartAsync(int region)
    {
        var (_, options, directory) = _clusters[region];
        _clusters[region] = (await ConcordServer.StartAsync(options), options, directory);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in Clients)
        {
            await client.DisposeAsync();
        }

        foreach (var (server, _, directory) in _clusters)
        {
            await (server?.DisposeAsync() ?? default);
            System.IO.Directory.Delete(directory, recursive: true);
        }
    }
}
