namespace Concord.IntegrationTests.Chaos;

/// <summary>A separate host with an agent and one process. The process runs several instances of the service.</summary>
internal sealed class ChaosHost(MemberSite site, string folder, string name, IEnumerable<string> servers)
    : IAsyncDisposable
{
    public const int Instances = 5;

    private AgentProcess? _agent;
    private TestProcess? _service;
    private int _port;

    public string Name => name;

    public IEnumerable<TestProcess> Processes => new[] { _agent?.Process, _service }.OfType<TestProcess>();

    /// <summary>The address of one of its instances.</summary>
    public Uri Service { get; private set; } = new("http://localhost");

    public async Task StartAsync()
    {
        await StartAgentAsync();
        string[] command = [.. site.Prefix, Built.Fleet, ChaosWorld.Service, name, site.Host, $"{Instances}"];
        _service = TestProcess.Start(
            command[0],
            command[1..],
            new Dictionary<string, string> { ["CONCORD_ENDPOINTS"] = _agent!.Address }
        );
        var line = await _service.WaitForLineAsync(line => line.StartsWith("Serving at ", StringComparison.Ordinal));
        Service = new(line.Split(' ')[2]);
    }

    /// <summary>
    /// Kills all processes of the host. To the others this looks like a power loss, because no process announces its
    /// end.
    /// </summary>
    public async Task KillAsync()
    {
        await Task.WhenAll(Processes.Select(process => process.KillAsync()));
        await DisposeAsync();
    }

    /// <summary>Ends only the agent, and starts a new one.</summary>
    public async Task RestartAgentAsync(bool kills)
    {
        await (kills ? _agent!.Process.KillAsync() : _agent!.Process.TerminateAsync());
        await _agent.DisposeAsync();
        await StartAgentAsync();
    }

    /// <summary>Replaces the process of the instances, as a deployment does.</summary>
    public async Task DeployAsync()
    {
        await _service!.TerminateAsync();
        Assert.Equal(0, _service.ExitCode);
        await DisposeAsync();
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Processes)
        {
            await process.DisposeAsync();
        }

        (_agent, _service) = (null, null);
    }

    private async Task StartAgentAsync()
    {
        _agent = await AgentProcess.StartAsync(
            site,
            _port,
            Path.Combine(folder, name),
            name,
            servers,
            ["--gossip-profile", "fast", "--user", ChaosWorld.User]
        );
        _port = new Uri(_agent.Address).Port;
    }
}
