using Concord.Api.Compatible;
using Concord.Migration.Model;

namespace Concord.Tests.Compatible;

/// <summary>A migrated repository gives the values that its Config Server gave.</summary>
public sealed class ConfigServerTests : IAsyncDisposable
{
    private const string Import = "spring.config.import: ";

    private readonly MigratedStore _store = new();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Imports_nest_have_variants_and_follow_edits()
    {
        var differences = await MigrateAsync(
            new(),
            ("application.yml", Import + "optional:missing.yml,optional:logs.yml\na: shared"),
            ("logs.yml", "a: logs\nf: logs"),
            ("orders.yml", Import + "parts/db.yml\na: own\nb: own\nc: own\nd: own"),
            ("orders-prod.yml", "c: own-prod\nd: own-prod"),
            ("parts/db.yml", Import + "[pool.yml, ../orders.yml]\nb: db\nc: db\ne: db"),
            ("parts/db-prod.yml", "d: db-prod"),
            ("parts/pool.yml", "e: pool")
        );

        Assert.Equal(("", "a=own b=db c=own-prod d=db-prod e=pool f=logs"), (differences, Get("orders", "prod")));
        await _store.SetAsync("logs/default", "f", "new");
        Assert.Equal("a=logs f=new", Get("reports", "prod"));
    }

    [Fact]
    public async Task An_edit_cannot_import_a_file_that_is_not_public()
    {
        await MigrateAsync(new(), ("orders.yml", Import + "optional:billing.yaml"), ("billing.yml", "a: 1"));

        await _store.SetAsync("orders/default", "spring:config:import", "billing.yml");

        Assert.Equal("", Get("orders", "prod"));
    }

    [Fact]
    public async Task An_import_from_elsewhere_is_a_difference() =>
        Assert.Equal("orders.yml", await MigrateAsync(new(), ("orders.yml", Import + "optional:file:/etc/db.yml")));

    [Fact]
    public async Task An_included_profile_wins_over_the_requested_one()
    {
        var differences = await MigrateAsync(
            new(),
            ("orders.yml", "spring.profiles.include: eu"),
            ("orders-prod.yml", "a: prod"),
            ("orders-eu.yml", "a: eu")
        );

        Assert.Equal(("", "a=eu", "a=prod"), (differences, Get("orders", "prod"), Get("orders", "eu,prod")));
    }

    [Fact]
    public async Task Long_and_short_profiles_stay_apart()
    {
        var differences = await MigrateAsync(
            new(),
            ("application-prod.yml", "a: short"),
            ("orders-production.yml", "b: long")
        );

        Assert.Equal(("", "a=short", "b=long"), (differences, Get("orders", "prod"), Get("orders", "production")));
    }

    [Theory]
    [InlineData("", "attic/orders.yml", "a=top")]
    [InlineData("/", "", "a=top")]
    [InlineData("{application}", "", "a=top")]
    [InlineData("at*", "", "a=attic")]
    public async Task Only_searched_folders_count(string path, string differences, string expected)
    {
        var options = new MigrationOptions { SearchPaths = path.Length == 0 ? [] : [path] };

        Assert.Equal(
            differences,
            await MigrateAsync(options, ("orders.yml", "a: top"), ("attic/orders.yml", "a: attic"))
        );
        Assert.Equal(expected, Get("orders", "prod"));
    }

    [Fact]
    public async Task A_shared_file_that_wins_by_its_folder_is_a_difference() =>
        Assert.Equal(
            "all/application.yml",
            await MigrateAsync(new() { SearchPaths = ["all"] }, ("orders.yml", "a: 1"), ("all/application.yml", "a: 2"))
        );

    [Fact]
    public async Task A_service_may_be_named_like_a_tool()
    {
        await MigrateAsync(new(), ("compose-api.yml", "a: 1"), ("compose.yml", "services:\n  db:\n    image: x"));

        Assert.Equal(("a=1", ""), (Get("compose-api", "prod"), Get("compose", "prod")));
    }

    [Fact]
    public async Task First_own_values_add_to_the_shared_files()
    {
        await MigrateAsync(new(), ("application.yml", "a: 1\nb: 1\nc: 1"), ("application-prod.yml", "b: 2\nc: 2"));

        await _store.Centre.ReleaseAsync("reports/prod", "c=own");
        Assert.Equal(("a=1 b=2 c=own", "a=1 b=1 c=1"), (Get("reports", "prod"), Get("reports", "dev")));

        await _store.Centre.ReleaseAsync("reports/default", "b=own");
        Assert.Equal(("a=1 b=own c=own", "a=1 b=own c=1"), (Get("reports", "prod"), Get("reports", "dev")));
    }

    [Fact]
    public async Task A_label_selects_its_branch()
    {
        await MigrateAsync(new(), ("orders.yml", "a: main"));
        await MigrateAsync(new() { Environment = "feature/x" }, ("orders.yml", "a: x"));

        Assert.Equal(("a=x", "a=main"), (Get("orders", "prod", "feature(_)x"), Get("orders", "prod", "main")));
        Assert.Throws<AdapterException>(() => Get("orders", "prod", "other"));
    }

    [Fact]
    public async Task A_datacenter_has_only_its_own_keys()
    {
        const string Keys = """[{"key":"a/k","flags":7,"value":"MQ=="},{"key":"b/k","value":"MQ=="}]""";
        var plan = await _store.MigrateAsync("consul", new(), ("kv.json", Keys));
        await _store.MigrateAsync(
            "consul",
            new() { Environment = "west" },
            ("kv.json", """[{"key":"a/k","value":"Mg=="}]""")
        );

        Assert.Equal("a/k", Assert.Single(plan.Differences).Path);
        Assert.Equal([("a/k", "1"), ("b/k", "1")], _store.Consul(""));
        Assert.Equal([("a/k", "2")], _store.Consul("", "west"));
        Assert.Empty(_store.Consul("b/", "west"));
        Assert.Equal(500, Assert.Throws<AdapterException>(() => _store.Consul("b/", "north")).Error.Status());
    }

    [Fact]
    public async Task Keys_of_an_earlier_version_keep_their_fallback_also_if_they_are_migrated_again()
    {
        var all = ("kv.json", """[{"key":"a/k","value":"MQ=="},{"key":"b/k","value":"MQ=="}]""");
        var first = await _store.MigrateAsync("consul", new(), all);
        await _store.MigrateAsync(
            "consul",
            new() { Environment = "prod" },
            ("kv.json", """[{"key":"a/k","value":"Mg=="}]""")
        );
        Assert.Contains(first.Notes, static one => one.Text.Contains("dc=dc1", StringComparison.Ordinal));
        Assert.Equal([("a/k", "2"), ("b/k", "1")], _store.Consul("", local: "prod"));

        await _store.RemoveDetailsAsync();
        await _store.MigrateAsync("consul", new(), all);

        Assert.Equal([("b/k", "1")], _store.Consul("b/", "north"));
        Assert.Equal([("b/k", "1")], _store.Consul("b/", "prod"));
        Assert.Equal([("a/k", "2"), ("b/k", "1")], _store.Consul("", "prod"));
    }

    [Fact]
    public async Task Keys_of_an_earlier_version_stay_in_a_datacenter_that_is_migrated_later()
    {
        await _store.MigrateAsync("consul", new(), ("kv.json", """[{"key":"a/k","value":"MQ=="}]"""));
        await _store.RemoveDetailsAsync();

        var later = ("kv.json", """[{"key":"b/k","value":"Mg=="}]""");
        await _store.MigrateAsync("consul", new() { Environment = "prod" }, later);

        Assert.Equal([("a/k", "1")], _store.Consul("a/", "prod"));
    }

    private async Task<string> MigrateAsync(MigrationOptions options, params (string, string)[] files) =>
        string.Join(
            ' ',
            (await _store.MigrateAsync("spring", options, files)).Differences.Select(static one => one.Path)
        );

    private string Get(string application, string profiles, string label = "") =>
        string.Join(
            ' ',
            _store
                .Spring(application, profiles, label)
                .EnumerateArray()
                .SelectMany(static one => one.GetProperty("source").EnumerateObject())
                .Where(static one => !one.Name.StartsWith("spring.", StringComparison.Ordinal))
                .DistinctBy(static one => one.Name)
                .Select(static one => $"{one.Name}={one.Value}")
                .Order(StringComparer.Ordinal)
        );
}
