using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Concord.Configuration.Delivery;
using Concord.Protocol.V1;
using Concord.Tests.Approvals;
using Concord.Tests.Client;
using Concord.Tests.Rollouts;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Overviews;

public sealed class AbsenceTests
{
    private const string Effective = "/v1/apps/shop/prod/effective";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stream_that_breaks_is_lost_and_one_that_says_goodbye_is_gone()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 2);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.Servers.ClientUrl(2));
        using (await FollowAsync(channel.CreateCallInvoker(), "shop"))
        {
            await UntilAsync(cluster, "crashed applied", "shop-0 applied", "shop-1 applied");
        }

        await cluster.Fleet.Instances[1].Client.DisposeAsync();

        await UntilAsync(cluster, "crashed lost", "shop-0 applied");
        await cluster.Servers.Server(2).Services.GetRequiredService<FleetInstances>().CheckLossesAsync();
        await cluster.RunAsync(0, "lost, keeps 1, last contact", "config instances shop/prod --behind");
        await cluster.UntilAsync(
            @"^shop-1 stopped \d+ s after its start, with release 1 of shop/prod, [^\n]*\n$",
            "config activity"
        );

        // It was lost before the release, so no deployment fails because of it.
        await cluster.RunAsync(0, "", "config put shop/prod mode=new");
        await cluster.RunAsync(0, "Lost or refused before this release: 1", "config publish shop/prod -m m --wait");
        await cluster.RunAsync(0, "1 of 2 applied, 1 lost", "config activity");
        await cluster.RunAsync(0, "1 of 2 applied, 1 lost", "config changes --limit 1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stream_whose_client_has_ended_its_side_lasts_only_while_it_has_a_subscription(bool unsubscribes)
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.Servers.ClientUrl(0));
        using var stream = await FollowAsync(channel.CreateCallInvoker(), "shop");
        if (unsubscribes)
        {
            await stream.RequestStream.WriteAsync(new() { Unsubscribe = new() }, Cancellation);
        }

        await stream.RequestStream.CompleteAsync();
        await cluster.RunAsync(0, "", "config put shop/prod mode=new");
        await cluster.RunAsync(0, "", "config publish shop/prod -m m");

        Assert.Equal(
            !unsubscribes,
            await stream.ResponseStream.MoveNext(Cancellation).WaitAsync(Wait.Bound, Cancellation)
        );
    }

    [Theory]
    [InlineData("", "shop", false)]
    [InlineData("shop", "other", true)]
    [InlineData("shop", "", true)]
    public void Only_an_anonymous_instance_can_return_as_another_user(string before, string after, bool isAbsent)
    {
        var view = new Configuration.Resolution.ViewKey("shop", "prod", ["application"], Documents.Model.Labels.Empty);
        var status = new InstanceStatus(new("web", "host", 0, ""), view, "v", 1, "v", 1, 0, "", 0);
        var refused = status with { User = before, Presence = ListInstancesResponse.Types.Presence.Refused };

        Assert.Equal(isAbsent, Absences.Among([Listed(refused)], [Listed(status with { User = after })]).Any());

        ConnectedInstance Listed(InstanceStatus one) => new(one, view.Labels, 0, 0, "n1");
    }

    [Theory]
    [InlineData(29, null, true)]
    [InlineData(31, null, false)]
    [InlineData(5, 2, true)]
    [InlineData(5, 6, false)]
    public void An_early_stop_is_named_until_a_successor_runs_on_its_host(int ranSeconds, int? otherStart, bool isNamed)
    {
        var view = new Configuration.Resolution.ViewKey("shop", "prod", ["application"], Documents.Model.Labels.Empty);
        var left = At("first", 0);
        left = left.With(
            left.Status with
            {
                Presence = ListInstancesResponse.Types.Presence.Left,
                LastContactUnixMs = (ranSeconds + 2) * 1000,
            }
        );

        var early = Absences.StoppedEarly([left], otherStart is { } start ? [At("second", start)] : []);

        Assert.Equal(isNamed, early.Any());

        ConnectedInstance At(string id, int second) =>
            new(new(new(id, "host", 0, ""), view, "v", 1, "v", 1, 0, "", 0), view.Labels, second * 1000, 0, "n1");
    }

    [Fact]
    public async Task An_early_stop_is_named_only_to_those_who_may_read_its_settings()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("root", "role add bob", "user add bob:bob --role bob", "role grant-config bob read billing");
        using var stream = await FollowAsync(await team.Server.AsAsync("eve"), "orders");
        await Wait.UntilAsync(() => HasAsync("eve", "config instances", "applied 3"), "it reports");

        await stream.RequestStream.WriteAsync(new() { Unsubscribe = new() }, Cancellation);

        foreach (var command in new[] { "config instances", "config activity" })
        {
            await Wait.UntilAsync(() => HasAsync("eve", command, "after its start"), "a reader sees it");
            Assert.False(await HasAsync("bob", command, "orders"), command);
        }

        async Task<bool> HasAsync(string user, string command, string text) =>
            (await team.OkAsync(user, command)).Contains(text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_required_rollout_does_not_complete_without_a_canary_while_an_instance_is_lost()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        await cluster.RunAsync(0, "", "policy set */prod --strategy canary --gate-timeout 1s");
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.Servers.ClientUrl(0));
        using (await FollowAsync(channel.CreateCallInvoker(), "shop"))
        {
            await UntilAsync(cluster, "crashed applied");
        }

        await UntilAsync(cluster, "crashed lost");
        await cluster.RollAsync("new", 0, "", "--strategy canary");

        await cluster.UntilAsync("is paused", "rollout status shop/prod");
    }

    [Fact]
    public async Task Waiting_ends_with_5_if_a_pending_instance_vanishes()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 1);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.Servers.ClientUrl(2));
        using var frozen = await FollowAsync(channel.CreateCallInvoker(), "shop");
        await UntilAsync(cluster, "crashed applied", "shop-0 applied");
        await cluster.RunAsync(0, "", "config put shop/prod mode=new");

        var waiting = cluster.RunAsync(
            5,
            "1 applied, 1 lost",
            "config publish shop/prod -m m --wait --wait-timeout 4s"
        );
        Assert.True(await frozen.ResponseStream.MoveNext(Cancellation));
        frozen.Dispose();

        await waiting;
    }

    [Fact]
    public async Task A_poller_is_listed_once_wherever_it_polls_and_any_member_takes_its_goodbye()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 3, instances: 0);
        using var http = new HttpClient();
        var first = await PollAsync(0, "wait=0", new { }, Cancellation);
        var report = new { applied = new { version = first.GetProperty("version").GetString(), release = 1 } };
        var waiting = $"instance=py&from={first.GetProperty("id")}";

        await PollAsync(0, $"{waiting}&wait=0", new { }, Cancellation);
        await BreakAsync(1);
        await cluster.Servers.Server(1).Services.GetRequiredService<FleetInstances>().CheckLossesAsync();
        await UntilAsync(cluster, "py lost");
        await PollAsync(2, $"{waiting}&wait=0", report, Cancellation);
        await UntilAsync(cluster, "py applied");
        await SayGoodbyeAsync(2);
        await UntilAsync(cluster);
        await cluster.UntilAsync(@"stopped \d+ s after its start, with release 1", "config instances shop/prod");

        // The goodbye outlasts the member that has taken it.
        await cluster.Servers.Server(1).Services.GetRequiredService<FleetInstances>().CheckLossesAsync();
        await cluster.Servers.StopAsync(2);
        await Wait.UntilAsync(async () => (await ListAsync(cluster, new())).Silent.Count == 1, "the member is gone");
        Assert.Empty(await StatesAsync(cluster));

        async Task BreakAsync(int member)
        {
            var hub = cluster.Servers.Server(member).Services.GetRequiredService<ConfigHub>();
            using var broken = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            var poll = PollAsync(member, waiting, report, broken.Token);
            await Wait.UntilAsync(() => hub.Find(null, null).Any(one => one.Report is not null), "it polls");
            await broken.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => poll);
            await Wait.UntilAsync(() => hub.ConnectionCount == 0, "the member notices");
        }

        async Task SayGoodbyeAsync(int member)
        {
            var url = $"{cluster.Servers.ClientUrl(member)}{Effective}/goodbye?instance=py";
            using var answer = await http.PostAsync(url, null, Cancellation);
            Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        }

        async Task<JsonElement> PollAsync(int member, string query, object body, CancellationToken cancellation)
        {
            var url = $"{cluster.Servers.ClientUrl(member)}{Effective}/poll?{query}";
            using var answer = await http.PostAsJsonAsync(url, body, cancellation);
            return await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellation);
        }
    }

    [Fact]
    public async Task A_refused_instance_stays_listed_with_its_release_and_its_reason()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("root", "role add app", "user add app:app --role app", "role grant-config app read orders");
        using var stream = await FollowAsync(await team.Server.AsAsync("app"), "orders");
        await Wait.UntilAsync(
            async () => (await ListAsync()).Contains("applied 3", StringComparison.Ordinal),
            "it reports"
        );

        await team.OkAsync("root", "role revoke-config app orders");
        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));
        await stream.RequestStream.WriteAsync(Subscribe("orders"), Cancellation);
        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));

        Assert.Matches("refused, keeps 3, last contact .*user app may not", await ListAsync());
        var json = JsonDocument.Parse(await team.OkAsync("eve", "config instances -o json")).RootElement;
        Assert.Equal(0, json.GetProperty("instances").GetArrayLength());
        Assert.Equal("refused", json.GetProperty("absent")[0].GetProperty("state").GetString());

        // A user without any right on an application cannot add to its list.
        var (status, _) = await team.RestAsync(
            "alice",
            "POST",
            "/v1/apps/orders/prod/effective/poll?instance=stranger"
        );
        Assert.Equal(HttpStatusCode.Forbidden, status);
        Assert.DoesNotContain("stranger", await ListAsync(), StringComparison.Ordinal);

        Task<string> ListAsync() => team.OkAsync("eve", "config instances orders/prod");
    }

    [Fact]
    public async Task The_list_has_the_health_and_marks_a_registered_instance_without_settings()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        await cluster.RunAsync(0, "", "service register shop --id legacy --address http://127.0.0.1:1");

        var fleet = await ListAsync(cluster, new() { WithRegistry = true });

        Assert.Equal(
            ["legacy no-settings passing", "shop-0 applied passing"],
            fleet.Instances.Select(one => $"{one.Registered.Id} {one.State} {one.Registered.Health}").Order()
        );
        await cluster.RunAsync(0, "follows no settings", "config instances shop");
    }

    [Fact]
    public async Task A_watcher_and_a_reader_raise_no_alarm_but_an_old_read_is_behind()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.Servers.ClientUrl(0));
        using var watch = new Protocol.V1.Configs.ConfigsClient(channel).Watch(cancellationToken: Cancellation);
        await watch.RequestStream.WriteAsync(Subscribe("shop"), Cancellation);
        var reader = cluster.Servers.Server(0).Services.GetRequiredService<ConfigReader>();
        reader.NoteRead(
            new(new("shop", "prod", ["application"], Documents.Model.Labels.Empty), new("r", "redis", 0, "")),
            "",
            "v",
            1
        );
        await UntilAsync(cluster, "crashed delivered", "redis delivered");

        await cluster.RunAsync(0, "", "config put shop/prod mode=new");
        await cluster.RunAsync(0, "", "config publish shop/prod -m m");

        await UntilAsync(cluster, "crashed delivered", "redis pending");
        await cluster.RunAsync(0, "Nothing needs attention", "config activity");
        await cluster.RunAsync(0, "has not fetched 2", "config instances --behind");
    }

    private static WatchConfigRequest Subscribe(string application) =>
        new()
        {
            Subscribe = new()
            {
                View = new() { Application = application, Environment = "prod" },
                Instance = new() { Id = "crashed", Host = "crashed" },
            },
        };

    /// <summary>A stream that has applied its first settings. Disposing of it resets it.</summary>
    private static async Task<AsyncDuplexStreamingCall<WatchConfigRequest, WatchConfigResponse>> FollowAsync(
        CallInvoker server,
        string application
    )
    {
        var stream = new Protocol.V1.Configs.ConfigsClient(server).Watch(cancellationToken: Cancellation);
        await stream.RequestStream.WriteAsync(Subscribe(application), Cancellation);
        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));
        var full = stream.ResponseStream.Current.Full;
        var report = new WatchConfigRequest.Types.Report
        {
            Version = full.Version,
            Release = full.Release,
            Outcome = WatchConfigRequest.Types.Outcome.Applied,
        };
        await stream.RequestStream.WriteAsync(new() { Report = report }, Cancellation);
        return stream;
    }

    private static async Task<ListFleetResponse> ListAsync(RolloutCluster cluster, ListFleetRequest request)
    {
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(cluster.Servers.ClientUrl(0));
        return await new Overview.OverviewClient(channel).ListFleetAsync(request, cancellationToken: Cancellation);
    }

    private static async Task<string[]> StatesAsync(RolloutCluster cluster) =>
        [
            .. (await ListAsync(cluster, new()))
                .Instances.Select(one => $"{one.Subscriber.Instance.Host} {one.State}")
                .Order(),
        ];

    private static Task UntilAsync(RolloutCluster cluster, params string[] states) =>
        Wait.UntilAsync(
            async () => (await StatesAsync(cluster)).SequenceEqual(states),
            $"the list is [{string.Join(", ", states)}]"
        );
}
