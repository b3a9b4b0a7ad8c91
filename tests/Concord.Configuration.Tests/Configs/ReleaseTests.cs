using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class ReleaseTests
{
    [Fact]
    public async Task One_release_over_several_applications_is_one_revision()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", "a=1\n");
        await centre.PutAsync("orders/default/db", "url=x\n");
        await centre.PutAsync("billing/prod", ConfigFormat.Json, """{"b":2}""");
        var before = centre.Revision;

        var outcome = await centre.PublishAsync("orders/prod", "orders/default", "billing/prod");

        Assert.Equal((1, before + 1, before + 1), (outcome.Plan.Number, outcome.Revision, centre.Revision));
        Assert.Equal("a=1", centre.Settings("orders", "prod"));
        Assert.Equal("b=2", centre.Settings("billing", "prod"));
        Assert.Equal("url=x", centre.Settings("orders", "prod", "", "db"));
        Assert.DoesNotContain(
            (await centre.Reader.ListConfigurationsAsync("orders", "prod", Page.All, default)).Configurations,
            static entry => entry.HasDraft
        );
        var release = await centre.History.GetAsync(1, default);
        Assert.Equal(
            ["billing/prod/application", "orders/default/db", "orders/prod/application"],
            release.Record.Items.Select(static item => item.Path)
        );
        Assert.Equal(["b", "url", "a"], release.Changes.Select(static change => change.Key));
    }

    [Fact]
    public async Task If_one_target_cannot_be_published_none_is()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", "a=1\n");
        await centre.PutAsync("billing/prod", "b=${nowhere}\n");
        var before = centre.Revision;

        var error = await ConfigErrors.Of(
            () => centre.PublishAsync("orders/prod", "billing/prod"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        Assert.Equal(("billing/prod/application", 1), (error.Path!.Text, error.Line));
        Assert.Contains("there is no key 'nowhere'", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, centre.Revision);
    }

    [Fact]
    public async Task Nothing_is_published_but_the_plan_that_was_seen()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.PutAsync("orders/prod", "a=2\n");
        var seen = (await PublishAsync(isDry: true, "")).Plan.Mark;

        // Somebody saves after the plan was made and before it is written.
        centre.BeforeApply = () => centre.PutAsync("orders/prod", "a=3\n").GetAwaiter().GetResult();
        await ConfigErrors.Of(() => PublishAsync(isDry: false, seen), ConfigErrorCode.Conflict, "if_plan");
        Assert.Equal("a=1", centre.Settings("orders", "prod"));

        await PublishAsync(isDry: false, (await PublishAsync(isDry: true, "")).Plan.Mark);
        Assert.Equal("a=3", centre.Settings("orders", "prod"));

        Task<ReleaseOutcome> PublishAsync(bool isDry, string mark) =>
            centre.Releases.PublishAsync(
                [ConfigCentre.Target("orders/prod")],
                new("ann", "", isDry, IfPlan: mark),
                default
            );
    }

    [Fact]
    public async Task A_dry_run_tells_the_changes_and_writes_nothing()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\nb=2\n");
        await centre.PutAsync("orders/prod", "a=9\nc=3\n");
        var before = centre.Revision;

        var outcome = await centre.Releases.PublishAsync(
            [ConfigCentre.Target("orders/prod")],
            new("bob", "", DryRun: true),
            default
        );

        Assert.Equal((2, 0, before), (outcome.Plan.Number, outcome.Revision, centre.Revision));
        Assert.Equal(
            [
                ("a", KeyChangeKind.Changed, "1", "9"),
                ("b", KeyChangeKind.Removed, "2", null),
                ("c", KeyChangeKind.Added, null, "3"),
            ],
            outcome.Plan.Changes.Select(static change => (change.Key, change.Kind, change.Old, change.New))
        );
    }

    [Fact]
    public async Task A_null_that_becomes_an_empty_text_is_a_change_that_can_be_seen()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", ConfigFormat.Json, """{"a":null,"b":""}""");
        await centre.PublishAsync("orders/prod");
        await centre.PutAsync("orders/prod", ConfigFormat.Json, """{"a":"","b":null}""");

        var outcome = await centre.PublishAsync("orders/prod");

        Assert.Equal(
            [("a", true, false), ("b", false, true)],
            outcome.Plan.Changes.Select(static change => (change.Key, change.OldIsNull, change.NewIsNull))
        );
    }

    [Fact]
    public async Task An_empty_object_that_becomes_null_is_a_change_that_can_be_seen()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", ConfigFormat.Json, """{"a":{},"b":null,"c":{},"d":null}""");
        await centre.PublishAsync("orders/prod");
        await centre.PutAsync("orders/prod", ConfigFormat.Json, """{"a":null,"b":{},"c":{},"d":null}""");

        var outcome = await centre.PublishAsync("orders/prod");

        Assert.Equal(
            [("a", "{}", false, "", true), ("b", "", true, "{}", false)],
            outcome.Plan.Changes.Select(static one => (one.Key, one.Old, one.OldIsNull, one.New, one.NewIsNull))
        );
    }

    [Theory]
    [InlineData("orders", "default")]
    [InlineData("orders", "production")]
    [InlineData("shared", "default")]
    [InlineData("shared", "prod")]
    public async Task An_importer_is_checked_under_both_names_that_an_earlier_version_left(string both, string listedIn)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/prod", "db=one");
        await centre.ReleaseAsync("orders/prod", "a=1");
        await centre.WriteAsync(
            ConfigKeys.Draft(ConfigCentre.Path($"{both}/production")),
            Records.Encode(new DraftRecord(ConfigFormat.Properties, "db=one", false, "ann", 0, 0))
        );
        await centre.PublishAsync($"{both}/production");
        await centre.PutAsync($"orders/{listedIn}/imports", ConfigFormat.Json, """["shared"]""");
        await centre.PublishAsync($"orders/{listedIn}");
        await centre.ReleaseAsync("orders/production", "url=${db}");

        await ConfigErrors.Of(
            () => centre.ReleaseAsync("shared/production", "other=1"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        Assert.Equal("db=one url=one", centre.Settings("orders", "production"));
        var other = await centre.ReleaseAsync($"{both}/prod", "db=two");
        Assert.DoesNotContain(new Scope("orders", "production"), other.Plan.Reaches);
    }

    [Fact]
    public async Task An_unexpected_release_is_a_conflict_with_both_sides()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        await centre.PutAsync("orders/prod", "a=3\n");

        var error = await ConfigErrors.Of(
            () => centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod", 1)], new("bob", ""), default),
            ConfigErrorCode.Conflict,
            "targets.expected_release"
        );

        Assert.Equal((1, 2), (error.ExpectedRelease, error.ActualRelease));
        Assert.Contains("by ann", error.Message, StringComparison.Ordinal);
        Assert.Equal(
            3,
            (await centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod", 2)], new("ann", ""), default))
                .Plan
                .Number
        );
    }

    [Fact]
    public async Task A_release_in_between_is_seen_and_planned_again()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("billing/prod", "b=1\n");
        await centre.PutAsync("orders/prod", "a=1\n");
        centre.BeforeApply = () => centre.PublishElsewhereAsync("billing/prod").GetAwaiter().GetResult();

        var outcome = await centre.PublishAsync("orders/prod");

        Assert.Equal(2, outcome.Plan.Number);
        Assert.Equal(
            ["orders/prod/application"],
            (await centre.History.GetAsync(2, default)).Record.Items.Select(static item => item.Path)
        );
        Assert.Equal(
            ["billing/prod/application"],
            (await centre.History.GetAsync(1, default)).Record.Items.Select(static item => item.Path)
        );
    }

    [Fact]
    public async Task An_edit_of_the_draft_in_between_is_published_as_edited()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", "a=1\n");
        centre.BeforeApply = () => centre.PutAsync("orders/prod", "a=2\n").GetAwaiter().GetResult();

        await centre.PublishAsync("orders/prod");

        Assert.Equal("a=2", centre.Settings("orders", "prod"));
    }

    [Fact]
    public async Task A_draft_begun_on_an_older_release_does_not_undo_the_newer_one()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        await centre.Drafts.EditAsync(
            ConfigCentre.Path("orders/prod"),
            [KeyValuePair.Create("a", "3")],
            [],
            null,
            "bob",
            default
        );
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);

        // An author who continues the draft has not necessarily seen the release.
        await centre.Drafts.EditAsync(
            ConfigCentre.Path("orders/prod"),
            [KeyValuePair.Create("b", "1")],
            [],
            null,
            "bob",
            default
        );
        var error = await ConfigErrors.Of(
            () => centre.PublishAsync("orders/prod"),
            ConfigErrorCode.Conflict,
            "targets"
        );

        Assert.Equal((2, 3), (error.ExpectedRelease, error.ActualRelease));
        Assert.Equal([new KeyCollision("a", "2", "1", "3")], error.Collisions);
        await centre.Drafts.DiscardAsync(ConfigCentre.Path("orders/prod"), default);
        await centre.PutAsync("orders/prod", "a=1\nb=1\n");
        Assert.Equal(4, (await centre.PublishAsync("orders/prod")).Plan.Number);
    }

    [Fact]
    public async Task Rolling_back_is_a_new_release_with_the_old_documents()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", ConfigFormat.Json, "{ /* kept */ \"a\": 1 }");
        await centre.PublishAsync("orders/prod");
        await centre.PutAsync("orders/prod", "a=2\n");
        await centre.PutAsync("orders/prod/late", "x=1\n");
        await centre.PublishAsync("orders/prod");
        await centre.ReleaseAsync("billing/prod", "b=1\n");

        var outcome = await centre.Releases.RollbackAsync(
            1,
            [ConfigCentre.Target("orders/prod")],
            new("bob", "too fast"),
            default
        );

        Assert.Equal(4, outcome.Plan.Number);
        Assert.Equal("a=1", centre.Settings("orders", "prod"));
        Assert.Empty(centre.View("orders", "prod", "", "late").Settings);
        var (release, document, _, _) = await centre.Reader.GetDocumentAsync(
            ConfigCentre.Path("orders/prod"),
            0,
            default
        );
        Assert.Equal((4, "{ /* kept */ \"a\": 1 }", ConfigFormat.Json), (release, document!.Content, document.Format));
        var record = (await centre.History.GetAsync(4, default)).Record;
        Assert.Equal((1, "bob", "too fast"), (record.RollbackTo, record.Author, record.Message));
        Assert.Equal(
            [("orders/prod/application", false, 2L), ("orders/prod/late", true, 2L)],
            record.Items.Select(static item => (item.Path, item.Removed, item.PreviousRelease))
        );
    }

    [Fact]
    public async Task A_rollback_can_be_rolled_back()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);
        Assert.Equal("a=1", centre.Settings("orders", "prod"));
        await centre.Releases.RollbackAsync(2, [], new("ann", ""), default);
        Assert.Equal("a=2", centre.Settings("orders", "prod"));
        await centre.Releases.RollbackAsync(3, [], new("ann", ""), default);
        Assert.Equal("a=1", centre.Settings("orders", "prod"));
        await ConfigErrors.Of(
            () => centre.Releases.RollbackAsync(5, [], new("ann", ""), default),
            ConfigErrorCode.NothingToPublish,
            "targets"
        );
        await ConfigErrors.Of(
            () => centre.Releases.RollbackAsync(9, [], new("ann", ""), default),
            ConfigErrorCode.UnknownRelease,
            "to_release"
        );
    }

    [Fact]
    public async Task History_is_per_environment_and_in_pages()
    {
        await using var centre = new ConfigCentre();
        for (var i = 1; i <= 4; i++)
        {
            await centre.ReleaseAsync(i % 2 == 0 ? "orders/prod" : "orders/dev", $"a={i}\n");
        }

        async Task<string> Page(string app, string env, int limit, long before)
        {
            var (releases, more) = await centre.History.ListAsync(app, env, limit, before, default);
            return string.Join(' ', releases.Select(static release => release.Record.Number)) + (more ? " …" : "");
        }

        Assert.Equal("4 3 2 1", await Page("", "", 0, 0));
        Assert.Equal("4 3 …", await Page("", "", 2, 0));
        Assert.Equal("2 1", await Page("", "", 2, 3));
        Assert.Equal("4 2", await Page("orders", "prod", 0, 0));
        Assert.Equal("4 3 …", await Page("orders", "", 2, 0));
        await ConfigErrors.Of(() => Page("ordres", "", 0, 0), ConfigErrorCode.UnknownApplication, "application");
        await ConfigErrors.Of(() => Page("", "", -1, 0), ConfigErrorCode.InvalidRequest, "limit");
    }

    [Fact]
    public async Task The_difference_of_two_releases_and_of_the_drafts()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.ReleaseAsync("orders/prod", "a=2\n");
        await centre.PutAsync("orders/prod", "# only a comment\na=2\n");

        async Task<string> Diff(long from, long to)
        {
            var (changes, textOnly) = await centre.History.DiffAsync(
                [ConfigCentre.Target("orders/prod")],
                from,
                to,
                default
            );
            return string.Join(
                ' ',
                changes
                    .Select(static change => $"{change.Key}:{change.Old}→{change.New}")
                    .Concat(textOnly.Select(static path => "text:" + path.Text))
            );
        }

        Assert.Equal("a:1→2", await Diff(1, 2));
        Assert.Equal("a:2→1", await Diff(2, 1));
        Assert.Equal("text:orders/prod/application", await Diff(0, 0));
        await ConfigErrors.Of(() => Diff(7, 0), ConfigErrorCode.UnknownRelease, "from_release");
    }

    [Fact]
    public async Task Nothing_to_publish_is_an_error_with_a_remedy()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await ConfigErrors.Of(() => centre.PublishAsync("orders/prod"), ConfigErrorCode.NothingToPublish, "targets");
        await centre.PutAsync("orders/prod", "a=1\n");
        await ConfigErrors.Of(() => centre.PublishAsync("orders/prod"), ConfigErrorCode.NothingToPublish, "targets");
        await ConfigErrors.Of(() => centre.PublishAsync(), ConfigErrorCode.InvalidRequest, "targets");
        var nearest = await ConfigErrors.Of(
            () => centre.PublishAsync("ordres/prod"),
            ConfigErrorCode.UnknownApplication,
            "targets.application"
        );
        Assert.Contains("'orders'", nearest.Message, StringComparison.Ordinal);
        Assert.Contains(
            "'prod'",
            (
                await ConfigErrors.Of(
                    () => centre.PublishAsync("orders/prdo"),
                    ConfigErrorCode.UnknownEnvironment,
                    "targets.environment"
                )
            ).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "'application'",
            (
                await ConfigErrors.Of(
                    () => centre.PublishAsync("orders/prod/aplication"),
                    ConfigErrorCode.UnknownConfiguration,
                    "targets.name"
                )
            ).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Removing_a_configuration_keeps_its_history()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod"), null, "ann", default);
        var outcome = await centre.PublishAsync("orders/prod");

        Assert.Equal(
            [("a", KeyChangeKind.Removed)],
            outcome.Plan.Changes.Select(static change => (change.Key, change.Kind))
        );
        Assert.Empty(centre.View("orders", "prod").Settings);
        Assert.Equal(
            "a=1\n",
            (await centre.Reader.GetDocumentAsync(ConfigCentre.Path("orders/prod"), 1, default)).Document!.Content
        );
        await ConfigErrors.Of(
            () => centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod"), null, "ann", default),
            ConfigErrorCode.NothingToPublish,
            "targets"
        );
        await ConfigErrors.Of(
            () => centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod/none"), null, "ann", default),
            ConfigErrorCode.UnknownConfiguration,
            "id.name"
        );
    }

    [Fact]
    public async Task A_draft_is_well_formed_from_the_start()
    {
        await using var centre = new ConfigCentre();
        var error = await ConfigErrors.Of(
            () => centre.PutAsync("orders/prod", ConfigFormat.Json, "{\n\"a\"}"),
            ConfigErrorCode.MalformedDocument,
            "document.content"
        );
        Assert.Equal((2, 4), (error.Line, error.Column));
        await ConfigErrors.Of(
            () => centre.Drafts.EditAsync(ConfigCentre.Path("orders/prod"), [], [], null, "ann", default),
            ConfigErrorCode.InvalidRequest,
            "set"
        );
        await ConfigErrors.Of(
            () => centre.Drafts.DiscardAsync(ConfigCentre.Path("orders/prod"), default),
            ConfigErrorCode.UnknownApplication,
            "id.application"
        );
    }

    [Fact]
    public async Task Edits_start_from_the_draft_else_from_what_is_published()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "# kept\na=1\n");
        var first = await centre.Drafts.EditAsync(
            ConfigCentre.Path("orders/prod"),
            [KeyValuePair.Create("b", "2")],
            [],
            null,
            "",
            default
        );
        var second = await centre.Drafts.EditAsync(
            ConfigCentre.Path("orders/prod"),
            [KeyValuePair.Create("c", "3")],
            ["a"],
            null,
            "",
            default
        );

        Assert.Equal("# kept\na=1\nb=2\n", first.Record.Content);
        Assert.Equal("# kept\nb=2\nc=3\n", second.Record.Content);
        Assert.Equal(("anonymous", 1L), (second.Record.Author, second.Record.BaseRelease));
        Assert.True(await centre.Drafts.DiscardAsync(ConfigCentre.Path("orders/prod"), default));
        Assert.False(await centre.Drafts.DiscardAsync(ConfigCentre.Path("orders/prod"), default));
    }

    [Fact]
    public async Task A_publish_that_would_break_an_importing_application_is_refused()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "host=h\nother=1\n");
        await centre.PutAsync("orders/default/imports", ConfigFormat.Text, "shared\n");
        await centre.PutAsync("orders/prod", "url=http://${host}/\n");
        await centre.PublishAsync("orders/default", "orders/prod");
        Assert.Equal("host=h other=1 url=http://h/", centre.Settings("orders", "prod"));

        await centre.PutAsync("shared/default", "other=2\n");
        var error = await ConfigErrors.Of(
            () => centre.PublishAsync("shared/default"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        Assert.Equal("orders/prod/application", error.Path!.Text);
    }

    [Fact]
    public async Task References_are_checked_with_each_overlay()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=${b}\nb=1\n");
        var error = await ConfigErrors.Of(
            () => centre.ReleaseAsync("orders/prod@zone=eu", "b=${a}\n"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );
        Assert.Contains("zone=eu", error.Message, StringComparison.Ordinal);
        Assert.Contains("a → b → a", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Imports_name_what_is_published()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "x=1\n");
        await centre.ReleaseAsync("nested/default", "y=1\n");
        await centre.PutAsync("nested/default/imports", ConfigFormat.Json, "[\"shared\"]");
        await centre.PublishAsync("nested/default");

        async Task<ConfigError> Publish(string imports, ConfigErrorCode code, string field)
        {
            await centre.PutAsync("orders/prod/imports", ConfigFormat.Text, imports);
            return await ConfigErrors.Of(() => centre.PublishAsync("orders/prod"), code, field);
        }

        Assert.Contains(
            "'shared'",
            (await Publish("sharde", ConfigErrorCode.UnknownImport, "document.content")).Message,
            StringComparison.Ordinal
        );
        await Publish("shared/none", ConfigErrorCode.UnknownImport, "document.content");
        await Publish("nested", ConfigErrorCode.InvalidRequest, "document.content");
        await ConfigErrors.Of(
            () => centre.PutAsync("orders/prod/imports", ConfigFormat.Text, "# one\nshared\nshared\n"),
            ConfigErrorCode.MalformedDocument,
            "document.content"
        );
        await ConfigErrors.Of(
            () => centre.PutAsync("orders/prod/imports", ConfigFormat.Text, "orders\n"),
            ConfigErrorCode.MalformedDocument,
            "document.content"
        );
        await ConfigErrors.Of(
            () => centre.PutAsync("orders/prod/imports", ConfigFormat.Json, "[\"\\ud800\"]"),
            ConfigErrorCode.MalformedDocument,
            "document.content"
        );
        await ConfigErrors.Of(
            () => centre.PutAsync("orders/prod/imports", ConfigFormat.Toml, "a=1\n"),
            ConfigErrorCode.UnknownFormat,
            "document.format"
        );
    }

    [Fact]
    public async Task A_shared_configuration_is_not_withdrawn_from_those_who_import_it()
    {
        await using var centre = new ConfigCentre();
        await ImportAsync(centre);

        await centre.Drafts.PutAsync(ConfigCentre.Path("shared/default"), null, "ann", default);
        await ConfigErrors.Of(() => centre.PublishAsync("shared/default"), ConfigErrorCode.UnknownImport, "targets");
    }

    [Theory]
    [InlineData("shop/prod")]
    [InlineData("shop/default")]
    public async Task An_overlay_does_not_allow_the_withdrawal_of_what_is_imported(string importer)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default@zone=eu", "a=2\n");
        await centre.PutAsync($"{importer}/imports", ConfigFormat.Text, "shared\n");
        await centre.ReleaseAsync(importer, "z=1\n");
        await centre.ReleaseAsync("shared/default", "a=1\n");
        await centre.Drafts.PutAsync(ConfigCentre.Path("shared/default"), null, "ann", default);

        await ConfigErrors.Of(() => centre.PublishAsync("shared/default"), ConfigErrorCode.UnknownImport, "targets");

        Assert.Equal("a=1 z=1", centre.Settings("shop", "prod"));
    }

    [Fact]
    public async Task A_withdrawn_configuration_is_not_served_as_an_empty_one()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");
        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod"), null, "ann", default);
        await centre.PublishAsync("orders/prod");

        var error = await ConfigErrors.Of(
            () => centre.Reader.GetAsync(new(ConfigCentre.Key("orders", "prod")), default),
            ConfigErrorCode.UnknownConfiguration,
            "view.names"
        );
        Assert.Contains("withdrawn", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_importer_is_checked_in_every_environment_of_what_it_imports()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=x\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.PutAsync("shop/default", "url=${db}\n");
        await centre.PublishAsync("shop/default");

        await centre.PutAsync("shared/prod", "db.host=y\n");
        var error = await ConfigErrors.Of(
            () => centre.PublishAsync("shared/prod"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        Assert.Equal("shop/default/application", error.Path!.Text);
        Assert.Contains("as shop/prod sees it", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_overlay_of_an_importer_is_checked_in_the_environments_that_only_defaults_serve()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=x\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.ReleaseAsync("shop/default", "a=1\n");
        await centre.ReleaseAsync("shop/prod", "db=y\n");
        await centre.ReleaseAsync("shop/default/application@zone=eu", "url=${db}\n");

        await ConfigErrors.Of(
            () => centre.ReleaseAsync("shared/default", "other=1\n"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );
    }

    [Fact]
    public async Task An_importer_is_checked_in_the_environments_that_only_defaults_serve()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=x\n");
        await centre.ReleaseAsync("shared/prod", "db=y\nzone=eu\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.ReleaseAsync("shop/default", "url=${db}\n");

        await ConfigErrors.Of(
            () => centre.ReleaseAsync("shared/default", "other=1\n"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );
        await centre.Drafts.PutAsync(ConfigCentre.Path("shared/default"), null, "ann", default);
        await ConfigErrors.Of(() => centre.PublishAsync("shared/default"), ConfigErrorCode.UnknownImport, "targets");
        Assert.Equal("db=x url=x", centre.Settings("shop", "dev"));

        // Defaults may refer to what only environments define.
        await centre.ReleaseAsync("shared/default", "db=x\nplace=${zone}\n");
    }

    [Theory]
    [InlineData("shared/default", "shop/default")]
    [InlineData("shared/default", "shop/prod/worker")]
    [InlineData("shared/prod", "shop/prod/application@zone=eu")]
    [InlineData("shop/default", "shop/prod")]
    public async Task A_configuration_that_a_service_does_not_read_does_not_hide_a_lost_key(string owner, string user)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "a=1\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.PutAsync("shop/default/migrations", ConfigFormat.Properties, "db=admin\n");
        await centre.ReleaseAsync("shop/default", "b=1\n");
        await centre.ReleaseAsync(owner, "db=x\n");
        await centre.ReleaseAsync(user, "url=${db}\n");

        var error = await ConfigErrors.Of(
            () => centre.ReleaseAsync(owner, "other=1\n"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        Assert.Equal(ConfigCentre.Path(user), error.Path);

        // The error recommends this remedy: a default in the same configuration.
        await centre.ReleaseAsync(user, "url=${db}\ndb=own\n");
        await centre.ReleaseAsync(owner, "other=1\n");
    }

    [Fact]
    public async Task Importers_are_known_after_everything_was_deleted()
    {
        await using var centre = new ConfigCentre();
        foreach (var value in "123456")
        {
            await centre.ReleaseAsync("old/prod", $"a={value}\n");
        }

        await centre.Store.WriteAsync(
            new Concord.Mvcc.DeleteOperation(Concord.Mvcc.KeyRange.Prefix("/concord/config/"u8.ToArray())),
            [],
            default
        );
        await ImportAsync(centre);

        await centre.Drafts.PutAsync(ConfigCentre.Path("shared/default"), null, "ann", default);
        await ConfigErrors.Of(() => centre.PublishAsync("shared/default"), ConfigErrorCode.UnknownImport, "targets");
    }

    [Fact]
    public async Task A_list_of_imports_may_begin_with_the_mark_of_a_yaml_document()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=x\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Yaml, "# all\r\n---\r\n- shared\r\n");
        await centre.ReleaseAsync("shop/default", "a=1\n");

        Assert.Equal("a=1 db=x", centre.Settings("shop", "dev"));
    }

    [Fact]
    public async Task An_imported_application_cannot_add_imports_of_its_own()
    {
        await using var centre = new ConfigCentre();
        await ImportAsync(centre);
        await centre.ReleaseAsync("base/default", "b=1\n");

        await centre.PutAsync("shared/default/imports", ConfigFormat.Text, "base\n");
        await ConfigErrors.Of(
            () => centre.PublishAsync("shared/default"),
            ConfigErrorCode.InvalidRequest,
            "document.content"
        );
        await centre.Drafts.DiscardAsync(ConfigCentre.Path("shared/default/imports"), default);
        await centre.PutAsync("orders/default/imports", ConfigFormat.Text, "shared\nbase\n");
        await centre.PublishAsync("orders/default");
        Assert.Equal("b=1 host=h url=http://h/", centre.Settings("orders", "prod"));
    }

    [Fact]
    public async Task The_index_of_imports_agrees_with_a_full_scan()
    {
        await using var centre = new ConfigCentre();
        var random = new Random(20_26);
        string[] shared = ["s0", "s1", "s2"];
        foreach (var name in shared)
        {
            await centre.ReleaseAsync($"{name}/default", "x=1\n");
        }

        for (var i = 0; i < 60; i++)
        {
            var path = $"app{random.Next(4)}/{(random.Next(2) == 0 ? "default" : "prod")}/imports";
            var isPublished = centre.Store.State().Head(ConfigCentre.Path(path)) is { Removed: false };
            if (isPublished && random.Next(3) == 0)
            {
                await centre.Drafts.PutAsync(ConfigCentre.Path(path), null, "ann", default);
            }
            else
            {
                await centre.PutAsync(
                    path,
                    ConfigFormat.Text,
                    $"# {i}\n" + string.Join('\n', shared.Where(_ => random.Next(2) == 0))
                );
            }

            await centre.PublishAsync(path);
            var state = centre.Store.State();
            foreach (var name in shared)
            {
                var found = state
                    .AllHeads()
                    .Where(head =>
                        head.Path.IsImports
                        && !head.Removed
                        && state.Imports(head).Any(import => import.Application == name)
                    );
                Assert.Equal(
                    found.Select(static head => head.Path.Text).Order(StringComparer.Ordinal),
                    state.Importing(name).Select(static head => head.Path.Text)
                );
            }
        }
    }

    /// <summary>
    /// The test counts the allocations of the planning, because the time would depend on the machine.
    /// </summary>
    [ResourceTest]
    [Fact]
    public async Task A_release_costs_what_it_touches_and_not_what_is_stored()
    {
        await using var centre = new ConfigCentre();
        await ImportAsync(centre);
        await centre.PutAsync("orders/prod", "a=${host}");
        Plan();
        var alone = Plan();
        for (var i = 0; i < 1000; i++)
        {
            await centre.ReleaseAsync($"other{i}/prod", "a=1");
        }

        var among = Plan();
        Assert.True(among < 2 * alone, $"{among} bytes among a thousand others, {alone} alone");

        long Plan()
        {
            var state = centre.Store.State();
            var before = GC.GetAllocatedBytesForCurrentThread();
            var change = PublishPlanner.Plan(state, [ConfigCentre.Target("orders/prod")], new("", "ann"), new());
            ChangePipeline.Default.Run(new(state, change, new("ann", ""), default), []);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public async Task Releases_of_one_member_do_not_fail_each_other()
    {
        await using var centre = new ConfigCentre();
        var applications = Enumerable.Range(0, 100).Select(static i => $"app{i}/prod").ToList();
        foreach (var application in applications)
        {
            await centre.PutAsync(application, "a=1\n");
        }

        var outcomes = await Task.WhenAll(
            applications.Select(application => Task.Run(() => centre.PublishAsync(application)))
        );

        Assert.Equal(
            Enumerable.Range(1, 100).Select(static i => (long)i),
            outcomes.Select(static outcome => outcome.Plan.Number).Order()
        );
    }

    [Fact]
    public async Task An_import_with_half_a_surrogate_pair_is_refused()
    {
        await using var centre = new ConfigCentre();
        await ConfigErrors.Of(
            () => centre.PutAsync("orders/prod/imports", ConfigFormat.Json, """["\ud800"]"""),
            ConfigErrorCode.MalformedDocument,
            "document.content"
        );
    }

    [Fact]
    public async Task A_draft_with_references_nested_without_end_is_refused()
    {
        await using var centre = new ConfigCentre();
        var error = await ConfigErrors.Of(
            () => centre.PutAsync("orders/prod", "ok=1\na=" + string.Concat(Enumerable.Repeat("${", 200_000))),
            ConfigErrorCode.TooLarge,
            "document.content"
        );
        Assert.Equal(2, error.Line);
    }

    /// <summary>
    /// Aliases make forty thousand groups and values of a short text. Not all such trees stay in memory.
    /// </summary>
    [ResourceTest]
    [Fact]
    public async Task Short_drafts_that_are_large_together_become_one_release()
    {
        await using var centre = new ConfigCentre();
        var some = string.Join(',', Enumerable.Repeat("{\"x:y:z\": 1}", 100));
        var text = $"a: &a [{some}]\nb: [{string.Join(',', Enumerable.Repeat("*a", 90))}]\n";
        for (var i = 0; i < 8; i++)
        {
            await centre.PutAsync($"orders/prod/part{i}", ConfigFormat.Yaml, text);
        }

        Assert.Equal(8, (await centre.PublishAsync("orders/prod")).Plan.Paths.Count);
    }

    [ResourceTest]
    [Fact]
    public async Task Defaults_have_the_limit_of_a_view_even_if_the_environment_replaces_them()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "g0=1\ng1=1\ng2=1");
        await centre.ReleaseAsync("shop/default/n0", Group("g0"));
        await centre.ReleaseAsync("shop/default/n1", Group("g1"));

        var error = await ConfigErrors.Of(
            () => centre.ReleaseAsync("shop/default/n2", Group("g2")),
            ConfigErrorCode.TooLarge,
            "targets"
        );

        Assert.StartsWith("The view has 24000 keys", error.Message, StringComparison.Ordinal);

        static string Group(string name) => string.Concat(Enumerable.Range(0, 8_000).Select(i => $"{name}.k{i}=1\n"));
    }

    private static async Task ImportAsync(ConfigCentre centre)
    {
        await centre.ReleaseAsync("shared/default", "host=h\n");
        await centre.PutAsync("orders/default/imports", ConfigFormat.Text, "shared\n");
        await centre.PutAsync("orders/prod", "url=http://${host}/\n");
        await centre.PublishAsync("orders/default", "orders/prod");
    }
}
