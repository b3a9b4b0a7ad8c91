using Concord.Client;
using Concord.Client.Kv;

namespace Concord.IntegrationTests.Chaos;

/// <summary>A fault that is caused and then repaired.</summary>
/// <param name="BeginAsync">Returns the host that cannot get updates meanwhile, if there is one.</param>
internal sealed record Fault(string Name, Func<Random, Task<ChaosHost?>> BeginAsync, Func<Task> EndAsync)
{
    /// <summary>Whether a release can be published during the fault.</summary>
    public bool TakesReleases { get; init; } = true;
}

/// <summary>
/// The faults of servers and hosts. Only one occurs at a time, so another process can always do the work.
/// </summary>
internal sealed class Faults(ChaosWorld world, Releases releases)
{
    private const string Filler = "filler/";

    /// <summary>
    /// The first host is frozen and cut off, but never restarted. So a leak in an agent or a service adds up there.
    /// </summary>
    private const int LastingHosts = 1;

    private readonly ClusterProcesses _cluster = world.Cluster;
    private int _restored;
    private int _server;
    private ChaosHost? _host;

    /// <summary>
    /// One fault of each kind: a process ends, a process hangs, and a process runs but gets no updates.
    /// </summary>
    public IReadOnlyList<Fault> Some =>
        [
            OfServer("the leading server is killed", _cluster.KillAsync, _cluster.StartAsync),
            OfHost(
                "a host is frozen",
                host => Do(host, process => process.Freeze()),
                host => Do(host, process => process.Thaw())
            ),
            OfServer(
                "the leading server hears no other one",
                server => world.Network.SplitAsync(server),
                _ => world.Network.HealAsync()
            ),
        ];

    /// <summary>
    /// The last fault of a long round. It makes the resources of the servers comparable: a log that was recently full
    /// costs memory at the start, and the new servers have no log.
    /// </summary>
    public Fault Last =>
        new(
            "the cluster is restored from a copy",
            async _ =>
            {
                await RestoreAsync();
                return null;
            },
            () => Task.CompletedTask
        );

    /// <summary>All faults except the last one. Their order has no meaning.</summary>
    public IReadOnlyList<Fault> All =>
        [
            .. Some,
            OfServer(
                "the leading server is frozen",
                server => Do(server, process => process.Freeze()),
                server => Do(server, process => process.Thaw())
            ),
            OfServer("the leading server is cut off", world.Network.UnplugAsync, world.Network.PlugAsync),
            OfServer("the leading server is restarted", _cluster.TerminateAsync, _cluster.StartAsync),
            OfHost("a host is killed", host => host.KillAsync(), host => host.StartAsync(), spared: LastingHosts),
            OfHost(
                "a host is cut off",
                host => world.Network.UnplugAsync(NumberOf(host)),
                host => world.Network.PlugAsync(NumberOf(host))
            ),
            OfAgent("an agent is killed", host => host.RestartAgentAsync(kills: true)),
            OfAgent("an agent is restarted", host => host.RestartAgentAsync(kills: false)),
            OfAgent("a service is deployed", host => host.DeployAsync()),
            new(
                "all servers are killed",
                async _ =>
                {
                    await OnAllAsync(_cluster.KillAsync);
                    return null;
                },
                () => OnAllAsync(_cluster.StartAsync)
            )
            {
                TakesReleases = false,
            },
            OfAgent("the cluster is restored from a copy from before a deployment", host =>
                RestoreAsync(host.DeployAsync)
            ),
            OfHost(
                "the store is full and a host is frozen",
                async host =>
                {
                    await FillAsync();
                    await Do(host, process => process.Freeze());
                },
                async host =>
                {
                    await Do(host, process => process.Thaw());
                    await PatientAsync(() => world.Client.Kv.DeleteAsync(KeyRange.Prefix(Filler)));
                }
            ) with
            {
                TakesReleases = false,
            },
            new(
                "access is switched on",
                async _ =>
                {
                    await PatientAsync(AddRootAsync);
                    await PatientAsync(() => world.Client.Auth.AuthEnableAsync(new()).ResponseAsync);
                    return null;
                },
                () => PatientAsync(() => world.Client.Auth.AuthDisableAsync(new()).ResponseAsync)
            ),
            new(
                "everybody is signed out",
                async _ =>
                {
                    await PatientAsync(AddRootAsync);
                    await PatientAsync(() => world.Client.Auth.AuthEnableAsync(new()).ResponseAsync);

                    // Every client that has received this release has a token. A password change makes all tokens
                    // invalid.
                    await releases.PublishAsync();
                    await PatientAsync(() =>
                        world
                            .Client.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "root" })
                            .ResponseAsync
                    );
                    return null;
                },
                () => PatientAsync(() => world.Client.Auth.AuthDisableAsync(new()).ResponseAsync)
            ),
        ];

    private Task OnAllAsync(Func<int, Task> act) => Task.WhenAll(Enumerable.Range(0, _cluster.Count).Select(act));

    /// <summary>
    /// Saves a backup, and replaces the servers by new ones restored from it. They form another cluster at the same
    /// addresses.
    /// </summary>
    /// <param name="meanwhile">Runs after the backup, so the new servers do not have its changes.</param>
    private async Task RestoreAsync(Func<Task>? meanwhile = null)
    {
        var copy = Path.Combine(world.Folder, $"{_restored}.snapshot");
        await ConcordAsync("snapshot", "save", copy, "--endpoints", string.Join(',', _cluster.Addresses));
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        await OnAllAsync(_cluster.KillAsync);
        _cluster.Token = $"restored-{++_restored}";
        foreach (var index in Enumerable.Range(0, _cluster.Count))
        {
            _cluster.Wipe(index);
            await ConcordAsync([
                "snapshot",
                "restore",
                copy,
                "--data-dir",
                _cluster.DataDirectory(index),
                "--initial-cluster-token",
                _cluster.Token,
                .. _cluster.Founding(index),
            ]);
        }

        await OnAllAsync(_cluster.StartAsync);
    }

    /// <summary>Writes until the quota is reached.</summary>
    private async Task FillAsync()
    {
        for (var number = 0; ; number++)
        {
            try
            {
                await world.Client.Kv.PutAsync($"{Filler}{number}", new string('x', 1_000_000));
            }
            catch (ConcordServerException error)
                when (error.Message.Contains("space exceeded", StringComparison.Ordinal))
            {
                return;
            }
            catch (ConcordException error) when (error.IsTransient)
            {
                // The next attempt will succeed.
            }
        }
    }

    private static async Task ConcordAsync(params string[] arguments)
    {
        var (exitCode, said) = await TestProcess.RunAsync(Built.CommandLine, arguments);
        Assert.True(exitCode == 0, said);
    }

    private Fault OfServer(string name, Func<int, Task> begin, Func<int, Task> end) =>
        new(
            name,
            async _ =>
            {
                _server = await _cluster.LeaderAsync();
                await begin(_server);
                return null;
            },
            () => end(_server)
        );

    private Fault OfHost(string name, Func<ChaosHost, Task> begin, Func<ChaosHost, Task> end, int spared = 0) =>
        new(
            name,
            async random =>
            {
                _host = world.AllHosts[random.Next(spared, world.AllHosts.Count)];
                await begin(_host);
                await Chaos.UntilAsync(
                    async () => await world.CallableAsync(_host) == 0,
                    $"the instances of {_host.Name} are left out"
                );
                return _host;
            },
            () => end(_host!)
        );

    private Fault OfAgent(string name, Func<ChaosHost, Task> act) =>
        new(
            name,
            async random =>
            {
                await act(world.AllHosts[random.Next(LastingHosts, world.AllHosts.Count)]);
                return null;
            },
            () => Task.CompletedTask
        );

    private int NumberOf(ChaosHost host) => ChaosWorld.Servers + world.AllHosts.ToList().IndexOf(host);

    private Task Do(int server, Action<TestProcess> act)
    {
        act(_cluster[server].Process);
        return Task.CompletedTask;
    }

    private static Task Do(ChaosHost host, Action<TestProcess> act)
    {
        foreach (var process in host.Processes)
        {
            act(process);
        }

        return Task.CompletedTask;
    }

    private async Task AddRootAsync()
    {
        if (!(await world.Client.Auth.UserListAsync(new())).Users.Contains("root"))
        {
            await world.Client.Auth.UserAddAsync(new() { Name = "root", Password = "root" });
        }

        await world.Client.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
    }

    private static async Task PatientAsync(Func<Task> act)
    {
        while (true)
        {
            try
            {
                await act();
                return;
            }
            catch (ConcordException error) when (error.IsTransient)
            {
                // Try again. All of these requests may be repeated.
            }
        }
    }
}
