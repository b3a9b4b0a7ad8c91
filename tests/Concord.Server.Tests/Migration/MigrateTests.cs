using Concord.Cli;
using Concord.Server.Hosting;
using Concord.Tests.Secrets;

namespace Concord.Tests.Migration;

public sealed class MigrateTests : SecretServers
{
    private const string Migrate = "migrate --from spring ~/in --application billing";

    public MigrateTests()
    {
        Directory.CreateDirectory(Path.Combine(Files.Path, "in"));
        Files.Write("in/application.yml", "host: ${DB_HOST:db}\ntoken: hunter-0");
        Files.Write("in/application-prod.yml", "limit: 2\ntoken: hunter");
        Files.Write("in/orders.yml", "db.password: hunter\nlimit: 1");
    }

    [Fact]
    public async Task Services_get_their_values_and_a_second_run_changes_nothing()
    {
        await using var server = await StartAsync();
        Assert.Contains("Dry run: 8 drafts", await RunAsync(server, Migrate + " --dry-run"), StringComparison.Ordinal);
        Assert.Contains("8 drafts made", await RunAsync(server, Migrate), StringComparison.Ordinal);
        Assert.Contains("publish --all", await RunAsync(server, Migrate), StringComparison.Ordinal);
        await RunAsync(server, "config publish --all -m moved");

        Assert.Contains("0 drafts made, 8 unchanged.\n", await RunAsync(server, Migrate), StringComparison.Ordinal);
        Assert.Equal(
            "db:password=hunter host=${DB_HOST:db} limit=2 token=hunter",
            await SettingsAsync(server, "orders")
        );
        Assert.Equal("host=${DB_HOST:db} limit=2 token=hunter", await SettingsAsync(server, "billing"));
        await RunAsync(server, "kv get / --prefix");
        Assert.DoesNotContain("hunter", Shown.ToString(), StringComparison.Ordinal);
    }

    /// <summary>The merged document is what version 0.3 makes of the file.</summary>
    [Theory]
    [InlineData("spring", "billing-prod.yml", "Tax.Rate: '19'\ndb.password: hunter\n")]
    [InlineData("apollo", "billing/PRO/application.properties", "Tax.Rate = 19\ndb.password = hunter\n")]
    public async Task A_merged_migration_is_no_conflict_until_a_value_differs(string system, string file, string text)
    {
        const string Merged = "Tax:\n  Rate: \"19\"\ndb:\n  password: hunter\n";
        var migrate = $"migrate --from {system} ~/old";
        Directory.CreateDirectory(Path.Combine(Files.Path, "old/billing/PRO"));
        Files.Write($"old/{file}", text);
        await using var server = await StartAsync();
        await RunAsync(
            server,
            "config put billing/prod -f - --format yaml --references keep --secret-key db:password",
            input: Merged
        );
        await RunAsync(server, "config publish --all -m moved");

        var again = await RunAsync(server, migrate);

        Assert.Contains("0 drafts made, 1 unchanged.\n", again, StringComparison.Ordinal);
        Assert.Contains("Add --force", again, StringComparison.Ordinal);
        Files.Write($"old/{file}", text.Replace("hunter", "other", StringComparison.Ordinal));
        await RunAsync(server, migrate, (int)ExitCode.Conflict);
        Files.Write($"old/{file}", text);
        Assert.Contains("FOREIGN NAME", await RunAsync(server, migrate + " --force"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_export_adds_to_the_first_without_force()
    {
        Directory.CreateDirectory(Path.Combine(Files.Path, "first/billing/PRO"));
        Directory.CreateDirectory(Path.Combine(Files.Path, "second/billing/PRO"));
        Files.Write("first/billing/PRO/application.properties", "Tax.Rate = 19\n");
        Files.Write("second/billing/PRO/db.properties", "db.host = db-1\n");
        await using var server = await StartAsync();
        await RunAsync(server, "migrate --from apollo ~/first");
        await RunAsync(server, "config publish --all -m moved");

        await RunAsync(server, "migrate --from apollo ~/second");

        var names = await RunAsync(server, "migrate --from apollo ~/first");
        Assert.Contains("0 drafts made", names, StringComparison.Ordinal);
        Assert.DoesNotContain("Add --force", names, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Existing_content_or_a_bad_file_prevents_all_drafts()
    {
        await using var server = await StartAsync();
        await RunAsync(server, "config put orders/prod limit=7");
        await RunAsync(server, "config import ~/in orders/default --spring-cloud", (int)ExitCode.Conflict);
        await RunAsync(server, "config discard orders/prod");
        await RunAsync(server, "config put orders/default limit=7");
        await RunAsync(server, Migrate, (int)ExitCode.Conflict);
        Files.Write("in/zoo.yml", "a: [");
        await RunAsync(server, Migrate + " --force", (int)ExitCode.Usage);
        Assert.DoesNotContain("shared", await RunAsync(server, "kv get / --prefix"), StringComparison.Ordinal);

        Files.Write("in/zoo.yml", "a: '{cipher}0a'");
        await RunAsync(server, Migrate + " --force", (int)ExitCode.Differences);
        Assert.DoesNotContain("shared", await RunAsync(server, "kv get / --prefix"), StringComparison.Ordinal);
        await RunAsync(server, Migrate + " --force --confirm differences");
        Assert.Contains("shared", await RunAsync(server, "kv get / --prefix"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_with_only_shared_settings_cannot_lose_its_import()
    {
        await using var server = await StartAsync();
        await RunAsync(server, Migrate + " --exclude orders.yml --exclude *-prod.yml");
        await RunAsync(server, "config publish --all -m moved");
        await RunAsync(server, "config delete shared/default");

        Assert.Contains(
            "billing",
            await RunAsync(server, "config publish shared/default -m gone", (int)ExitCode.Usage),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Shared_settings_do_not_stand_in_for_withdrawn_ones()
    {
        await using var server = await StartAsync();
        await RunAsync(server, Migrate);
        await RunAsync(server, "config publish --all -m moved");
        await RunAsync(server, "config delete orders/default/application");
        await RunAsync(server, "config publish --all -m gone");

        await RunAsync(server, "config get orders/dev", (int)ExitCode.NotFound);
    }

    [Fact]
    public async Task The_drafts_of_others_do_not_count_as_published()
    {
        await using var server = await StartAsync();
        await RunAsync(server, "config put billing/default/imports -f - --format yaml --author ann", input: "- shared");

        await RunAsync(server, Migrate + " --exclude application.yml");
        await RunAsync(server, "config publish --all -m moved");

        Assert.Equal("limit=2 token=hunter", await SettingsAsync(server, "billing"));
    }

    [Fact]
    public async Task Numbers_of_yaml_are_numbers_in_typed_json()
    {
        await using var server = await StartAsync();
        await RunAsync(server, "config put orders/prod --file - --format yaml", input: "a: [0x1F, 0o644, -.5, '0x1F']");
        await RunAsync(server, "config publish orders/prod -m numbers");
        using var http = new HttpClient();

        var json = await http.GetStringAsync(
            new Uri(server.ClientUrls[0], "/v1/apps/orders/prod/effective?format=json"),
            TestContext.Current.CancellationToken
        );

        Assert.Equal("""{"a":[31,420,-0.5,"0x1F"]}""", string.Concat(json.Split()));
    }

    private static async Task<string> SettingsAsync(ConcordServer server, string application)
    {
        await using var client = Connect(server);
        var view = await client.Configs.GetEffectiveAsync(new(application, "prod"));
        return string.Join(' ', view.Settings.Select(static one => $"{one.Key}={one.Value}"));
    }

    private Task<ConcordServer> StartAsync() => ConcordServer.StartAsync(OptionsIn("data", new() { Key = Key }));
}
