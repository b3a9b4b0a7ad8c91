using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>Several people write one configuration. Nobody's work is lost without a message.</summary>
public sealed class DraftWritingTests
{
    private static readonly ConfigPath Orders = ConfigCentre.Path("orders/prod");

    [Fact]
    public async Task Two_who_read_the_same_text_and_change_different_keys_are_merged()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "# prices\na=1\nb=1\n");
        var mark = await MarkAsync(centre);
        await ReleaseAsync(centre, "ann", "# prices\na=2\nb=1\n");

        var draft = await PutAsync(centre, "bob", "# prices\na=1\nb=2\n", mark);

        Assert.Equal("# prices\na=2\nb=2\n", draft.Record.Content);
        Assert.Contains(draft.Notes, static note => note.EndsWith(": a.", StringComparison.Ordinal));
        await PublishAllAsync(centre);
        Assert.Equal("a=2 b=2", centre.Settings("orders", "prod"));
    }

    [Theory]
    [InlineData("prod", "production", false)]
    [InlineData("development", "dev", true)]
    public async Task First_writes_to_both_names_of_an_environment_make_one_environment(
        string first,
        string second,
        bool isPublished
    )
    {
        await using var centre = new ConfigCentre();
        centre.BeforeApply = () =>
        {
            new ConfigDrafts(centre.OtherMember(), centre.Time)
                .PutAsync(ConfigCentre.Path($"orders/{first}"), new(ConfigFormat.Properties, "a=1\n"), "ann", default)
                .GetAwaiter()
                .GetResult();
            if (isPublished)
            {
                centre.PublishAsync($"orders/{first}").GetAwaiter().GetResult();
            }
        };

        var path = ConfigCentre.Path($"orders/{second}");
        var draft = await centre.Drafts.EditAsync(path, [new("b", "2")], [], null, "bob", default);

        Assert.Equal((first, "a=1\nb=2\n"), (draft.Path.Environment, draft.Record.Content));
        Assert.False(centre.Store.State().Exists("orders", second));
    }

    [Theory]
    [InlineData("root@two", null, "This replaces what root@one had drafted: a.")]
    [InlineData("root@two", "1", "This replaces what root@one had drafted: a.")]
    [InlineData("root@one", null, null)]
    public async Task A_writer_is_told_what_the_same_name_on_another_host_had_drafted(
        string author,
        string? match,
        string? note
    )
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await PutAsync(centre, "root@one", "a=2\nb=1\n");

        var draft = await PutAsync(centre, author, "a=1\nb=2\n", match);

        Assert.Equal(("a=1\nb=2\n", note), (draft.Record.Content, draft.Notes.SingleOrDefault()));
    }

    [Theory]
    [InlineData("a=1\nb=2\nc=1\n")]
    [InlineData("a=1\nb=1\n")]
    public async Task A_file_is_refused_if_a_colliding_draft_would_lose_its_change(string file)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\n");
        await ReleaseAsync(centre, "ann", "a=2\nb=2\n");
        await PutAsync(centre, "ann", "a=3\nb=2\n");
        await centre.Releases.RollbackAsync(1, [ConfigCentre.Target("orders/prod")], new("ops", ""), default);

        // The draft is based on release 2. A value of that release would be no change in it.
        var refused = await Assert.ThrowsAsync<ConfigException>(() => PutAsync(centre, "bob", file, "3"));

        Assert.Equal("a", Assert.Single(refused.Error.Collisions).Key);
    }

    [Fact]
    public async Task Two_who_change_the_same_key_are_shown_both_sides()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        var mark = await MarkAsync(centre);
        await ReleaseAsync(centre, "ann", "a=2\nb=1\n");

        var error = await ConfigErrors.Of(
            () => PutAsync(centre, "bob", "a=3\nb=1\n", mark),
            ConfigErrorCode.Conflict,
            "if_match"
        );

        Assert.Equal([new KeyCollision("a", "1", "2", "3")], error.Collisions);
        Assert.Contains("by ann", error.Message, StringComparison.Ordinal);
        Assert.Equal(
            "a=3\nb=1\n",
            (await PutAsync(centre, "bob", "a=3\nb=1\n", await MarkAsync(centre))).Record.Content
        );
    }

    [Theory]
    [InlineData("l:\n  - 1\n  - 2\n", "l:\n  - 1\n  - 3\n", "l:\n  - 1\n  - 2\n  - 4\n")]
    [InlineData("g:\n  a: 1\n", "g: 2\n", "g:\n  a: 1\n  b: 2\n")]
    public async Task Lists_and_groups_are_not_made_half_of_one_and_half_of_another(
        string before,
        string theirs,
        string yours
    )
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", ConfigFormat.Yaml, before);
        await PublishAllAsync(centre);
        var mark = await MarkAsync(centre);
        await centre.PutAsync("orders/prod", ConfigFormat.Yaml, theirs);
        await PublishAllAsync(centre);

        await ConfigErrors.Of(
            () => centre.Drafts.PutAsync(Orders, new(ConfigFormat.Yaml, yours), "bob", default, mark),
            ConfigErrorCode.Conflict,
            "if_match"
        );
    }

    [Theory]
    [InlineData("l: [a, b, c]\n", "l: [a, b]\n", "l: [b, c]\n")]
    [InlineData("l: [{n: a, v: 1}, {n: b, v: 0}]\n", "l: [{n: a, v: 0}, {n: b, v: 0}]\n", "l: [{n: b, v: 0}]\n")]
    public async Task A_file_whose_elements_have_moved_does_not_pass_for_a_copy_of_the_draft(
        string before,
        string theirs,
        string yours
    )
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", ConfigFormat.Yaml, before);
        await PublishAllAsync(centre);
        await centre.Drafts.PutAsync(Orders, new(ConfigFormat.Yaml, theirs), "ann", default);

        await ConfigErrors.Of(
            () => centre.Drafts.PutAsync(Orders, new(ConfigFormat.Yaml, yours), "bob", default, "1"),
            ConfigErrorCode.Conflict,
            "if_match"
        );
    }

    [Fact]
    public async Task A_list_that_another_has_drafted_collides_as_a_whole()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "l[0]=a\n");
        await PutAsync(centre, "ann", "l[0]=a\nl[1]=b\n");

        var error = await RefusedAsync(centre, "bob", "l[0]=a\nl[1]=c\n");

        Assert.Equal([new KeyCollision("l", "[a]", "[a, b]", "[a, c]")], error.Collisions);
    }

    [Theory]
    [InlineData("l[0]=b\nl[1]=c\n")]
    [InlineData("l[0]=a\nl[1]=b\nl[2]=c\nl[3]=d\n")]
    [InlineData("l[0]=a\nl[1]=x\n")]
    public async Task A_list_that_another_has_changed_needs_a_base(string text)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "l[0]=a\nl[1]=b\nl[2]=c\n");
        await ReleaseAsync(centre, "ann", "l[0]=a\nl[1]=b\n");

        Assert.Equal("[a, b]", Assert.Single((await RefusedAsync(centre, "bob", text)).Collisions).Theirs);

        Assert.Equal(text, (await PutAsync(centre, "bob", text, "2")).Record.Content);
    }

    [Theory]
    [InlineData("debug=true\n", "debug")]
    [InlineData("", "debug")]
    [InlineData("debug=false\ntrace=true\n", "trace")]
    public async Task A_file_without_a_base_undoes_a_release_of_another_only_by_force(string between, string undone)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ci", "debug=false\n");
        await ReleaseAsync(centre, "bob", between);

        var error = await RefusedAsync(centre, "ci", "debug=false\nv=2\n");
        await PutAsync(centre, "ci", "debug=false\nv=2\n", "*");
        await PutAsync(centre, "ci", "debug=false\nv=3\n");
        await PublishAllAsync(centre);

        Assert.Equal(undone, Assert.Single(error.Collisions).Key);
        Assert.StartsWith("Release 2 by bob has published", error.Message, StringComparison.Ordinal);
        Assert.Equal("debug=false v=3", centre.Settings("orders", "prod"));
    }

    [Fact]
    public async Task A_pipeline_needs_no_force_for_new_values_and_for_its_own_keys()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "bob", "a=1\nb=1\n");
        await ReleaseAsync(centre, "bob", "a=2\nb=2\n");

        foreach (var text in (string[])["a=3\nb=2\nc=1\n", "a=1\nb=2\n", "a=2\nb=2\nc=1\n", "a=1\nb=2\n", "b=2\n"])
        {
            await PutAsync(centre, $"ci@runner-{text.Length}", text);
            await centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod")], new("ci", ""), default);
        }

        Assert.Equal("b=2", centre.Settings("orders", "prod"));
    }

    [Fact]
    public async Task Later_releases_of_the_writer_do_not_hide_that_of_another()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ci", "a=1\nb=0\n");
        await ReleaseAsync(centre, "bob", "a=2\nb=0\n");
        for (var b = 1; b <= 15; b++)
        {
            await ReleaseAsync(centre, "ci", $"a=2\nb={b}\n");
        }

        Assert.Equal("a", Assert.Single((await RefusedAsync(centre, "ci", "a=1\nb=0\n")).Collisions).Key);
    }

    [Fact]
    public async Task A_file_without_a_base_keeps_the_drafted_keys_of_others_and_replaces_those_of_its_writer()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ci", "a=1\nb=1\n");
        await SetKeyAsync(centre, "bob", "banner", "work");

        await PutAsync(centre, "ci", "a=2\nb=2\n");
        var draft = await PutAsync(centre, "ci", "a=3\nb=1\n");

        Assert.Equal("a=3\nb=1\nbanner=work\n", draft.Record.Content);
        Assert.Equal(["bob"], draft.Record.Others);
    }

    [Theory]
    [InlineData("# old\na=2\n", "# old\na=3\n")]
    [InlineData("# old\na=2\n", "# old\n")]
    [InlineData("# why\na=1\n", "# mine\na=1\n")]
    [InlineData(null, "a=1\n")]
    public async Task A_file_without_a_base_that_collides_with_a_draft_is_refused(string? drafted, string file)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ci", "# old\na=1\n");
        await centre.Drafts.PutAsync(
            Orders,
            drafted is null ? null : new(ConfigFormat.Properties, drafted),
            "bob",
            default
        );

        var error = await RefusedAsync(centre, "ci", file);

        Assert.StartsWith("bob has drafted", error.Message, StringComparison.Ordinal);
        Assert.Equal(drafted, centre.Store.State().Draft(Orders)!.Record.Content);
    }

    [Fact]
    public async Task A_file_without_a_base_does_not_undo_a_rollback_after_its_draft()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ci", "a=1\n");
        await ReleaseAsync(centre, "ci", "a=2\n");
        await PutAsync(centre, "ci", "a=2\nb=1\n");
        await centre.Releases.RollbackAsync(1, [], new("bob", ""), default);

        Assert.Equal("a", Assert.Single((await RefusedAsync(centre, "ci", "a=2\nb=2\n")).Collisions).Key);
    }

    [Fact]
    public async Task An_edited_older_copy_does_not_drop_a_new_override_of_YAML()
    {
        const string Pin = "  db: \"old\"\n";
        await using var centre = new ConfigCentre();
        foreach (var own in (string[])["", Pin])
        {
            await PutYamlAsync("bob", Text(1, "old", own));
            await centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod")], new("bob", ""), default);
        }

        var refused = await Assert.ThrowsAsync<ConfigException>(() => PutYamlAsync("ann", Text(1, "new", "")));
        var draft = await PutYamlAsync("ann", Text(2, "old", ""));

        Assert.Equal("prod:db", Assert.Single(refused.Error.Collisions).Key);
        Assert.Equal(Text(2, "old", Pin), draft.Record.Content);

        Task<StoredDraft> PutYamlAsync(string author, string text) =>
            centre.Drafts.PutAsync(Orders, new(ConfigFormat.Yaml, text), author, default, author == "ann" ? "1" : null);

        static string Text(int a, string db, string own) =>
            $"a: {a}\nb: 1\nshared: &all\n  db: {db}\nprod:\n  <<: *all\n{own}";
    }

    [Fact]
    public async Task A_copy_that_collides_with_the_first_of_two_releases_is_refused()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\nd=1\n");
        await ReleaseAsync(centre, "bob", "a=2\nb=2\nc=1\nd=1\n");
        await ReleaseAsync(centre, "bob", "a=2\nb=2\nc=2\nd=1\n");

        var refused = await Assert.ThrowsAsync<ConfigException>(() =>
            PutAsync(centre, "ann", "a=3\nb=1\nc=1\nd=1\n", "1")
        );

        Assert.Equal([new KeyCollision("a", "1", "2", "3")], refused.Error.Collisions);
    }

    [Theory]
    [InlineData("a=1\nb=1\nc=2\nd=1\n", "a b d")]
    [InlineData("a=1\nb=1\nc=2\nd=2\n", "a b")]
    [InlineData("a=3\nb=1\nc=2\nd=2\n", "b")]
    public async Task The_conflict_names_all_that_a_mixed_file_undoes(string file, string undone)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\nd=1\n");
        await ReleaseAsync(centre, "bob", "a=2\nb=2\nc=1\nd=1\n");
        await ReleaseAsync(centre, "bob", "a=3\nb=2\nc=1\nd=1\n");
        await ReleaseAsync(centre, "ann", "a=3\nb=2\nc=2\nd=1\n");
        await ReleaseAsync(centre, "bob", "a=3\nb=2\nc=2\nd=2\n");

        var error = await RefusedAsync(centre, "ann", file);

        Assert.Equal(undone, string.Join(' ', error.Collisions.Select(static one => one.Key)));
    }

    [Fact]
    public async Task A_draft_that_changes_nothing_does_not_let_an_older_copy_undo_a_release()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await ReleaseAsync(centre, "bob", "a=2\nb=1\n");
        await PutAsync(centre, "cy", "a=2\nb=1\n");

        Assert.Equal("a=2\nb=2\n", (await PutAsync(centre, "ann", "a=1\nb=2\n", "1")).Record.Content);
    }

    [Fact]
    public async Task An_older_copy_that_would_drop_a_published_comment_is_refused()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "# prices\na=1\nb=1\n");
        await ReleaseAsync(centre, "bob", "# why\na=2\nb=1\n");

        var refused = await Assert.ThrowsAsync<ConfigException>(() =>
            PutAsync(centre, "ann", "# mine\na=1\nb=2\n", "1")
        );

        Assert.Contains("'# why'", refused.Error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "b: 1\na: 1\n", "b: 1\na: 2\n")]
    [InlineData(false, "b=1\na=1\n", "b=1\na=2\n")]
    public async Task A_key_that_is_set_on_an_older_base_keeps_the_format_and_order_of_others(
        bool isYaml,
        string theirs,
        string expected
    )
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        var format = isYaml ? ConfigFormat.Yaml : ConfigFormat.Properties;
        await centre.Drafts.PutAsync(Orders, new(format, theirs), "bob", default);

        var draft = await SetKeyAsync(centre, "ann", "a", "2", "1");

        Assert.Equal((format, expected), (draft.Record.Format, draft.Record.Content));
    }

    /// <summary>
    /// Both people changed one key, so both values are shown. The change of the other key must not be undone without a
    /// message.
    /// </summary>
    [Fact]
    public async Task An_edited_older_copy_that_collides_with_a_release_is_refused()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\nd=1\n");
        await ReleaseAsync(centre, "ann", "a=2\nb=2\nc=1\nd=1\n");

        var error = await ConfigErrors.Of(
            () => PutAsync(centre, "bob", "a=3\nb=1\nc=1\nd=1\n", "1"),
            ConfigErrorCode.Conflict,
            "if_match"
        );

        Assert.Equal([new KeyCollision("a", "1", "2", "3")], error.Collisions);
        Assert.Contains("Release 2 by ann has published", error.Message, StringComparison.Ordinal);

        // The draft is based on the newest release. So it has each published key, with the published or the edited
        // value.
        Assert.Equal("a=3\nb=2\nc=1\nd=1\n", (await PutAsync(centre, "bob", "a=3\nb=2\nc=1\nd=1\n")).Record.Content);
    }

    [Fact]
    public async Task An_edited_older_copy_does_not_undo_a_release_beside_the_draft_of_another()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\n");
        await ReleaseAsync(centre, "ann", "a=2\nb=1\nc=1\n");
        await PutAsync(centre, "cy", "a=2\nb=5\nc=1\n");

        var draft = await PutAsync(centre, "bob", "a=1\nb=1\nc=7\n", "1");

        Assert.Equal("a=2\nb=5\nc=7\n", draft.Record.Content);
    }

    /// <summary>
    /// The error of a publish advises the user to put the draft's document again. The writer decides about the key that
    /// both have changed, and about nothing else.
    /// </summary>
    [Fact]
    public async Task A_draft_that_is_put_again_after_a_collision_keeps_the_rest_of_the_newer_release()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\n");
        await ReleaseAsync(centre, "ann", "a=2\nb=2\nc=1\n");
        await PutAsync(centre, "bob", "a=5\nb=2\nc=1\n");
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);
        await ConfigErrors.Of(() => centre.PublishAsync("orders/prod"), ConfigErrorCode.Conflict, "targets");

        var draft = await PutAsync(centre, "bob", "a=5\nb=2\nc=1\n", await MarkAsync(centre));

        Assert.Equal("a=5\nb=1\nc=1\n", draft.Record.Content);
        Assert.Contains(draft.Notes, static note =>
            note.StartsWith("This replaces what release 3 by ann has published: a.", StringComparison.Ordinal)
        );
        await PublishAllAsync(centre);
        Assert.Equal("a=5 b=1 c=1", centre.Settings("orders", "prod"));
    }

    [Theory]
    [InlineData("<c><a>5</a><b>2</b><d>1</d></c>", "<c><a>5</a><b>1</b><d>1</d></c>", "a=5 b=1 d=1")]
    [InlineData("<c><d>1</d><a>2</a><b>2</b></c>", "<c><d>1</d><a>1</a><b>1</b></c>", "a=1 b=1 d=1")]
    [InlineData("<c><a>2</a><b>2</b><d>5</d></c>", "<c><a>1</a><b>1</b><d>5</d></c>", "a=1 b=1 d=5")]
    public async Task A_draft_that_cannot_take_in_a_rollback_is_refused_and_stays(
        string drafted,
        string corrected,
        string expected
    )
    {
        await using var centre = new ConfigCentre();
        foreach (var value in "12")
        {
            await centre.PutAsync("orders/prod", ConfigFormat.Xml, $"<c><a>{value}</a><b>{value}</b><d>1</d></c>");
            await PublishAllAsync(centre);
        }

        await centre.PutAsync("orders/prod", ConfigFormat.Xml, drafted);
        await centre.Releases.RollbackAsync(1, [], new("bob", ""), default);

        await ConfigErrors.Of(
            async () =>
                await centre.Drafts.PutAsync(
                    Orders,
                    new(ConfigFormat.Xml, drafted),
                    "ann",
                    default,
                    await MarkAsync(centre)
                ),
            ConfigErrorCode.Conflict,
            "if_match"
        );

        Assert.Equal(drafted, centre.Store.State().Draft(Orders)!.Record.Content);
        await centre.PutAsync("orders/prod", ConfigFormat.Xml, corrected);
        await PublishAllAsync(centre);
        Assert.Equal(expected, centre.Settings("orders", "prod"));
    }

    [Fact]
    public async Task A_document_can_be_put_again_after_a_rollback_has_withdrawn_it()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod/limits", "x=1\n");
        await ReleaseAsync(centre, "ann", "a=1\n");
        await PutAsync(centre, "ann", "a=2\n");
        await centre.Releases.RollbackAsync(1, [], new("bob", ""), default);

        Assert.Equal("a=1\n", (await PutAsync(centre, "ann", "a=1\n", await MarkAsync(centre))).Record.Content);
    }

    [Fact]
    public async Task An_older_copy_that_is_edited_a_second_time_is_refused()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\n");
        await ReleaseAsync(centre, "bob", "a=2\nb=1\nc=1\n");
        await PutAsync(centre, "ann", "a=1\nb=2\nc=1\n", "1");
        await PublishAllAsync(centre);
        Assert.Equal("a=2 b=2 c=1", centre.Settings("orders", "prod"));

        Assert.Equal("a", Assert.Single((await RefusedAsync(centre, "ann", "a=1\nb=2\nc=2\n")).Collisions).Key);
        Assert.Empty((await PutAsync(centre, "ann", "a=2\nb=2\nc=2\n")).Notes);
    }

    [Fact]
    public async Task Only_the_writer_of_a_release_puts_the_version_before_it_back()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await ReleaseAsync(centre, "ann", "a=2\nb=1\n");

        var own = await PutAsync(centre, "ann@laptop", "a=1\nb=1\n");
        Assert.Equal(("a=1\nb=1\n", 0), (own.Record.Content, own.Notes.Count));
        await centre.Drafts.DiscardAsync(Orders, default);

        await RefusedAsync(centre, "bob", "a=1\nb=1\n");
    }

    [Fact]
    public async Task The_draft_of_another_is_not_replaced_without_a_word()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await PutAsync(centre, "ann", "a=5\nb=1\n");

        var error = await ConfigErrors.Of(
            () => PutAsync(centre, "bob", "a=6\nb=1\n", "1"),
            ConfigErrorCode.Conflict,
            "if_match"
        );
        Assert.Contains("ann has drafted", error.Message, StringComparison.Ordinal);
        await ConfigErrors.Of(
            () => centre.Drafts.PutAsync(Orders, null, "bob", default),
            ConfigErrorCode.Conflict,
            "document"
        );

        var both = await PutAsync(centre, "bob", "a=1\nb=6\n", "1");
        Assert.Equal("a=5\nb=6\n", both.Record.Content);
        Assert.Equal(["ann"], both.Record.Others);

        var outcome = await centre.Releases.PublishAsync(
            [ConfigCentre.Target("orders/prod")],
            new("bob", "", DryRun: true) { Confirmed = Confirmations.Of("others") },
            default
        );
        Assert.Equal(["ann"], Assert.Single(outcome.Plan.Others).Authors);
        var own = await ConfigErrors.Of(
            () =>
                centre.Releases.PublishAsync(
                    [ConfigCentre.Target("orders/prod")],
                    new("bob", "", OwnOnly: true),
                    default
                ),
            ConfigErrorCode.Conflict,
            "own_only"
        );
        Assert.Contains("ann", own.Message, StringComparison.Ordinal);

        Assert.Equal(
            "a=7\n",
            (await centre.Drafts.PutAsync(Orders, new(ConfigFormat.Properties, "a=7\n"), "bob", default, "*"))
                .Record
                .Content
        );
    }

    /// <summary>Somebody saves a file again after a correction. That is no collision.</summary>
    [Fact]
    public async Task Ones_own_draft_is_replaced_by_the_next_version_of_the_file()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await PutAsync(centre, "bob@desk", "a=2\nb=1\n", "1");

        Assert.Equal("a=3\nb=1\n", (await PutAsync(centre, "bob@laptop", "a=3\nb=1\n", "1")).Record.Content);
        var edited = await centre.Drafts.EditAsync(
            Orders,
            [KeyValuePair.Create("a", "4")],
            [],
            null,
            "bob",
            default,
            "1"
        );
        Assert.Equal("a=4\nb=1\n", edited.Record.Content);
        await ConfigErrors.Of(() => PutAsync(centre, "cy", "a=5\nb=1\n", "1"), ConfigErrorCode.Conflict, "if_match");

        await centre.Drafts.DiscardAsync(Orders, default);
        await ReleaseAsync(centre, "ann", "a=7\nb=1\n");
        await PutAsync(centre, "bob", "a=7\nb=2\n");
        var error = await ConfigErrors.Of(
            () => PutAsync(centre, "bob", "a=8\nb=1\n", "1"),
            ConfigErrorCode.Conflict,
            "if_match"
        );
        Assert.Equal((1, 2), (error.ExpectedRelease, error.ActualRelease));
        Assert.Contains("Release 2 by ann has published", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_that_is_set_does_not_undo_anothers_withdrawal_and_takes_no_other_keys_away()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await centre.Drafts.PutAsync(Orders, null, "ann", default);

        var error = await ConfigErrors.Of(() => SetAsync("bob", "a", "2"), ConfigErrorCode.Conflict, "set");
        Assert.Contains("withdrawn", error.Message, StringComparison.Ordinal);
        var own = await SetAsync("ann", "a", "2");
        Assert.Equal("a=2\nb=1\n", own.Record.Content);
        Assert.Single(own.Notes);

        Assert.Contains(
            "ann had drafted: a.",
            Assert.Single((await SetAsync("bob", "a", "3")).Notes),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain((await SetAsync("bob", "b", "3")).Notes, static note =>
            note.Contains("replaces", StringComparison.Ordinal)
        );

        Task<StoredDraft> SetAsync(string author, string key, string value) =>
            centre.Drafts.EditAsync(Orders, [KeyValuePair.Create(key, value)], [], null, author, default);
    }

    /// <summary>The same is true if the writer says what was read, and for a whole document without a change.</summary>
    [Fact]
    public async Task A_withdrawal_is_neither_joined_nor_undone_by_halves()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        var withdrawn = await centre.Drafts.PutAsync(Orders, null, "ann", default);

        var error = await ConfigErrors.Of(
            () => PutAsync(centre, "bob", "a=1\nb=1\n", "1-0"),
            ConfigErrorCode.Conflict,
            "if_match"
        );
        Assert.Contains("withdrawn", error.Message, StringComparison.Ordinal);
        await ConfigErrors.Of(() => PutAsync(centre, "bob", "a=1\nb=1\n", "1"), ConfigErrorCode.Conflict, "if_match");

        foreach (var (author, match) in new[] { ("bob", withdrawn.Mark.ToString()), ("ann", "1") })
        {
            var edited = await centre.Drafts.EditAsync(
                Orders,
                [KeyValuePair.Create("a", "2")],
                [],
                null,
                author,
                default,
                match
            );
            Assert.Equal("a=2\nb=1\n", edited.Record.Content);
            await centre.Drafts.DiscardAsync(Orders, default);
            await centre.Drafts.PutAsync(Orders, null, "ann", default);
        }
    }

    [Fact]
    public async Task A_draft_that_was_written_to_since_is_not_discarded()
    {
        await using var centre = new ConfigCentre();
        var first = await PutAsync(centre, "ann", "a=1\n");
        var second = await centre.Drafts.EditAsync(Orders, [KeyValuePair.Create("b", "2")], [], null, "bob", default);

        await ConfigErrors.Of(
            () => centre.Drafts.DiscardAsync(Orders, default, first.Mark.ToString()),
            ConfigErrorCode.Conflict,
            "if_match"
        );
        Assert.True(await centre.Drafts.DiscardAsync(Orders, default, second.Mark.ToString()));
    }

    [Fact]
    public async Task A_draft_on_an_older_release_keeps_the_newer_one()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\n");
        await ReleaseAsync(centre, "ann", "a=2\n");
        await centre.Drafts.EditAsync(Orders, [KeyValuePair.Create("b", "1")], [], null, "bob", default);
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);

        var (changes, _) = await centre.History.DiffAsync([ConfigCentre.Target("orders/prod")], 0, 0, default);
        Assert.Equal(["b"], changes.Select(static change => change.Key));
        await PublishAllAsync(centre);
        Assert.Equal("a=1 b=1", centre.Settings("orders", "prod"));
    }

    /// <summary>The draft had the value from the release that was rolled back. To set it is still a change.</summary>
    [Fact]
    public async Task A_key_that_is_set_again_after_a_rollback_is_published()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nc=1\n");
        await ReleaseAsync(centre, "ann", "a=2\nc=2\n");
        await SetAsync("b", "1");
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);

        await SetAsync("a", "2");
        await PublishAllAsync(centre);
        Assert.Equal("a=2 b=1 c=1", centre.Settings("orders", "prod"));

        Task<StoredDraft> SetAsync(string key, string value) =>
            centre.Drafts.EditAsync(Orders, [KeyValuePair.Create(key, value)], [], null, "bob", default);
    }

    /// <summary>The draft collides with the rollback, so it stays on its older release.</summary>
    [Theory]
    [InlineData("a", "a=2 b=1 c=1 z=9")]
    [InlineData("b", "a=3 b=2 c=1 z=9")]
    public async Task A_key_that_is_set_again_in_a_colliding_draft_is_published(string key, string expected)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\n");
        await ReleaseAsync(centre, "ann", "a=2\nb=2\nc=2\n");
        await PutAsync(centre, "bob", "a=3\nb=2\nc=2\nz=9\n");
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);
        if (key == "b")
        {
            var error = await ConfigErrors.Of(
                () => SetKeyAsync(centre, "bob", key, "2"),
                ConfigErrorCode.Conflict,
                "set"
            );
            Assert.Equal([new KeyCollision("a", "2", "1", "3")], error.Collisions);
        }

        var draft = await SetKeyAsync(centre, "bob", key, "2", key == "b" ? "overwrite" : null);
        await PublishAllAsync(centre);

        Assert.Equal(expected, centre.Settings("orders", "prod"));
        Assert.Contains(draft.Notes, static note => note.Contains("replaces what release 3", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_key_that_is_set_to_the_value_that_was_read_collides_with_a_newer_value(bool hasOwnDraft)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\n");
        await ReleaseAsync(centre, "ann", "a=2\n");
        if (hasOwnDraft)
        {
            await SetKeyAsync(centre, "bob", "b", "1");
        }

        var error = await ConfigErrors.Of(
            () => SetKeyAsync(centre, "bob", "a", "1", "1"),
            ConfigErrorCode.Conflict,
            "if_match"
        );

        Assert.Equal([new KeyCollision("a", "1", "2", "1")], error.Collisions);
    }

    /// <summary>No key shows the order of named elements, but the first matching rule of a logger wins.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_order_of_xml_elements_is_not_lost_in_a_merge(bool isOrderPublished)
    {
        const string Text = "<c><level>1</level><rule name='a' to='x'/><rule name='b' to='y'/></c>";
        const string Ordered = "<c><level>1</level><rule name='b' to='y'/><rule name='a' to='x'/></c>";
        var changed = Text.Replace('1', '2');
        await using var centre = new ConfigCentre();
        foreach (var text in (string[])[Text, isOrderPublished ? Ordered : changed])
        {
            await centre.PutAsync("orders/prod", ConfigFormat.Xml, text);
            await PublishAllAsync(centre);
        }

        var error = await ConfigErrors.Of(
            () =>
                centre.Drafts.PutAsync(
                    Orders,
                    new(ConfigFormat.Xml, isOrderPublished ? changed : Ordered),
                    "bob",
                    default,
                    "1-0"
                ),
            ConfigErrorCode.Conflict,
            "if_match"
        );

        Assert.Contains("cannot be merged", error.Message, StringComparison.Ordinal);
    }

    /// <summary>The copy has the change of the draft, or the draft is older than a rollback.</summary>
    [Theory]
    [InlineData("cy", false)]
    [InlineData("cy", true)]
    [InlineData("ann", true)]
    public async Task An_older_copy_that_continues_a_draft_is_refused(string drafter, bool isRolledBack)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\nd=1\n");
        await ReleaseAsync(centre, "bob", "a=1\nb=2\nc=1\nd=1\n");
        if (isRolledBack)
        {
            await ReleaseAsync(centre, "bob", "a=1\nb=2\nc=2\nd=1\n");
        }

        await SetKeyAsync(centre, drafter, "d", "2");
        if (isRolledBack)
        {
            await centre.Releases.RollbackAsync(2, [], new("bob", ""), default);
        }

        var error = await RefusedAsync(centre, "ann", "a=5\nb=1\nc=1\nd=2\n");

        Assert.Equal("b", Assert.Single(error.Collisions).Key);
    }

    [Fact]
    public async Task An_unchanged_older_copy_does_not_undo_a_new_order()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await ReleaseAsync(centre, "ann", "b=1\na=1\n");

        Assert.Equal("b=1\na=1\n", (await PutAsync(centre, "bob", "a=1\nb=1\n", "1-0")).Record.Content);
    }

    [Fact]
    public async Task A_draft_of_comments_is_not_replaced_without_a_word()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\n");
        await PutAsync(centre, "bob", "# why\na=1\n");

        var draft = await PutAsync(centre, "ann", "a=2\n", "1");

        Assert.Equal("# why\na=2\n", draft.Record.Content);
        Assert.Equal(["bob"], draft.Record.Others);
        Assert.Equal("# why\na=3\n", (await PutAsync(centre, "ann", "a=3\n")).Record.Content);
    }

    [Fact]
    public async Task A_publish_drops_no_comment_of_a_rollback()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "# why\na=1\nb=1\n");
        await ReleaseAsync(centre, "ann", "# prices\na=2\nb=1\n");
        await PutAsync(centre, "bob", "# mine\na=2\nb=2\n");
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);

        var error = await ConfigErrors.Of(
            () => centre.PublishAsync("orders/prod"),
            ConfigErrorCode.Conflict,
            "targets"
        );
        var draft = await PutAsync(centre, "bob", "# mine\na=2\nb=2\n", await MarkAsync(centre));
        await PublishAllAsync(centre);

        Assert.Contains("without losing '# why'", error.Message, StringComparison.Ordinal);
        Assert.Contains(draft.Notes, static note => note.Contains("'# why'", StringComparison.Ordinal));
        Assert.Equal("a=1 b=2", centre.Settings("orders", "prod"));
    }

    [Fact]
    public async Task Texts_that_cannot_be_merged_do_not_undo_the_keys_of_a_rollback()
    {
        await using var centre = new ConfigCentre();
        foreach (var text in (string[])["a: &first 1\nb: 1\n", "a: 1\nb: 2\n"])
        {
            await centre.PutAsync("orders/prod", ConfigFormat.Yaml, text);
            await PublishAllAsync(centre);
        }

        await DraftAsync();
        await centre.Releases.RollbackAsync(1, [], new("bob", ""), default);

        await ConfigErrors.Of(DraftAsync, ConfigErrorCode.Conflict, "if_match");

        async Task<StoredDraft> DraftAsync() =>
            await centre.Drafts.PutAsync(
                Orders,
                new(ConfigFormat.Yaml, "a: &second 1\nb: 2\n"),
                "ann",
                default,
                await MarkAsync(centre)
            );
    }

    [Fact]
    public async Task A_file_without_a_base_does_not_undo_the_withdrawal_of_another()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod/limits", "x=1\n");
        await ReleaseAsync(centre, "ann", "a=1\n");
        await centre.Drafts.PutAsync(Orders, null, "bob", default);
        await centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod")], new("bob", ""), default);

        var error = await RefusedAsync(centre, "ann", "a=2\n");

        Assert.Matches("^Release 3 by bob .* withdrawn there", error.Message);
        Assert.Equal("a=2\n", (await PutAsync(centre, "bob", "a=2\n")).Record.Content);
    }

    [Fact]
    public async Task An_element_that_moves_in_its_list_stays_the_work_of_its_author()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", ConfigFormat.Json, """{"l": ["a", "b"]}""");
        await PublishAllAsync(centre);
        await SetKeyAsync(centre, "bob", "l:2", "c");

        var draft = await centre.Drafts.EditAsync(Orders, [], ["l:0"], null, "ann", default);

        Assert.Equal(["bob"], draft.Record.Others);
    }

    [Theory]
    [InlineData("text", "w 1;\np 80;\n", "w 99;\np 80;\n", "w 99;\np 81;\n", true)]
    [InlineData("yaml", "t: |\n  w 1\n  p 80\n", "t: |\n  w 99\n  p 80\n", "t: |\n  w 99\n  p 81\n", true)]
    [InlineData("yaml", "l: [a, b, c]\n", "l: [a, b]\n", "l: [x, a, b]\n", true)]
    [InlineData("yaml", "t: >-\n  w 1\n  p 80\n", "t: >-\n  w 99\n  p 80\n", "t: >-\n  w 99\n  p 81\n", true)]
    [InlineData("properties", "h=a,\\\n b\n", "h=a,\\\n b,\\\n c\n", "h=a,\\\n b,\\\n c,\\\n d\n", true)]
    [InlineData("properties", "h=a\n", "h=a,b\n", "h=a,b,c\n", true)]
    [InlineData("xml", "<r><a>1</a><b>1</b></r>", "<r><b>1</b><a>1</a></r>", "<r><b>1</b><a>2</a></r>", true)]
    [InlineData("yaml", "a: 1\n", "a: 2\n", "a: 1\n", false)]
    [InlineData("yaml", "a: 1\n", "a: 1\n", "a: 3\n", false)]
    public async Task An_author_stays_until_the_draft_equals_what_is_published(
        string formatName,
        string published,
        string first,
        string second,
        bool stays
    )
    {
        var format = Enum.Parse<ConfigFormat>(formatName, ignoreCase: true);
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", format, published);
        await PublishAllAsync(centre);
        await centre.Drafts.PutAsync(Orders, new(format, first), "bob", default, await MarkAsync(centre));

        var draft = await centre.Drafts.PutAsync(Orders, new(format, second), "ann", default, await MarkAsync(centre));

        Assert.Equal(stays ? ["bob"] : null, draft.Record.Others);
    }

    /// <summary>A writer who says what was read removes a key that a rollback has restored.</summary>
    [Fact]
    public async Task A_key_that_is_removed_again_after_a_rollback_stays_away()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        await ReleaseAsync(centre, "ann", "a=1\n");
        await PutAsync(centre, "bob", "a=2\n");
        await centre.Releases.RollbackAsync(1, [], new("ann", ""), default);

        await PutAsync(centre, "bob", "a=2\n", "1-0");
        await PublishAllAsync(centre);
        Assert.Equal("a=2", centre.Settings("orders", "prod"));
    }

    /// <summary>Often one person or a program publishes what others have drafted.</summary>
    [Fact]
    public async Task The_author_of_a_change_does_not_depend_on_who_published_it()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ci", "a=1\nb=1\nc=1\n");
        await centre.Drafts.EditAsync(Orders, [KeyValuePair.Create("b", "2")], [], null, "ann", default);
        await PublishAllAsync(centre, "ci");

        Assert.Equal("b", Assert.Single((await RefusedAsync(centre, "ci", "a=2\nb=1\nc=1\n")).Collisions).Key);

        var own = await PutAsync(centre, "ann", "a=2\nb=1\nc=1\n");
        Assert.Empty(own.Notes);
    }

    [Fact]
    public async Task Each_key_is_explained_by_the_release_that_changed_it()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\nc=1\n");
        await ReleaseAsync(centre, "bob", "a=1\nb=2\nc=1\n");
        await ReleaseAsync(centre, "cy", "a=1\nb=2\n# c was here\n");
        await ReleaseAsync(centre, "di", "a=1\nb=2\nc=1\n");

        var (_, entries, _) = await centre.Reader.ExplainAsync(
            new(ConfigCentre.Key("orders", "prod")),
            "",
            SettingsPage.All,
            default
        );

        Assert.Equal(
            [("a", 1L, "ann"), ("b", 2L, "bob"), ("c", 4L, "di")],
            entries.Select(static entry => (entry.Setting.Key, entry.Source.Release, entry.Source.Author))
        );
    }

    [Fact]
    public async Task A_draft_gets_notes_about_new_names_and_likely_typing_errors()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\n");

        async Task<string> Notes(string path, ConfigFormat format, string text) =>
            string.Join(' ', (await centre.PutAsync(path, format, text)).Notes);

        Assert.Equal(
            "'order' is a new application. Did you mean 'orders'?",
            await Notes("order/prod", ConfigFormat.Properties, "a=1\n")
        );
        Assert.Contains(
            "new environment of 'orders', beside prod. Did you mean 'prod'?",
            await Notes("orders/prd", ConfigFormat.Properties, "a=1\n"),
            StringComparison.Ordinal
        );
        Assert.Equal("", await Notes("orders/prod", ConfigFormat.Properties, "a=3\n"));
        Assert.Contains(
            "was properties and becomes json",
            await Notes("orders/prod", ConfigFormat.Json, "{}"),
            StringComparison.Ordinal
        );
        var edit = await centre.Drafts.EditAsync(
            ConfigCentre.Path("orders/prd"),
            [KeyValuePair.Create("A__B", "1")],
            [],
            null,
            "ann",
            default
        );
        Assert.Contains("'A:B'", Assert.Single(edit.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_drafted_only_a_new_format_stays_an_author()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\n");
        await centre.Drafts.PutAsync(Orders, new(ConfigFormat.Yaml, "a: 1\n"), "bob", default);

        Assert.Equal(["bob"], (await SetKeyAsync(centre, "ann", "b", "2")).Record.Others);
    }

    [Fact]
    public async Task A_note_lists_the_imports_that_an_environment_loses_by_its_own_list()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "s=1\n");
        await centre.ReleaseAsync("extra/default", "e=1\n");
        await centre.PutAsync("orders/default/imports", ConfigFormat.Text, "shared\n");
        await centre.PutAsync("orders/prod", "a=1\n");
        await centre.PublishAsync("orders/default", "orders/prod");

        var alone = await centre.PutAsync("orders/prod/imports", ConfigFormat.Text, "extra\n");
        Assert.Contains(
            "will lose what they import from shared.",
            Assert.Single(alone.Notes),
            StringComparison.Ordinal
        );
        Assert.Empty((await centre.PutAsync("orders/prod/imports", ConfigFormat.Text, "shared\nextra\n")).Notes);
    }

    [Theory]
    [InlineData("level.org.hibernate=DEBUG\n", true)]
    [InlineData("level.org=WARN\nlevel.org.hibernate=DEBUG\n", false)]
    [InlineData("level.com.shop.cart=DEBUG\nempty.a=1\nhosts[0]=a\n", false)]
    public async Task A_note_warns_when_a_group_hides_a_value_of_the_defaults(string text, bool isLost)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync(
            "orders/default",
            "level.org=WARN\nlevel.com=WARN\nlevel.com.a=INFO\nempty=\nhosts=a,b\n"
        );

        var draft = await centre.PutAsync("orders/prod", text);

        Assert.Equal(isLost, draft.Notes.Any(static note => note.Contains("would be lost", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("shard.0.host=prod\n")]
    [InlineData("shard[0].host=prod\nother.0=x\n")]
    public async Task A_merge_of_properties_keeps_groups_and_lists_apart(string added)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\nb=1\n");
        var mark = await MarkAsync(centre);
        await ReleaseAsync(centre, "ann", "a=2\nb=1\n" + added);

        var draft = await PutAsync(centre, "bob", "a=2\nb=2\n", mark);

        Assert.Equal(
            ("a=2\nb=2\n" + added).Split('\n').Order(StringComparer.Ordinal),
            draft.Record.Content!.Split('\n').Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("shard.0.host=prod\n", "Yaml", "a: 1\n")]
    [InlineData("shard.0.host=prod\n", "Json", "{\"a\": 1}")]
    [InlineData("shard[0].host=prod\n", "Ini", "a=1\n")]
    [InlineData("shard[0].host=prod\n", "Env", "a=1\n")]
    public async Task A_merge_into_another_format_keeps_groups_and_lists_apart(string added, string format, string text)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "a=1\n");
        var mark = await MarkAsync(centre);
        await ReleaseAsync(centre, "ann", "a=1\n" + added);
        var converted = ConfigDocument.From(Enum.Parse<ConfigFormat>(format), text);

        var refusal = await Assert.ThrowsAsync<ConfigException>(() =>
            centre.Drafts.PutAsync(Orders, converted, "bob", TestContext.Current.CancellationToken, mark)
        );

        Assert.Equal(ConfigErrorCode.Conflict, refusal.Error.Code);
    }

    [Fact]
    public async Task A_note_warns_when_a_file_turns_a_group_into_a_list()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "ann", "db.shard.0=x\n");

        var draft = await PutAsync(centre, "bob", "db.shard[0]=x\n", null);

        Assert.StartsWith("'db:shard' was a group and", Assert.Single(draft.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_keeps_the_rest_of_a_numbered_group_of_the_defaults()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/default", "shard.0.host=a\nshard.0.port=1\n");

        var draft = await centre.Drafts.EditAsync(
            Orders,
            [KeyValuePair.Create("shard.0.host", "prod")],
            [],
            null,
            "ann",
            TestContext.Current.CancellationToken
        );

        Assert.Equal("shard[0].host=prod\nshard[0].port=1\n", draft.Record.Content);
    }

    [Theory]
    [InlineData("shared/default", "orders/prod")]
    [InlineData("shared/production", "orders/prod")]
    [InlineData("shared/default", "orders/default")]
    [InlineData("orders/prod@zone=eu", "orders/prod@host=a,zone=eu")]
    public async Task A_key_keeps_the_rest_of_a_list_of_any_lower_layer(string lower, string upper)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "s=1\n");
        await centre.PutAsync("orders/default/imports", ConfigFormat.Text, "shared\n");
        await centre.PublishAsync("orders/default");
        await centre.ReleaseAsync(lower, "servers[0]=a\nservers[1]=b\n");

        var draft = await centre.Drafts.EditAsync(
            ConfigCentre.Path(upper),
            [KeyValuePair.Create("servers:0", "c")],
            [],
            null,
            "ann",
            default
        );

        Assert.Equal("servers[0]=c\nservers[1]=b\n", draft.Record.Content);
    }

    [Fact]
    public async Task A_note_names_the_key_that_the_defaults_need_from_a_new_environment()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/test", "db=1\n");
        await centre.ReleaseAsync("orders/default", "url=${db}\n");

        Assert.Contains((await PutAsync(centre, "ann", "a=1\n")).Notes, NamesKey);
        Assert.DoesNotContain((await PutAsync(centre, "ann", "db=2\n")).Notes, NamesKey);

        static bool NamesKey(string note) => note.Contains("no key 'db'", StringComparison.Ordinal);
    }

    /// <summary>.NET and Java take it for a part of the value, and so does the server.</summary>
    [Theory]
    [InlineData(ConfigFormat.Ini, "[db]\nport=5432 # main\n", true)]
    [InlineData(ConfigFormat.Properties, "a=1\ndb.port=5432 ; main\n", true)]
    [InlineData(ConfigFormat.Properties, "# main\ndb.port=5432\ncolor=#fff\n", false)]
    [InlineData(ConfigFormat.Yaml, "db:\n  port: 5432 # main\n", false)]
    internal async Task A_note_warns_when_an_apparent_comment_is_part_of_the_value(
        ConfigFormat format,
        string text,
        bool isSaid
    )
    {
        await using var centre = new ConfigCentre();

        var notes = (await centre.PutAsync("orders/prod", format, text)).Notes;

        Assert.Equal(
            isSaid,
            notes.Any(static note =>
                note.Contains("'db:port' contains what looks like a comment", StringComparison.Ordinal)
            )
        );
    }

    [Theory]
    [InlineData("prod", "production")]
    [InlineData("production", "prod")]
    [InlineData("dev", "development")]
    public async Task An_environment_has_two_names_and_is_one(string written, string asked)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync($"shared/{asked}", "s=1\n");
        await centre.ReleaseAsync($"orders/{written}", "a=1\n");
        await centre.PutAsync($"orders/{asked}/imports", ConfigFormat.Text, "shared\n");
        await centre.PutAsync($"orders/{asked}", "a=2\n");
        await centre.PublishAsync($"orders/{asked}");

        foreach (var name in (string[])[written, asked])
        {
            var view = await centre.Reader.GetAsync(new(ConfigCentre.Key("orders", name)), default);
            Assert.Equal(["a=2", "s=1"], view.Settings.Select(static setting => $"{setting.Key}={setting.Value}"));
        }

        Assert.Equal([written], centre.Store.State().Environments("orders"));
    }

    [Fact]
    public async Task An_import_that_is_only_drafted_is_not_called_misspelt()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("shared/prod", "a=1\n");
        var imports = ConfigCentre.Path("orders/prod/imports");
        await centre.Drafts.PutAsync(imports, new(ConfigFormat.Yaml, "- shared\n"), "ann", default);

        var refused = await Assert.ThrowsAsync<ConfigException>(() =>
            centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod")], new("ann", ""), default)
        );

        Assert.EndsWith("of 'shared' is published.", refused.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lists_have_pages()
    {
        await using var centre = new ConfigCentre();
        foreach (var name in (string[])["a", "b", "c"])
        {
            await centre.ReleaseAsync($"{name}/prod", "x=1\n");
            await centre.PutAsync($"a/prod/{name}", "x=1\n");
        }

        var (first, next) = await centre.Reader.ListApplicationsAsync(new(2, ""), default);
        var (second, end) = await centre.Reader.ListApplicationsAsync(new(2, next), default);
        Assert.Equal(
            ("a b", "c", ""),
            (
                string.Join(' ', first.Select(static one => one.Name)),
                string.Join(' ', second.Select(static one => one.Name)),
                end
            )
        );
        var (page, more) = await centre.Reader.ListConfigurationsAsync("a", "prod", new(3, ""), default);
        var (rest, _) = await centre.Reader.ListConfigurationsAsync("a", "prod", new(3, more), default);
        Assert.Equal((3, "a/prod/c"), (page.Count, Assert.Single(rest).Path.Text));
    }

    private static async Task ReleaseAsync(ConfigCentre centre, string author, string text)
    {
        await PutAsync(centre, author, text, await MarkAsync(centre));
        await centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod")], new(author, ""), default);
    }

    /// <summary>Publishes the draft, whoever has written it.</summary>
    private static Task<ReleaseOutcome> PublishAllAsync(ConfigCentre centre, string author = "ann") =>
        centre.Releases.PublishAsync(
            [ConfigCentre.Target("orders/prod")],
            new(author, "") { Confirmed = Confirmations.Of("others") },
            default
        );

    private static Task<StoredDraft> PutAsync(ConfigCentre centre, string author, string text, string? match = null) =>
        centre.Drafts.PutAsync(Orders, new(ConfigFormat.Properties, text), author, default, match);

    private static Task<ConfigError> RefusedAsync(ConfigCentre centre, string author, string text) =>
        ConfigErrors.Of(() => PutAsync(centre, author, text), ConfigErrorCode.Conflict, "document");

    private static Task<StoredDraft> SetKeyAsync(
        ConfigCentre centre,
        string author,
        string key,
        string value,
        string? match = null
    ) => centre.Drafts.EditAsync(Orders, [KeyValuePair.Create(key, value)], [], null, author, default, match);

    private static Task<string> MarkAsync(ConfigCentre centre)
    {
        var state = centre.Store.State();
        return Task.FromResult(ConfigETag.Of(state.Head(Orders), state.Draft(Orders)).ToString());
    }
}
