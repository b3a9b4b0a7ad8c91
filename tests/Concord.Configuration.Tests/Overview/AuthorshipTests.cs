using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Concord.Protocol.V1;
using Concord.Tests.Approvals;

namespace Concord.Tests.Overviews;

public sealed class AuthorshipTests
{
    private const string ByEve = "written by eve (ada@desk), approved by max";

    [Theory]
    [InlineData("ann", "", "", "by ann")]
    [InlineData("ann", "", "bob", "written by ann, approved by bob")]
    [InlineData("x@y (as bob)", "ann", "bob", "written by ann, approved by bob")]
    [InlineData("cat", "ann dan", "bob", "written by ann, dan, approved by bob, published by cat")]
    [InlineData("cat", "ann", "", "written by ann, published by cat")]
    public void The_publisher_is_named_once(string publisher, string writers, string approvers, string expected) =>
        Assert.Equal(
            expected,
            Credit.Of(
                publisher,
                writers.Split(' ', StringSplitOptions.RemoveEmptyEntries),
                approvers.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            )
        );

    [Fact]
    public async Task A_change_that_its_approver_publishes_names_its_writer()
    {
        await using var team = await Team.StartAsync();
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();
        await team.OkAsync("root", $"webhook add chat http://{receiver.LocalEndpoint}/ --events release.published");
        await team.OkAsync("eve", "config put orders/prod limit=9", "review request orders/prod -m m");

        // A later change of the same draft is no part of the review.
        await team.OkAsync("sam", "config put orders/prod other=1");
        await team.OkAsync("max", "review approve 1");
        await team.ShowsAsync("eve", "config changes --by eve", "requested by eve (ada@desk), approved by max");
        await team.OkAsync("max", "review publish 1");

        string[] commands =
        [
            "config history orders/prod",
            "config show 4",
            "config explain orders/prod limit",
            "config changes --by eve",
            "config changes --by max",
            "config changes --author eve",
        ];
        foreach (var command in commands)
        {
            await team.ShowsAsync("eve", command, ByEve);
        }

        await team.ShowsAsync("eve", "config changes --author sam", "No changes.");
        using var shown = JsonDocument.Parse(await team.OkAsync("eve", "config show 4 -o json"));
        Assert.Equal("ada@desk (as max)", shown.RootElement.GetProperty("author").GetString());
        Assert.Equal("ada@desk (as eve)", shown.RootElement.GetProperty("writtenBy")[0].GetString());
        var (_, deliveries) = await team.RestAsync("root", "GET", "/v1/webhooks/chat/deliveries");
        Assert.Contains("approved by max", deliveries, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reviewed_rollback_was_written_by_the_person_who_requested_it()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("pat", "review request orders/prod --rollback-to 1 -m back");
        await team.OkAsync("max", "review approve 1", "review publish 1");

        await team.ShowsAsync("eve", "config changes --by pat", "written by pat (ada@desk), approved by max");
    }
}
