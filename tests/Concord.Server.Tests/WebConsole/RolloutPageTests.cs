using System.Net;
using AngleSharp.Html.Dom;
using Concord.Client;
using Concord.Configuration.Storage;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.WebConsole;

public sealed class RolloutPageTests(RestServer server) : IClassFixture<RestServer>
{
    [Fact]
    public async Task A_completed_rollout_shows_its_pending_restarts()
    {
        await using var own = new RestServer();
        await own.InitializeAsync();
        using var visitor = new Visitor(own.Url);
        await own.ReleaseAsync("shop/prod", "yaml", "mode: old\n");
        await using var fleet = new SampleFleet("shop", _ => TestClients.Options(own.Url));
        await fleet.AddAsync(1);
        foreach (
            var command in (string[])
                ["config put shop/prod mode=new", "rollout start shop/prod -m m", "rollout promote 2 --full"]
        )
        {
            Assert.Equal(0, (await new CliStart { Endpoint = $"{own.Url}" }.RunAsync(command.Split(' '))).ExitCode);
        }

        fleet.Instances[0].Subscription.ReportUsage(new() { Outdated = ["mode"] });

        foreach (var page in (string[])["rollouts/2", "rollouts"])
        {
            await Wait.UntilAsync(
                async () =>
                    (await visitor.OpenAsync(page)).QuerySelector("main .mark.wait")?.TextContent
                    == "completed, 1 restart pending",
                page
            );
        }
    }

    [Fact]
    public async Task A_chosen_canary_waits_for_a_person_and_its_values_are_shown()
    {
        await using var own = new RestServer();
        await own.InitializeAsync();
        using var visitor = new Visitor(own.Url);
        await own.ReleaseAsync("shop/prod", "properties", "mode=old\n# <b>Seconds</b>\ndb.timeout=5\n");
        await using var client = new ConcordClient(TestClients.Options(own.Url));
        foreach (var host in (string[])["10.0.0.7", "10.0.0.8", "web-9"])
        {
            var one = client.Subscribe(
                new("shop", "prod"),
                new()
                {
                    OnBehalfOf = new() { Id = host, Host = host },
                }
            );
            await one.WaitForServerAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal(0, (await RunAsync("config put shop/prod db:timeout=9 added=1")).ExitCode);
        var page = await visitor.OpenAsync("apps/shop/prod/changes");
        await visitor.SubmitAsync(
            (IHtmlFormElement)page.GetElementById("publish")!,
            "Publish 2 changes",
            HttpStatusCode.OK,
            ("confirm", "others"),
            ("canary-hosts", "10.0.0.7, web-9"),
            ("canary-labels", "gray, zone=a"),
            ("steps", "60"),
            ("manual", "on")
        );
        var plan = own.Services.GetRequiredService<ConfigStore>().State().Rollout(2)!.Plan;
        Assert.Equal(["instance:10.0.0.7+web-9", "label=gray&zone=a", "60%", "100%"], plan.Steps);
        Assert.True(plan.Manual);

        page = await visitor.OpenAsync("apps/shop/prod");
        Assert.Equal(
            ["canaries 1", "canaries 9"],
            page.QuerySelectorAll(".canaries").Select(static one => one.TextContent)
        );
        Assert.Contains(page.QuerySelectorAll("td.key"), static one =>
            one.TextContent.Trim() == "db.timeout<b>Seconds</b>"
        );

        Task<CliRun> RunAsync(string command) => new CliStart { Endpoint = $"{own.Url}" }.RunAsync(command.Split(' '));
    }

    [Theory]
    [InlineData("Resume")]
    [InlineData("Skip this step")]
    public async Task An_old_page_does_not_end_a_step_that_has_begun_to_wait(string button)
    {
        await using var own = new RestServer();
        await own.InitializeAsync();
        using var visitor = new Visitor(own.Url);
        await own.ReleaseAsync("shop/prod", "yaml", "mode: old\n");
        await RunAsync("config put shop/prod mode=new");
        await RunAsync("rollout start shop/prod -m m --bake manual");
        await RunAsync("rollout pause 2");
        var paused = await visitor.OpenAsync("rollouts/2");
        await using var fleet = new SampleFleet("shop", _ => TestClients.Options(own.Url));
        await fleet.AddAsync(4);
        await RunAsync("rollout resume 2");
        await Wait.UntilAsync(IsWaitingAsync, "the first step waits");

        await visitor.SubmitAsync(paused.Form("rollouts/2"), button, HttpStatusCode.UnprocessableEntity);

        Assert.True(await IsWaitingAsync());

        async Task<bool> IsWaitingAsync() =>
            (await RunAsync("rollout status 2")).Out.Contains("is waiting", StringComparison.Ordinal);

        Task<CliRun> RunAsync(string command) => new CliStart { Endpoint = $"{own.Url}" }.RunAsync(command.Split(' '));
    }

    [Fact]
    public async Task Each_step_is_continued_once()
    {
        await using var own = new RestServer();
        await own.InitializeAsync();
        using var visitor = new Visitor(own.Url);
        await own.ReleaseAsync("shop/prod", "yaml", "mode: old\n");
        await using var fleet = new SampleFleet("shop", _ => TestClients.Options(own.Url));
        await fleet.AddAsync(4);
        await RunAsync("config put shop/prod mode=new");
        await RunAsync("rollout start shop/prod -m m --bake manual");

        var first = await WaitingAsync(0);
        Assert.Equal("Rollout 2 is waiting", (await visitor.OpenAsync("")).QuerySelector("h1")!.TextContent);
        await visitor.SubmitAsync(first.Form("rollouts/2"), "Continue");
        await WaitingAsync(1);
        await visitor.SubmitAsync(first.Form("rollouts/2"), "Continue", HttpStatusCode.UnprocessableEntity);
        Assert.Contains("is waiting", (await RunAsync("rollout status 2")).Out, StringComparison.Ordinal);

        Assert.Contains("is paused", (await RunAsync("rollout pause 2")).Out, StringComparison.Ordinal);
        await RunAsync("rollout resume 2");
        await WaitingAsync(1);

        Assert.Equal(0, (await RunAsync("rollout continue 2")).ExitCode);
        await Wait.UntilAsync(
            async () => (await RunAsync("rollout status 2")).Out.Contains("is completed", StringComparison.Ordinal),
            "the last step ends by itself"
        );
        await RunAsync("config put shop/prod mode=newer");
        await RunAsync("rollout start shop/prod -m m --bake 1h,manual");
        Assert.Contains(
            "must first pass for 3600 s",
            (await RunAsync("rollout continue 3")).Error,
            StringComparison.Ordinal
        );

        Task<CliRun> RunAsync(string command) => new CliStart { Endpoint = $"{own.Url}" }.RunAsync(command.Split(' '));

        async Task<IHtmlDocument> WaitingAsync(int passed)
        {
            await Wait.UntilAsync(
                async () =>
                    (await visitor.OpenAsync("rollouts/2")).QuerySelector($"[name=step][value='{passed} waiting']")
                        is not null,
                $"step {passed + 1} waits"
            );
            return await visitor.OpenAsync("rollouts/2");
        }
    }

    [Fact]
    public async Task A_workload_shows_its_pods()
    {
        await using var own = new RestServer();
        await own.InitializeAsync();
        using var visitor = new Visitor(own.Url);
        await own.ReleaseAsync("shop/prod", "yaml", "mode: old\n");
        await using var client = new ConcordClient(TestClients.Options(own.Url));
        var workload = new Protocol.V1.Instance
        {
            Id = "web",
            Host = "web.default",
            Client = "concord-sync/0.5.0",
        };
        var web = client.OpenFeed(new("shop", "prod"), new() { OnBehalfOf = workload });
        web.Report(await web.WaitForServerAsync(TestContext.Current.CancellationToken), null);
        await RunAsync("config put shop/prod mode=new");
        await ShowsAsync("apps/shop/prod/changes", ".impact", "The first step of a rollout replaces all pods");

        await RunAsync("rollout start shop/prod -m m");
        await Wait.UntilAsync(() => web.Received!.Release == 2, "it is a canary");
        web.ReportPods(web.Received!, 3, [new() { Name = "a", Ready = true }, new() { Name = "b", Ready = true }]);
        await ShowsAsync("rollouts/2", "[aria-current=step]", "2 of 3 pods ready");
        await ShowsAsync("rollouts/2", "[aria-label=Canaries]", "2 of 3 pods ready");

        async Task RunAsync(string command) =>
            Assert.Equal(0, (await new CliStart { Endpoint = $"{own.Url}" }.RunAsync(command.Split(' '))).ExitCode);

        Task ShowsAsync(string page, string part, string text) =>
            Wait.UntilAsync(
                async () =>
                    (await visitor.OpenAsync(page))
                        .QuerySelector(part)
                        ?.TextContent.Contains(text, StringComparison.Ordinal) == true,
                $"{page} shows: {text}"
            );
    }

    [Fact]
    public async Task A_rollout_is_started_watched_and_aborted()
    {
        using var visitor = new Visitor(server.Url);
        await server.ReleaseAsync("shop/prod", "yaml", "mode: old\n");
        await using var fleet = new SampleFleet("shop", _ => TestClients.Options(server.Url));
        await fleet.AddAsync(3);
        var page = await visitor.OpenAsync("apps/shop/prod/key?key=mode");
        page = await visitor.SubmitAsync(
            page.Form("apps/shop/prod/key"),
            "Save draft",
            HttpStatusCode.OK,
            ("value", "new")
        );

        await visitor.SubmitAsync(
            page.Form("apps/shop/prod/changes"),
            null,
            HttpStatusCode.OK,
            ("strategy", "canary"),
            ("gate-timeout", "900")
        );
        Assert.Equal(900_000, server.Services.GetRequiredService<ConfigStore>().State().Rollout(2)!.Plan.TimeoutMs);
        Assert.Equal("/console/rollouts/2", visitor.Place.AbsolutePath);
        await StoredRegions.AddAsync(server.Services, 2);
        Assert.Contains(
            "It is frozen.",
            (await visitor.OpenAsync("rollouts/2"))
                .QuerySelectorAll("#rollout td")
                .Select(static cell => cell.TextContent)
        );
        await Wait.UntilAsync(
            async () =>
                (page = await visitor.OpenAsync("rollouts/2")).QuerySelectorAll(".gates .mark.good").Length == 4,
            "all gates pass"
        );
        Assert.Equal(["1", "2"], page.QuerySelectorAll("td.number").Select(static cell => cell.TextContent));

        Assert.Single(page.QuerySelectorAll("[aria-label=Canaries] tbody tr"));
        Assert.StartsWith(
            "Rollout 2 is running: 1 of 3",
            (await visitor.OpenAsync("apps/shop/prod")).GetElementById("going")!.TextContent.Trim(),
            StringComparison.Ordinal
        );

        page = await visitor.SubmitAsync(page.Form("rollouts/2"), "Abort", HttpStatusCode.OK);
        Assert.Equal("Rollout 2 aborted", page.QuerySelector("h1")!.TextContent);
        await fleet.UntilAsync(3, "old");
        Assert.Equal(
            "aborted",
            (await server.OkAsync(HttpMethod.Get, "/v1/rollouts/2")).GetProperty("state").GetString()
        );

        page = await visitor.SubmitAsync(page.Form("rollouts/2"), "Edit and retry");
        Assert.Contains("new", page.QuerySelector(".drafted")!.TextContent, StringComparison.Ordinal);
    }
}
