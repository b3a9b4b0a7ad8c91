using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Client;
using Concord.Client.Registry;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.IntegrationTests;

/// <summary>
/// The agent of a host checks the instances on this host. They listen on loopback, where no server is allowed to check.
/// So if a server runs a check, the result says that the target is not allowed.
/// </summary>
[SystemTest]
public sealed class AgentCheckTests : IAsyncDisposable
{
    private const string NotTheServers = "the servers check there only if";

    /// <summary>The servers wait this long for an agent before they run its checks.</summary>
    private static readonly TimeSpan TakeOver = TimeSpan.FromSeconds(10);

    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromSeconds(240));
    private readonly Target _target = new();

    private CancellationToken Patience => _patience.Token;

    public async ValueTask DisposeAsync()
    {
        await _target.DisposeAsync();
        _patience.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_agent_checks_its_instances_even_after_a_restart_and_the_servers_do_when_it_is_gone()
    {
        await using var cluster = await ClusterProcesses.StartAsync(1, "--gossip-listen", "127.0.0.1:0");
        await using var caller = Client(cluster.Addresses);
        await using var agent = await AgentProcess.StartAsync(_folder["agent"], "host-a", cluster.Addresses);
        await agent.Process.WaitForLineAsync(static line =>
            line.Contains("Checking 0 instances", StringComparison.Ordinal)
        );
        await using (var process = Client([agent.Address]))
        {
            await process.Registry.RegisterPersistentAsync(Instance("a"), Check(_target.Url), Patience);
        }

        // A watch sees every state, including one that a server would cause.
        await using var watch = caller
            .Registry.WatchAsync(InstanceFilter.Of("web"), Patience)
            .GetAsyncEnumerator(Patience);
        Assert.Equal("", (await UntilAsync(watch, InstanceState.Passing)).Reason);
        _target.Status = 500;
        Assert.Equal("HTTP 500", (await UntilAsync(watch, InstanceState.Critical)).Reason);
        _target.Status = 200;
        var back = await UntilAsync(watch, InstanceState.Passing);
        Assert.Equal(("", "host-a"), (back.Reason, back.Node));

        // The agent restarts. No process registers its instance again.
        var stopped = Stopwatch.GetTimestamp();
        await agent.Process.TerminateAsync();
        _target.Status = 503;
        await using var restarted = await AgentProcess.StartAsync(_folder["agent"], "host-a", cluster.Addresses);
        await restarted.Process.WaitForLineAsync(static line =>
            line.Contains("Checking 1 instances", StringComparison.Ordinal)
        );
        var reason = (await UntilAsync(watch, InstanceState.Critical)).Reason;
        if (reason.Contains(NotTheServers, StringComparison.Ordinal) && Stopwatch.GetElapsedTime(stopped) >= TakeOver)
        {
            // A restart can take this long on a busy machine. The agent must then get its check back.
            _target.Status = 200;
            await UntilAsync(watch, InstanceState.Passing);
            _target.Status = 503;
            reason = (await UntilAsync(watch, InstanceState.Critical)).Reason;
        }

        Assert.Equal("HTTP 503", reason);
        _target.Status = 200;
        Assert.Equal("", (await UntilAsync(watch, InstanceState.Passing)).Reason);

        // The agent does not come back. The servers take the check over, but they are not allowed to run it.
        await restarted.Process.TerminateAsync();
        Assert.Contains(
            NotTheServers,
            (await UntilAsync(watch, InstanceState.Critical)).Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Checks_go_on_while_the_servers_are_away_and_their_results_are_reported_when_they_are_back()
    {
        await using var cluster = await ClusterProcesses.StartAsync(1, "--gossip-listen", "127.0.0.1:0");
        await using var agent = await AgentProcess.StartAsync(_folder["agent"], "host-b", cluster.Addresses);
        await agent.Process.WaitForLineAsync(static line =>
            line.Contains("Checking 0 instances", StringComparison.Ordinal)
        );
        await using (var process = Client([agent.Address]))
        {
            await process.Registry.RegisterPersistentAsync(Instance("a"), Check(_target.Url), Patience);
        }

        await using (var caller = Client(cluster.Addresses))
        {
            await using var watch = caller
                .Registry.WatchAsync(InstanceFilter.Of("web"), Patience)
                .GetAsyncEnumerator(Patience);
            await UntilAsync(watch, InstanceState.Passing);
        }

        // The agent saves its list of checks within a second.
        await UntilAsync(() =>
            Directory
                .GetFiles(Path.Combine(_folder["agent"], "answers"))
                .Any(file => File.ReadAllText(file).Contains(_target.Url, StringComparison.Ordinal))
        );
        await cluster.KillAsync(0);
        await LooksAsync(2);

        // A restart without servers does not stop the checks either.
        await agent.Process.KillAsync();
        _target.Status = 500;
        await using var restarted = await AgentProcess.StartAsync(_folder["agent"], "host-b", cluster.Addresses);
        await LooksAsync(3);
        await cluster.StartAsync(0);
        await using var late = Client(cluster.Addresses);
        await using var lateWatch = late
            .Registry.WatchAsync(InstanceFilter.Of("web"), Patience)
            .GetAsyncEnumerator(Patience);
        Assert.Equal("HTTP 500", (await UntilAsync(lateWatch, InstanceState.Critical)).Reason);
        _target.Status = 200;
        Assert.Equal("", (await UntilAsync(lateWatch, InstanceState.Passing)).Reason);
    }

    [Fact]
    public async Task An_instance_that_only_claims_to_come_through_an_agent_is_not_checked_on_its_host()
    {
        await using var cluster = await ClusterProcesses.StartAsync(1, "--gossip-listen", "127.0.0.1:0");
        await using var agent = await AgentProcess.StartAsync(_folder["agent"], "host-c", cluster.Addresses);
        await agent.Process.WaitForLineAsync(static line =>
            line.Contains("Checking 0 instances", StringComparison.Ordinal)
        );
        await new V1.Registry.RegistryClient(cluster[0].Channel).RegisterInstanceAsync(
            new()
            {
                Instance = new()
                {
                    Service = "web",
                    Id = "forged",
                    Persistent = true,
                    Check = new()
                    {
                        Http = new() { Url = _target.Url },
                        IntervalMs = 1000,
                    },
                },
            },
            new CallOptions(new() { { "concord-node", "host-c" } }, cancellationToken: Patience)
        );
        await using var caller = Client(cluster.Addresses);
        await using var watch = caller
            .Registry.WatchAsync(InstanceFilter.Of("web"), Patience)
            .GetAsyncEnumerator(Patience);
        Assert.Contains(
            "the agent host-c checks there only what it has seen registered",
            (await UntilAsync(watch, InstanceState.Critical)).Reason,
            StringComparison.Ordinal
        );
        Assert.Equal(0, _target.Looks);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_target_that_is_changed_past_the_agent_is_not_checked_on_its_host(bool leavesFirst)
    {
        await using var other = new Target();
        await using var cluster = await ClusterProcesses.StartAsync(1, "--gossip-listen", "127.0.0.1:0");
        await using var agent = await AgentProcess.StartAsync(_folder["agent"], "host-d", cluster.Addresses);
        await agent.Process.WaitForLineAsync(static line =>
            line.Contains("Checking 0 instances", StringComparison.Ordinal)
        );
        await using var process = Client([agent.Address]);
        var change = new V1.RegisterInstanceRequest
        {
            Generation = await process.Registry.RegisterPersistentAsync(Instance("a"), Check(_target.Url), Patience),
            Instance = new()
            {
                Service = "web",
                Id = "a",
                Persistent = true,
                Check = new()
                {
                    Http = new() { Url = other.Url },
                    IntervalMs = 1000,
                },
            },
        };
        var server = new V1.Registry.RegistryClient(cluster[0].Channel);
        if (leavesFirst)
        {
            await server.RegisterInstanceAsync(change, cancellationToken: Patience);
        }

        var changed = await server.RegisterInstanceAsync(
            change,
            new CallOptions(new() { { "concord-node", "host-d" } }, cancellationToken: Patience)
        );

        Assert.True(changed.Generation > change.Generation);
        await agent.Process.WaitForLineAsync(static line =>
            line.Contains("checks there only what it has seen registered", StringComparison.Ordinal)
        );
        Assert.Equal(0, other.Looks);
    }

    private static InstanceRegistration Instance(string id) =>
        new()
        {
            Service = "web",
            Id = id,
            Endpoints = [new ServiceEndpoint("http", "127.0.0.1", 80)],
        };

    private static ServiceCheck.Http Check(string url) =>
        new(url)
        {
            Interval = TimeSpan.FromSeconds(1),
            FailuresBeforeCritical = 2,
            SuccessesBeforePassing = 1,
        };

    private static ConcordClient Client(IEnumerable<string> addresses) =>
        new(new ConcordClientOptions { Endpoints = [.. addresses.Select(static address => new Uri(address))] });

    /// <summary>
    /// Waits until the instance is in this state. No state on the way may come from a server, unless the test waits for
    /// that.
    /// </summary>
    private static async Task<ServiceInstance> UntilAsync(
        IAsyncEnumerator<ServiceWatchEvent> watch,
        InstanceState state
    )
    {
        while (true)
        {
            Assert.True(await watch.MoveNextAsync());
            var instances = watch.Current switch
            {
                ServiceWatchEvent.Full full => full.View.Instances,
                ServiceWatchEvent.Changed changed => changed.Set,
                _ => [],
            };
            if (instances.SingleOrDefault() is { } one)
            {
                if (one.State == state)
                {
                    return one;
                }

                Assert.DoesNotContain(NotTheServers, one.Reason, StringComparison.Ordinal);
            }
        }
    }

    private async Task LooksAsync(int count)
    {
        var end = _target.Looks + count;
        await UntilAsync(() => _target.Looks >= end);
    }

    private async Task UntilAsync(Func<bool> condition)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!condition())
        {
            await timer.WaitForNextTickAsync(Patience);
        }
    }

    /// <summary>Answers each request with the same status, and counts the requests.</summary>
    private sealed class Target : IAsyncDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly Task _serving;
        private int _looks;
        private volatile int _status = 200;

        public Target()
        {
            _listener.Start();
            _serving = ServeAsync();
        }

        public string Url => $"http://{_listener.LocalEndpoint}/health";

        public int Looks => Volatile.Read(ref _looks);

        public int Status
        {
            set => _status = value;
        }

        public async ValueTask DisposeAsync()
        {
            _listener.Dispose();
            await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        private async Task ServeAsync()
        {
            var buffer = new byte[4096];
            while (true)
            {
                using var client = await _listener.AcceptTcpClientAsync();
                try
                {
                    var stream = client.GetStream();
                    if (await stream.ReadAsync(buffer) > 0)
                    {
                        await stream.WriteAsync(
                            Encoding.ASCII.GetBytes(
                                $"HTTP/1.1 {_status} X\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
                            )
                        );
                        Interlocked.Increment(ref _looks);
                    }
                }
                catch (IOException)
                {
                    // The other side has closed the connection, or was killed.
                }
            }
        }
    }
}
