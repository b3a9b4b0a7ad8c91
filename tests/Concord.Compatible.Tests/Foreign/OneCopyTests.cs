using Concord.Api.Compatible;
using Concord.Configuration.Approvals;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Tests.Configs;

namespace Concord.Tests.Compatible;

/// <summary>An edit of a migrated document reaches the old clients and Concord's own.</summary>
public sealed class OneCopyTests : IAsyncDisposable
{
    private const string On = "---\nspring.config.activate.on-profile: ";

    private readonly MigratedStore _store = new();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task A_key_is_set_where_it_is_written()
    {
        await NacosAsync("# why\ndb.host: a # here\nchain:\n  \"[/login]\": anon\n  \"[/**]\": user\ndebug: off\n");

        await _store.SetAsync("orders/default", "db:host", "b");
        await _store.SetAsync("orders/default", "level:com.shop", "info");

        Assert.Equal(
            "# why\ndb.host: b # here\nchain:\n  \"[/login]\": anon\n  \"[/**]\": user\ndebug: off\n"
                + "level:\n  \"[com.shop]\": \"info\"\n",
            _store.Nacos("", "orders.yaml")
        );
        Assert.Equal("chain:/**=user chain:/login=anon db:host=b debug=false level:com.shop=info", Own("prod"));
    }

    [Fact]
    public async Task A_whole_file_is_read_as_the_migration_read_it()
    {
        await NacosAsync("pool: 1\n");

        await _store.Centre.PutAsync("orders/default", ConfigFormat.Yaml, "db.host: b\n");
        await _store.Centre.PublishAsync("orders/default");

        Assert.Equal(("db.host: b\n", "db:host=b"), (_store.Nacos("", "orders.yaml"), Own("prod")));
    }

    [Fact]
    public async Task A_section_for_several_profiles_is_one_document()
    {
        await NacosAsync($"db: local\n{On}dev | test\ndb: shared\n{On}prod\ndb: live\n");

        await _store.SetAsync("orders/default/application@concord.section=1+dev+test", "db", "other");
        await _store.SetAsync("orders/prod", "db", "new");

        Assert.Equal($"db: local\n{On}dev | test\ndb: other\n{On}prod\ndb: new\n", _store.Nacos("", "orders.yaml"));
        Assert.Equal(
            ("db=other", "db=other", "db=new", "db=local"),
            (Own("dev"), Own("test"), Own("production"), Own("eu"))
        );
    }

    [Theory]
    [InlineData(ConfigFormat.Yaml, "spring.config.activate.on-profile: prod\ndb: evil\n")]
    [InlineData(ConfigFormat.Yaml, "db: evil\n")]
    [InlineData(ConfigFormat.Text, "db: evil\n")]
    [InlineData(ConfigFormat.Yaml, "spring.profiles: dev\ndb: evil\n")]
    [InlineData(ConfigFormat.Yaml, "\"<<\": {spring.config.activate.on-profile: dev}\ndb: evil\n")]
    [InlineData(ConfigFormat.Yaml, "\"spring:config:activate:on-profile\": dev\ndb: evil\n")]
    public async Task The_editor_of_one_environment_cannot_redirect_its_section(ConfigFormat format, string text)
    {
        await NacosAsync($"db: local\n{On}dev\ndb: dev\n");

        await _store.Centre.PutAsync("orders/dev", format, text);

        await ConfigErrors.Of(
            () => _store.Centre.PublishAsync("orders/dev"),
            ConfigErrorCode.InvalidRequest,
            "targets"
        );
    }

    [Fact]
    public async Task A_whole_document_cannot_be_switched_off_by_a_condition()
    {
        await NacosAsync("db: local\n");

        await _store.Centre.PutAsync("orders/default", ConfigFormat.Yaml, "db: local\nspring.profiles: never\n");

        await ConfigErrors.Of(
            () => _store.Centre.PublishAsync("orders/default"),
            ConfigErrorCode.InvalidRequest,
            "targets"
        );
    }

    [Fact]
    public async Task A_text_that_cannot_take_an_overlay_is_rendered_with_its_condition()
    {
        await NacosAsync($"a: 1\n{On}prod\nb: &b 1\nc: *b\n");
        await _store.SetAsync("orders/prod@zone=eu", "b", "x");

        _store.Asker = _store.Asker with { Labels = Labels.Parse("zone=eu", "") };

        Assert.Equal($"a: 1\n{On}\"prod\"\nb: \"x\"\nc: 1\n", _store.Nacos("", "orders.yaml"));
    }

    [Fact]
    public async Task Migrating_again_empties_the_copies_of_an_earlier_version()
    {
        (string, string)[] files = [("application-prod.yml", "pool: 10\n"), ("orders.yml", "pool: 5\n")];
        _store.AcceptsNames = false;
        await _store.MigrateAsync("spring", new(), files);
        _store.AcceptsNames = true;

        Assert.Empty((await _store.MigrateAsync("spring", new(), files)).Differences);

        Assert.Equal(
            ("""application-prod.yml {"pool":10}, orders.yml {"pool":5}""", "pool=10"),
            (Sources("prod"), Own("prod"))
        );
    }

    [Theory]
    [InlineData("application-prod.yml")]
    [InlineData("application.yml")]
    public async Task A_rollback_needs_approval_for_values_that_only_old_clients_get(string shared)
    {
        await _store.MigrateAsync("spring", new(), (shared, "db: first\n"), ("orders.yml", "db: local\n"));
        await _store.SetAsync("shared/prod", "db", "a");
        await _store.SetAsync("shared/prod", "db", "b");
        await _store.SetAsync("shared/prod", "db", "c");
        await new ConfigPolicies(_store.Centre.Store).SetAsync("orders/prod", new(Approvals: 1), default);

        await ConfigErrors.Of(() => RollBackAsync(2), ConfigErrorCode.ReviewRequired, "");
        await RollBackAsync(3);

        Task RollBackAsync(long release) =>
            _store.Centre.Releases.RollbackAsync(
                release,
                [ConfigCentre.Target("shared/prod")],
                new("ann", ""),
                default
            );
    }

    [Fact]
    public async Task Copies_for_concords_clients_do_not_show()
    {
        await _store.MigrateAsync(
            "spring",
            new(),
            ("application-prod.yml", "pool: 200\n"),
            ("orders.yml", "pool: 5\n"),
            ("orders-prod.yml", "db: live\n")
        );

        Assert.Equal("db=live pool=200", Own("prod"));
        Assert.Equal(
            """orders-prod.yml {"db":"live"}, application-prod.yml {"pool":200}, orders.yml {"pool":5}""",
            Sources("prod")
        );
        Assert.StartsWith(
            "orders/prod/application@concord.section=copies repeats 'pool'.",
            Assert.Single(await _store.SetAsync("shared/prod", "pool", "1")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_new_import_lies_below_the_sections_of_the_application()
    {
        await _store.MigrateAsync("spring", new(), ("orders.yml", $"a: 1\n{On}dev\ndebug: own\n"));
        await _store.SetAsync("lib/default", "debug", "lib");

        await _store.Centre.PutAsync("orders/default/imports", ConfigFormat.Text, "lib");
        await _store.Centre.PublishAsync("orders/default");

        Assert.EndsWith("""{"a":1}, orders (Concord) {"debug":"lib"}""", Sources("dev"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("level:a", "level.a: x\nlevel.a.b: y\n")]
    [InlineData("spring:config:activate:on-profile", "level.a: w\nlevel.a.b: y\n")]
    public async Task An_overlay_changes_only_its_key_and_never_the_condition(string key, string expected)
    {
        await NacosAsync($"a: 1\n{On}dev\nlevel.a: w\nlevel.a.b: y\n");
        await _store.SetAsync("orders/dev@zone=eu", key, "x");

        _store.Asker = _store.Asker with { Labels = Labels.Parse("zone=eu", "") };

        Assert.Equal($"a: 1\n{On}dev\n{expected}", _store.Nacos("", "orders.yaml"));
    }

    [Fact]
    public async Task A_new_environment_adds_only_its_own_keys()
    {
        await _store.MigrateAsync("spring", new(), ("application.yml", "a: 1\n"), ("orders.yml", "b: 1\n"));

        await _store.SetAsync("orders/staging", "c", "x");

        Assert.Equal(
            """orders-staging (Concord) {"c":"x"}, orders.yml {"b":1}, application.yml {"a":1}""",
            Sources("staging")
        );
    }

    [Fact]
    public async Task An_overlay_is_set_in_the_text_and_a_secret_is_filled_in()
    {
        await NacosAsync("password: a${b\npool: 1 # why\n");
        await _store.SetAsync("orders/default@zone=eu", "pool", "big");

        _store.Asker = _store.Asker with { Labels = Labels.Parse("zone=eu", "") };

        Assert.Equal("password: \"a${b\"\npool: big # why\n", _store.Nacos("", "orders.yaml"));
        Assert.DoesNotContain(
            "a${b",
            _store.Centre.Store.State().PublishedDocument(ConfigCentre.Path("orders/default"))!.Content,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_document_of_concord_gets_a_name_once()
    {
        await _store.Centre.ReleaseAsync("shop/default", "lower=1");
        await _store.Centre.ReleaseAsync("shop/prod", "z=1\na.b=2");
        const string List = "{version: 1, names: [{name: 7f3a/TEAM/Shop.yaml, document: shop/prod}]}";
        await _store.Centre.PutAsync("foreign-names/nacos/one", ConfigFormat.Yaml, List);
        await _store.Centre.PublishAsync("foreign-names/nacos");
        Assert.Equal("z: \"1\"\na:\n  b: \"2\"\n", _store.Nacos("7f3a", "Shop.yaml", "TEAM"));

        await _store.Centre.PutAsync("foreign-names/nacos/two", ConfigFormat.Yaml, List);
        await ConfigErrors.Of(
            () => _store.Centre.PublishAsync("foreign-names/nacos"),
            ConfigErrorCode.Conflict,
            "targets"
        );
    }

    [Fact]
    public async Task Migrating_again_removes_the_sections_that_are_gone()
    {
        await NacosAsync("a: 1\nb: 1\n---\na: 2\n");

        await NacosAsync("a: 3\n");

        Assert.Equal(("a: 3\n", "a=3"), (_store.Nacos("", "orders.yaml"), Own("prod")));
    }

    [Theory]
    [InlineData(true, "z:\n  \"[/api]\": 1\na: 2\n")]
    [InlineData(false, "z:\n  \"/api\": 1\na: 2\n")]
    public async Task A_rendered_document_keeps_its_order_and_only_java_gets_brackets(bool isJava, string expected)
    {
        await _store.Centre.PutAsync("shop/default", ConfigFormat.Yaml, "z:\n  /api: 1\na: 2\n");
        await _store.Centre.PublishAsync("shop/default");

        _store.Asker = _store.Asker with { Style = isJava ? KeyStyle.Java : KeyStyle.Plain };

        Assert.Equal(expected, _store.Nacos("", "shop.yaml"));
    }

    private async Task NacosAsync(string text) =>
        Assert.Empty((await _store.MigrateAsync("nacos", new(), ("DEFAULT_GROUP/orders.yaml", text))).Differences);

    private string Own(string environment) => _store.Centre.Settings("orders", environment);

    private string Sources(string profile) =>
        string.Join(
            ", ",
            _store
                .Spring("orders", profile)
                .EnumerateArray()
                .Select(static one => $"{one.GetProperty("name")} {one.GetProperty("source")}")
        );
}
