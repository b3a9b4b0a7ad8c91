using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Rollouts;

/// <summary>As behind a load balancer, the requests of one subscriber reach different members.</summary>
public sealed class HttpSubscriberTests : IAsyncLifetime
{
    private readonly HttpClient _http = new(new DescribedResponses());
    private RolloutCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await RolloutCluster.StartAsync(members: 3, instances: 0);

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_stream_stops_a_rollout_with_a_report_to_another_member()
    {
        await using var unnamed = await WatchAsync(0, "");
        await using var named = await WatchAsync(0, "instance=web&values=typed");
        var old = Name(await NextAsync(named));
        await PostAsync(1, "report?instance=web", $$"""{"applied":{ {{old}} } }""", HttpStatusCode.NoContent);
        await UntilListedAsync("127.0.0.1 delivered 1, web applied 1");
        await _cluster.RollAsync("bad", 0, "", "--steps 100");
        var staged = await NextAsync(named);
        Assert.Equal(("bad", true), ((string?)staged["settings"]!["mode"], (bool?)staged["staged"]));
        await UntilListedAsync("127.0.0.1 delivered 1, web pending 2");

        var rejection = $$"""{"rejected":{ {{Name(staged)}}, "reason":"no such mode{{new string('é', 3000)}}" } }""";
        await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(_ => PostAsync(2, "report?instance=web", rejection, HttpStatusCode.NoContent))
        );

        await _cluster.RunAsync(1, "no such mode", "rollout status 2 --wait");
        Assert.Equal("old", (string?)(await NextAsync(named))["settings"]!["mode"]);
        await PostAsync(1, "report?instance=other", rejection, HttpStatusCode.NotFound);
        await PostAsync(1, "report?instance=web&name=other", rejection, HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task A_poller_that_cannot_report_is_a_canary_and_is_listed_once_as_delivered()
    {
        var old = await PostAsync(0, "poll?instance=job");
        var unchanged = await PostAsync(1, $"poll?instance=job&from={old["id"]}&wait=1ms");
        Assert.Equal(((string?)old["id"], null), ((string?)unchanged["id"], unchanged["settings"]));
        var waiting = PostAsync(2, $"poll?instance=job&from={old["id"]}&wait=5m");

        await _cluster.RollAsync("new", 0, "", "--steps 100 --bake 1s");

        var staged = await waiting;
        Assert.Equal(("new", true), ((string?)staged["settings"]!["mode"], (bool?)staged["staged"]));
        var completion = PostAsync(0, $"poll?instance=job&from={staged["id"]}");
        await UntilListedAsync("job delivered 2");
        await _cluster.RunAsync(0, "\"delivered\": 1", "rollout status 2 --wait -o json");
        Assert.Null((await completion)["staged"]);
    }

    [Fact]
    public async Task A_release_is_pending_until_the_one_that_replaced_it_is_answered()
    {
        await using var events = await WatchAsync(0, "instance=web");
        await ReportAsync(await NextAsync(events));
        await PublishAsync("second");
        var third = await PublishAsync("third");

        Assert.Equal((1, 0), await CountsAsync());
        await ReportAsync(third);
        await Wait.UntilAsync(async () => await CountsAsync() == (0, 1), "release 2 is superseded");

        Task ReportAsync(JsonNode view) =>
            PostAsync(0, "report?instance=web", $$"""{"applied":{ {{Name(view)}} } }""", HttpStatusCode.NoContent);

        async Task<JsonNode> PublishAsync(string mode)
        {
            await _cluster.RunAsync(0, "", $"config put shop/prod mode={mode}");
            await _cluster.RunAsync(0, "", $"config publish shop/prod -m {mode}");
            return await NextAsync(events);
        }

        async Task<(int Pending, int Superseded)> CountsAsync()
        {
            var outcome = JsonNode.Parse(await _http.GetStringAsync(new Uri(At(0, ""), "/v1/releases/2/outcome")))!;
            return ((int)outcome["pending"]!, (int)outcome["superseded"]!);
        }
    }

    [Fact]
    public async Task A_stream_reports_its_key_usage_to_another_member()
    {
        await using var events = await WatchAsync(0, "instance=web");
        var report =
            $$"""{"applied":{ {{Name(await NextAsync(events))}} }, "changed":["MODE"], "usage":{"atStart":["mode"]} }""";

        await PostAsync(1, "report?instance=web", report, HttpStatusCode.NoContent);

        await _cluster.UntilAsync("mode +restart +1 at start", "config usage shop/prod");
        await _cluster.UntilAsync("restart pending for 1", "config instances shop/prod");

        // The Python and Node clients recognize a server that lacks a field by this code.
        Assert.Equal(
            "invalid_request",
            (string?)(await PostAsync(0, "poll", """{"new":1}""", HttpStatusCode.BadRequest))["code"]
        );
    }

    [Fact]
    public async Task A_rollout_waits_for_the_restart_of_a_key_that_is_reported_with_dots()
    {
        await using var events = await WatchAsync(0, "instance=web");
        await ReportAsync("");
        await _cluster.RunAsync(0, "", "config put shop/prod db:host=new");
        await _cluster.RunAsync(0, "", "rollout start shop/prod -m host --strategy restart --steps 100");

        await ReportAsync(""", "changed":["db.host"], "usage":{"atStart":["db.host"]}""");

        await _cluster.UntilAsync("must be restarted by hand", "rollout status 2");

        async Task ReportAsync(string keys) =>
            await PostAsync(
                0,
                "report?instance=web",
                $$"""{"applied":{ {{Name(await NextAsync(events))}} } {{keys}} }""",
                HttpStatusCode.NoContent
            );
    }

    [Theory]
    [InlineData("port=2", 1)]
    [InlineData("dark:enabled=true", 2)]
    public async Task A_subscription_to_flags_is_a_canary_only_if_an_import_changes_flags(string change, int count)
    {
        using var files = new TemporaryDirectory();
        await _cluster.RunAsync(0, "", "config put shared/prod port=1");
        await _cluster.RunAsync(0, "", "config put shop/prod/imports --file", files.Write("imports.yaml", "- shared"));
        await _cluster.RunAsync(0, "", "config publish shared/prod shop/prod -m import");
        await _cluster.RunAsync(0, "", "flag on shop/prod beta");
        await using var settings = await WatchAsync(0, "instance=web");
        await using var flags = await WatchAsync(0, "instance=flags&name=flags");
        await _cluster.RunAsync(0, "", $"config put shared/prod {change}");

        await _cluster.RunAsync(0, "", "rollout start shared/prod -m change --steps 100");

        await _cluster.UntilAsync($"100% +{count} of {count} ", "rollout status shared/prod");
    }

    [Theory]
    [InlineData("goodbye", 1)]
    [InlineData("rejection and goodbye", 0)]
    [InlineData("crash", 0)]
    public async Task Only_a_goodbye_without_a_rejection_excuses_a_missing_canary(string end, int excused)
    {
        using var handler = new SocketsHttpHandler { MaxResponseDrainSize = 0 };
        using var http = new HttpClient(handler);
        await using var stream = await http.GetStreamAsync(At(0, "effective/watch?instance=web"));
        await using var events = EventsOf(stream);
        await ReportAsync($$"""{"applied":{ {{Name(await NextAsync(events))}} } }""");
        await _cluster.RollAsync("new", 0, "", "--steps 100 --bake 1h");
        var staged = Name(await NextAsync(events));

        // A canary may reject and leave between two rounds of the leader, so the test makes the next round itself.
        var services = _cluster.Servers.Server(0).Services;
        var observer = ActivatorUtilities.CreateInstance<RolloutObserver>(services);
        var state = services.GetRequiredService<ConfigStore>().State();
        var rollout = state.Rollout(2)!;
        await ReportAsync(
            end.StartsWith("rejection", StringComparison.Ordinal)
                ? $$"""{"rejected":{ {{staged}}, "reason":"no such mode" } }"""
                : $$"""{"applied":{ {{staged}} } }"""
        );
        await stream.DisposeAsync();
        await _cluster.UntilAsync("web .*lost", "config instances shop/prod");
        if (end != "crash")
        {
            await PostAsync(0, "goodbye?instance=web", "{}", HttpStatusCode.NoContent);
        }

        var seen = await observer.ObserveAsync(state, rollout, default);

        Assert.Equal((1, excused), (seen.Fleet.Counts.Disconnected, Succession.Excused(rollout, seen).Count));

        Task ReportAsync(string body) => PostAsync(0, "report?instance=web", body, HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task An_error_names_its_field()
    {
        (string Target, string Body, string Field)[] cases =
        [
            ("poll?values=json", "", "values"),
            ("poll?wait=soon", "", "wait"),
            ("poll?from=x", "", "from"),
            ("poll", """{"applied":{"version":"a","release":1}}""", "instance"),
            ("poll?instance=a", """{"applied":{"release":1}}""", "applied"),
            ("report?instance=a", """{"rejected":{"version":"a"}}""", "rejected"),
            ("report?instance=a", "{}", "body"),
        ];
        foreach (var (target, body, field) in cases)
        {
            Assert.Equal(field, (string?)(await PostAsync(0, target, body, HttpStatusCode.BadRequest))["field"]);
        }
    }

    private static string Name(JsonNode view) => $"\"version\":\"{view["version"]}\",\"release\":{view["release"]}";

    private static async Task<JsonNode> NextAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        Assert.True(await events.MoveNextAsync());
        return JsonNode.Parse(events.Current.Data)!;
    }

    private static IAsyncEnumerator<SseItem<string>> EventsOf(Stream stream) =>
        SseParser
            .Create(stream)
            .EnumerateAsync()
            .Where(static one => one.EventType != "heartbeat")
            .GetAsyncEnumerator();

    private Uri At(int member, string path) =>
        new(new(_cluster.Servers.ClientUrl(member)), $"/v1/apps/shop/prod/{path}");

    private async Task<IAsyncEnumerator<SseItem<string>>> WatchAsync(int member, string query) =>
        EventsOf(await _http.GetStreamAsync(At(member, $"effective/watch?{query}")));

    private async Task<JsonNode> PostAsync(
        int member,
        string target,
        string body = "",
        HttpStatusCode status = HttpStatusCode.OK
    )
    {
        using var content = new StringContent(body, null, "application/json");
        using var response = await _http.PostAsync(At(member, $"effective/{target}"), content);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == status, $"{target}: {response.StatusCode} {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }

    private Task UntilListedAsync(string expected) =>
        Wait.UntilAsync(
            async () =>
            {
                var listed = JsonNode.Parse(await _http.GetStringAsync(At(1, "instances")))!["instances"]!.AsArray();
                var rows = listed.Select(static one => $"{one!["host"]} {one["state"]} {one["sentRelease"]}");
                return string.Join(", ", rows.Order(StringComparer.Ordinal)) == expected;
            },
            expected
        );
}
