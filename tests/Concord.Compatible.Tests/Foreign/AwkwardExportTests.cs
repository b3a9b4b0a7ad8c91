using System.Text;
using System.Text.Json;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Tests.Compatible;

/// <summary>Exports in parts, with names that collide, and with what Concord's own model lacks.</summary>
public sealed class AwkwardExportTests
{
    [Theory]
    [InlineData("A_GROUP/pool.yaml", "B_GROUP/pool.yaml")]
    [InlineData("A_GROUP/pool-dev.yaml", "A_GROUP/pool.yaml")]
    [InlineData("A_GROUP/a:b.yaml", "A_GROUP/a-b.yaml")]
    [InlineData("a:b/pool.yaml", "a-b/pool.yaml")]
    [InlineData("A_GROUP/pool.yaml", "A_GROUP/pool.sql")]
    public async Task Data_ids_stay_apart_in_one_export_and_in_parts(string first, string second)
    {
        (string Path, string Text) one = (first, "n: 1\n"),
            other = (second, "n: 2\n");
        (string, string)[][][] orders =
        [
            [
                [one, other],
            ],
            [
                [one],
                [other],
            ],
            [
                [other],
                [one],
            ],
        ];
        foreach (var parts in orders)
        {
            await using var store = new MigratedStore { Forces = false };
            foreach (var part in parts.Concat(parts))
            {
                await store.MigrateAsync("nacos", new() { Environment = "prod" }, part);
            }

            Assert.All([one, other], file =>
                Assert.Equal(file.Text, store.Nacos("prod", file.Path.Split('/')[1], file.Path.Split('/')[0]))
            );
        }
    }

    [Theory]
    [InlineData("spring", "*.yml")]
    [InlineData("spring", "orders-*.yml")]
    [InlineData("nacos", "*/DEFAULT_GROUP/orders.yaml")]
    [InlineData("nacos", "public/*/orders.yaml")]
    [InlineData("nacos", "public/DEFAULT_GROUP/*.yaml")]
    [InlineData("nacos", "public/tools/*")]
    [InlineData("apollo", "*/PRO/default/application")]
    [InlineData("apollo", "orders/*/default/application")]
    [InlineData("apollo", "orders/PRO/*/application")]
    [InlineData("apollo", "orders/PRO/default/*")]
    [InlineData("consul", "config/*/n")]
    [InlineData("consul", "config/*,consul/n")]
    [InlineData("consul", "config/orders,*/n")]
    [InlineData("consul", "config/orders/*")]
    public async Task No_name_stops_a_migration(string system, string place)
    {
        string[][] groups =
        [
            ["dev", "development"],
            ["PRO", "PROD", "PRODUCTION"],
            ["a:b", "a-b", "a b"],
            ["gateway", "gateway-app", "routing"],
            ["flags", "flags-settings", "imports"],
            ["foreign-names", "concord"],
            ["shared", "application"],
            ["default", "no-profile"],
            [new string('x', 120) + "1", new string('x', 120) + "2"],
            ["订单", "库存"],
            place is "*/PRO/default/application" or "orders/*/default/application" ? ["a", "_a"] : ["_", "-", "@"],
            system == "apollo" ? ["Orders"] : ["Orders", "orders"],
        ];
        var failures = new List<string>();
        foreach (var names in groups)
        {
            await using var store = new MigratedStore { Forces = false };
            var paths = Array.ConvertAll(names, name => place.Replace("*", name, StringComparison.Ordinal));
            var options = new MigrationOptions { Profiles = place == "orders-*.yml" ? names : [] };
            var error = await Record.ExceptionAsync(async () =>
            {
                await store.MigrateAsync(system, options, ExportOf(system, paths));
                await store.MigrateAsync(system, options, ExportOf(system, paths));
                foreach (var (index, name) in names.Index())
                {
                    var answer = (system, paths[index].Split('/')) switch
                    {
                        ("spring", _) when place == "*.yml" => store.Spring(name, "default")[0].ToString(),
                        ("spring", _) => store.Spring("orders", name)[0].ToString(),
                        ("nacos", [var space, var group, var id]) => store.Nacos(space, id, group),
                        ("apollo", [var app, var environment, var cluster, var space]) => store
                            .Apollo(AddressOf(environment), app, space, cluster)
                            .ToString(),
                        _ => store.Consul(paths[index]).Find(one => one.Key == paths[index]).Value,
                    };
                    Assert.Contains($"value{index}", answer, StringComparison.Ordinal);
                }
            });
            failures.AddRange(error is null ? [] : [$"{names[0]}: {error.Message.ReplaceLineEndings(" ")}"]);
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));

        // The address of a client can only have a valid name.
        static string AddressOf(string environment) =>
            environment is "a:b" or "a b" or "_a"
                ? ForeignNames.WithHash($"{environment}-profile")
                : ForeignNames.Fit(environment);
    }

    [Fact]
    public async Task An_environment_moves_only_together_with_its_earlier_parts()
    {
        await using var store = new MigratedStore();
        string[] later = ["b/PRO/default/x", "b/PROD/default/x"];
        await store.MigrateAsync("apollo", new(), ExportOf("apollo", ["a/PRO/default/x"]));

        var error = await Assert.ThrowsAsync<MigrationException>(() =>
            store.MigrateAsync("apollo", new(), ExportOf("apollo", later))
        );
        await store.MigrateAsync("apollo", new(), ExportOf("apollo", ["a/PRO/default/x", .. later]));

        Assert.Contains("lacks prod/a/default/x", error.Message, StringComparison.Ordinal);
        Assert.Equal("""{"n":"value0"}""", store.Apollo("pro", "a", "x").ToString());
        Assert.Equal("""{"n":"value1"}""", store.Apollo("pro", "b", "x").ToString());
        Assert.Equal("""{"n":"value2"}""", store.Apollo("prod", "b", "x").ToString());
    }

    [Fact]
    public async Task An_environment_that_is_kept_apart_stays_so_in_later_parts()
    {
        await using var store = new MigratedStore { Forces = false };
        await store.MigrateAsync(
            "apollo",
            new(),
            ExportOf("apollo", ["a/DEV/default/x", "a/DEVELOPMENT/default/x", "b/DEV/default/x"])
        );

        await store.MigrateAsync("apollo", new(), ExportOf("apollo", ["c/DEVELOPMENT/default/x"]));

        Assert.Equal("""{"n":"value0"}""", store.Apollo("development", "c", "x").ToString());
        Assert.Null(store.Apollo("dev", "c", "x"));
        Assert.Null(store.Apollo("development", "b", "x"));
    }

    [Fact]
    public async Task A_data_id_keeps_its_type_its_byte_order_mark_and_the_environment_of_its_namespace()
    {
        const string Xml = "<?xml version=\"1.0\" encoding=\"GBK\"?><a>日志</a>";
        await using var store = new MigratedStore();

        await store.MigrateAsync(
            "nacos",
            new() { Environment = "prod", Namespace = "7f3a" },
            (".metadata.yml", "metadata:\n- {dataId: a.ini, group: DEFAULT_GROUP, type: properties}"),
            ("DEFAULT_GROUP/a.ini", "\uFEFFn=1\n"),
            ("DEFAULT_GROUP/log.xml", Xml)
        );

        Assert.Equal(("\uFEFFn=1\n", "properties"), (store.Nacos("7f3a", "a.ini"), store.NacosType("7f3a", "a.ini")));
        Assert.Equal((Xml, "xml"), (store.Nacos("7f3a", "log.xml"), store.NacosType("7f3a", "log.xml")));
        Assert.Equal(("prod", null), (store.EnvironmentOfInstances("7f3a"), store.EnvironmentOfInstances("other")));
    }

    [Fact]
    public async Task Instances_stay_once_their_namespace_is_published()
    {
        await using var store = new MigratedStore();
        var file = ("DEFAULT_GROUP/a.yaml", "n: 1\n");
        await store.MigrateAsync("nacos", new() { Namespace = "7f3a" }, file);

        var plan = await store.MigrateAsync("nacos", new() { Environment = "prod", Namespace = "7f3a" }, file);

        Assert.Contains(plan.Differences, one =>
            one.Reason.Contains("--nacos-names 7f3a=prod", StringComparison.Ordinal)
        );
        Assert.Null(store.EnvironmentOfInstances("7f3a"));
    }

    [Fact]
    public async Task A_document_that_is_too_large_is_one_difference()
    {
        await using var store = new MigratedStore();

        var plan = await store.MigrateAsync(
            "nacos",
            new(),
            ("DEFAULT_GROUP/big.properties", "n=" + new string('x', ConfigLimits.DocumentBytes)),
            ("DEFAULT_GROUP/small.properties", "n=1")
        );

        Assert.Equal("DEFAULT_GROUP/big.properties", Assert.Single(plan.Differences).Path);
        Assert.Equal(
            (null, "n=1"),
            (store.Nacos("public", "big.properties"), store.Nacos("public", "small.properties"))
        );
    }

    [Fact]
    public async Task Associations_may_form_a_circle_and_an_empty_namespace_has_no_release()
    {
        await using var store = new MigratedStore { Forces = false };

        var plan = await store.MigrateAsync(
            "apollo",
            new(),
            ("a+X.json.appnamespace.metadata", """{"name": "X.json", "appId": "a", "isPublic": true}"""),
            ("b+y.conf.appnamespace.metadata", """{"name": "y.conf", "appId": "b", "isPublic": true}"""),
            ("a/PRO/a+default+X.json", """[{"key": "content", "value": "[1]"}]"""),
            ("a/PRO/a+default+y.conf.properties", """[{"key": "m", "value": "2"}]"""),
            ("b/PRO/b+default+y.conf.properties", """[{"key": "n", "value": "1"}]"""),
            ("b/PRO/b+default+X.json", ""),
            ("b/PRO/b+default+unfilled.yaml", "")
        );

        Assert.Empty(plan.Differences);
        Assert.Equal("""{"content":"[1]"}""", store.Apollo("prod", "b", "X.json").ToString());
        Assert.Equal("""{"n":"1","m":"2"}""", store.Apollo("prod", "a", "y.conf").ToString());
        Assert.Null(store.Apollo("prod", "b", "unfilled.yaml"));
    }

    [Fact]
    public async Task A_namespace_that_may_be_public_is_a_difference()
    {
        await using var store = new MigratedStore();

        var plan = await store.MigrateAsync(
            "apollo",
            new(),
            ("a/PRO/TEAM.db.properties", "n=1"),
            ("a/PRO/db.properties", "n=1")
        );

        var second = await store.MigrateAsync("apollo", new(), ("b/PRO/db.properties", "m=1"));

        Assert.Equal("prod/a/TEAM.db", Assert.Single(plan.Differences).Path);
        Assert.Equal("prod/b/db", Assert.Single(second.Differences).Path);
    }

    [Fact]
    public async Task A_later_part_keeps_the_sections_of_a_layer_that_it_only_reads()
    {
        await using var store = new MigratedStore { Forces = false };
        await store.MigrateAsync("nacos", new(), ("G_GROUP/shop-prod.yaml", "a: 1\n---\nb: 1\n"));

        await store.MigrateAsync(
            "nacos",
            new(),
            ("G_GROUP/shop.yaml", "c: 1\n"),
            ("G_GROUP/application-prod.yaml", "d: 1\n")
        );

        Assert.Equal("a: 1\n---\nb: 1\n", store.Nacos("public", "shop-prod.yaml", "G_GROUP"));
        Assert.Equal("c: 1\n", store.Nacos("public", "shop.yaml", "G_GROUP"));
    }

    [Fact]
    public async Task A_file_that_is_forced_alone_stays_in_its_configuration()
    {
        await using var store = new MigratedStore();
        var file = ("shop.yml", "pool: 1\n---\nspring.config.activate.on-profile: prod\nx: 5\n");
        await store.MigrateAsync("spring", new(), file, ("shop-prod.yml", "url: prod\n"));

        var plan = await store.MigrateAsync("spring", new(), file);

        var own = plan.Documents.Where(static one => one.Path.Application == "shop").ToList();
        Assert.All(own, static one => Assert.Equal("application", one.Path.Name));
        Assert.Equal(
            "pool: 1\n",
            own.Single(static one => one.Path.Text == "shop/default/application").Document.Content
        );
        Assert.Contains(plan.Differences, static one => one.Path.Contains("shop-prod.yml", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("shop-prod.yml")]
    [InlineData("application-prod.yml")]
    [InlineData("other.yml")]
    public async Task A_section_that_its_file_has_dropped_is_not_served(string neighbour)
    {
        await using var store = new MigratedStore();
        const string sections = "pool: 1\n---\nspring.config.activate.on-profile: prod\npool: stale\n";
        await store.MigrateAsync("spring", new(), ("shop.yml", sections), (neighbour, "url: kept\n"));

        await store.MigrateAsync("spring", new(), ("shop.yml", "pool: 2\n"));

        var served = store.Spring("shop,other", "prod").GetRawText();
        Assert.DoesNotContain("stale", served, StringComparison.Ordinal);
        Assert.Contains("kept", served, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_that_goes_leaves_a_document_that_another_name_has()
    {
        await using var store = new MigratedStore();
        var prod = new MigrationOptions { Environment = "prod" };
        await store.MigrateAsync("consul", new(), Key("config/shop,prod/db.json", """{"n":1}"""));
        await store.MigrateAsync("consul", prod, Key("config/shop/db.json", """{"n":1}"""));

        await store.MigrateAsync("consul", prod, Key("config/shop/db.json", "none"));

        Assert.Equal([("config/shop,prod/db.json", """{"n":1}""")], store.Consul("config/shop,prod/"));

        static (string, string) Key(string key, string value) =>
            ("kv.json", JsonSerializer.Serialize(new[] { new { key, value = Encoding.UTF8.GetBytes(value) } }));
    }

    /// <summary>Each name has the value <c>valueN</c>, with its index as N.</summary>
    private static IEnumerable<(string Path, string Text)> ExportOf(string system, string[] names) =>
        names.Select(
            (name, i) =>
                (system, name.Split('/')) switch
                {
                    ("apollo", [var app, var environment, var cluster, var space]) => (
                        $"ann/{app}/{environment}/{app}+{cluster}+{space}.properties",
                        $"n=value{i}"
                    ),
                    ("consul", _) => (
                        $"{i}.json",
                        JsonSerializer.Serialize(
                            new[] { new { key = name, value = Encoding.UTF8.GetBytes($"value{i}") } }
                        )
                    ),
                    _ => (name, $"n: value{i}\n"),
                }
        );
}
