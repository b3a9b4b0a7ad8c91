using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Tests.Configs;

public sealed class ViewTests
{
    [Fact]
    public async Task Layers_from_the_lowest_to_the_highest()
    {
        await using var centre = new ConfigCentre();
        foreach (
            var (path, layer) in ((string, string)[])
                [
                    ("one/default", "1"),
                    ("one/prod", "2"),
                    ("one/default@zone=eu", "3"),
                    ("one/prod@zone=eu", "4"),
                    ("two/default/db", "5"),
                    ("orders/default", "6"),
                    ("orders/prod", "7"),
                    ("orders/default@zone=eu", "8"),
                    ("orders/prod@zone=eu", "9"),
                    ("orders/prod@version=2,zone=eu", "10"),
                    ("orders/default/late", "11"),
                ]
        )
        {
            await centre.PutAsync(path, $"from{layer}={layer}\ntop={layer}\n");
        }

        await centre.PublishAsync("one/default", "one/prod", "two/default", "orders/default", "orders/prod");
        await centre.PutAsync("orders/default/imports", ConfigFormat.Yaml, "# shared\n- one\n- two/db\n");
        await centre.PublishAsync("orders/default");

        var view = centre.View("orders", "prod", "zone=eu,version=2,host=h1", "application", "late");

        Assert.Equal(
            [
                "one/default/application",
                "one/prod/application",
                "one/default/application@zone=eu",
                "one/prod/application@zone=eu",
                "two/default/db",
                "orders/default/application",
                "orders/prod/application",
                "orders/default/application@zone=eu",
                "orders/prod/application@zone=eu",
                "orders/prod/application@version=2,zone=eu",
                "orders/default/late",
            ],
            view.Layers.Layers.Select(static layer => layer.Head.Path.Text)
        );
        Assert.Equal("11", view.Settings.Single(static setting => setting.Key == "top").Value);
        Assert.Equal(12, view.Settings.Count);
        Assert.Equal(
            ["version=2", "zone=eu"],
            view.Layers.AskedLabels.Select(static label => $"{label.Name}={label.Value}").Order()
        );
        Assert.Equal(2, view.Release);
        Assert.Equal(
            "10",
            centre
                .View("orders", "prod", "zone=eu,version=2")
                .Settings.Single(static setting => setting.Key == "top")
                .Value
        );
        Assert.Equal(
            "9",
            centre
                .View("orders", "prod", "zone=eu,version=3")
                .Settings.Single(static setting => setting.Key == "top")
                .Value
        );
        Assert.Equal(
            "7",
            centre.View("orders", "prod", "zone=us").Settings.Single(static setting => setting.Key == "top").Value
        );
        Assert.Equal("6", centre.View("orders", "dev").Settings.Single(static setting => setting.Key == "top").Value);
    }

    /// <summary>
    /// A view lives as long as somebody follows it. It must not refer to a state of the store, which holds all keys and
    /// values of its time.
    /// </summary>
    [ResourceTest]
    [Fact]
    public async Task A_view_keeps_nothing_else_that_the_store_held()
    {
        await using var centre = new ConfigCentre();
        var (view, store) = await BeforeAsync(centre);
        await centre.ReleaseAsync("orders/prod", "a=2\n");

        GC.Collect();

        Assert.False(store.IsAlive);
        Assert.Equal("1", Assert.Single(view.Settings).Value);

        static async Task<(ResolvedView View, WeakReference Store)> BeforeAsync(ConfigCentre centre)
        {
            await centre.ReleaseAsync("orders/prod", "a=1\n");
            return (centre.View("orders", "prod"), new(centre.Keys));
        }
    }

    [Theory]
    [InlineData("a b c d e f g h i j k l m n o p q")]
    [InlineData(null)]
    public void A_search_text_that_is_too_long_is_refused(string? text) =>
        ConfigErrors.Of(
            () => SettingsPage.From(text ?? new('x', ConfigLimits.KeyCharacters + 1), 0, 0),
            ConfigErrorCode.TooLarge,
            "contains"
        );

    [Fact]
    public async Task A_planned_list_of_imports_is_not_mistaken_for_that_of_another_plan()
    {
        await using var centre = new ConfigCentre();
        var (state, list) = (centre.Store.State(), ConfigCentre.Path("shop/prod/imports"));

        Assert.Equal(("mail", "platform"), (Planned("mail"), Planned("platform")));

        string Planned(string import)
        {
            var after = state.With([new(list, new(ConfigFormat.Yaml, $"- {import}"))]);
            return Assert.Single(after.Imports(after.Head(list)!)).Application;
        }
    }

    [Fact]
    public async Task Leaving_out_unused_imports_does_not_change_the_layers_of_other_readers()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("common/default", "a=1");
        await centre.PutAsync("shop/prod/imports", ConfigFormat.Yaml, "- common");
        await centre.PublishAsync("shop/prod");
        var (state, flags) = (centre.Store.State(), ConfigCentre.Key("shop", "prod", "", "flags"));

        Assert.Empty(ViewLayers.Of(state, flags).WithoutUnusedImports().Layers);
        Assert.Single(ViewLayers.Of(state, flags).Layers);
    }

    [Fact]
    public async Task If_the_path_has_all_words_of_a_search_a_setting_needs_only_one()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "queue=orders\ncolour=red\n");

        var (found, _) = ConfigSearch.From("orders prod", 0).Run(centre.Store.State());

        Assert.Equal("queue", Assert.Single(found).Key);
    }

    [Fact]
    public async Task Searches_wait_for_their_turn()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "colour=red\n");
        var searching = await centre.OccupyAsync(WorkClass.ConfigSearch);

        var search = centre.Reader.SearchAsync("red", 0, default);
        Assert.False(search.IsCompleted);
        searching.Vacate();

        Assert.Equal("colour", Assert.Single((await search).Found).Key);
    }

    [Fact]
    public async Task Searches_without_a_user_take_turns_by_their_addresses()
    {
        await using var centre = new ConfigCentre();
        var searching = await centre.OccupyAsync(WorkClass.ConfigSearch);

        var search = centre.ReaderFor(new(1 << 20), "10.0.0.1").SearchAsync("red", 0, default);
        Assert.False(searching.HasWaitingBesides("10.0.0.1"));
        Assert.True(searching.HasWaitingBesides("10.0.0.2"));
        searching.Vacate();

        Assert.Empty((await search).Found);
    }

    [Theory]
    [InlineData("10.0.0.1", false)]
    [InlineData("10.0.0.2", true)]
    public async Task A_long_search_gives_way_to_the_search_of_another_user(string waiting, bool isEnded)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "colour=red\n");
        await centre.ReleaseAsync("shop/prod", "colour=blue\n");
        Task? next = null;
        centre.OnValue(_ =>
        {
            next ??= centre.Admission.Scheduler(WorkClass.ConfigSearch).OccupyAsync(waiting, default);
            centre.Time.Advance(2 * WorkClass.ConfigSearch.WorkLimit!.Value);
        });

        var error = await Record.ExceptionAsync(() =>
            centre.ReaderFor(new(1 << 20), "10.0.0.1").SearchAsync("red", 0, default)
        );

        Assert.Equal(isEnded ? typeof(StoreException) : null, error?.GetType());
        await next!;
    }

    [Fact]
    public async Task A_search_can_give_way_within_a_document()
    {
        const int Keys = 100;
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", string.Concat(Enumerable.Range(0, Keys).Select(i => $"k{i}=1\n")));
        var steps = 0;

        ConfigSearch.From("k99", 0).Run(centre.Store.State(centre.Keys, () => steps++));

        Assert.InRange(steps, Keys, int.MaxValue);
    }

    [Fact]
    public void Suggestions_and_filters_can_give_way_after_each_comparison()
    {
        var (suggesting, filtering) = (0, 0);

        NearestName.Of("limts", ["colours", "limits", "prices"], () => suggesting++);
        SettingsPage.From("col red", 0, 0).Includes(new("colour", "red", default!), () => filtering++);

        Assert.Equal((3, 2), (suggesting, filtering));
    }

    [Fact]
    public async Task A_key_above_the_length_limit_is_reported_as_unknown()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "colour=red\n");
        await ConfigErrors.Of(
            () =>
                centre.Reader.ExplainAsync(
                    new(ConfigCentre.Key("orders", "prod")),
                    new string('c', 1_000_000),
                    SettingsPage.All,
                    default
                ),
            ConfigErrorCode.UnknownKey,
            "key"
        );
    }

    [Fact]
    public void Aliases_share_their_names_and_escaped_values()
    {
        var document = new ConfigDocument(ConfigFormat.Yaml, "a: &a { 'group:name': '${x}' }\nb: *a\n");
        var groups = (document with { KeepsReferences = true })
            .Parse("application")
            .Children.Select(static child => child.Children.Single())
            .ToList();
        var (first, second) = (groups[0].Children.Single(), groups[1].Children.Single());
        Assert.Same(groups[0].Name, groups[1].Name);
        Assert.Same(first.Name, second.Name);
        Assert.Same(first.Value!.Value.Text, second.Value!.Value.Text);
    }

    [Fact]
    public void The_nodes_of_a_traffic_view_do_not_repeat_a_long_path()
    {
        var (prefix, rest) = (new string('p', 440), string.Concat(Enumerable.Repeat(":a", 29)));
        var settings = Enumerable.Range(0, 100).ToDictionary(i => $"{prefix}:{i}{rest}", static _ => "1");
        var before = GC.GetAllocatedBytesForCurrentThread();
        var root = Concord.Shared.Routing.DocumentNode.FromSettings(settings);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100 * 30 * 600);
        Assert.Equal(settings.Keys, root.Leaves().Select(static leaf => leaf.Node.Path));
    }

    [Fact]
    public void A_kept_document_counts_with_its_groups()
    {
        var cache = new DocumentCache();
        var names = Enumerable.Range(0, 100).Select(static i => $"{i}{new string(':', 20)}=\n");
        var document = new ConfigDocument(ConfigFormat.Ini, string.Concat(names));
        cache.Get(ConfigCentre.Path("orders/prod"), 1, () => document);
        Assert.InRange(cache.Characters, 100 * 20 * 32, long.MaxValue);
    }

    [Fact]
    public async Task A_fixed_release_has_all_layers_as_they_were_after_it()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "s=1\n");
        await centre.PutAsync("orders/default/imports", ConfigFormat.Text, "shared");
        await centre.PutAsync("orders/default", "d=1\n");
        await centre.PublishAsync("orders/default");
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.ReleaseAsync("shared/default", "s=2\n");
        await centre.ReleaseAsync("orders/prod@zone=eu", "a=2\n");
        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod"), null, "ann", default);
        await centre.PublishAsync("orders/prod");
        await centre.Releases.RollbackAsync(1, [ConfigCentre.Target("orders/default")], new("ann", ""), default);

        Assert.Equal("a=1 d=1 s=1", await AtAsync(3));
        Assert.Equal("a=1 d=1 s=2", await AtAsync(4));
        Assert.Equal("a=2 d=1 s=2", await AtAsync(5));
        Assert.Equal("a=2 d=1 s=2", await AtAsync(6));
        Assert.Equal("a=2", await AtAsync(7));
        var (_, explained, _) = await centre.Reader.ExplainAsync(new(Key(4)), "a", SettingsPage.All, default);
        Assert.Equal(("1", 3L), (explained.Single().Source.Value, explained.Single().Source.Release));
        await ConfigErrors.Of(() => AtAsync(1), ConfigErrorCode.UnknownRelease, "view.release");
        Assert.Equal(["orders/prod/application", "orders/prod/application@zone=eu"], await ListAsync(5));
        Assert.Equal(["orders/prod/application@zone=eu"], await ListAsync(6));
        Assert.Equal(
            ["orders/default/application", "orders/default/imports", "orders/prod/application"],
            await ListAsync(4, null)
        );
        var error = await ConfigErrors.Of(() => AtAsync(8), ConfigErrorCode.UnknownRelease, "view.release");
        Assert.Equal("There is no release 8.", error.Message);
        Assert.Throws<ConfigException>(() => Key(-1));

        static ViewKey Key(long release) => ConfigCentre.Key("orders", "prod", "zone=eu", release);
        async Task<IEnumerable<string>> ListAsync(long release, string? environment = "prod") =>
            (
                await centre.Reader.ListConfigurationsAsync("orders", environment, Page.All, default, release)
            ).Configurations.Select(static entry => entry.Path.Text);
        async Task<string> AtAsync(long release) =>
            string.Join(
                ' ',
                (await centre.Reader.GetAsync(new(Key(release)), default)).Settings.Select(static setting =>
                    $"{setting.Key}={setting.Value}"
                )
            );
    }

    /// <summary>
    /// The defaults are for all environments, so the service starts; but it has no setting of production.
    /// </summary>
    [Theory]
    [InlineData("prodution", true)]
    [InlineData("prd", true)]
    [InlineData("production", false)]
    [InlineData("qa", false)]
    public async Task A_misspelt_environment_gets_the_defaults_and_a_warning(string environment, bool isWarned)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/default", "a=1\n");
        await centre.ReleaseAsync("orders/prod", "a=2\n");

        var view = centre.View("orders", environment);

        Assert.Equal(environment == "production" ? "2" : "1", Assert.Single(view.Settings).Value);
        Assert.Equal(
            isWarned,
            view.ProblemTexts().Any(static text => text.Contains("similar name", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Explain_names_the_layer_and_what_it_hides()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/default", "a.x=1\na.y=1\n");
        await centre.ReleaseAsync("orders/prod", "A.X=${a.y}2\n");

        var (_, entries, _) = await centre.Reader.ExplainAsync(
            new(ConfigCentre.Key("orders", "prod")),
            "a.x",
            SettingsPage.All,
            default
        );

        var entry = Assert.Single(entries);
        Assert.Equal(("a:x", "12", "${a.y}2"), (entry.Setting.Key, entry.Setting.Value, entry.Setting.Raw.Text));
        Assert.Equal(
            ("orders/prod/application", 2L, LayerKind.Environment),
            (entry.Source.Layer.Head.Path.Text, entry.Source.Release, entry.Source.Layer.Kind)
        );
        Assert.Equal(
            [("orders/default/application", "1")],
            entry.Hidden.Select(static hidden => (hidden.Layer.Head.Path.Text, hidden.Value))
        );
        var error = await ConfigErrors.Of(
            () =>
                centre.Reader.ExplainAsync(new(ConfigCentre.Key("orders", "prod")), "a.yz", SettingsPage.All, default),
            ConfigErrorCode.UnknownKey,
            "key"
        );
        Assert.Contains("a:y", error.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task A_view_that_is_not_there_is_refused_with_the_nearest_name()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.PutAsync("orders/dev", "a=1\n");

        Task Get(string app, string env, params string[] names) =>
            centre.Reader.GetAsync(new(ConfigCentre.Key(app, env, "", names)), default);

        Assert.Contains(
            "'orders'",
            (
                await ConfigErrors.Of(
                    () => Get("order", "prod"),
                    ConfigErrorCode.UnknownApplication,
                    "view.application"
                )
            ).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "'prod'",
            (
                await ConfigErrors.Of(
                    () => Get("orders", "prd"),
                    ConfigErrorCode.UnknownEnvironment,
                    "view.environment"
                )
            ).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "nothing is published",
            (
                await ConfigErrors.Of(
                    () => Get("orders", "dev"),
                    ConfigErrorCode.UnknownEnvironment,
                    "view.environment"
                )
            ).Message,
            StringComparison.Ordinal
        );
        await ConfigErrors.Of(() => Get("orders", "prod", "db"), ConfigErrorCode.UnknownConfiguration, "view.names");
        ConfigErrors.Of(
            () => ConfigCentre.Key("orders", "prod", "", "imports"),
            ConfigErrorCode.InvalidRequest,
            "view.names"
        );
        ConfigErrors.Of(() => ConfigCentre.Key("or ders", "prod"), ConfigErrorCode.InvalidName, "view.application");
        ConfigErrors.Of(() => ConfigCentre.Key("orders", "prod", "zone"), ConfigErrorCode.InvalidLabel, "label");
        Assert.Equal("orders", ConfigCentre.Key("Orders", "Prod").Application);
    }

    [Fact]
    public async Task A_view_is_rendered_with_its_lists_and_kinds()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync(
            "orders/prod",
            ConfigFormat.Json,
            """{"b":{"list":[1,{"k":"v","m":true}],"empty":[]},"a":"no","n":null,"r":"${a}!","d.ot":1.50}"""
        );
        await centre.PublishAsync("orders/prod");
        var view = centre.View("orders", "prod");

        Assert.Equal(
            "{\n  \"a\": \"no\",\n  \"b\": {\n    \"empty\": [],\n    \"list\": [\n"
                + "      1,\n      {\n        \"k\": \"v\",\n        \"m\": true\n      }\n"
                + "    ]\n  },\n  \"d.ot\": 1.50,\n  \"n\": null,\n  \"r\": \"no!\"\n}\n",
            ViewRenderer.Render(view, ConfigFormat.Json)
        );
        Assert.Equal(
            "a: \"no\"\nb:\n  empty: []\n  list:\n    - 1\n    - k: \"v\"\n"
                + "      m: true\nd.ot: 1.50\n\"n\": null\nr: \"no!\"\n",
            ViewRenderer.Render(view, ConfigFormat.Yaml)
        );
        Assert.Equal(
            "a=no\nb.empty=\nb.list[0]=1\nb.list[1].k=v\nb.list[1].m=true\nd\\.ot=1.50\nn=\nr=no!\n",
            ViewRenderer.Render(view, ConfigFormat.Properties)
        );
        ConfigErrors.Of(() => ViewRenderer.Render(view, ConfigFormat.Toml), ConfigErrorCode.UnknownFormat, "render");
    }

    [Fact]
    public async Task Of_two_stored_keys_that_are_one_for_Java_the_higher_layer_comes_last()
    {
        await using var centre = new ConfigCentre();
        centre.Bare.Level = Concord.Mvcc.FeatureLevel.Fifth;
        await centre.ReleaseAsync("orders/default", "a\\.b=low\nc.d=low\n");
        await centre.ReleaseAsync("orders/prod", "a.b=high\nc\\.d=high\n");

        Assert.Equal(
            "a\\.b=low\na.b=high\nc.d=low\nc\\.d=high\n",
            ViewRenderer.Render(centre.View("orders", "prod"), ConfigFormat.Properties)
        );
    }

    [Theory]
    [InlineData(ConfigFormat.Json)]
    [InlineData(ConfigFormat.Yaml)]
    [InlineData(ConfigFormat.Properties)]
    internal async Task A_rendered_view_reads_as_the_same_settings(ConfigFormat format)
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync(
            "orders/prod",
            "a=1\na.b=2\nlist[0][0]=x\nlist[0][1]=y\nlist[1].k=\\ z\nm\\.n=#!\ntext=line\\nnext: - \"q\"\n"
        );
        await centre.PublishAsync("orders/prod");
        var view = centre.View("orders", "prod");

        var read = FlatSettings.Of(new ConfigDocument(format, ViewRenderer.Render(view, format)).Parse("x"));

        Assert.Equal(
            view.Settings.Select(static setting => (setting.Key, setting.Value)),
            read.Select(static setting => (setting.Key, setting.Value.Text))
        );
    }

    [Fact]
    public async Task Versions_are_equal_exactly_when_the_settings_are()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\nb=2\n");
        var first = centre.View("orders", "prod").Version;
        await centre.ReleaseAsync("orders/prod", "# other text\nb=2\na=1\n");
        Assert.Equal(first, centre.View("orders", "prod").Version);
        await centre.ReleaseAsync("orders/prod", "a=12\nb=\n");
        Assert.NotEqual(first, centre.View("orders", "prod").Version);
    }

    /// <summary>
    /// For programs that do not know null, the version stays the same. Followers see a new version and get the change.
    /// </summary>
    [Fact]
    public async Task A_null_and_an_empty_text_are_two_values_with_two_versions()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", ConfigFormat.Json, """{"a": ""}""");
        await centre.PublishAsync("orders/prod");
        var empty = centre.View("orders", "prod");
        await centre.PutAsync("orders/prod", ConfigFormat.Json, """{"a": null}""");
        var change = Assert.Single((await centre.PublishAsync("orders/prod")).Plan.Changes);
        var isNull = centre.View("orders", "prod");

        Assert.Equal("a", change.Key);
        Assert.Equal((true, false), (Assert.Single(isNull.Settings).IsNull, Assert.Single(empty.Settings).IsNull));
        Assert.NotEqual(empty.Version, isNull.Version);
        Assert.Equal(empty.Version, isNull.TextVersion);
        Assert.Single(ViewDelta.Of(empty.Settings, isNull.Settings).Set);
    }
}
