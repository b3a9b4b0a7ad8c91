using System.Net;
using System.Text.Json.Nodes;
using Concord.Tests.Client;

namespace Concord.Tests.Questions;

/// <summary>Which instances are asked about a change, and what their answers do.</summary>
public sealed class QuestionTests : AskedTeam
{
    private const string Publish = "config publish orders/dev -m m";

    [Fact]
    public async Task A_rejection_refuses_the_release_until_it_is_confirmed()
    {
        var web = await StartAsync("orders/dev", "web");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        var refused = await Team.RunAsync("pat", Publish);

        Assert.Equal(
            (
                1,
                """
                error: orders/dev would reject this change. Nothing was published.
                  web: The limit is too high.
                  remedy: Correct the settings. To do it anyway, add --confirm rejected.

                """
            ),
            (refused.ExitCode, refused.Error)
        );
        await Team.ShowsAsync("root", "config get orders/dev limit", "1\n");
        Assert.Single(web.Received);

        Assert.Contains("web: The limit is too high.", await ImpactAsync("pat", $"{Publish} --confirm rejected"));
        await Wait.UntilAsync(() => web.Received.Count == 2, "the release");
        await Team.ShowsAsync("root", "audit list -o json", "confirmed: rejected");
    }

    [Fact]
    public async Task The_confirmation_of_another_harm_does_not_cover_a_rejection()
    {
        await StartAsync("orders/dev", "web");
        await Team.OkAsync("eve", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", $"{Publish} --confirm others", "web: The limit is too high.");
    }

    [Fact]
    public async Task Questions_and_polls_name_the_keys_that_contain_secrets()
    {
        const string Keys = """["Db:Password","Db:Url"]""";
        var web = await StartAsync("orders/dev", "web");
        Assert.Equal(["[]", "[]"], [await PolledAsync("typed"), await PolledAsync("text")]);

        await Team.OkAsync("root", "config put orders/dev Db:Password=swordfish --secret");
        await Team.OkAsync("root", "config put orders/dev Db:Url=db://app:${Db:Password}@db Db:Name=orders", Publish);

        Assert.Equal(Keys, Assert.Single(web.Questions)["secrets"]!.ToJsonString());
        Assert.Equal([Keys, Keys], [await PolledAsync("typed"), await PolledAsync("text")]);

        async Task<string> PolledAsync(string values)
        {
            var answer = await Team.RestAsync("root", "POST", $"/v1/apps/orders/dev/effective/poll?values={values}");
            return JsonNode.Parse(answer.Body)!["secrets"]!.ToJsonString();
        }
    }

    [Fact]
    public async Task A_dry_run_has_the_answers_of_one_instance_of_each_version()
    {
        AskedPoller[] old = [await StartAsync("orders/dev", "old-1"), await StartAsync("orders/dev", "old-2")];
        await StartAsync("orders/dev", "new", "validator=2", validate: static _ => null);
        await StartAsync("orders/dev", "labelled", "validator=1&label=version=3", validate: static _ => null);
        var mute = await StartAsync("orders/dev", "mute", "pid=0");
        var other = await StartAsync("orders/prod", "other");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        var impact = JsonNode.Parse(await Team.OkAsync("pat", $"{Publish} --dry-run -o json"))!["impact"]!;

        Assert.Equal(
            ["""["labelled","new"]""", """["old-1"]""", """["mute"]""", """["rejected"]"""],
            [Names("accepted"), Names("rejected"), Names("notAsked"), impact["unconfirmed"]!.ToJsonString()]
        );
        Assert.Equal(
            """[{"scope":"orders/dev","instance":"old-1","reason":"The limit is too high."}]""",
            impact["rejections"]!.ToJsonString()
        );
        Assert.Equal([1, 0, 0, 0], old.Append(mute).Append(other).Select(static one => one.Questions.Count));

        string Names(string field) => impact[field]!["names"]!.ToJsonString();
    }

    [Fact]
    public async Task An_instance_is_not_asked_if_its_overlay_hides_the_change()
    {
        await Team.OkAsync("root", "config put orders/dev@zone=a limit=2", Publish);
        var hidden = await StartAsync("orders/dev", "hidden", "validator=1&label=zone=a");
        var plain = await StartAsync("orders/dev", "plain");

        await Team.OkAsync("pat", "config put orders/dev limit=3", Publish);
        await Team.OkAsync("pat", "config put orders/dev@zone=a limit=10");
        await Team.RefusedAsync("pat", Publish, "hidden: The limit is too high.");

        Assert.Equal("10", Assert.Single(hidden.Questions)["settings"]!["limit"]!.ToString());
        Assert.Equal("3", Assert.Single(plain.Questions)["settings"]!["limit"]!.ToString());
    }

    [Fact]
    public async Task Only_a_new_reason_refuses()
    {
        await StartAsync("orders/dev", "web", validate: static settings =>
            settings["faults"] is { } faults ? $"Wrong: {faults.ToString().Replace("+", "; ")}" : null
        );
        await Team.OkAsync("pat", "config put orders/dev faults=a+b+c", $"{Publish} --confirm rejected");
        await UntilListedAsync("orders/dev", "Wrong: a; b; c");

        await Team.OkAsync("pat", "config put orders/dev faults=a+d");
        await Team.RefusedAsync("pat", Publish, "web: Wrong: a; d");

        await Team.OkAsync("pat", "config put orders/dev faults=b");
        Assert.Contains("would go on rejecting the settings: web.", await ImpactAsync("pat", Publish));
    }

    [Fact]
    public async Task An_instance_that_rejects_everything_hides_no_rejection_of_another()
    {
        await StartAsync("orders/dev", "a", validate: static _ => "This host has no certificate.");
        await StartAsync("orders/dev", "b");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "b: The limit is too high.");
    }

    [Fact]
    public async Task A_frozen_instance_hides_no_rejection_of_another()
    {
        TimeLimit = TimeSpan.FromSeconds(6);
        (await StartAsync("orders/dev", "a")).Freeze();
        await StartAsync("orders/dev", "b");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "b: The limit is too high.");
    }

    [Fact]
    public async Task Only_a_few_instances_are_asked_if_they_cannot_tell()
    {
        List<AskedPoller> fleet = [];
        foreach (var number in Enumerable.Range(0, 10))
        {
            fleet.Add(await StartAsync("orders/dev", $"web-{number}"));
            fleet[^1].CanTell = false;
        }

        await Team.OkAsync("pat", "config put orders/dev limit=10");

        Assert.Contains("Not asked: 10 instances that cannot", await ImpactAsync("pat", Publish));
        Assert.Equal(8, fleet.Sum(static one => one.Questions.Count));
    }

    [Fact]
    public async Task Silence_is_no_refusal()
    {
        TimeLimit = TimeSpan.FromMilliseconds(300);
        (await StartAsync("orders/dev", "web")).Freeze();
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        Assert.Contains(
            "Not asked: 1 instance that could not be reached in time: web.",
            await ImpactAsync("pat", Publish)
        );
        await Team.ShowsAsync("root", "config get orders/dev limit", "10");
    }

    [Fact]
    public async Task What_ends_an_incident_asks_nobody()
    {
        await Team.OkAsync("root", "flag on orders/dev fast", "config put orders/dev limit=2", Publish);
        var web = await StartAsync("orders/dev", "web", "validator=1&name=application&name=flags");

        await Team.OkAsync("sam", "config put orders/dev limit=10", $"{Publish} --emergency now");
        await Team.OkAsync("pat", "config rollback orders/dev --dry-run", "config rollback orders/dev -m m");
        await Team.OkAsync("pat", "flag off orders/dev fast");

        Assert.Empty(web.Questions);
    }

    [Fact]
    public async Task A_rollback_to_older_settings_asks()
    {
        await Team.OkAsync("root", "config put orders/dev pool=1", Publish, "config put orders/dev pool=2", Publish);
        await StartAsync("orders/dev", "web", validate: static settings =>
            settings["pool"] is null ? "No pool." : null
        );

        await Team.RefusedAsync("pat", "config rollback orders/dev --to 4 -m m", "web: No pool.");
        await Team.OkAsync("pat", "config rollback orders/dev --to 4 -m m --confirm rejected");
    }

    [Fact]
    public async Task A_rollback_asks_if_only_some_of_its_environments_get_their_previous_settings()
    {
        await Team.OkAsync("root", "config put stock/dev size=1", "config publish stock/dev -m m");
        await Team.OkAsync("root", "config put orders/dev pool=1", Publish, "config put orders/dev pool=2", Publish);
        await Team.OkAsync("root", "config put stock/dev size=2", "config publish stock/dev -m m");
        await StartAsync("orders/dev", "web", validate: static settings =>
            settings["pool"] is null ? "No pool." : null
        );

        await Team.RefusedAsync("pat", "config rollback orders/dev stock/dev --to 5 -m m", "web: No pool.");
    }

    [Fact]
    public async Task A_rollout_shows_a_rejection_and_starts()
    {
        await StartAsync("orders/dev", "web");
        await Team.OkAsync("pat", "config put orders/dev limit=10");

        var output = await ImpactAsync("pat", "rollout start orders/dev -m m");

        Assert.Contains("has started", output);
        Assert.Contains("web: The limit is too high.", output);
    }

    [Fact]
    public async Task A_canary_leaves_the_question_to_a_stable_instance()
    {
        var (canary, stable) = (await StartAsync("orders/dev", "a"), await StartAsync("orders/dev", "b"));
        await Team.OkAsync("pat", "config put orders/dev pool=1");
        await Team.OkAsync("pat", "rollout start orders/dev -m m --steps instance:a,100 --bake 1h");
        await Wait.UntilAsync(() => canary.Received.Count == 2, "the canary has the release");
        canary.Questions.Clear();

        await Team.OkAsync("pat", "config put orders/dev limit=10");
        await Team.RefusedAsync("pat", Publish, "b: The limit is too high.");
        await StopAsync(stable);

        await Wait.UntilAsync(
            async () =>
                (await ImpactAsync("pat", $"{Publish} --dry-run")).Contains("in advance: a.", StringComparison.Ordinal),
            "the canary alone is not asked"
        );
        Assert.Empty(canary.Questions);
    }

    [Fact]
    public async Task A_draft_that_changes_during_a_question_is_asked_about_again()
    {
        var web = await StartAsync("orders/dev", "web");
        await Team.OkAsync("pat", "config put orders/dev limit=2");
        web.BeforeAnswer = () => Team.OkAsync("pat", "config put orders/dev limit=10");

        await Team.RefusedAsync("pat", Publish, "The limit is too high.");

        Assert.Equal(["2", "10"], web.Questions.Select(static one => one["settings"]!["limit"]!.ToString()));
    }

    [Fact]
    public async Task An_import_that_changes_during_a_question_is_asked_about_again()
    {
        await Team.OkAsync("root", "config put shared/dev pool=9", "config publish shared/dev -m m");
        await ImportAsync("orders/dev", "shared");
        var web = await StartAsync("orders/dev", "web", validate: static settings =>
            $"{settings["limit"]} of {settings["pool"]}" == "5 of 2" ? "The limit exceeds the pool." : null
        );
        await Team.OkAsync("pat", "config put orders/dev limit=5", "config put shared/dev pool=2");
        web.BeforeAnswer = () =>
        {
            web.BeforeAnswer = static () => Task.CompletedTask;
            return Team.OkAsync("sam", "config publish shared/dev -m m --confirm others --emergency now");
        };

        await Team.RefusedAsync("pat", Publish, "web: The limit exceeds the pool.");
    }

    [Fact]
    public async Task An_unrelated_release_during_a_question_neither_waits_nor_repeats_it()
    {
        var web = await StartAsync("orders/dev", "web");
        await Team.OkAsync("pat", "config put orders/dev limit=2", "config put stock/dev limit=2");
        web.BeforeAnswer = () => Team.OkAsync("pat", "config publish stock/dev -m m");

        Assert.Contains("would accept the change: web.", await ImpactAsync("pat", Publish));

        Assert.Single(web.Questions);
        await Team.ShowsAsync("root", "config get orders/dev limit", "2");
    }

    [Fact]
    public async Task Another_user_cannot_answer_for_an_instance()
    {
        var web = await StartAsync("orders/dev", "web");
        await Team.OkAsync("pat", "config put orders/dev limit=10");
        web.BeforeAnswer = async () =>
        {
            var answer = $$"""{"answer":{"id":"{{web.Questions.Single()["id"]}}","accepted":true} }""";
            var (status, _) = await Team.RestAsync("pat", "POST", "/v1/apps/orders/dev/effective/poll", answer);
            Assert.Equal(HttpStatusCode.OK, status);
        };

        await Team.RefusedAsync("pat", Publish, "The limit is too high.");
    }

    [Fact]
    public async Task A_plan_shows_a_rejection_and_apply_is_refused()
    {
        var directory = Directory.CreateTempSubdirectory("concord-questions-");
        try
        {
            await Team.OkAsync("root", $"config export orders --to {directory}");
            var file = Assert.Single(Directory.GetFiles(Path.Combine(directory.FullName, "orders", "dev")));
            await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace("1", "10"));
            await StartAsync("orders/dev", "web");

            var plan = await Team.RunAsync("pat", $"plan {directory}");

            Assert.Contains("web: The limit is too high.", plan.Out + plan.Error);
            await Team.RefusedAsync("pat", $"apply {directory} -m m", "web: The limit is too high.");
            await Team.OkAsync("pat", $"apply {directory} -m m --confirm rejected");
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }
}
