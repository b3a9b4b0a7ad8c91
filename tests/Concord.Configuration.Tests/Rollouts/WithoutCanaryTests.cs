using Concord.Client;
using Concord.Client.Subscriptions;
using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Rollouts;

/// <summary>A policy requires a rollout in production.</summary>
public sealed class WithoutCanaryTests
{
    private const string Policy = "policy set */prod --strategy canary --gate-timeout 1s";
    private const string AtOnce = "so the rollout completes at once";

    [Theory]
    [InlineData("stock/prod", "")]
    [InlineData("stock/prod", "stock/default")]
    [InlineData("stock/prod", "stock/dev")]
    [InlineData("shop/prod/db", "")]
    [InlineData("shop/prod/application@zone=nowhere", "")]
    public async Task A_release_that_changes_no_instance_completes_as_its_review_says(string path, string published)
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        if (published.Length > 0)
        {
            await cluster.RunAsync(0, "", $"config put {published} mode=old");
            await cluster.RunAsync(0, "", $"config publish {published} -m m");
        }

        await cluster.RunAsync(0, "", Policy);
        await cluster.RunAsync(0, "", $"config put {path} mode=new");

        await cluster.RunAsync(0, AtOnce, $"config publish {path} --dry-run");
        await cluster.RunAsync(0, AtOnce, $"review request {path} -m m");
        await cluster.RunAsync(0, AtOnce, "review show 1");
        await cluster.RunAsync(0, "is completed. No instance could be a canary", "review publish 1 --wait");
    }

    [Fact]
    public async Task A_flag_that_no_instance_follows_completes_although_one_has_just_stopped()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 2);
        await cluster.RunAsync(0, "", Policy);
        await cluster.Fleet.Instances[0].Client.DisposeAsync();

        foreach (var flag in new[] { "first", "second" })
        {
            await cluster.RunAsync(0, "", $"flag on shop/prod {flag} --draft");
            await cluster.RunAsync(0, AtOnce, "rollout start shop/prod -m m --wait");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_rollout_in_the_gap_of_a_deployment_waits_for_the_successor(bool saysGoodbye)
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        await cluster.RunAsync(0, "", Policy);
        using var handler = new SocketsHttpHandler { MaxResponseDrainSize = 0 };
        using var http = new HttpClient(handler)
        {
            BaseAddress = new($"{cluster.Servers.ClientUrl(0)}/v1/apps/shop/prod/"),
        };
        if (saysGoodbye)
        {
            await PostAsync("poll?instance=first");
            await PostAsync("goodbye?instance=first");
        }
        else
        {
            // A client that never reports is not listed as lost.
            var watch = new Uri("effective/watch?instance=first", UriKind.Relative);
            using (await http.GetStreamAsync(watch))
            {
                await cluster.UntilAsync("first", "config instances shop/prod");
            }

            await cluster.UntilAsync("^(?s)(?!.*first)", "config instances shop/prod");
        }

        await cluster.RollAsync("new", 0, "The rollout waits for them to return", "--strategy canary");
        await cluster.UntilAsync("is running.*waits for them to return", "rollout status 2");
        await cluster.Fleet.AddAsync(1);

        await cluster.Fleet.UntilAsync(1, "new");
        await cluster.RunAsync(0, "1 of 1", "rollout status 2");

        async Task PostAsync(string path)
        {
            using var body = new StringContent("{}", null, "application/json");
            (await http.PostAsync(new Uri($"effective/{path}", UriKind.Relative), body)).EnsureSuccessStatusCode();
        }
    }

    [Theory]
    [InlineData("abort", 0, false)]
    [InlineData("continue", 2, false)]
    [InlineData("abort", 0, true)]
    public async Task The_first_flag_of_an_environment_has_a_canary(string command, int reached, bool importsFlags)
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        if (importsFlags)
        {
            await cluster.RunAsync(0, "", "config put shared/prod/flags other:enabled=true");
            using var folder = new TemporaryDirectory();
            var file = folder.Write("imports.yaml", "- shared/flags");
            await cluster.RunAsync(0, "", "config put shop/prod/imports --file", file);
            await cluster.RunAsync(0, "", "config publish --all -m m");
        }

        await cluster.RunAsync(0, "", "policy set */prod --strategy canary --steps 50 --bake 1s");
        var options = TestClients.Options([new(cluster.Servers.ClientUrl(0))]);
        await using ConcordClient one = new(options with { Host = "one" }),
            two = new(options with { Host = "two" });
        var view = new Concord.Client.Configs.ConfigurationView("shop", "prod") { Names = ["flags"] };
        ConfigSubscription[] flags = [one.Subscribe(view), two.Subscribe(view)];
        await UntilAsync(0);
        await cluster.UntilAsync(@"(?s)(\bapplied\b.*){2}", "config instances shop/prod");
        await cluster.RunAsync(4, "There is no configuration 'flags'", "config get shop/prod/flags");

        await cluster.RunAsync(0, "", "flag on shop/prod first --draft");
        await cluster.RunAsync(0, "", "rollout start shop/prod -m m --bake 1s,manual");
        await cluster.UntilAsync("(?s)is waiting.*1 of 2", "rollout status shop/prod");
        await UntilAsync(1);

        await cluster.RunAsync(0, "", $"rollout {command} shop/prod");
        await UntilAsync(reached);

        Task UntilAsync(int count) =>
            Wait.UntilAsync(
                () =>
                    flags.Count(static flag => flag.Current?.Settings.ContainsKey("first:enabled") == true) == count
                    && flags.Count(static flag => flag.Current?.Settings.Count == 0) == 2 - count,
                $"{count} have the flag, and the others have none"
            );
    }

    [Fact]
    public async Task Only_a_service_without_flags_follows_an_environment_that_has_never_had_any()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        var reader = cluster.Servers.Server(0).Services.GetRequiredService<ConfigReader>();
        var query = new ConfigQuery(new("shop", "prod", ["flags"], Labels.Empty))
        {
            Instance = Concord.Configuration.Resolution.InstanceIdentity.From("one", "one", 0, ""),
        };
        var empty = await reader.PollAsync(query, new(ResumePoint.Nothing, TimeSpan.Zero), default);

        foreach (var version in (string[])[empty.Version, empty.TextVersion, empty.TypedVersion])
        {
            Assert.Empty((await reader.PollAsync(query, new(new(0, version), TimeSpan.Zero), default)).Settings);
        }

        var refusal = await Assert.ThrowsAsync<ConfigException>(() =>
            reader.PollAsync(query, new(new(0, "abc123"), TimeSpan.Zero), default)
        );
        Assert.Equal(ConfigErrorCode.UnknownConfiguration, refusal.Error.Code);
    }

    [Fact]
    public async Task A_preview_shows_the_imported_flags_that_go_with_the_own_document()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        using var folder = new TemporaryDirectory();
        await cluster.RunAsync(0, "", "flag on shop/prod own");
        await cluster.RunAsync(0, "", "config put shared/prod/flags other:enabled=true");
        await cluster.RunAsync(
            0,
            "",
            "config put shop/prod/imports --file",
            folder.Write("imports.yaml", "- shared/flags")
        );
        await cluster.RunAsync(0, "", "config publish --all -m m");
        var view = new Concord.Client.Configs.ConfigurationView("shop", "prod") { Names = ["flags"] };
        await using var client = new ConcordClient(TestClients.Options([new(cluster.Servers.ClientUrl(0))]));
        await client.Subscribe(view).WaitForServerAsync(TestContext.Current.CancellationToken);

        await cluster.RunAsync(0, "other:enabled", "config revert 2 --dry-run -m m");
    }

    [Fact]
    public async Task A_rollout_waits_for_the_first_report_of_an_instance_that_is_starting()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        await cluster.RunAsync(0, "", Policy);
        await using var client = new ConcordClient(TestClients.Options([new(cluster.Servers.ClientUrl(0))]));
        var options = new ConfigSubscriptionOptions { HoldReports = true };
        await using var starting = client.Subscribe(new("shop", "prod"), options);
        await starting.WaitForServerAsync(default);

        await cluster.RollAsync("new", 0, "waits for their first report", "--strategy canary");
        await cluster.UntilAsync("is running.*waits for their first report", "rollout status 2");
        Assert.Equal("old", starting.Current!.Settings["mode"]);
        starting.StartReporting();

        await cluster.UntilAsync("1 of 1", "rollout status 2");
    }

    [Theory]
    [InlineData("connected", "shop/prod", null)]
    [InlineData("starting", "shop/prod", Vacancy.Starting)]
    [InlineData("starting", "shop/prod/db", Vacancy.Nobody)]
    [InlineData("starting", "mail/prod", Vacancy.Nobody)]
    [InlineData("old starting", "shop/prod", Vacancy.Nobody)]
    [InlineData("reader", "shop/prod", Vacancy.Nobody)]
    [InlineData("goodbye", "shop/prod", Vacancy.Returning)]
    [InlineData("old goodbye", "shop/prod", Vacancy.Nobody)]
    [InlineData("lost", "shop/prod", Vacancy.Lost)]
    [InlineData("lost", "shop/prod/db", Vacancy.Nobody)]
    [InlineData("lost", "mail/prod", Vacancy.Lost)]
    [InlineData("failed start", "shop/prod", Vacancy.Lost)]
    [InlineData("failed start", "mail/prod", Vacancy.Nobody)]
    [InlineData("silent member", "shop/prod", Vacancy.Lost)]
    [InlineData("silent member", "stock/prod", Vacancy.Nobody)]
    [InlineData("restart", "shop/prod", Vacancy.Returning)]
    [InlineData("restart", "stock/prod", Vacancy.Nobody)]
    [InlineData("old restart", "shop/prod", Vacancy.Nobody)]
    public async Task Only_a_fleet_that_is_away_is_awaited(string fleet, string path, Vacancy? expected)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "mode=old");
        await centre.ReleaseAsync("mail/default", "mode=old");
        await new ConfigPolicies(centre.Store).SetAsync("*/prod", new(Strategy: "canary"), default);
        await centre.PutAsync(path, "mode=new");
        centre.Time.Advance(TimeSpan.FromHours(1));
        var secondsAgo = fleet.StartsWith("old", StringComparison.Ordinal) ? 121 : 119;
        var then = centre.Time.GetUtcNow().AddSeconds(-secondsAgo).ToUnixTimeMilliseconds();
        var isStarting = fleet is "starting" or "old starting";
        var instance = new CountedInstance(ConfigCentre.Key(path.Split('/')[0], "prod"))
        {
            OnlyReads = fleet == "reader",
            CanBeCanary = !isStarting,
            StartingSinceUnixMs = isStarting ? then : 0,
        };
        var census = new InstanceCensus(
            _ => isStarting || fleet is "connected" or "reader" ? [instance] : [],
            fleet == "silent member" ? ["n2"] : []
        )
        {
            Gone = _ =>
                fleet switch
                {
                    "goodbye" or "old goodbye" => [instance with { End = new(IsLost: false, then, false) }],
                    "lost" or "failed start" => [instance with { End = new(IsLost: true, then, fleet != "lost") }],
                    _ => [],
                },
            StartedUnixMs = fleet is "restart" or "old restart" ? then : 0,
        };
        var releases = new ConfigReleases(centre.Store, centre.Time, NullLogger<ConfigReleases>.Instance)
        {
            Pipeline = ChangePipeline.Default with { Census = () => Task.FromResult(census) },
        };

        var outcome = await releases.PublishAsync([ConfigCentre.Target(path)], new("ann", "", DryRun: true), default);

        Assert.Equal(expected, outcome.Plan.Impact.Vacancy);
    }
}
