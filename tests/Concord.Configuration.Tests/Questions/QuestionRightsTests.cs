using System.Text.Json.Nodes;
using Concord.Configuration.Releases;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Store;
using Concord.Tests.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Questions;

/// <summary>Who may ask, what an instance gets, and what the caller learns from its answer.</summary>
public sealed class QuestionRightsTests : AskedTeam
{
    private const string Rejection = "The limit is too high.";

    [Fact]
    public async Task An_author_cannot_ask_where_an_approval_is_required()
    {
        var web = await StartAsync("orders/prod", "web");
        await Team.OkAsync("max", "config put orders/prod limit=10");

        Assert.Contains(
            "Not asked: 1 instance, because you cannot make this change take effect.",
            await ImpactAsync("max", "config publish orders/prod --dry-run")
        );
        await Team.RefusedAsync("max", "config publish orders/prod -m m", "needs 1 approval");
        await Team.OkAsync("max", "review request orders/prod -m m", "review show 1");
        await Team.OkAsync("max", "config publish orders/prod --dry-run");
        await Team.OkAsync("pat", "review show 1", "config publish orders/prod --dry-run --confirm others");
        await Team.OkAsync("eve", "review show 1");

        Assert.Empty(web.Questions);
    }

    [Fact]
    public async Task An_approver_cannot_ask_about_a_change_that_nobody_has_proposed()
    {
        var web = await StartAsync("orders/prod", "web");

        await Team.OkAsync("max", "config rollback orders/prod --to 1 --dry-run");

        Assert.Empty(web.Questions);
    }

    [Fact]
    public async Task An_approver_cannot_ask_about_their_own_files()
    {
        var directory = Directory.CreateTempSubdirectory("concord-questions-");
        try
        {
            await Team.OkAsync("root", $"config export orders --to {directory}");
            var file = Assert.Single(Directory.GetFiles(Path.Combine(directory.FullName, "orders", "prod")));
            await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace("3", "10"));
            var web = await StartAsync("orders/prod", "web");

            var plan = await Team.RunAsync("max", $"plan {directory}");

            Assert.Contains("because you cannot make this change take effect", plan.Out + plan.Error);
            Assert.Empty(web.Questions);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_publisher_can_ask_only_when_the_review_has_all_its_approvals()
    {
        await Team.OkAsync("root", "policy set */prod --approvals 2");
        await StartAsync("orders/prod", "web");
        await Team.OkAsync("pat", "config put orders/prod limit=10", "review request orders/prod -m m");

        await Team.OkAsync("amy", "review approve 1");
        Assert.Contains("you cannot make this change take effect", await ImpactAsync("pat", "review show 1"));

        await Team.OkAsync("abe", "review approve 1");
        Assert.Contains($"web: {Rejection}", await ImpactAsync("pat", "review show 1"));
    }

    [Fact]
    public async Task An_editor_cannot_ask_where_no_approval_is_required()
    {
        var web = await StartAsync("orders/dev", "web");
        await Team.OkAsync("eve", "config put orders/dev limit=10", "config publish orders/dev --dry-run");
        await Team.OkAsync("eve", "review request orders/dev -m m", "review show 1");
        Assert.Empty(web.Questions);

        Assert.Contains(Rejection, await ImpactAsync("amy", "review show 1"));
    }

    [Fact]
    public async Task A_review_asks_for_its_approver_and_again_when_it_is_published()
    {
        var web = await StartAsync("orders/prod", "web");
        await Team.OkAsync("pat", "config put orders/prod limit=10", "review request orders/prod -m m");

        Assert.Contains($"web: {Rejection}", await ImpactAsync("amy", "review show 1"));
        await Team.OkAsync("amy", "review approve 1");
        web.Questions.Clear();
        await Team.RefusedAsync("pat", "review publish 1", $"web: {Rejection}");

        Assert.NotEmpty(web.Questions);
        Assert.Equal("3", await Team.LimitAsync());
        await Team.OkAsync("pat", "review publish 1 --confirm rejected");
        Assert.Equal("10", await Team.LimitAsync());
    }

    [Fact]
    public async Task A_review_keeps_a_confirmation()
    {
        await StartAsync("orders/prod", "web");
        await Team.OkAsync("pat", "config put orders/prod limit=10");

        await Team.OkAsync("pat", "review request orders/prod -m m --confirm rejected");
        await Team.OkAsync("amy", "review approve 1");
        await Team.OkAsync("pat", "review publish 1");

        Assert.Equal("10", await Team.LimitAsync());
    }

    [Fact]
    public async Task A_rejection_stops_a_scheduled_release_and_the_review_does_not_store_its_reason()
    {
        var tomorrow = DateTimeOffset.UtcNow.AddDays(1);
        await StartAsync("orders/dev", "web");
        await Team.OkAsync(
            "pat",
            "config put orders/dev limit=10",
            $"config publish orders/dev -m m --at {tomorrow:O}"
        );
        using var scheduler = new ReviewScheduler(
            Team.Service<IStore>(),
            Team.Service<ConfigStore>(),
            static _ => false,
            new FakeTimeProvider(tomorrow.AddMinutes(1)),
            NullLogger<ConfigReleases>.Instance
        )
        {
            Pipeline = Team.Service<ChangePipeline>(),
        };

        await scheduler.PublishDueAsync(TestContext.Current.CancellationToken);

        // Nobody is asked for an editor, so a reason could come only from the stored review.
        var shown = await ImpactAsync("eve", "review show 1");
        Assert.DoesNotContain(Rejection, shown);
        Assert.Contains("It was not published. A running service would have rejected it.", shown);
        await Team.ShowsAsync("root", "config get orders/dev limit", "1\n");
    }

    [Fact]
    public async Task The_approver_of_one_team_does_not_ask_the_services_of_another()
    {
        await Team.OkAsync(
            "root",
            "config put shared/prod pool=1",
            "config publish shared/prod -m m --emergency setup"
        );
        await ImportAsync("orders/prod", "shared");
        await ImportAsync("stock/prod", "shared");
        await AddUserAsync("ola", "approve orders/prod", "approve shared/prod");
        var (own, other) = (await StartAsync("orders/prod", "own"), await StartAsync("stock/prod", "other"));
        await Team.OkAsync("pat", "config put shared/prod pool=2", "review request shared/prod -m m");

        await Team.OkAsync("ola", "review show 1");

        Assert.Equal((1, 0), (own.Questions.Count, other.Questions.Count));
    }

    [Fact]
    public async Task An_instance_is_not_asked_about_what_it_could_not_read()
    {
        await AddUserAsync("svc", "read orders/dev");
        var web = await StartAsync("orders/dev", "web", user: "svc");
        await Team.OkAsync("root", "config put orders/dev password=swordfish --secret");

        Assert.Contains("Not asked: 1 instance", await ImpactAsync("root", "config publish orders/dev --dry-run"));

        Assert.Empty(web.Questions);
    }

    [Theory]
    [InlineData("", "An application that you may not read would reject")]
    [InlineData("read stock/dev", "stock/dev would reject this change. Nothing was published.\n  web\n")]
    public async Task A_reason_is_hidden_from_a_publisher_who_may_not_read_the_view(string grant, string expected)
    {
        await Team.OkAsync("root", "config put shared/dev limit=1", "config publish shared/dev -m m");
        await Team.OkAsync("root", "config put private/dev pool=1", "config publish private/dev -m m");
        await ImportAsync("stock/dev", "shared, private");
        await AddUserAsync("sue", ["edit shared/dev", "publish shared/dev", .. grant == "" ? [] : (string[])[grant]]);
        await StartAsync("stock/dev", "web");
        await Team.OkAsync("sue", "config put shared/dev limit=10");

        var refused = await Team.RunAsync("sue", "config publish shared/dev -m m");
        var preview = await Team.OkAsync("sue", "config publish shared/dev --dry-run -o json");

        Assert.Contains(expected, refused.Error);
        Assert.DoesNotContain(Rejection, refused.Error + preview);
        Assert.Equal(grant != "", (refused.Error + preview).Contains("web", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_reason_shows_neither_new_nor_present_nor_applied_secrets()
    {
        await PutSecretAsync("applied-aardvark", "");
        AskedPoller? web = null;
        web = await StartAsync("orders/dev", "web", validate: settings => settings["password"]!.ToString() switch
            {
                "applied-aardvark" => null,
                "present-penguin" => "No birds.",
                var next => $"Not {next} after {string.Join(", ", web!.Received.Select(Password))}.",
            });
        await PutSecretAsync("present-penguin", "--confirm rejected");
        await UntilListedAsync("orders/dev", "No birds.");
        await Team.OkAsync("root", "config put orders/dev password=drafted-zebu --secret");

        var refused = await Team.RunAsync("root", "config publish orders/dev -m m");

        Assert.Equal("drafted-zebu", Password(web.Questions.Last()["settings"]!));
        Assert.Contains($"web: Not {Hidden} after {Hidden}, {Hidden}.", refused.Error);

        static string Password(JsonNode settings) => settings["password"]!.ToString();
    }

    [Fact]
    public async Task A_reason_shows_no_secret_of_an_import_that_the_change_removes()
    {
        await Team.OkAsync(
            "root",
            "config put shared/dev password=swordfish --secret",
            "config publish shared/dev -m m"
        );
        await ImportAsync("orders/dev", "shared");
        await StartAsync("orders/dev", "web", validate: static settings =>
            settings["password"] is null ? "The pool still uses swordfish." : null
        );
        await DraftImportsAsync("orders/dev", "");

        await Team.RefusedAsync("root", "config publish orders/dev -m m", $"web: The pool still uses {Hidden}.");
    }

    private static string Hidden => Protocol.V1.SecretMask.Hidden;

    private Task<string> PutSecretAsync(string value, string options) =>
        Team.OkAsync(
            "root",
            $"config put orders/dev password={value} --secret",
            $"config publish orders/dev -m m {options}"
        );
}
