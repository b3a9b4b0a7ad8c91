using System.Net;
using System.Text.Json.Nodes;
using Concord.AccessControl.Machines;
using Concord.Configuration.Drafts;
using Concord.Configuration.Encryption;
using Concord.Configuration.Releases;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Mvcc.Audit;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Approvals;

/// <summary>Each test begins with Eve's draft of orders/prod, which sets the limit to 4.</summary>
public sealed class ReviewTests : IAsyncLifetime
{
    private const string Request = "review request orders/prod -m Higher";
    private const string Publish = "config publish orders/prod -m m";
    private const string Freeze = "policy set */prod --freeze Mon..Sun";

    private readonly DateTimeOffset _tomorrow = DateTimeOffset.UtcNow.AddDays(1);
    private Team _team = null!;

    public async ValueTask InitializeAsync()
    {
        _team = await Team.StartAsync(static options =>
            options with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );
        await _team.OkAsync("eve", "config put orders/prod limit=4");
    }

    public ValueTask DisposeAsync() => _team.DisposeAsync();

    [Fact]
    public async Task An_editor_is_led_to_a_review_and_each_step_is_on_record()
    {
        await _team.RefusedAsync("eve", Publish, "Request review");
        await _team.ShowsAsync("eve", Request, "orders/prod has 0 of 1 approvals");
        await _team.ShowsAsync("eve", Request, "Review 1 is waiting");
        await _team.OkAsync("amy", "review comment 1 -m Why?", "review approve 1 -m Fine");
        await _team.ShowsAsync("eve", "review show 1", "commented: Why?");
        await _team.RefusedAsync("amy", "review publish 1", "may not publish");
        await _team.ShowsAsync("pat", "review publish 1", "published as release 4");

        Assert.Equal("4", await _team.LimitAsync());
        await _team.ShowsAsync("eve", "config history orders/prod", "approved by amy");
        await _team.ShowsAsync("eve", "review list", "No open reviews");
        await _team.ShowsAsync("eve", "review list --all", "published");
        Assert.Equal(
            ["policy.set root", "review.request eve", "review.comment amy", "review.approve amy"],
            Audited().Where(static one => one.Split('.')[0] is "policy" or "review")
        );
    }

    [Fact]
    public async Task Neither_an_earlier_author_nor_the_requester_can_approve()
    {
        await _team.OkAsync("max", $"{Request} --confirm others");
        await _team.RefusedAsync("max", "review approve 1 --author amy", "Authors cannot approve");
        await _team.OkAsync("max", "config put orders/prod a=1 --author \"x (as eve)\"");
        await _team.OkAsync("eve", "config put orders/prod b=1", $"{Request} --confirm others");
        await _team.RefusedAsync("max", "review approve 2", "Authors cannot approve");
        await _team.RefusedAsync("amy", "review approve 1", "was withdrawn");
        await _team.RefusedAsync("pat", "review approve 2", "may not approve");
    }

    [Theory]
    [InlineData("Ann (as ci)", "ann", true)]
    [InlineData("ann (as ci)", "oidc:Ann", true)]
    [InlineData("ann (as ci)", "oidc:ann@corp.com", true)]
    [InlineData("Ann@Corp.com (as ci)", "oidc:ann@corp.com", true)]
    [InlineData("ann@corp.com (as ci)", "ann", true)]
    [InlineData("ann@other.com (as ci)", "oidc:ann@corp.com", false)]
    [InlineData("anna (as ci)", "ann", false)]
    [InlineData("root@runner (as ci)", "root", false)]
    [InlineData("Ann", "ann", false)]
    public void An_author_names_a_user(string author, string user, bool names) =>
        Assert.Equal(names, People.Names(author, user));

    [Fact]
    public async Task The_author_that_a_pipeline_names_cannot_approve()
    {
        await _team.OkAsync("pat", $"{Request} --confirm others --author Amy");

        await _team.RefusedAsync("amy", "review approve 1", "Authors cannot approve");
        await _team.ShowsAsync("abe", "review approve 1", "is ready");
    }

    [Fact]
    public async Task Approvals_count_once_for_each_named_person_who_still_has_the_right()
    {
        await _team.OkAsync("root", "policy set */prod --approvals 2 --approvers amy,role:abe");
        await _team.ApproveAsync();
        await _team.ShowsAsync("amy", "review approve 1 --author other", "1 of 2");
        await _team.RefusedAsync("max", "review approve 1", "is not an approver");
        await _team.ShowsAsync("abe", "review approve 1", "is ready");
        await _team.OkAsync("root", "role revoke-config amy */*");
        await _team.RefusedAsync("pat", Publish, "this one has 1");
    }

    [Fact]
    public async Task An_edited_change_is_approved_only_by_its_new_plan()
    {
        await _team.ApproveAsync();
        await _team.OkAsync("eve", "config put orders/prod limit=5");
        await _team.ShowsAsync("amy", "review show 1", "approved an earlier version");
        await _team.RefusedAsync("amy", "review approve 1", "no longer the one that was requested");
        var plan = JsonNode.Parse((await _team.RestAsync("amy", "GET", "/v1/reviews/1")).Body)!["plan"];

        Assert.Equal(
            HttpStatusCode.OK,
            (await _team.RestAsync("amy", "POST", "/v1/reviews/1/approve", $$"""{"plan":"{{plan}}"}""")).Status
        );
        await _team.OkAsync("pat", "review publish 1");
        Assert.Equal("5", await _team.LimitAsync());
    }

    [Fact]
    public async Task Another_release_voids_an_approval_only_if_it_changes_the_effect()
    {
        const string Defaults = "config publish orders/default -m m --emergency now";
        await _team.OkAsync(
            "sam",
            "config put orders/default base=1",
            Defaults,
            "config put orders/prod limit=${base}"
        );
        await _team.ApproveAsync();
        await _team.OkAsync("sam", "config put orders/default other=1", Defaults);
        await _team.ShowsAsync("amy", "review show 1", "is ready");
        await _team.OkAsync("sam", "config put orders/default base=66", Defaults);
        await _team.RefusedAsync("pat", Publish, "this one has 0");
    }

    [Fact]
    public async Task One_review_of_several_applications_needs_and_shows_each_one_separately()
    {
        await _team.OkAsync(
            "eve",
            "config put billing/default rate=hidden-rate",
            "review request orders/prod billing/default -m m"
        );
        await _team.RefusedAsync("eve", Request, "Review 1 has a part of this change");
        await _team.RefusedAsync("alice", "review show 1", "no review 1");
        await _team.ShowsAsync("alice", "review list --all", "No reviews");
        await _team.OkAsync("root", "role grant-config r approve orders/prod");

        var shown = await _team.OkAsync("alice", "review approve 1 -o json");
        Assert.Contains("limit", shown, StringComparison.Ordinal);
        Assert.DoesNotMatch("hidden-rate|billing", shown);
        await _team.RefusedAsync("pat", "review publish 1", "billing/prod needs 1 approval");
        await _team.OkAsync("max", "review approve 1", "review publish 1");
    }

    [Fact]
    public async Task A_review_shows_neither_a_secret_nor_its_earlier_value_and_a_new_secret_voids_it()
    {
        await _team.OkAsync(
            "sam",
            "config put orders/prod pw=old-value url=x${pw}",
            $"{Publish} --emergency now",
            "config put orders/prod pw=new-value --secret"
        );
        await _team.ApproveAsync();
        var shown = await _team.OkAsync("root", "review show 1 -o json");
        Assert.Contains("x(secret-", shown, StringComparison.Ordinal);
        Assert.DoesNotMatch("old-value|new-value", shown);

        await _team.OkAsync("eve", "config put orders/prod pw=other-value");
        await _team.RefusedAsync("pat", Publish, "this one has 0");
        var (_, answer) = await _team.RestAsync("pat", "POST", $"/v1/reviews/{await _team.ApproveAsync()}/publish");
        Assert.Contains("become secret", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rejection_ends_a_review_with_its_approvals_and_discarded_drafts_block_one()
    {
        await _team.ApproveAsync();
        await _team.ShowsAsync("abe", "review reject 1 -m No", "is rejected");
        await _team.RefusedAsync("pat", Publish, "this one has 0");
        await _team.OkAsync("eve", Request, "config discard orders/prod");
        await _team.ShowsAsync("amy", "review show 2", "has no draft");
        await _team.ShowsAsync("eve", "review withdraw 2", "is withdrawn");
    }

    [Fact]
    public async Task A_freeze_stops_an_approved_change_but_not_an_emergency_or_going_back()
    {
        await _team.ApproveAsync();
        await _team.OkAsync("root", Freeze);
        await _team.RefusedAsync("pat", Publish, "frozen: Mon..Sun UTC");
        await _team.RefusedAsync("pat", $"review publish 1 --at {_tomorrow:O}", "frozen");
        await _team.RefusedAsync("sam", $"{Publish} --emergency \" \"", "needs a reason");
        await _team.OkAsync("sam", $"{Publish} --emergency Outage --confirm others");
        await _team.OkAsync(
            "pat",
            "config rollback orders/prod --to 3 -m m",
            "config put orders/dev a=1",
            "config publish orders/dev -m m"
        );

        await _team.ShowsAsync("eve", "config history orders/prod", "EMERGENCY: Outage");
        Assert.Contains("release.emergency sam", Audited());
        Assert.Equal("3", await _team.LimitAsync());
    }

    [Fact]
    public async Task An_emergency_leaves_an_approved_change_approved()
    {
        await _team.ApproveAsync();
        await _team.OkAsync("sam", "config put orders/prod pw=rotated --secret", $"{Publish} --emergency Leaked");
        Assert.Equal("3", await _team.LimitAsync());

        await _team.OkAsync("pat", $"{Publish} --confirm others");
        await _team.ShowsAsync("amy", "review show 1", "published as release 5");
    }

    [Fact]
    public async Task Keys_can_be_reviewed_and_rolled_out_alone()
    {
        await _team.OkAsync("eve", "config put orders/prod other=1");
        await _team.ApproveAsync("orders/prod --key limit");
        await _team.OkAsync("pat", "rollout start orders/prod --key limit -m m", "rollout promote 4 --full");
        Assert.Equal("4", await _team.LimitAsync());
        Assert.DoesNotContain("limit", await _team.OkAsync("eve", "config diff"), StringComparison.Ordinal);

        const string Rest =
            """{"targets":[{"application":"orders","environment":"prod","keys":["other"]}],"dryRun":true}""";
        Assert.Equal(HttpStatusCode.OK, (await _team.RestAsync("pat", "POST", "/v1/releases", Rest)).Status);
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await _team.RestAsync("pat", "POST", "/v1/releases/1/rollback", Rest)).Status
        );
    }

    [Fact]
    public async Task An_aborted_rollout_of_one_key_leaves_the_others_drafted()
    {
        await _team.OkAsync(
            "pat",
            "config put orders/dev a=1",
            "config publish orders/dev -m m",
            "config put orders/dev a=2 kept=1"
        );
        await _team.OkAsync("pat", "rollout start orders/dev --key a -m m", "rollout abort 5");

        Assert.Matches("kept.*\n1 added\n$", await _team.OkAsync("pat", "config publish orders/dev -m m"));
    }

    [Fact]
    public async Task A_user_is_one_person_with_and_without_a_name_from_the_client()
    {
        await _team.OkAsync(
            "pat",
            "config put orders/dev a=1 --author pat",
            "config put orders/dev b=1 --author me@host"
        );
        await _team.ShowsAsync("pat", "config diff orders/dev", "by pat (me@host)");
        await _team.OkAsync("pat", "config publish --all --own -m m --author me@laptop");
    }

    [Fact]
    public async Task An_older_release_comes_back_through_a_review()
    {
        await _team.ApproveAsync("orders/prod --rollback-to 1");
        await _team.OkAsync("root", "config prune orders/prod --keep 1", "review publish 1");
        Assert.Equal("1", await _team.LimitAsync());
    }

    [Fact]
    public async Task A_required_rollout_cannot_be_shortened_and_its_abort_needs_nothing()
    {
        await using var fleet = await _team.ConnectAsync();
        await _team.OkAsync("root", "policy set */prod --strategy canary");
        await _team.ApproveAsync();
        await _team.RefusedAsync("pat", Publish, "strategy canary");
        await _team.RefusedAsync("pat", "rollout start orders/prod -m m --bake 1s", "strategy canary");
        await _team.ShowsAsync("pat", "review publish 1", "rollout status 4");
        await _team.RefusedAsync("pat", "rollout promote 4", "emergency");
        await _team.OkAsync("root", Freeze);
        await _team.OkAsync("pat", "rollout abort 4");

        // The aborted release was never the stable one, so release 2 is still the previous one.
        await _team.RefusedAsync("pat", "config rollback orders/prod --to 4 -m m", "needs 1 approval");
        await _team.OkAsync("pat", "config rollback orders/prod --to 2 -m m");
    }

    [Theory]
    [InlineData("rollout start orders/prod -m m --bake 20m --confirm others")]
    [InlineData("review publish 1 --bake 20m")]
    [InlineData("review publish 1 --bake 20m --steps 5,25 --at TOMORROW")]
    public async Task A_rollout_has_its_own_settings_over_those_of_the_policy(string start)
    {
        const string Shown = "canary (steps 5%,25%,100%, gate timeout 900 s)";
        await _team.OkAsync("root", "policy set */prod --strategy canary --steps 5,25 --bake 1h --gate-timeout 15m");
        await _team.ShowsAsync("root", "policy set */prod --bake 0", Shown);
        await _team.ShowsAsync("amy", $"review show {await _team.ApproveAsync()}", Shown);
        await _team.RefusedAsync("pat", "review publish 1 --steps 50", Shown);
        await _team.RefusedAsync("pat", $"review publish 1 --bake 1m --at {_tomorrow:O}", Shown);

        await _team.OkAsync("pat", start.Replace("TOMORROW", $"{_tomorrow:O}", StringComparison.Ordinal));
        await TickAsync(0);

        var plan = _team.Service<ConfigStore>().State().Rollout(4)!.Plan;
        Assert.Equal(("5%,25%,100%", 1_200_000, 900_000), (string.Join(',', plan.Steps), plan.BakeMs, plan.TimeoutMs));
    }

    [Fact]
    public async Task A_laxer_strategy_of_another_target_does_not_replace_that_of_production()
    {
        await _team.OkAsync("root", "policy set */dev --strategy quick", "policy set */prod --strategy canary");
        await _team.OkAsync("pat", "config put orders/dev a=1");
        await _team.ApproveAsync("orders/dev orders/prod");
        await _team.RefusedAsync(
            "pat",
            "rollout start orders/dev orders/prod -m m --strategy quick",
            "strategy canary"
        );
        await _team.OkAsync("pat", "review publish 1");
    }

    [Fact]
    public async Task Skipping_steps_needs_the_emergency_right_where_the_policy_applies()
    {
        await using var fleet = await _team.ConnectAsync();
        await _team.OkAsync(
            "root",
            "policy set */prod --approvals 0 --strategy canary",
            "role grant-config pat emergency orders/default"
        );
        await _team.OkAsync("pat", "config put orders/default a=1", "rollout start orders/default -m m");
        await _team.RefusedAsync("pat", "rollout promote 4 --full", "policy of orders/prod");
        await _team.OkAsync("sam", "rollout promote 4 --full");
    }

    [Fact]
    public async Task A_scheduled_release_is_made_once_at_its_time_even_by_two_leaders()
    {
        await _team.RefusedAsync("eve", $"{Publish} --at {_tomorrow:O}", "may not publish");
        await _team.OkAsync("pat", $"{Publish} --at {_tomorrow:O} --confirm others");
        await _team.ShowsAsync("amy", "review approve 1", "is scheduled");
        await TickAsync(minutesLate: -1);
        Assert.Equal("3", await _team.LimitAsync());

        await Task.WhenAll(TickAsync(0), TickAsync(0));
        await _team.ShowsAsync("pat", "review show 1", "published as release 4");
        Assert.Single(Audited(), "release.publish pat");
    }

    [Theory]
    [InlineData("policy list", 16, "time was missed")]
    [InlineData("config put orders/prod limit=66", 0, "no longer the one that was scheduled")]
    [InlineData("role revoke-config pat */*", 0, "may no longer publish")]
    [InlineData("user delete pat", 0, "may no longer publish")]
    [InlineData("policy set */prod --approvals 2", 0, "Approvals were missing")]
    [InlineData(Freeze, 0, "in a freeze window")]
    [InlineData("review unschedule 1", 0, "unscheduled")]
    public async Task A_schedule_that_cannot_be_kept_is_left_to_people(string meanwhile, int minutesLate, string reason)
    {
        await _team.OkAsync("pat", $"review publish {await _team.ApproveAsync()} --at {_tomorrow:O}");
        await _team.OkAsync("root", meanwhile);
        await TickAsync(minutesLate);

        await _team.ShowsAsync("amy", "review show 1", reason);
        await _team.RefusedAsync("amy", "review unschedule 1", "is not scheduled");
        Assert.Equal("3", await _team.LimitAsync());
    }

    [Theory]
    [InlineData("1h", "token that scheduled it has expired")]
    [InlineData("2d", "published as release 4")]
    public async Task A_schedule_needs_a_token_that_is_still_valid(string lifetime, string shown)
    {
        var token = await _team.OkAsync("root", $"token create ci --role pat --expires {lifetime}");
        var job = new Cli.CliStart
        {
            Endpoint = _team.Server.Url,
            Variables = new Dictionary<string, string> { ["CONCORD_TOKEN"] = token.Split('\n')[0] },
        };
        await job.RunAsync("review", "publish", await _team.ApproveAsync(), "--at", $"{_tomorrow:O}");

        await TickAsync(0);

        await _team.ShowsAsync("amy", "review show 1", shown);
    }

    [Theory]
    [InlineData(false, "comes from a backup")]
    [InlineData(true, "published as release 4")]
    public async Task A_restored_schedule_is_kept_only_if_it_is_set_again(bool isSetAgain, string shown)
    {
        await _team.OkAsync("pat", $"{Publish} --at {_tomorrow:O} --confirm others");
        var store = _team.Service<IStore>();
        await store.RecordAsync(new(AuditLog.RestoreAction, ""), default);
        Assert.Contains(
            "Scheduled reviews",
            Assert.Single(Configuration.Rollouts.RestoredWork.Warnings(store.View)),
            StringComparison.Ordinal
        );
        await _team.OkAsync("amy", "review approve 1");
        await _team.OkAsync("pat", isSetAgain ? $"review publish 1 --at {_tomorrow:O}" : "review list");

        await TickAsync(0);

        await _team.ShowsAsync("amy", "review show 1", shown);
    }

    [Fact]
    public async Task A_release_can_be_stopped_in_a_full_store()
    {
        await _team.OkAsync("pat", $"{Publish} --at {_tomorrow:O} --confirm others");
        _team.Server.Server.Replica.RefusesGrowth = true;

        await _team.OkAsync("pat", "review unschedule 1", "review withdraw 1");
    }

    [Fact]
    public async Task Wrong_settings_are_refused_and_leave_the_policy_as_it_is()
    {
        var before = await _team.OkAsync("root", Freeze, "policy list -o json");
        foreach (
            var (body, field) in new[]
            {
                ("""{"approvals":11}""", "approvals"),
                ("""{"approvals":2,"approvers":["amy","amy"]}""", "approvers"),
                ("""{"approvers":[null]}""", "approvers"),
                ("""{"freezes":[null]}""", "freezes"),
                ("""{"strategy":"fast"}""", "strategy"),
                ("""{"rollout":{"bakeMs":1000}}""", "strategy"),
                ("""{"strategy":"quick","rollout":{"steps":[null]}}""", "plan.steps"),
                ("""{"timeZone":"Mars/Base"}""", "time_zone"),
                ("""{"timeZone":"Europe"}""", "time_zone"),
            }
        )
        {
            var (status, problem) = await _team.RestAsync("root", "PATCH", "/v1/policies/*/prod", body);
            Assert.Equal((HttpStatusCode.BadRequest, field), (status, (string?)JsonNode.Parse(problem)!["field"]));
        }

        await _team.RefusedAsync("root", "policy set orders --approvals 1", "APP/ENV");
        Assert.Equal(before, await _team.OkAsync("root", "policy list -o json"));
        Assert.Contains("\"approvals\": 1", before, StringComparison.Ordinal);
    }

    private IEnumerable<string> Audited() =>
        _team.Service<IStore>().View.Audit.Entries().Select(static one => $"{one.Event.Action} {one.Event.User}");

    private async Task TickAsync(int minutesLate)
    {
        var time = new FakeTimeProvider(_tomorrow.AddMinutes(minutesLate));
        using var scheduler = new ReviewScheduler(
            _team.Service<IStore>(),
            _team.Service<ConfigStore>(),
            new MachineDirectory(_team.Service<IStore>(), time, NullLogger<MachineDirectory>.Instance).HasExpired,
            time,
            NullLogger<ConfigReleases>.Instance
        );
        await scheduler.PublishDueAsync(TestContext.Current.CancellationToken);
    }
}
