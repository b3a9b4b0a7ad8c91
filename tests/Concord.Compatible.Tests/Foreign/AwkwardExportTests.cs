using Concord.Documents.Model;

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
    public async Task Instances_stay_while_a_member_is_old_and_once_their_namespace_is_published()
    {
        await using var store = new MigratedStore { Forces = false };
        foreach (var hasOldMembers in (bool[])[true, false])
        {
            store.HasOldMembers = hasOldMembers;

            var plan = await store.MigrateAsync(
                "nacos",
                new() { Environment = "prod", Namespace = "7f3a" },
                ("DEFAULT_GROUP/a.yaml", "n: 1\n")
            );

            Assert.Contains(
                "--nacos-names 7f3a=prod",
                Assert.Single(plan.Differences).Reason,
                StringComparison.Ordinal
            );
            Assert.Null(store.EnvironmentOfInstances("7f3a"));
        }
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
}
