using System.Net;
using Concord.Tests.Administration;
using Concord.Tests.Client;
using Concord.Tests.WebConsole;

namespace Concord.Tests.Impacts;

public sealed class LockOutTests : ImpactFleet
{
    private const string Secret = "config put platform/prod Token=one --secret";
    private const string Publish = "config publish platform/prod -m why";
    private const string DryRun = "config publish platform/prod --dry-run";
    private const string Request = "review request platform/prod -m why";
    private const string Grant = "role grant-config shop read-secrets platform/prod";
    private const string Revoke = "role revoke-config shop platform/prod";
    private const string Question = "Lock these services out?";

    [Theory]
    [InlineData("config share platform --with shop")]
    [InlineData("role grant-config shop read-secrets platform/prod")]
    public async Task Each_remedy_ends_the_warning(string remedy)
    {
        await ArrangeAsync(Secret);

        var warned = await AsAsync("root", DryRun);
        await DoAsync(remedy);

        Assert.Equal(
            """
            impact:  The change reaches 1 connected instance.
            warning: Lock-out: 1 connected instance of the user shop, and services with the role shop may not read the secrets of platform/prod. They will get no new settings, and cannot start.
                     Share the import: 'concord config share platform --with shop', with read-secrets on the importer. Or grant the right: 'concord role grant-config shop read-secrets platform/prod'.
            warning: Publishing this needs --confirm lock-out.

            """,
            WithoutAnswers(warned.Error)
        );
        Assert.Equal(
            "impact:  The change reaches 1 connected instance.\n",
            WithoutAnswers((await AsAsync("root", DryRun)).Error)
        );

        static string WithoutAnswers(string text) =>
            string.Join(
                '\n',
                text.Split('\n').Where(static line => !line.Contains("Not asked", StringComparison.Ordinal))
            );
    }

    [Fact]
    public async Task A_publisher_without_rights_on_the_importer_gets_counts()
    {
        await ArrangeAsync(Secret);

        var impact = await ImpactAsync(DryRun, "platform");

        var lockOut = Assert.Single(impact["lockOuts"]!.AsArray())!;
        Assert.Equal((1, 1), ((int)lockOut["instances"]!["count"]!, (int)lockOut["roles"]!["count"]!));
        Assert.DoesNotMatch("shop|web-1", impact.ToJsonString());
    }

    [Fact]
    public async Task The_counts_do_not_tell_whether_a_guess_equals_a_hidden_value()
    {
        await ArrangeAsync();
        Files.Write("schema.json", """{"properties": {"Timeout": {"x-restart": true}}}""");
        await DoAsync("schema put shop --file ~/schema.json", "config put shop/prod Timeout=5");
        var right = await ImpactAsync("config publish shop/prod --dry-run", "seller");
        var seenByRoot = await ImpactAsync("config publish shop/prod --dry-run");
        await DoAsync("config put shop/prod Timeout=6");

        var wrong = await ImpactAsync("config publish shop/prod --dry-run", "seller");

        Assert.Equal(wrong.ToJsonString(), right.ToJsonString());
        Assert.Equal((1, 0), ((int)right["restartInstances"]!, (int)seenByRoot["instances"]!));
    }

    [Fact]
    public async Task A_restart_that_the_schema_of_an_import_asks_for_counts_for_its_importers()
    {
        Files.Write("schema.json", """{"properties": {"Timeout": {"x-restart": true}}}""");
        await ArrangeAsync("schema put platform --file ~/schema.json", "config put platform/prod Timeout=6");

        Assert.Equal(1, (int)(await ImpactAsync(DryRun))["restartInstances"]!);
    }

    [Fact]
    public async Task A_hidden_reference_does_not_tell_it_either()
    {
        await ArrangeAsync("config put platform/prod Url=db?timeout=${Timeout}", "config publish platform/prod -m url");
        Files.Write("schema.json", """{"properties": {"Url": {"x-restart": true}}}""");
        await DoAsync("schema put shop --file ~/schema.json", "config put shop/prod Timeout=5");
        var right = await ImpactAsync("config publish shop/prod --dry-run", "seller");
        await DoAsync("config put shop/prod Timeout=6");

        var wrong = await ImpactAsync("config publish shop/prod --dry-run", "seller");

        Assert.Equal(wrong.ToJsonString(), right.ToJsonString());
        Assert.Equal(1, (int)(await ImpactAsync("config publish shop/prod --dry-run"))["restartInstances"]!);
    }

    [Fact]
    public async Task A_review_shows_the_present_fleet()
    {
        await ArrangeAsync(Secret, $"{Request} --confirm lock-out");
        await ConnectAsync("shop", new() { Host = "web-2" });

        Assert.Equal(2, (int)(await ImpactAsync("review show 1"))["lockOuts"]![0]!["instances"]!["count"]!);
    }

    [Theory]
    [InlineData(Publish)]
    [InlineData("rollout start platform/prod -m why")]
    [InlineData("review publish 1")]
    public async Task A_person_is_asked(string command)
    {
        await ArrangeAsync(Secret, Grant, Request, Revoke, "role grant-config shop read platform/prod");

        var (declined, accepted) = (await AsAsync("root", command, "n\n"), await AsAsync("root", command, "y\n"));

        Assert.Equal((3, 0), (declined.ExitCode, accepted.ExitCode));
        Assert.Contains(Question, declined.Error, StringComparison.Ordinal);
        Assert.Equal(1, accepted.Error.AsSpan().Count("Lock-out:"));
        Assert.Matches("(?i)(release|rollout) 2", accepted.Out);
    }

    [Fact]
    public async Task Apply_asks_before_it_ends_a_share_that_instances_need()
    {
        const string Apply = "apply ~ --only access --prune-access -m why";
        await ArrangeAsync(Secret, "config share platform --with shop", Publish);
        Files.Write("concord-access.yaml", "version: 1\nshares:\n");

        var (declined, accepted) = (await AsAsync("root", Apply, "n\n"), await AsAsync("root", Apply, "y\n"));

        Assert.Equal((3, 0), (declined.ExitCode, accepted.ExitCode));
        Assert.Matches("(?s)lose the share.*Lock them out", declined.Error);
        Assert.Contains("Applied: 1", accepted.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("apps/platform/prod/changes", "Publish 1 change")]
    [InlineData("reviews/1", "Publish")]
    public async Task The_console_needs_a_tick(string place, string button)
    {
        await ArrangeAsync(Secret, Grant, Request, Revoke, "role grant-config shop read platform/prod");
        using var visitor = await SignInAsync("root");
        var form = (await visitor.OpenAsync(place)).Form(place, "[name=confirm]");

        var refused = await visitor.SubmitAsync(form, button, HttpStatusCode.UnprocessableEntity);
        await visitor.SubmitAsync(refused.Form(place, "[name=confirm]"), button, fields: ("confirm", "lock-out"));

        Assert.EndsWith("/releases/2", visitor.Place.AbsolutePath, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Publish)]
    [InlineData($"{Publish} --emergency leak")]
    [InlineData(Request)]
    public async Task Under_a_policy_nobody_may_confirm_a_lock_out_of_its_environments(string command)
    {
        await ArrangeAsync(Secret, "policy set shop/prod --refuse-lock-outs");

        var refused = await AsAsync("root", $"{command} --confirm lock-out");

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("A policy refuses releases that lock services out", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_policy_for_the_import_alone_does_not_refuse_it()
    {
        await ArrangeAsync(Secret, "policy set platform/prod --refuse-lock-outs");

        Assert.Equal(0, (await AsAsync("root", $"{Publish} --confirm lock-out")).ExitCode);
        Assert.Contains(
            "confirmed: lock-out",
            (await AsAsync("root", "audit list -o json")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_release_that_passes_a_rollout_is_refused_if_it_locks_out_only_its_canaries()
    {
        Files.Write("both.yaml", "- platform\n- mail");
        await ArrangeAsync(
            "config put mail/default Smtp=one",
            "config publish mail/default -m mail",
            "role grant-config shop read mail/default",
            "config put shop/default/imports --file ~/both.yaml",
            "rollout start shop/default -m import --bake manual",
            "config put mail/prod Smtp=one"
        );

        var refused = await AsAsync("root", "config publish mail/prod -m layer");

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("may not read mail/prod", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Request)]
    [InlineData(Publish)]
    public async Task A_group_that_uncovers_a_secret_below_a_former_list_is_a_lock_out(string command)
    {
        Files.Write("list.json", """{"Timeout": "5", "Keys": ["b"]}""");
        Files.Write("group.json", """{"Timeout": "5", "Keys": {"0": "b"}}""");
        await ArrangeAsync(
            "config put platform/prod --file ~/list.json --force",
            "config put platform/default Keys:0=first Keys:1=second --secret",
            "config publish --all -m keys",
            "config put platform/prod --file ~/group.json --force"
        );

        var refused = await AsAsync("root", command);

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("role shop may not read the secrets of platform", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_review_stops_at_a_role_that_its_request_has_not_confirmed()
    {
        await ArrangeAsync(Secret, $"{Request} --confirm lock-out", "role add job");
        await DoAsync("role grant-config job read shop/prod", "role grant-config job read platform/prod");

        var (refused, confirmed) = (
            await AsAsync("root", "review publish 1"),
            await AsAsync("root", "review publish 1 --confirm lock-out")
        );

        Assert.Equal((1, 0), (refused.ExitCode, confirmed.ExitCode));
    }

    [Fact]
    public async Task A_policy_passes_a_release_that_reaches_an_instance_which_is_locked_out_already()
    {
        await ArrangeAsync(Secret, "config share platform --with shop", Publish);
        var refused = await ConnectAsync("shop", new() { Host = "web-2" });
        await DoAsync(
            "role grant-config shop read shop/prod",
            "role revoke-config shop shop/prod --right read-secrets"
        );
        await Wait.UntilAsync(() => refused.State.Refusal is not null, "the instance is refused");
        await DoAsync("policy set shop/prod --refuse-lock-outs", "config put shop/prod Limit=2");

        var published = await AsAsync("root", "config publish shop/prod -m why");

        Assert.True(published.ExitCode == 0, published.Error);
        Assert.Contains("Locked out already", published.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Flag_off_names_the_instances_that_cannot_get_it()
    {
        await ArrangeAsync();
        var flags = await ConnectAsync("shop", new() { Host = "web-2" }, new("shop", "prod") { Names = ["flags"] });
        await DoAsync(Secret, $"{Publish} --confirm lock-out");
        await Wait.UntilAsync(() => flags.State.Refusal is not null, "the instance is refused");

        var off = await AsAsync("root", "flag off shop/prod pay", answer: "");

        Assert.Equal(1, off.ExitCode);
        Assert.Matches(@"is published, but 'pay' stays on for web-2 \(locked out\)", off.Error);
    }

    [Fact]
    public async Task A_review_offers_the_restart_strategy_first()
    {
        Files.Write("schema.json", """{"properties": {"Limit": {"x-restart": true}}}""");
        await ArrangeAsync("schema put shop --file ~/schema.json", "config put shop/prod Limit=2");
        var requested = await AsAsync("root", "review request shop/prod -m why");
        using var visitor = await SignInAsync("root");
        var page = await visitor.OpenAsync("reviews/1");

        var started = await AsAsync("root", "review publish 1", "y\n");

        Assert.Contains("review publish 1 --strategy restart", requested.Out, StringComparison.Ordinal);
        Assert.Equal("restart", page.QuerySelector("#strategy option:first-child[selected]")?.GetAttribute("value"));
        Assert.Equal("restart", page.QuerySelector(".headline .primary[form=release]")?.GetAttribute("value"));
        Assert.Contains("Roll it out with the strategy 'restart'?", started.Error, StringComparison.Ordinal);
        Assert.Contains(
            "\"restarts\":true",
            (await AsAsync("root", "kv get /concord/config/ --prefix")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [SystemTest]
    public async Task A_release_passes_a_silent_member_and_says_that_its_impact_is_incomplete()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var silent = (leader + 1) % 3;
        await RunAsync(cluster.Server(leader), "config put shop/prod Limit=1");
        await cluster.StopAsync(silent);

        Assert.Contains(
            $"warning: The impact is incomplete, because the instances at n{silent} are not counted",
            await RunAsync(cluster.Server(leader), "config publish shop/prod -m why"),
            StringComparison.Ordinal
        );
    }

    /// <summary>The viewer reads everything and the seller edits, so neither has the role of a service.</summary>
    private async Task ArrangeAsync(params string[] lines)
    {
        Files.Write("imports.yaml", "- platform");
        await DoAsync(
            "config put platform/prod Timeout=5",
            "config put shop/prod Limit=1",
            "config put shop/prod/flags pay:enabled=true",
            "config put shop/default/imports --file ~/imports.yaml",
            "config publish --all -m first"
        );
        await SecureAsync(
            "shop=read-secrets shop/prod,read platform/prod",
            "platform=owner platform",
            "seller=owner shop",
            "viewer=read *"
        );
        await ConnectAsync("shop", new() { Host = "web-1" });
        await DoAsync(lines);
    }
}
