using System.Net;
using System.Text.RegularExpressions;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;

namespace Concord.Tests.Rollouts;

/// <summary>Servers, a fleet of shop/prod with <c>mode=old</c> spread over them, and the command line.</summary>
internal sealed class RolloutCluster(TestCluster servers, Uri[] urls) : IAsyncDisposable
{
    public TestCluster Servers => servers;

    public SampleFleet Fleet { get; } =
        new("shop", i =>
            TestClients.Options([.. urls[(i % urls.Length)..], .. urls[..(i % urls.Length)]]) with
            {
                SpreadOverEndpoints = false,
            }
        );

    public static async Task<RolloutCluster> StartAsync(int members, int instances, bool allowsLoopback = true)
    {
        IPNetwork[] allowed = allowsLoopback ? [new(IPAddress.Loopback, 32)] : [];
        var servers = await TestCluster.StartAsync(members, options => options with { CheckPrivateTargets = allowed });
        var cluster = new RolloutCluster(
            servers,
            [.. Enumerable.Range(0, members).Select(i => new Uri(servers.ClientUrl(i)))]
        );
        await cluster.RunAsync(0, "", "config put shop/prod mode=old");
        await cluster.RunAsync(0, "", "config publish shop/prod -m first");
        if (instances > 0)
        {
            await cluster.Fleet.AddAsync(instances);
        }

        return cluster;
    }

    /// <summary>Runs a command, and checks its exit code and a part of its output.</summary>
    public async Task RunAsync(int exitCode, string shows, string words, params string[] more)
    {
        var run = await CliAsync([.. words.Split(' '), .. more]);
        Assert.True(run.ExitCode == exitCode && run.Text.Contains(shows, StringComparison.Ordinal), $"{words}: {run}");
    }

    /// <summary>Repeats a command until its output matches a regular expression.</summary>
    public Task UntilAsync(string pattern, string words) =>
        Wait.UntilAsync(
            async () => await CliAsync(words.Split(' ')) is var (_, text) && Regex.IsMatch(text, pattern),
            pattern
        );

    public async Task RollAsync(string mode, int exitCode, string shows, string options, params string[] more)
    {
        await RunAsync(0, "", $"config put shop/prod mode={mode}");
        await RunAsync(exitCode, shows, $"rollout start shop/prod -m {mode} {options}", more);
    }

    public async ValueTask DisposeAsync()
    {
        await Fleet.DisposeAsync();
        await servers.DisposeAsync();
    }

    private async Task<(int ExitCode, string Text)> CliAsync(string[] words)
    {
        var run = await new CliStart { Endpoint = string.Join<Uri>(',', urls), Time = TimeProvider.System }.RunAsync(
            words
        );
        return (run.ExitCode, run.Out + run.Error);
    }
}
