using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Concord.Client;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.Rules;

namespace Concord.Tests.Telemetry;

/// <summary>The alert rules and the dashboard.</summary>
public sealed partial class MonitoringFilesTests
{
    private const string Alerts = "deploy/helm/concord/monitoring/alerts.yaml";
    private const string AlertTests = "tests/Concord.Server.Tests/Telemetry/alerts.test.yaml";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public void Each_alert_has_a_test_and_a_runbook_entry()
    {
        var names = Found(AlertName(), Alerts);

        Assert.NotEmpty(names);
        Assert.Equal(names, Found(AlertName(), AlertTests));
        Assert.Equal(names, Found(AlertName(), "docs/operate/alerts.md"));
    }

    [Fact]
    [SystemTest]
    public async Task Each_alert_fires_for_its_fault_and_not_for_a_healthy_cluster()
    {
        await using var promtool = new OutsideProgram("promtool", "test", "rules", Repository.PathOf(AlertTests));

        Assert.Contains("SUCCESS", await promtool.FinishAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [SystemTest]
    public async Task Prometheus_has_data_from_real_members_for_each_query()
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await TestCluster.StartAsync(3, options =>
            options with
            {
                Backups = new() { Target = Path.Combine(folder.Path, "backups") },
            }
        );
        var url = cluster.ClientUrl(await cluster.LeaderAsync());
        var targets = Enumerable.Range(0, 3).Select(member => $"'{cluster.Server(member).ClientUrls[0].Authority}'");
        var config = $$"""
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: ['{{Repository.PathOf(Alerts)}}']
            scrape_configs:
            - job_name: concord
              static_configs: [{labels: {namespace: shop}, targets: [{{string.Join(',', targets)}}]}]
            """;
        using var http = new HttpClient { BaseAddress = new($"http://127.0.0.1:{ReservedPorts.Next()}") };
        await using var prometheus = new OutsideProgram(
            "prometheus",
            $"--config.file={folder.Write("prometheus.yml", config)}",
            $"--storage.tsdb.path={folder.Path}/data",
            $"--web.listen-address={http.BaseAddress.Authority}"
        );
        await using var client = new ConcordClient(new ConcordClientOptions { Endpoints = [new(url)] });
        var releases = 0;
        await ReleaseAsync();
        await using var instance = client.Subscribe(new("orders", "prod"));
        await RunAsync($"mirror add redis://127.0.0.1:{ReservedPorts.Next()} --app orders --env prod");

        // Two metrics exist only with an alarm or an engine.
        var selectors = Found(Selector(), Alerts)
            .ToLookup(static one => one.Split('{')[0] is "concord_alarms" or "concord_engine_up");
        Assert.All(selectors[true], static one =>
            Assert.Contains(
                $"`{one.Split('{')[0]}`",
                Repository.Read("docs/reference/metrics.md"),
                StringComparison.Ordinal
            )
        );
        string[] queries =
        [
            .. DashboardQueries(),
            .. selectors[false],
            """ALERTS{alertname="ConcordMirrorFailing"}""",
            """absent(ALERTS{alertname=~"Concord(Member.*|Region.*|Quota.*|Backup.*|NotScraped|NoLeader)"})""",
        ];
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        foreach (var query in queries)
        {
            await Wait.UntilAsync(() => HasDataAsync(query), $"there is data for {query}");
        }

        async Task<bool> HasDataAsync(string query)
        {
            if (await HasNumberAsync(http, query))
            {
                return true;
            }

            // Rates and latencies need activity between two scrapes.
            await ReleaseAsync();
            await pace.WaitForNextTickAsync(Stop);
            return false;
        }

        async Task ReleaseAsync()
        {
            await RunAsync($"config put orders/prod limit={++releases}");
            await RunAsync("config publish orders/prod -m m");
        }

        async Task RunAsync(string line)
        {
            var run = await new CliStart { Endpoint = url, Time = TimeProvider.System }.RunAsync(line.Split(' '));
            Assert.True(run.ExitCode == 0, run.Error);
        }
    }

    /// <summary>The queries of panels and variables. Each must also return the label that Grafana shows.</summary>
    private static IEnumerable<string> DashboardQueries()
    {
        var dashboard = JsonNode.Parse(
            Repository
                .Read("deploy/helm/concord/monitoring/dashboard.json")
                .Replace("$namespace", "shop", StringComparison.Ordinal)
                .Replace("$job", "concord", StringComparison.Ordinal)
                .Replace("$__rate_interval", "1m", StringComparison.Ordinal)
        )!;
        foreach (var panel in dashboard["panels"]!.AsArray())
        {
            // A collapsed row would hide its panels from this test.
            Assert.Empty(panel!["panels"]?.AsArray() ?? []);
            foreach (var target in (string?)panel["type"] == "row" ? [] : panel["targets"]!.AsArray())
            {
                var query = (string)target!["expr"]!;
                yield return (string?)target["legendFormat"] is ['{', '{', .. var label, '}', '}']
                    ? WithLabel(query, label)
                    : query;
            }
        }

        foreach (
            var variable in dashboard["templating"]!["list"]!
                .AsArray()
                .Where(static one => (string?)one!["type"] == "query")
        )
        {
            var arguments = ((string)variable!["query"]!)["label_values(".Length..^1].Split(", ");
            yield return WithLabel(arguments[0], arguments[1]);
        }

        static string WithLabel(string query, string label) => $"({query}) unless on ({label}) vector(0)";
    }

    private static async Task<bool> HasNumberAsync(HttpClient prometheus, string query)
    {
        try
        {
            var answer = await prometheus.GetStringAsync(
                new Uri($"/api/v1/query?query={Uri.EscapeDataString(query)}", UriKind.Relative),
                Stop
            );
            return JsonNode.Parse(answer)!["data"]!["result"]!
                .AsArray()
                .Any(static series => (string?)series!["value"]![1] is not ("NaN" or "+Inf"));
        }
        catch (HttpRequestException starting)
            when (starting.StatusCode is null or System.Net.HttpStatusCode.ServiceUnavailable)
        {
            return false;
        }
    }

    private static string[] Found(Regex pattern, string file) =>
        [.. pattern.Matches(Repository.Read(file)).Select(static one => one.Value).Distinct()];

    [GeneratedRegex(@"Concord[A-Z]\w+")]
    private static partial Regex AlertName();

    /// <summary>Those of the members. The sync's job has an exact name.</summary>
    [GeneratedRegex(@"\w+\{job=~[^}]*\}")]
    private static partial Regex Selector();
}
