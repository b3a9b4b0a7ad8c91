using System.Net;
using Concord.Operations;
using Concord.Tests.Administration;
using Concord.WebConsole.Pages.Members;

namespace Concord.Tests.WebConsole;

/// <summary>A browser may ask any member. The page says if that member lacks something.</summary>
public sealed class ClusterPageTests
{
    [Fact]
    public async Task Instances_of_all_members_are_on_every_page_and_who_is_gone_is_named()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        using var visitor = new Visitor(new Uri(cluster.ClientUrl(0)));
        var page = await visitor.OpenAsync("new");
        await visitor.SubmitAsync(
            page.Form("new"),
            null,
            HttpStatusCode.OK,
            ("app", "shop"),
            ("env", "prod"),
            ("key", "Price"),
            ("value", "1")
        );
        page = await visitor.OpenAsync("apps/shop/prod/changes");
        await visitor.SubmitAsync(page.Form("apps/shop/prod/changes"));

        using var watch = new Protocol.V1.Configs.ConfigsClient(cluster[1]).Watch();
        await watch.RequestStream.WriteAsync(
            new()
            {
                Subscribe = new()
                {
                    Subscription = 1,
                    View = new() { Application = "shop", Environment = "prod" },
                    Instance = new() { Id = "i1", Host = "far-away" },
                },
            }
        );
        Assert.True(await watch.ResponseStream.MoveNext(TestContext.Current.CancellationToken));

        // The answers of the other members are cached for half a second.
        await UntilAsync(async () =>
            (await visitor.OpenAsync("apps/shop/prod/instances"))
                .QuerySelector("#results tbody")
                ?.TextContent.Contains("far-away", StringComparison.Ordinal) == true
        );
        Assert.Contains(
            "n1",
            (await visitor.OpenAsync("apps/shop/prod/instances")).QuerySelector("#results tbody")!.TextContent,
            StringComparison.Ordinal
        );

        await cluster.StopAsync(2);
        await UntilAsync(async () =>
            (await visitor.OpenAsync(""))
                .QuerySelector(".entries")
                ?.TextContent.Contains("The server n2 is not connected", StringComparison.Ordinal) == true
        );
        await UntilAsync(async () =>
            (await visitor.OpenAsync("apps/shop/prod/instances"))
                .QuerySelector("#results .note")
                ?.TextContent.Contains("n2 does not answer", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public async Task The_cluster_page_shows_the_lag_of_every_member_that_answers()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        using var visitor = new Visitor(new Uri(cluster.ClientUrl(0)));
        await UntilAsync(async () => await LagsAsync() is ["up to date", "up to date", "up to date"]);

        await cluster.StopAsync(2);
        await cluster.UntilAsync(() => cluster.HasLeader(0));

        await UntilAsync(async () => await LagsAsync() is ["up to date", "up to date", "lag not known"]);

        async Task<string[]> LagsAsync() =>
            [
                .. (await visitor.OpenAsync("cluster"))
                    .QuerySelectorAll("td.lag")
                    .Select(static cell => cell.TextContent),
            ];
    }

    [SystemTest]
    [Fact]
    public async Task A_member_that_is_connected_but_silent_does_not_count_as_healthy()
    {
        await using var network = new PeerProxies();
        await using var cluster = await TestCluster.StartAsync(3, network.Route);
        var leader = await cluster.LeaderAsync();
        using var visitor = new Visitor(new Uri(cluster.ClientUrl(leader)));
        await UntilAsync(() => SaysAsync("3 of 3 voters are healthy; 1 may fail"));

        network.Of(new(cluster.PeerUrl((leader + 1) % 3))).Freeze();

        await UntilAsync(() => SaysAsync("2 of 3 voters are healthy; none may fail"));

        async Task<bool> SaysAsync(string text) =>
            (await visitor.OpenAsync("cluster")).QuerySelector(".state")!.TextContent.Trim() == text;
    }

    [Theory]
    [InlineData(true, false, "2 of 3 voters are healthy; none may fail")]
    [InlineData(true, true, "2 of 3 voters are healthy; 1 may fail")]
    [InlineData(false, false, "1 of 3 voters are healthy, 2 are needed: nothing can be written")]
    [InlineData(false, true, "1 of 3 voters are healthy; none may fail")]
    public void The_page_judges_by_answers_and_knows_engines(bool isSecondUp, bool hasEngine, string summary)
    {
        var cluster = new Protocol.V1.ListMembersResponse { HasEngine = hasEngine };
        cluster.Members.Add(new Protocol.V1.ClusterMember { Name = "here", IsReachable = true });
        cluster.Members.Add(new Protocol.V1.ClusterMember { Name = "second", IsReachable = isSecondUp });
        cluster.Members.Add(new Protocol.V1.ClusterMember { Name = "frozen", IsReachable = true });

        var page = new MembersModel(
            cluster,
            new() { Leader = 1 },
            [],
            1,
            new(0, new Dictionary<string, long>(), ["frozen"])
        );

        Assert.Equal(summary, page.Summary);
    }

    [Fact]
    public async Task Lag_counts_from_the_newest_member_and_older_versions_still_exchange_instances()
    {
        var list = new Protocol.V1.ListInstancesResponse();
        list.Entries.Add(new Protocol.V1.ListInstancesResponse.Types.Entry { Instance = new() { Host = "far-away" } });
        var plain = Google.Protobuf.MessageExtensions.ToByteArray(list);
        var newest = new MemberLag(static () => 100).AddIndex(plain);
        IReadOnlyList<(string, ReadOnlyMemory<byte>?)> told =
        [
            ("newest", newest),
            ("slow", new MemberLag(static () => 60).AddIndex(plain)),
            ("older", new ReadOnlyMemory<byte>(plain)),
            ("silent", default(ReadOnlyMemory<byte>?)),
        ];
        var lag = new MemberLag(static () => 97);

        var answers = await lag.MeasureAsync(() => Task.FromResult(told));

        Assert.Equal((3L, 0L, 40L), (lag.Last.Own, lag.Last.Others["newest"], lag.Last.Others["slow"]));
        Assert.Equal(2, lag.Last.Others.Count);
        Assert.All(answers.Take(3), answer => Assert.Equal(plain, answer.Told!.Value.ToArray()));
        Assert.Null(answers[3].Told);
        Assert.Equal(
            list.Entries[0],
            Assert.Single(Protocol.V1.ListInstancesResponse.Parser.ParseFrom(newest.Span).Entries)
        );
    }

    [Fact]
    public async Task A_session_and_a_form_of_one_member_are_good_on_the_others()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var auth = new Protocol.Etcd.Auth.AuthClient(cluster[0]);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        using var visitor = new Visitor(new Uri(cluster.ClientUrl(0)));
        await visitor.SubmitAsync(
            (await visitor.OpenAsync("new")).Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", "root"),
            ("password", "root")
        );
        var page = await visitor.OpenAsync("new");

        // Cookies do not depend on the port, so the other member gets the same ones.
        page.Form("new").SetAttribute("action", $"{cluster.ClientUrl(1)}/console/new");
        await visitor.SubmitAsync(
            page.Form($"{cluster.ClientUrl(1)}/console/new"),
            null,
            HttpStatusCode.OK,
            ("app", "shop"),
            ("env", "prod"),
            ("key", "Price"),
            ("value", "1")
        );

        Assert.Equal(
            $"{cluster.ClientUrl(1)}/console/apps/shop/prod/changes",
            visitor.Place.GetLeftPart(UriPartial.Path)
        );
    }

    [Fact]
    public async Task Without_a_majority_every_page_shows_what_its_server_has_and_says_so()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        using (var first = new Visitor(new Uri(cluster.ClientUrl(0))))
        {
            await first.SubmitAsync(
                (await first.OpenAsync("new")).Form("new"),
                null,
                HttpStatusCode.OK,
                ("app", "shop"),
                ("env", "prod"),
                ("key", "Price"),
                ("value", "1")
            );
        }

        await cluster.StopAsync(1);
        await cluster.StopAsync(2);
        using var visitor = new Visitor(new Uri(cluster.ClientUrl(0)));
        await UntilAsync(async () =>
            (await visitor.OpenAsync(""))
                .GetElementById("behind")!
                .TextContent.Contains("no leader", StringComparison.Ordinal)
        );
        foreach (
            var place in new[]
            {
                "apps",
                "apps/shop/prod/changes",
                "apps/shop/prod/documents/application/edit",
                "apps/shop/prod/key?key=Price",
                "releases",
                "services",
                "keys",
                "cluster",
                "access",
                "search?q=shop",
            }
        )
        {
            var page = await visitor.OpenAsync(place);
            Assert.Contains("no leader", page.GetElementById("behind")!.TextContent, StringComparison.Ordinal);
        }
    }

    /// <summary>The key that protects forms cannot be stored then, and nobody needs it to read a page.</summary>
    [SystemTest]
    [Fact]
    public async Task A_console_that_is_first_opened_without_a_majority_shows_its_pages()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        await cluster.StopAsync(1);
        await cluster.UntilAsync(() => !cluster.HasLeader(0));
        using var visitor = new Visitor(new Uri(cluster.ClientUrl(0)));

        var page = await visitor.OpenAsync("cluster");

        Assert.Contains("no leader", page.GetElementById("behind")!.TextContent, StringComparison.Ordinal);
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!await holds())
        {
            patience.Token.ThrowIfCancellationRequested();
        }
    }
}
