using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Concord.Tests.Cli;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible;

/// <summary>
/// Binds Concord's side of <c>--compare-with</c> to the adapters. These stand in for the old server: with a record of
/// their answers before an edit, and then with those after it.
/// </summary>
public sealed class ComparedSideTests : IDisposable
{
    private const string Import = "put lib/default late=1; file orders/default/imports yaml - lib/application";

    private static readonly string[] Keys = ["pool", "db.host", "level.com.shop", "password", "hosts[0]", "max-size"];
    private static readonly string[] Values = ["1", "1.10", "off", "db-prod", "${HOST:local}", "a b", "值"];

    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    /// <param name="isKnown">The comparison knows the new answers. Otherwise it must say that it does not.</param>
    [Theory]
    [InlineData("spring", true, "put orders/prod n=2")]
    [InlineData("spring", true, "put orders/prod routes:[a.example.com]:port=2")]
    [InlineData("spring", true, "put shared/default late:deep=1")]
    [InlineData("spring", true, "put orders/dev late:deep=1")]
    [InlineData("spring", true, "move spring orders.yml dev")]
    [InlineData("spring", false, Import)]
    [InlineData("spring", false, "file orders/dev toml late = 1")]
    [InlineData("spring", false, "put orders/dev late=${n}")]
    [InlineData("spring", false, "put orders/staging n=2")]
    [InlineData("nacos", true, "put orders/prod n=2")]
    [InlineData("nacos", true, "move nacos DEFAULT_GROUP/late.yaml default")]
    [InlineData("nacos", false, "put orders/dev n=2")]
    [InlineData("nacos", false, "put shared/default n=2")]
    [InlineData("nacos", false, """file orders/prod json {"n": 2}""")]
    [InlineData("apollo", true, "put orders/prod n=2")]
    [InlineData("apollo", true, "put infra/prod/ops late=1")]
    [InlineData("apollo", false, "put orders/prod/ops n=2")]
    [InlineData("apollo", false, "put orders/prod/application@cluster=blue n=2")]
    [InlineData("consul", true, "put orders/default n=2")]
    [InlineData("consul", true, "put orders/default routes:[a.example.com]:port=2")]
    [InlineData("consul", false, "put orders/dev n=2")]
    public async Task An_edit_that_reaches_old_clients_is_never_equal(string system, bool isKnown, string edits)
    {
        WriteExport(system, new(edits.Sum(static c => c)));
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        await host.CliAsync(["migrate", "--from", system, Path.Combine(_files.Path, "export"), .. OptionsOf(system)]);
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        var recorded = new ConcurrentDictionary<string, Task<(int, string)>>();
        await using var old = await ReplayServer.StartAsync(request =>
            recorded.GetOrAdd($"{request.Path}{request.QueryString}", _ => ForwardAsync(host, system, request))
        );
        Assert.Equal(("", ""), await CompareAsync(host, system, old.Url));
        var before = await AskAsClientsAsync(host, system);

        foreach (var edit in edits.Split("; "))
        {
            await EditAsync(host, edit);
        }

        await host.CliAsync("config", "publish", "--all", "-m", "edited");

        Assert.NotEqual(before, await AskAsClientsAsync(host, system));
        var (differences, notCompared) = await CompareAsync(host, system, old.Url);
        Assert.NotEmpty(isKnown ? differences : notCompared);
        if (isKnown)
        {
            recorded.Clear();
            Assert.Equal(("", ""), await CompareAsync(host, system, old.Url));
        }
    }

    /// <summary>
    /// Concord's own clients get other values from some of these exports. As the old Nacos, Concord would send a secret
    /// in quotes that the export lacks.
    /// </summary>
    private static string[] OptionsOf(string system) =>
        system == "nacos" ? ["--confirm=differences", "--plain-key=*"] : ["--confirm=differences"];

    private static async Task<(int, string)> ForwardAsync(AdapterHost host, string system, HttpRequest request)
    {
        if (request.Query.ContainsKey("search"))
        {
            var late = await host.SendAsync(system, "GET /nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId=late.yaml");
            string[] ids = ["orders.yaml", "orders-prod.yaml", .. late.Status == 200 ? ["late.yaml"] : (string[])[]];
            var pageItems = ids.Select(static dataId => new { group = "DEFAULT_GROUP", dataId });
            return (200, JsonSerializer.Serialize(new { pageItems }));
        }

        if (request.Path.Value is "/nacos/v3/admin/core/state" or "/nacos/v1/console/namespaces")
        {
            return (404, "");
        }

        if (request.Query.ContainsKey("beta") || request.Query.ContainsKey("withInstances"))
        {
            return (200, request.Query.ContainsKey("beta") ? "{}" : "[]");
        }

        var start = system == "apollo" ? "/env/prod" : "";
        var reply = await host.SendAsync(system, $"GET {start}{request.Path}{request.QueryString}");
        return (reply.Status, reply.Text);
    }

    /// <summary>The settings, without versions and indexes.</summary>
    private static async Task<string> AskAsClientsAsync(AdapterHost host, string system)
    {
        var paths = system switch
        {
            "spring" => Each("/orders-*.properties", "prod", "dev", "staging"),
            "nacos" => Each(
                "/nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId=*.yaml",
                "orders-prod",
                "orders-dev",
                "application",
                "late"
            ),
            "apollo" => Each("/env/prod/configfiles/orders/blue/*", "application", "ops"),
            _ => Each("/v1/kv/config/*?raw", "orders/n", "orders,dev/n").Append("/v1/kv/config/orders/?keys"),
        };
        var answers = await Task.WhenAll(paths.Select(path => host.SendAsync(system, $"GET {path}")));
        return string.Join('\n', answers.Select(static one => one.Status == 200 ? one.Text : ""));

        static IEnumerable<string> Each(string path, params string[] names) =>
            names.Select(name => path.Replace("*", name, StringComparison.Ordinal));
    }

    private Task<string> EditAsync(AdapterHost host, string edit)
    {
        switch (edit.Split(' ', 4))
        {
            case ["file", var path, var format, var text]:
                return host.PipeAsync(text, "config", "put", path, "--format", format, "--file", "-");
            case ["move", var system, var file, var environment]:
                Write($"other/{file}", "late: 1\n");
                return host.CliAsync(
                    "migrate",
                    "--from",
                    system,
                    Path.Combine(_files.Path, "other"),
                    "--environment",
                    environment,
                    "--force",
                    "--confirm=differences"
                );
            default:
                return host.CliAsync(["config", .. edit.Split(' ')]);
        }
    }

    private void WriteExport(string system, Random random)
    {
        switch (system)
        {
            case "spring":
                Write("export/application-dev.properties", Text("="));
                Write("export/application.yml", Text(": "));
                Write("export/orders.yml", $"{Text(": ")}---\n{Text(": ")}");
                Write("export/orders-prod.yml", Text(": "));
                break;
            case "nacos":
                Write("export/DEFAULT_GROUP/orders.yaml", Text(": "));
                Write("export/DEFAULT_GROUP/orders-prod.yaml", Text(": "));
                break;
            case "apollo":
                Write("export/infra+ops.appnamespace.metadata", """{"name":"ops","appId":"infra","isPublic":true}""");
                Write("export/infra/PRO/infra+default+ops.properties", Text("="));
                Write("export/orders/PRO/orders+default+application.properties", Text("="));
                Write("export/orders/PRO/orders+East+rules.json", "[1]");
                Write("export/orders/PRO/blue.cluster.metadata", "{}");
                break;
            default:
                var entries = Items()
                    .Select(static one => new
                    {
                        key = $"config/orders/{one.Key}",
                        value = Encoding.UTF8.GetBytes(one.Value),
                    });
                Write("export/kv.json", JsonSerializer.Serialize(entries));
                break;
        }

        string Text(string separator) => string.Concat(Items().Select(one => $"{one.Key}{separator}{one.Value}\n"));

        IEnumerable<(string Key, string Value)> Items() =>
            random.GetItems(Keys, 4).Distinct().Select(key => (key, random.GetItems(Values, 1)[0])).Append(("n", "1"));
    }

    private void Write(string file, string text)
    {
        var path = Path.Combine(_files.Path, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    /// <summary>Leaves out what the check of the export finds, which also looks at Concord's own clients.</summary>
    private async Task<(string Differences, string NotCompared)> CompareAsync(AdapterHost host, string system, Uri old)
    {
        var start = new CliStart { Endpoint = host.Cluster.ClientUrl(0), Time = TimeProvider.System };
        string[] migrate = ["migrate", "--from", system, Path.Combine(_files.Path, "export"), "--dry-run"];
        var run = await start.RunAsync([
            .. migrate,
            .. OptionsOf(system),
            "--compare-with",
            old.ToString(),
            "--timeout",
            "60s",
            "-o",
            "json",
        ]);
        Assert.True(run.ExitCode == 0, run.ToString());
        var report = JsonElement.Parse(run.Out);
        var differences = report
            .GetProperty("differences")
            .EnumerateArray()
            .Where(static one =>
                one.GetProperty("reason").GetString() is { } reason
                && (
                    reason.Contains("old server", StringComparison.Ordinal)
                    || reason.StartsWith("Only Concord", StringComparison.Ordinal)
                )
            );
        return (string.Concat(differences), string.Concat(report.GetProperty("notCompared").EnumerateArray()));
    }
}
