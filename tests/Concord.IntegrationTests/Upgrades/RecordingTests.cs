using System.Text.Json;
using System.Text.Json.Nodes;

namespace Concord.IntegrationTests.Upgrades;

/// <summary>
/// Records a version for the upgrade tests: a server's data (some in a snapshot, some in the log after it), a backup,
/// the files that an agent and a service save for outages, the answers of this version, and its commands.
/// </summary>
[SystemTest]
public sealed class RecordingTests
{
    private const string Stock = "http://127.0.0.1:5081";

    /// <remarks>
    /// At a release: CONCORD_REMEMBER=v1.2.0. With CONCORD_REMEMBER_FROM, the programs of another checkout record
    /// themselves (<see cref="EarlierVersion"/>).
    /// </remarks>
    [Fact]
    public async Task Remember_this_version()
    {
        var version = Environment.GetEnvironmentVariable("CONCORD_REMEMBER");
        Assert.SkipWhen(version is null, "for a release: CONCORD_REMEMBER=v1.2.0");
        using var folder = new TemporaryFolder();
        var answers = new JsonObject();
        var site = MemberSite.Loopback with { Program = EarlierVersion.Of(Built.Server) };
        string[] flags = ["--name", EarlierVersion.Member, "--snapshot-count", "20", "--gossip-listen", "127.0.0.1:0"];
        var commands = await HelpReader.AllAsync();
        var hasPolicies = commands.Contains("concord policy set");
        if (hasPolicies)
        {
            var key = await new EarlierCommandLine("").RunAsync("secrets", "keygen");
            await File.WriteAllTextAsync(folder[EarlierVersion.MasterKey], key, TestContext.Current.CancellationToken);
        }

        flags = [.. flags, .. EarlierVersion.KeyFlags(folder)];
        await using (var server = await ServerProcess.StartAsync(site, folder["data"], 0, flags))
        {
            var concord = new EarlierCommandLine(server.Address);
            await FillAsync(concord, folder);
            await RecordAgentAsync(server.Address, folder["agent"]);
            await RecordServiceAsync(server.Address, folder["service"]);
            await concord.RunAsync("auth", "enable", "--root-password", StoredQuestions.Root.Split(':')[1]);
            await concord.RunAsync("role", "add", "reader");
            await concord.RunAsync("role", "grant", "reader", "read", "orders/", "--prefix");
            await concord.RunAsync("user", "add", "ann:ann-1", "--role", "reader");
            if (hasPolicies)
            {
                await FillSafetyAsync(concord, folder);
            }

            await concord.RunAsync("snapshot", "save", folder["copy"]);

            var routes = await StoredQuestions.RoutesAsync(server.Address);
            answers["routes"] = new JsonArray([.. routes.Select(route => JsonValue.Create(route))]);
            foreach (var question in StoredQuestions.All.Concat(StoredQuestions.OfThePast))
            {
                answers[question] = await StoredQuestions.AskAsync(server.Address, question);
            }

            foreach (var command in hasPolicies ? StoredQuestions.Commands : [])
            {
                answers[command] = await StoredQuestions.RunAsync(concord.RunAsync, command);
            }

            await server.Process.KillAsync();
        }

        Assert.NotEmpty(Directory.GetFiles(Path.Combine(folder["data"], "snapshots")));
        Directory.CreateDirectory(EarlierVersion.PathOf(version!, ""));
        await WriteAsync("answers.json", answers.ToJsonString(new JsonSerializerOptions { WriteIndented = true }));
        await WriteAsync("commands.txt", string.Join('\n', commands));
        string[] owner = ["--owner=0", "--group=0", "--sort=name", "--sparse"];
        string[] parts = ["--directory", folder.Path, "data", "copy", "agent", "service"];
        string[] keys = hasPolicies ? [EarlierVersion.MasterKey] : [];
        var archive = EarlierVersion.PathOf(version!, EarlierVersion.Archive);
        var (exitCode, output) = await TestProcess.RunAsync(
            "tar",
            ["--create", "--xz", .. owner, "--file", archive, .. parts, .. keys]
        );
        Assert.True(exitCode == 0, output);

        Task WriteAsync(string file, string text) =>
            File.WriteAllTextAsync(
                EarlierVersion.PathOf(version!, file),
                text + "\n",
                TestContext.Current.CancellationToken
            );
    }

    private static async Task FillAsync(EarlierCommandLine concord, TemporaryFolder folder)
    {
        // Several versions, a deletion, bytes that are not text, and a lease. A part of it is compacted.
        for (var i = 0; i < 5; i++)
        {
            await concord.RunAsync("kv", "put", "history/a", $"{i}");
        }

        await concord.RunAsync("kv", "put", "history/gone", "here");
        await concord.RunAsync("kv", "del", "history/gone");
        await StoredQuestions.AskAsync(concord.Server, """POST /v3/kv/put {"key": "AP8B", "value": "/wAB"}""");
        await StoredQuestions.AskAsync(concord.Server, """POST /v3/lease/grant {"TTL": 1000000000, "ID": 7777}""");
        await concord.RunAsync("kv", "put", "leased/one", "1", "--lease", "1e61");
        await StoredQuestions.AskAsync(concord.Server, """POST /v3/kv/compaction {"revision": 3}""");

        // Layers, formats, an overlay and a reference. Releases, a removal, a rollback and a draft.
        await PutAsync("orders/default", "yaml", "# all\nPricing: { Discount: 0.1, Currency: EUR }\nList: [a, b]\n");
        await PutAsync(
            "orders/dev",
            "json",
            """
            {"Pricing": {"Discount": 0.2, "Label": "in ${Pricing:Currency}"}, "List": ["x"], "Null": null, "Empty": ""}
            """
        );
        await PutAsync("orders/dev@zone=eu-1", "properties", "Pricing.Discount=0.3\n");
        await PutAsync("orders/dev/limits", "toml", "[limits]\nrequests = 5\n");
        await PutAsync("orders/dev/legacy", "xml", "<root><a><b>1</b></a></root>");
        await concord.RunAsync("config", "publish", "orders/default", "orders/dev", "-m", "First");
        await concord.RunAsync("config", "put", "orders/dev", "Pricing:Discount=0.5");
        await concord.RunAsync("config", "publish", "orders/dev", "-m", "Half price");
        await concord.RunAsync("config", "rollback", "orders/dev", "--to", "1", "-m", "Back");
        await concord.RunAsync("config", "delete", "orders/dev/limits");

        string[] traits = ["--zone", "eu-1", "--tag", "blue", "--meta", "rack=7"];
        await concord.RunAsync(["service", "register", "stock", "--id", "s1", "--address", Stock, .. traits]);
        await concord.RunAsync("service", "maintenance", "stock", "s1", "--reason", "disk");

        async Task PutAsync(string path, string format, string text)
        {
            await File.WriteAllTextAsync(folder["document"], text, TestContext.Current.CancellationToken);
            await concord.RunAsync("config", "put", path, "--file", folder["document"], "--format", format);
        }
    }

    /// <summary>The formats that 0.3 has added.</summary>
    private static async Task FillSafetyAsync(EarlierCommandLine concord, TemporaryFolder folder)
    {
        const string schema = """{"properties": {"Workers": {"type": "integer", "maximum": 50}}}""";
        await File.WriteAllTextAsync(folder["schema.json"], schema, TestContext.Current.CancellationToken);
        await concord.RunAsync("schema", "put", "mailer", "--file", folder["schema.json"]);
        await concord.RunAsync("config", "put", "mailer/prod", "Workers=4");
        await concord.RunAsync("config", "put", "mailer/prod", "Password=correct-horse", "--secret");
        await concord.RunAsync("config", "publish", "mailer/prod", "-m", "Start");
        await concord.RunAsync("flag", "on", "mailer/prod", "digest", "--percent", "10");
        await concord.RunAsync("token", "create", "mailer-ci", "--role", "reader");
        await concord.RunAsync("webhook", "add", "deploys", "http://127.0.0.1:1/concord", "--scope", "other/*");
        await concord.RunAsync("policy", "set", "*/prod", "--approvals", "1");
        await concord.RunAsync("config", "put", "mailer/prod", "Workers=8");
        await concord.RunAsync("review", "request", "mailer/prod", "-m", "More workers");
    }

    /// <summary>An agent keeps what the services of its host follow.</summary>
    private static async Task RecordAgentAsync(string server, string folder)
    {
        var site = MemberSite.Loopback with { Program = EarlierVersion.Of(Built.Agent) };
        await using var agent = await AgentProcess.StartAsync(site, 0, folder, "kept-agent", [server]);
        using var cache = new TemporaryFolder();
        await RecordServiceAsync(agent.Address, cache["service"]);
        await agent.Process.TerminateAsync();
    }

    /// <summary>A service keeps the values that it runs with.</summary>
    private static async Task RecordServiceAsync(string server, string folder)
    {
        Directory.CreateDirectory(folder);
        await using var service = OrdersProcess.Start(EarlierVersion.Of(Built.Orders), server, folder);
        Assert.Equal(0.2m, await service.DiscountAsync());
        await service.Process.TerminateAsync();
    }
}
