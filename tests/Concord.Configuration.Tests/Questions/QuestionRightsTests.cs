using System.Text.Json.Nodes;
using Concord.Tests.Client;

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

    private static string Hidden => Protocol.V1.SecretMask.Hidden;

    private Task<string> PutSecretAsync(string value, string options) =>
        Team.OkAsync(
            "root",
            $"config put orders/dev password={value} --secret",
            $"config publish orders/dev -m m {options}"
        );
}
