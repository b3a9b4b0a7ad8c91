using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Kv;
using Concord.Client.Subscriptions;
using Concord.Tests.Client;
using Grpc.Core;

namespace Concord.Tests.Auth;

/// <summary>Which permission is necessary for which action on configurations, in all APIs.</summary>
public sealed class ConfigAccessTests : IAsyncLifetime
{
    private const string Heads = "/concord/config/heads/";
    private const string Drafts = "/concord/config/drafts/";

    private AuthServer? _server;
    private ConcordClient? _root;
    private ConcordClient? _alice;

    private AuthServer Server => _server!;

    private ConcordClient Root => _root!;

    private ConcordClient Alice => _alice!;

    public async ValueTask InitializeAsync()
    {
        _server = await AuthServer.EnabledAsync();
        _root = _server.Client("root", "root");
        _alice = _server.Client("alice", "alice");
        await PublishAsync(Root, "orders/default", "a=1");
        await PublishAsync(Root, "orders/prod", "b=2");
        await PublishAsync(Root, "billing/prod", "secret=3");
    }

    public async ValueTask DisposeAsync()
    {
        await Root.DisposeAsync();
        await Alice.DisposeAsync();
        await Server.DisposeAsync();
    }

    [Fact]
    public async Task Nothing_of_an_application_is_shown_without_a_right()
    {
        Assert.Empty(await Alice.Configs.ListApplicationsAsync());
        await DeniedAsync(() => Alice.Configs.GetEffectiveAsync(new ConfigurationView("orders", "prod")));
        await DeniedAsync(() => Alice.Configs.GetEffectiveAsync(new ConfigurationView("unknown", "prod")));
        await DeniedAsync(() => Alice.Configs.ListConfigurationsAsync("orders"));
        await DeniedAsync(() => Alice.Configs.GetConfigurationAsync(Path("orders/prod")));
        await DeniedAsync(() => PutAsync(Alice, "orders/prod", "b=4"));
        await DeniedAsync(() => Alice.Configs.PublishAsync([new ReleaseTarget("orders", "prod")], By("x")));
        await DeniedAsync(() => Alice.Configs.RollbackAsync(1, [new ReleaseTarget("orders", "prod")], By("x")));
        Assert.All((await Alice.Configs.ListReleasesAsync()).Releases, release =>
            Assert.Equal((0, "", ""), (release.Items.Count, release.Author, release.Message))
        );
    }

    [Fact]
    public async Task Reading_needs_every_layer_and_shows_no_other_application()
    {
        await GrantAsync(KeyAccess.Read, Heads + "orders/prod/");
        await DeniedAsync(() => Alice.Configs.GetEffectiveAsync(new ConfigurationView("orders", "prod")));
        await GrantAsync(KeyAccess.Read, Heads + "orders/default/");
        var view = await Alice.Configs.GetEffectiveAsync(new ConfigurationView("orders", "prod"));
        Assert.Equal(2, view.Settings.Count);
        Assert.Equal("orders", Assert.Single(await Alice.Configs.ListApplicationsAsync()).Name);
        await DeniedAsync(() => Alice.Configs.GetConfigurationAsync(Path("billing/prod")));
        await DeniedAsync(() => PutAsync(Alice, "orders/prod", "b=4"));

        // An import gives no access to the other application.
        await PublishAsync(Root, "orders/prod/imports", "- billing", DocumentFormat.Yaml);
        await DeniedAsync(() => Alice.Configs.GetEffectiveAsync(new ConfigurationView("orders", "prod")));
        await DeniedAsync(() => Alice.Configs.ExplainAsync(new ConfigurationView("orders", "prod")));
    }

    [Fact]
    public async Task Editing_and_publishing_are_separate_permissions()
    {
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "orders/prod/");
        await PutAsync(Alice, "orders/prod", "b=5");
        await DeniedAsync(() => Alice.Configs.PublishAsync([new ReleaseTarget("orders", "prod")], By("x")));
        await DeniedAsync(() => PutAsync(Alice, "orders/default", "a=5"));

        await Root.Auth.UserAddAsync(new() { Name = "bob", Password = "bob" });
        await Root.Auth.RoleAddAsync(new() { Name = "publisher" });
        await Root.Auth.UserGrantRoleAsync(new() { User = "bob", Role = "publisher" });
        await Root.GrantPermissionAsync("publisher", new(KeyAccess.Write, KeyRange.Prefix(Heads + "orders/prod/")));
        await using var bob = Server.Client("bob", "bob");
        await DeniedAsync(() => PutAsync(bob, "orders/prod", "b=6"));
        var done = await bob.Configs.PublishAsync([new ReleaseTarget("orders", "prod")], By("someone"));
        Assert.Empty(done.Diff.Changes);
        var release = await Root.Configs.GetReleaseAsync(done.Release);
        Assert.Equal("someone (as bob)", release!.Release.Author);
    }

    [Theory]
    [InlineData("", "ann@b.com", "", "b=5 c=6")]
    [InlineData("me@one", "ann@b.com", "me@one", "b=5 c=6")]
    [InlineData("", "ann@a.com", "", "b=2 c=6")]
    [InlineData("me@one", "ann@a.com", "me@two", "b=2 c=6")]
    public async Task Users_whose_names_differ_after_the_at_sign_are_two_people(
        string firstAuthor,
        string secondUser,
        string secondAuthor,
        string expected
    )
    {
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "orders/prod/");
        await GrantAsync(KeyAccess.Read, Heads + "orders/prod/");
        foreach (var user in (string[])["ann@a.com", "ann@b.com"])
        {
            await Root.Auth.UserAddAsync(new() { Name = user, Password = "password" });
            await Root.Auth.UserGrantRoleAsync(new() { User = user, Role = "r" });
        }

        await WriteAsync("ann@a.com", firstAuthor, "b=5\n");
        var draft = await WriteAsync(secondUser, secondAuthor, "b=2\nc=6\n");

        Assert.Equal(expected, draft.Document!.Content.Trim().Replace('\n', ' '));

        async Task<ConfigurationDraft> WriteAsync(string user, string author, string content)
        {
            await using var client = Server.Client(user, "password");
            var document = new ConfigurationDocument(DocumentFormat.Properties, content);
            var condition = new DraftCondition { Author = author.Length > 0 ? author : user, IfMatch = "2" };
            return await client.Configs.PutDraftAsync(Path("orders/prod"), document, condition);
        }
    }

    [Theory]
    [InlineData("secret=3")]
    [InlineData("secret=4")]
    public async Task The_authors_of_a_draft_do_not_tell_whether_it_equals_a_hidden_release(string drafted)
    {
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "billing/prod/");
        await PutAsync(Alice, "billing/prod", drafted);

        var edit = new DraftEdit { Set = new Dictionary<string, string> { ["other"] = "1" } };
        var draft = await Alice.Configs.EditDraftAsync(Path("billing/prod"), edit, "second");

        Assert.Equal(["test (as alice)"], draft.Others);
    }

    [Theory]
    [InlineData("c=1")]
    [InlineData("c=2")]
    public async Task The_conflict_with_a_hidden_draft_tells_neither_author_nor_content(string text)
    {
        await PutAsync(Root, "orders/prod/limits", "c=1");
        await GrantAsync(KeyAccess.Write, Drafts + "orders/");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PutDraftAsync(Path("orders/prod/limits"), new(DocumentFormat.Properties, text), "test")
        );

        Assert.Equal(
            "Somebody has drafted changes to orders/prod/limits that this would overwrite.",
            error.Detail.Message
        );
    }

    [Theory]
    [InlineData("secret=3")]
    [InlineData("secret=4")]
    public async Task A_file_conflicts_with_a_hidden_release_whatever_its_values(string text)
    {
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "billing/prod/");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PutDraftAsync(Path("billing/prod"), new(DocumentFormat.Properties, text), "test")
        );

        Assert.Equal(
            "Release 3 has published changes to billing/prod/application that this would overwrite.",
            error.Detail.Message
        );
    }

    [Fact]
    public async Task A_hidden_draft_of_another_person_is_not_published_as_ones_own()
    {
        await PutAsync(Root, "orders/prod/limits", "c=1");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "orders/");
        ReleaseTarget[] targets = [new("orders", "prod")];

        var refused = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PublishAsync(targets, new() { Author = "test", OwnOnly = true })
        );

        Assert.Equal("conflict", refused.Code);
        Assert.DoesNotContain("limits", refused.Message, StringComparison.Ordinal);
        Assert.Empty((await Alice.Configs.PublishAsync(targets, By("test"))).Others);
    }

    [Fact]
    public async Task An_unchanged_draft_stays_if_the_publisher_has_no_right_to_it()
    {
        await PublishAsync(Root, "orders/prod/limits", "c=1");
        await PutAsync(Root, "orders/prod/limits", "c=1");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "orders/prod/application");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "orders/prod/application");

        await PublishAsync(Alice, "orders/prod", "b=5");

        Assert.NotNull((await Root.Configs.GetConfigurationAsync(Path("orders/prod/limits")))!.Draft);
    }

    [Fact]
    public async Task The_reason_of_a_rejection_is_only_for_those_who_may_read_the_view()
    {
        await GrantAsync(KeyAccess.Read, Heads + "billing/prod/other");
        await using var service = Root.Subscribe(
            new ConfigurationView("billing", "prod"),
            new() { Judge = static _ => ConfigVerdict.Rejected("3 is too small") }
        );
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (
            await Root.Configs.ListInstancesAsync("billing", "prod", patience.Token)
                is not [{ Reason: "3 is too small" }]
        )
        {
            // The report is on its way.
        }

        var seen = Assert.Single(await Alice.Configs.ListInstancesAsync("billing", "prod", patience.Token));

        Assert.NotNull(seen.RejectedRelease);
        Assert.DoesNotContain("too small", seen.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_of_an_earlier_release_has_what_was_withdrawn_since()
    {
        await PublishAsync(Root, "orders/prod/limits", "c=1");
        await Root.Configs.RollbackAsync(3, [new ReleaseTarget("orders", "prod")], By("x"));

        var then = await Root.Configs.ListConfigurationsAsync("orders", "prod", release: 4);
        var now = await Root.Configs.ListConfigurationsAsync("orders", "prod");

        Assert.Equal(["application", "limits"], then.Select(static one => one.Path.Name));
        Assert.Equal(["application"], now.Select(static one => one.Path.Name));
    }

    [Fact]
    public async Task A_rollback_needs_the_right_to_publish_each_configuration_that_it_changes()
    {
        await PublishAsync(Root, "orders/prod", "b=4");
        await PublishAsync(Root, "orders/prod/limits", "c=5");
        await GrantAsync(KeyAccess.Read, Heads + "orders/");
        await GrantAsync(KeyAccess.Write, Heads + "orders/prod/limits");

        foreach (var isDryRun in (bool[])[true, false])
        {
            await DeniedAsync(() =>
                Alice.Configs.RollbackAsync(
                    2,
                    [new ReleaseTarget("orders", "prod")],
                    new() { Author = "x", DryRun = isDryRun }
                )
            );
        }
    }

    /// <summary>A user who may publish one configuration must not find out the content of another.</summary>
    [Fact]
    public async Task Errors_never_show_settings_that_the_publisher_may_not_read()
    {
        await PublishAsync(Root, "shop/prod/db", "password=hunter2\nhunter2.port=1");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        var answers = new List<string>();
        foreach (
            var text in (string[])
                ["a=${none:${password}}", "a=${${password}}", "a=${${password}:port}", "a=${password}", "a=${nothing}"]
        )
        {
            await PutAsync(Alice, "shop/prod/web", text);
            var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
                Alice.Configs.PublishAsync(
                    [new ReleaseTarget("shop", "prod") { Name = "web" }],
                    new() { Author = "x", DryRun = true }
                )
            );
            Assert.DoesNotContain("hunter2", TextOf(error), StringComparison.Ordinal);
            Assert.DoesNotContain("prod/db", TextOf(error), StringComparison.Ordinal);
            answers.Add(System.Text.RegularExpressions.Regex.Replace(error.Message, "'[^']*'", "'…'"));
        }

        Assert.Single(answers.Distinct());
        await PutAsync(Alice, "shop/prod/web", "a=${b}\nb=1");
        await Alice.Configs.PublishAsync([new ReleaseTarget("shop", "prod") { Name = "web" }], By("x"));
    }

    /// <summary>The reference is published while a key of the publisher covers the hidden one.</summary>
    [Theory]
    [InlineData("web", "a=${guess-${password}}")]
    [InlineData("web2", "a=${guess-${password}}")]
    [InlineData("web2", "a=${password}")]
    public async Task An_old_reference_cannot_be_turned_to_a_hidden_value(string holder, string reference)
    {
        await PublishAsync(Root, "shop/prod/db", "password=hunter2");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        var kept = holder == "web" ? reference : "";
        await PutAsync(Alice, $"shop/prod/{holder}", reference);
        await PutAsync(Alice, "shop/prod/web", $"password=x\nguess-x=1\n{kept}");
        await Root.Configs.PublishAsync([new ReleaseTarget("shop", "prod")], By("x"));

        Assert.Equal(await RefusalAsync("wrong"), await RefusalAsync("hunter2"));

        async Task<string> RefusalAsync(string guess)
        {
            await PutAsync(Alice, "shop/prod/web", $"guess-{guess}=1\n{kept}");
            return (await Assert.ThrowsAsync<ConcordServerException>(TryWebAsync)).Message;
        }
    }

    /// <summary>Services that do not read web2 would get the hidden value in the new setting.</summary>
    [Fact]
    public async Task A_new_reference_cannot_reach_a_hidden_value_through_an_old_one()
    {
        await PublishAsync(Root, "shop/prod/db", "password=hunter2");
        await PublishAsync(Root, "shop/prod/web2", "password=x");
        await PublishAsync(Root, "shop/prod/web", "old=${password}");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        await PutAsync(Alice, "shop/prod/web", "old=${password}\nurl=${old}");

        var error = await Assert.ThrowsAsync<ConcordServerException>(TryWebAsync);

        Assert.Contains("would lead to a key that the user may not read", error.Message, StringComparison.Ordinal);

        await PublishAsync(Root, "shop/prod/web", "old=${password}\nurl=${old}");
        await PublishAsync(Alice, "shop/prod/web", "old=${password}\nurl=${old}\nn=1");
    }

    [Fact]
    public async Task A_withdrawal_cannot_turn_a_reference_to_a_hidden_value()
    {
        await PublishAsync(Root, "shop/prod/db", "password=hunter2");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        await PublishAsync(Alice, "shop/prod/web", "password=x");
        await PublishAsync(Root, "shop/prod/web2", "a=${password}");
        await Alice.Configs.PutDraftAsync(Path("shop/prod/web"), document: null, "test");

        var error = await Assert.ThrowsAsync<ConcordServerException>(TryWebAsync);

        Assert.Equal("unresolved_reference", error.Code);
    }

    [Fact]
    public async Task A_reference_of_somebody_else_to_a_hidden_value_may_stay_unless_it_is_nested()
    {
        await PublishAsync(Root, "shop/prod/db", "password=hunter2");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        await PublishAsync(Root, "shop/prod/web", "a=${password}");
        await PutAsync(Alice, "shop/prod/web", "a=${password}\nb=1");
        await TryWebAsync();

        await PublishAsync(Root, "shop/prod/web", "a=${guess-${password}}\nguess-hunter2=1");
        await PutAsync(Alice, "shop/prod/web", "a=${guess-${password}}\nguess-hunter2=2");
        var error = await Assert.ThrowsAsync<ConcordServerException>(TryWebAsync);
        Assert.Contains("among the keys that the user may read", error.Message, StringComparison.Ordinal);
    }

    /// <summary>The hidden environment is above the draft, so it would cover a key of the same name.</summary>
    [Theory]
    [InlineData(DocumentFormat.Xml, "<c><a>${KEY}</a></c>")]
    [InlineData(DocumentFormat.Properties, "KEY=1\na=${KEY}")]
    public async Task A_draft_does_not_tell_which_keys_are_hidden(DocumentFormat format, string text)
    {
        await PublishAsync(Root, "shop/prod", "password=hunter2");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/default/");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/default/");

        Assert.Equal(await AnswerAsync("other-password"), await AnswerAsync("password"));

        async Task<string> AnswerAsync(string key)
        {
            var draft = await PutAsync(
                Alice,
                "shop/default",
                text.Replace("KEY", key, StringComparison.Ordinal),
                format
            );
            await Alice.Configs.DiscardDraftAsync(draft.Path);
            return $"{draft.Document!.KeepsReferences} {string.Join(' ', draft.Notes ?? [])}".Replace(
                key,
                "KEY",
                StringComparison.Ordinal
            );
        }
    }

    /// <summary>The refusal shows that the name exists. See docs/reference/threat-model.md.</summary>
    [Fact]
    public async Task A_reference_to_a_key_that_a_hidden_one_covers_is_refused()
    {
        await PublishAsync(Root, "shop/prod", "password=hunter2");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/default/");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/default/");
        await PublishAsync(Alice, "shop/default", "missing=1\na=${missing}");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            PublishAsync(Alice, "shop/default", "password=1\na=${password}")
        );

        Assert.Equal("unresolved_reference", error.Code);
    }

    [Theory]
    [InlineData("secret")]
    [InlineData("missing")]
    public async Task An_edit_of_a_release_does_not_tell_which_keys_it_has(string key)
    {
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "billing/");
        await PutAsync(Alice, "billing/prod", "a=1");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.EditDraftAsync(
                Path("billing/prod"),
                new DraftEdit { Remove = [key] },
                new DraftCondition { Author = "test", IfMatch = "3" }
            )
        );

        Assert.Equal("conflict", error.Code);
    }

    /// <summary>The key of web2 covers the hidden one, but not for services that read only web.</summary>
    [Theory]
    [InlineData("wrong")]
    [InlineData("hunter2")]
    public async Task The_check_for_lost_keys_does_not_depend_on_a_hidden_value(string guess)
    {
        await PublishAsync(Root, "shop/prod", "password=hunter2");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        await PutAsync(Alice, "shop/prod/web", "a=${guess-${password}}");
        await PutAsync(Alice, "shop/prod/web2", "password=x\nguess-x=1");
        await Root.Configs.PublishAsync([new ReleaseTarget("shop", "prod")], By("x"));
        await PublishAsync(Alice, "shop/prod/web@zone=eu", $"guess-{guess}=1");

        await PublishAsync(Alice, "shop/prod/web@zone=eu", "other=1");
    }

    [Fact]
    public async Task A_key_cannot_be_taken_from_a_hidden_setting_that_also_refers_to_hidden_keys()
    {
        await PublishAsync(Root, "shop/default", "password=hunter2");
        await PublishAsync(Root, "shop/prod/jobs", "host=other");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/application");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/application");
        await PublishAsync(Root, "shop/prod", "host=db");
        await PublishAsync(Root, "shop/prod/web", "url=${host}/${password}");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() => PublishAsync(Alice, "shop/prod", "a=1"));

        Assert.Contains("it concerns 'host'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_spelling_of_its_group_does_not_make_a_reference_new()
    {
        await PublishAsync(Root, "shop/prod/db", "password=hunter2");
        await PublishAsync(Root, "shop/prod/web", "Db.Url=${password}");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");

        await PublishAsync(Alice, "shop/prod/web2", "db.pool=5");
    }

    [Fact]
    public async Task Publishing_an_import_needs_reading_it()
    {
        await GrantAsync(KeyAccess.ReadWrite, Heads + "orders/");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "orders/");
        foreach (var import in (string[])["billing", "biling", "nowhere"])
        {
            await PutAsync(Alice, "orders/prod/imports", $"- {import}", DocumentFormat.Yaml);
            await DeniedAsync(() =>
                Alice.Configs.PublishAsync([new ReleaseTarget("orders", "prod")], new() { Author = "x", DryRun = true })
            );
        }

        await GrantAsync(KeyAccess.Read, Heads + "billing/");
        await PutAsync(Alice, "orders/prod/imports", "- billing", DocumentFormat.Yaml);
        await Alice.Configs.PublishAsync([new ReleaseTarget("orders", "prod")], By("x"));
    }

    [Fact]
    public async Task A_refused_import_is_not_quoted_from_a_draft_that_the_publisher_may_not_read()
    {
        await GrantAsync(KeyAccess.ReadWrite, Heads + "orders/");
        await PutAsync(Root, "orders/prod/imports", "- vault/merger", DocumentFormat.Yaml);

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PublishAsync([new ReleaseTarget("orders", "prod")], new() { Author = "x", DryRun = true })
        );

        Assert.Equal(StatusCode.PermissionDenied, error.Status);
        Assert.DoesNotContain("vault", TextOf(error), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_release_that_breaks_a_hidden_importer_is_refused_without_its_text()
    {
        await PublishAsync(Root, "shared/default", "host=h\nother=1");
        await PublishAsync(Root, "vault/prod/imports", "- shared", DocumentFormat.Yaml);
        await PublishAsync(Root, "vault/prod", "secret=s3cret-${host}");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shared/");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shared/");
        await PutAsync(Alice, "shared/default", "other=1");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PublishAsync([new ReleaseTarget("shared", "default")], By("x"))
        );

        Assert.Equal("unresolved_reference", error.Code);
        Assert.Contains("'host'", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", TextOf(error), StringComparison.Ordinal);
        Assert.DoesNotContain("vault", TextOf(error), StringComparison.Ordinal);
    }

    /// <summary>
    /// The mistake is in the publisher's own text. But it affects only those who import this configuration without the
    /// other one.
    /// </summary>
    [Fact]
    public async Task A_fault_that_only_a_hidden_importer_sees_does_not_name_it()
    {
        await PublishAsync(Root, "shared/default", "host=h");
        await PublishAsync(Root, "shared/default/ports", "port=1");
        await PublishAsync(Root, "vault/prod/imports", "- shared", DocumentFormat.Yaml);
        await PublishAsync(Root, "vault/prod", "a=1");
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shared/");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shared/");
        await PutAsync(Alice, "shared/default", "host=h:${port}");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PublishAsync([new ReleaseTarget("shared", "default")], By("x"))
        );

        Assert.Contains("'port'", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("vault", TextOf(error), StringComparison.Ordinal);
        await GrantAsync(KeyAccess.Read, Heads + "vault/");
        error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PublishAsync([new ReleaseTarget("shared", "default")], By("x"))
        );
        Assert.Contains("vault/prod", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_of_what_is_hidden_show_nowhere()
    {
        await PublishAsync(Root, "shop/prod/hidden-names", "a=1");
        await PublishAsync(Root, "shop/prod/web", "b=1");
        foreach (var release in (long[])[1, 2, 4])
        {
            var rollback = await Assert.ThrowsAsync<ConcordServerException>(() =>
                Alice.Configs.RollbackAsync(release, [], new() { Author = "x", DryRun = true })
            );
            Assert.Equal("permission_denied", rollback.Code);
            Assert.DoesNotContain("shop", rollback.ToString(), StringComparison.Ordinal);
            Assert.DoesNotContain("orders", rollback.ToString(), StringComparison.Ordinal);
        }

        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        await PutAsync(Root, "shop/prod/hidden-names", "a=2");
        await PutAsync(Alice, "shop/prod/web", "b=2");
        Assert.Equal(
            ["b"],
            (await Alice.Configs.DiffDraftsAsync([new ReleaseTarget("shop", "prod")])).Changes.Select(change =>
                change.Key
            )
        );
        var errors = new List<ConcordServerException>();
        foreach (
            var call in (Func<Task>[])
                [
                    () => Alice.Configs.GetEffectiveAsync(new ConfigurationView("shop", "prod") { Names = ["wep"] }),
                    () => Alice.Configs.PublishAsync([new ReleaseTarget("shop", "prod")], By("x")),
                    () =>
                        Alice.Configs.PublishAsync(
                            [new ReleaseTarget("shop", "prod") { Name = "web", ExpectedRelease = 4 }],
                            By("x")
                        ),
                ]
        )
        {
            errors.Add(await Assert.ThrowsAsync<ConcordServerException>(call));
        }

        Assert.All(errors, error => Assert.DoesNotContain("hidden-names", TextOf(error), StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_conflict_tells_who_and_why_only_to_those_who_see_the_release()
    {
        await GrantAsync(KeyAccess.ReadWrite, Heads + "shop/prod/web");
        await GrantAsync(KeyAccess.ReadWrite, Drafts + "shop/prod/web");
        await PublishAsync(Root, "shop/prod/web", "b=1");
        await PutAsync(Root, "shop/prod/hidden", "a=1");
        await Root.Configs.PublishAsync([new ReleaseTarget("shop", "prod")], By("carol", "rotated the key"));
        await PutAsync(Alice, "shop/prod/web", "b=2");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            Alice.Configs.PublishAsync(
                [new ReleaseTarget("shop", "prod") { Name = "web", ExpectedRelease = 4 }],
                By("x")
            )
        );

        Assert.Equal("conflict", error.Code);
        Assert.DoesNotContain("carol", TextOf(error), StringComparison.Ordinal);
        Assert.DoesNotContain("rotated", TextOf(error), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_key_api_leaves_the_slices_keys_to_root()
    {
        await Root.GrantPermissionAsync("r", new(KeyAccess.ReadWrite, KeyRange.All));
        await Alice.Kv.PutAsync("free", "1");
        await DeniedAsync(() => Alice.Kv.PutAsync(Heads + "orders/prod/application", "broken"));
        await DeniedAsync(() => Alice.Kv.DeleteAsync(KeyRange.All));
        await DeniedAsync(() => Alice.Kv.DeleteAsync(KeyRange.Prefix("/concord/")));
        Assert.NotNull(await Alice.Kv.GetAsync(Heads + "orders/prod/application"));
        await PutAsync(Alice, "orders/prod", "b=7");
        await Alice.Configs.PublishAsync([new ReleaseTarget("orders", "prod")], By("x"));
        await Root.Kv.PutAsync("/concord/test", "1");
    }

    [Fact]
    public async Task A_subscription_ends_with_the_right_to_it_and_comes_back_with_it()
    {
        await GrantAsync(KeyAccess.Read, Heads + "orders/");
        await using var subscription = Alice.Subscribe(new ConfigurationView("orders", "prod"));
        await Wait.UntilAsync(() => subscription.Current is not null, "the first view");
        await Root.RevokePermissionAsync("r", KeyRange.Prefix(Heads + "orders/"));
        await Wait.UntilAsync(() => subscription.State.Refusal is not null, "the refusal");
        await PublishAsync(Root, "orders/prod", "b=99");
        Assert.Equal("2", subscription.Current!.Settings["b"]);
    }

    [Fact]
    public async Task Rest_takes_a_password_or_a_token_and_says_what_is_missing()
    {
        using var http = new HttpClient { BaseAddress = new(Server.Url) };
        var nobody = await http.GetAsync(new Uri("/v1/apps", UriKind.Relative));
        Assert.Equal(HttpStatusCode.Unauthorized, nobody.StatusCode);
        Assert.Equal(["Basic", "Bearer"], nobody.Headers.WwwAuthenticate.Select(way => way.Scheme));
        Assert.Equal("unauthenticated", await CodeAsync(nobody));

        http.DefaultRequestHeaders.Authorization = Basic("alice", "wrong");
        var wrong = await http.GetAsync(new Uri("/v1/apps", UriKind.Relative));
        Assert.Equal((HttpStatusCode.Unauthorized, "wrong_password"), (wrong.StatusCode, await CodeAsync(wrong)));

        http.DefaultRequestHeaders.Authorization = Basic("alice", "alice");
        var denied = await http.GetAsync(new Uri("/v1/apps/orders/prod/effective", UriKind.Relative));
        Assert.Equal((HttpStatusCode.Forbidden, "permission_denied"), (denied.StatusCode, await CodeAsync(denied)));
        var watch = await http.GetAsync(new Uri("/v1/apps/orders/prod/effective/watch", UriKind.Relative));
        Assert.Equal(HttpStatusCode.Forbidden, watch.StatusCode);
        var put = await http.PutAsync(
            new Uri("/v1/apps/orders/prod/configurations/application/draft?format=properties", UriKind.Relative),
            new StringContent("b=9")
        );
        Assert.Equal(HttpStatusCode.Forbidden, put.StatusCode);

        await GrantAsync(KeyAccess.Read, Heads + "orders/");
        Assert.Equal(
            HttpStatusCode.OK,
            (await http.GetAsync(new Uri("/v1/apps/orders/prod/effective", UriKind.Relative))).StatusCode
        );
        http.DefaultRequestHeaders.Authorization = new("Bearer", await Server.TokenAsync("alice", "alice"));
        Assert.Equal(
            HttpStatusCode.OK,
            (await http.GetAsync(new Uri("/v1/apps/orders/prod/effective", UriKind.Relative))).StatusCode
        );
        http.DefaultRequestHeaders.Authorization = new("Bearer", "nonsense");
        Assert.Equal("invalid_token", await CodeAsync(await http.GetAsync(new Uri("/v1/apps", UriKind.Relative))));

        // The calls of the JSON gateway have the user of the request, from a token or a password, or no user.
        using var get = new StringContent("""{"key":"YQ=="}""");
        http.DefaultRequestHeaders.Authorization = null;
        var free = await http.PostAsync(new Uri("/v3/kv/range", UriKind.Relative), get);
        Assert.Contains(
            "etcdserver: user name is empty",
            await free.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
        http.DefaultRequestHeaders.Authorization = Basic("alice", "alice");
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await http.PostAsync(new Uri("/v3/kv/range", UriKind.Relative), get)).StatusCode
        );
        await Root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Single("a")));
        Assert.Equal(
            HttpStatusCode.OK,
            (await http.PostAsync(new Uri("/v3/kv/range", UriKind.Relative), get)).StatusCode
        );
        http.DefaultRequestHeaders.Authorization = new("Bearer", await Server.TokenAsync("alice", "alice"));
        Assert.Equal(
            HttpStatusCode.OK,
            (await http.PostAsync(new Uri("/v3/kv/range", UriKind.Relative), get)).StatusCode
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await http.PostAsync(new Uri("/v3/auth/user/list", UriKind.Relative), new StringContent("{}"))).StatusCode
        );

        http.DefaultRequestHeaders.Authorization = null;
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(new Uri("/health", UriKind.Relative))).StatusCode);
        Assert.Equal(
            HttpStatusCode.OK,
            (await http.GetAsync(new Uri("/openapi/v1.json", UriKind.Relative))).StatusCode
        );
    }

    private static async Task DeniedAsync(Func<Task> call)
    {
        var error = await Assert.ThrowsAsync<ConcordServerException>(call);
        Assert.Equal((StatusCode.PermissionDenied, true), (error.Status, error.Message.Length > 0));
    }

    private Task TryWebAsync() =>
        Alice.Configs.PublishAsync(
            [new ReleaseTarget("shop", "prod") { Name = "web" }],
            new() { Author = "x", DryRun = true }
        );

    private Task GrantAsync(KeyAccess access, string prefix) =>
        Root.GrantPermissionAsync("r", new(access, KeyRange.Prefix(prefix)));

    /// <summary>Only the rights decide here, so the release confirms its harms.</summary>
    private static PublishOptions By(string author, string message = "m") =>
        new()
        {
            Author = author,
            Message = message,
            Confirm = ["others", "lock-out"],
        };

    private static async Task PublishAsync(
        ConcordClient client,
        string path,
        string content,
        DocumentFormat format = DocumentFormat.Properties
    )
    {
        await PutAsync(client, path, content, format);
        await client.Configs.PublishAsync(
            [new ReleaseTarget(Path(path).Application, Path(path).Environment)],
            By("test")
        );
    }

    private static Task<ConfigurationDraft> PutAsync(
        ConcordClient client,
        string path,
        string content,
        DocumentFormat format = DocumentFormat.Properties
    ) =>
        client.Configs.PutDraftAsync(
            Path(path),
            new(format, content),
            new DraftCondition { Author = "test", IfMatch = DraftCondition.Anything }
        );

    private static ConfigurationPath Path(string text) =>
        ConfigurationPath.TryParse(text, out var path, out var problem) ? path : throw new ArgumentException(problem);

    private static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    private static async Task<string?> CodeAsync(HttpResponseMessage answer) =>
        JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement.GetProperty("code").GetString();

    /// <summary>All that the error says. Stack traces are left out: they contain the path of the checkout.</summary>
    private static string TextOf(Exception? error) =>
        error is null ? "" : $"{error.Message}\n{TextOf(error.InnerException)}";
}
