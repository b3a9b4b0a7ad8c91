using Concord.Cli.Sidecar;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;

namespace Concord.Tests.Compatible;

/// <summary>A server, a directory, and the commands that run against them in this process.</summary>
public abstract class SidecarHost : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _commands = [];

    private protected AdapterHost Host { get; private set; } = null!;

    /// <summary>Further commands get an endpoint at which nothing listens.</summary>
    protected bool IsDown { get; set; }

    protected virtual int Members => 1;

    public async ValueTask InitializeAsync() =>
        Host = await AdapterHost.StartAsync(Members, configure: Scenarios.WithSecrets);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_commands);
        await Host.DisposeAsync();
        _stop.Dispose();
        _directory.Dispose();
        GC.SuppressFinalize(this);
    }

    protected string PathOf(string name) => Path.Combine(_directory.Path, name);

    protected string Write(string name, string text) => _directory.Write(name, text);

    protected string Read(string name) => File.Exists(PathOf(name)) ? File.ReadAllText(PathOf(name)) : "";

    protected Task UntilAsync(string name, string part) =>
        Wait.UntilAsync(() => Read(name).Contains(part, StringComparison.Ordinal), $"{name} has {part}");

    /// <summary>Runs a script in which "concord VERB …" replaces the shell with a real process.</summary>
    /// <param name="wrapper">A command that starts the shell.</param>
    private protected OutsideProgram Shell(string script, params string[] wrapper)
    {
        var here = new DirectoryInfo(AppContext.BaseDirectory);
        var built = Path.Combine(here.FullName, "../../Concord.Cli", here.Name, "concord.dll");
        var endpoints = string.Join(',', Enumerable.Range(0, Members).Select(member => Host.Url("concord", member)));
        var start = $$"""
            set -e; cd '{{PathOf("")}}'; export CONCORD_ENDPOINTS={{endpoints}}
            concord() { v=$1; shift; exec dotnet '{{built}}' $v orders/prod --cache-dir cache --timeout 1m "$@"; }
            """;

        // Without the terminal of whoever runs the tests, as under a service manager.
        return new("setsid", [.. wrapper, "sh", "-c", $"{start}\n{script}"]);
    }

    private protected Task<CliRun> RunAsync(string verb, params string[] args)
    {
        var running = new CliStart
        {
            Endpoint = IsDown ? $"http://127.0.0.1:{ReservedPorts.Next()}" : Host.Cluster.ClientUrl(0),
            Time = new FrequentRefreshes(),
            Stop = _stop.Token,
        }.RunAsync([verb, "orders/prod", "--cache-dir", PathOf("cache"), "--timeout", IsDown ? "1s" : "30s", .. args]);
        _commands.Add(running);
        return running;
    }

    /// <summary>The real time, except that references are read again without a long pause.</summary>
    private sealed class FrequentRefreshes : TimeProvider
    {
        private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            period == ExternalSecrets.RefreshInterval
                ? base.CreateTimer(callback, state, Interval, Interval)
                : base.CreateTimer(callback, state, dueTime, period);
    }
}
