using System.Collections.Concurrent;
using Concord.Client;
using Concord.Extensions.Following;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Rollouts;

/// <summary>Three members, each with a supervised host that reads <c>mode</c> only at start.</summary>
public sealed class RestartClusterTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentQueue<string?> _starts = [];
    private RolloutCluster _cluster = null!;
    private Task _supervisors = Task.CompletedTask;

    public async ValueTask InitializeAsync()
    {
        _cluster = await RolloutCluster.StartAsync(members: 3, instances: 0);
        _supervisors = Task.WhenAll(Enumerable.Range(0, 3).Select(i => Task.Run(() => SuperviseAsync(i))));
        await UntilUsageAsync("mode +restart +3 at start");
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _supervisors;
        _end.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    [SystemTest]
    public async Task A_failed_start_stops_at_one_instance_and_an_abort_restarts_the_canaries()
    {
        await _cluster.RollAsync("bad", 1, "ended before it had started", "--strategy restart --wait");
        await Wait.UntilAsync(() => _starts.Count(static one => one == "old") == 4, "the return of the canary");

        await _cluster.RollAsync("new", 0, "mode needs a restart", "--strategy restart --steps 100");
        await _cluster.UntilAsync("(?s)(applied 4.*){3}", "config instances shop/prod");
        await _cluster.RunAsync(0, "", "rollout abort 4");

        await _cluster.UntilAsync("(?s)(applied 5.*){3}", "config instances shop/prod");
        Assert.Equal("old old old bad old new new new old old old", string.Join(' ', _starts));
    }

    [Fact]
    [SystemTest]
    public async Task Any_strategy_restarts_the_canaries_that_need_it()
    {
        await _cluster.RollAsync("bad", 1, "ended before it had started", "--strategy canary --wait");
        await Wait.UntilAsync(() => _starts.Count(static one => one == "old") == 4, "the return of the canary");

        await _cluster.RollAsync("new", 0, "counts only after its restart", "--steps 34,100 --bake 1s --wait");

        Assert.Equal("old old old bad old new new new", string.Join(' ', _starts));
    }

    [Fact]
    public async Task A_plain_publish_leaves_the_restart_pending()
    {
        await _cluster.RunAsync(0, "", "config put shop/prod mode=new timeuot=5");
        await _cluster.RunAsync(0, "mode needs a restart of 3 instances", "config publish shop/prod -m plain");

        await _cluster.UntilAsync("(?s)(restart pending for 2: mode.*){3}", "config instances --behind");
        await UntilUsageAsync(@"timeout +missing .*is timeuot misspelt\?\s+timeuot +unused");

        // Nor does a later rollout restart them for a key that it does not change.
        await _cluster.RunAsync(0, "", "config put shop/prod timeuot=6");
        await _cluster.RunAsync(
            0,
            "",
            "rollout start shop/prod -m other --strategy restart --steps 100 --bake 1s --wait"
        );
        Assert.Equal(3, _starts.Count);

        using var http = new HttpClient();
        await using var silent = await http.GetStreamAsync(
            new Uri(new(_cluster.Servers.ClientUrl(1)), "/v1/apps/shop/prod/effective/watch")
        );
        await UntilUsageAsync("timeuot +unknown +3 unread, 1 unknown");
    }

    [Fact]
    public async Task Pending_restarts_are_counted_after_a_promotion_and_until_the_processes_end()
    {
        await _cluster.RollAsync("new", 0, "", "--steps instance:none");
        await _cluster.RunAsync(0, "", "rollout promote 2 --full");
        await _cluster.UntilAsync("is completed, 3 restarts pending", "rollout status 2");
        await _cluster.RunAsync(0, "completed, 3 restarts pending", "rollout list");

        await _end.CancelAsync();

        await _cluster.UntilAsync(@"is completed\. ", "rollout status 2");
    }

    [Fact]
    public async Task A_start_that_hangs_with_an_aborted_release_is_ended()
    {
        await _cluster.RunAsync(0, "", "config put shop/prod other=1");
        await _cluster.RunAsync(0, "", "rollout start shop/prod -m other --strategy restart --steps 100");
        await using var client = new ConcordClient(TestClients.Options(new Uri(_cluster.Servers.ClientUrl(0))));
        var starting = client.Subscribe(new("shop", "prod"), new() { Workload = "w0", HoldReports = true });
        var (time, exits) = (new FakeTimeProvider(), 0);
        using var guard = new StartGuard(starting, time, () => exits++);
        await Wait.UntilAsync(() => starting.Current is { IsStaged: true }, "the release");
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(0, exits);

        await _cluster.RunAsync(0, "", "rollout abort 2");

        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMinutes(1));
                return exits == 1;
            },
            "the exit"
        );
    }

    private Task UntilUsageAsync(string pattern) => _cluster.UntilAsync(pattern, "config usage shop/prod");

    private async Task SuperviseAsync(int member)
    {
        for (var process = 0; !_end.IsCancellationRequested; process++)
        {
            var (builder, name) = (Host.CreateEmptyApplicationBuilder(null), $"h{member}-{process}");
            builder.AddConcord(options =>
            {
                options.Endpoints.Add(_cluster.Servers.ClientUrl(member));
                (options.Application, options.Environment, options.Cache.Enabled) = ("shop", "prod", false);
                (options.Workload, options.StopForRestart, options.StartupBudget) = (
                    $"w{member}",
                    true,
                    TimeSpan.FromMinutes(1)
                );
                options.ConfigureClient = client => client with { Host = name };
            });
            var (mode, _) = (builder.Configuration["mode"], builder.Configuration["timeout"]);
            _starts.Enqueue(mode);
            builder.Services.AddOptions<object>().Validate(_ => mode != "bad").ValidateOnStart();
            using var host = builder.Build();
            if (await Record.ExceptionAsync(() => host.StartAsync()) is null)
            {
                await host.WaitForShutdownAsync(_end.Token);
            }
        }
    }
}
