using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Concord.Client;
using Concord.Settings;
using Concord.Tests.Administration;
using Concord.Tests.Approvals;
using Concord.Tests.Configs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Webhooks;

/// <summary>Real servers post to a receiver on the loopback address.</summary>
public sealed class WebhookTests : IAsyncLifetime
{
    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;
    private readonly Channel<Post> _posts = Channel.CreateUnbounded<Post>();
    private WebApplication _receiver = null!;
    private volatile Task _answer = Task.CompletedTask;
    private volatile string _body = "";

    private string Url => $"{_receiver.Urls.Single()}/path-token";

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _receiver = builder.Build();
        _receiver.Run(ReceiveAsync);
        await _receiver.StartAsync(_cancellation);
    }

    public ValueTask DisposeAsync() => _receiver.DisposeAsync();

    [Fact]
    public async Task Reviews_releases_and_rollouts_arrive_signed_and_without_values()
    {
        await using var team = await Team.StartAsync(AllowLoopback);
        var secret = Convert.FromBase64String(
            (await team.OkAsync("root", $"webhook add hook {Url}"))["whsec_".Length..]
        );
        await team.OkAsync("eve", "config put orders/prod limit=private-value");
        await team.OkAsync("pat", $"review publish {await team.ApproveAsync()} --strategy canary", "rollout abort 4");
        await team.OkAsync(
            "sam",
            "config put orders/prod limit=private-value",
            "config publish orders/prod -m m --emergency now"
        );
        await team.ShowsAsync("root", "webhook test hook", "HTTP 200");

        List<string> types = [];
        while (_posts.Reader.TryRead(out var post))
        {
            var signature = HMACSHA256.HashData(
                secret,
                Encoding.UTF8.GetBytes($"{post.Id}.{post.Timestamp}.{post.Body}")
            );
            Assert.Equal($"v1,{Convert.ToBase64String(signature)}", post.Signature);
            Assert.DoesNotContain("private-value", post.Body, StringComparison.Ordinal);
            types.Add((string)JsonNode.Parse(post.Body)!["type"]!);
        }

        Assert.Superset(
            new HashSet<string>
            {
                "review.requested",
                "review.approved",
                "review.published",
                "rollout.started",
                "rollout.aborted",
                "release.published",
                "release.emergency",
                "webhook.test",
            },
            types.ToHashSet()
        );
    }

    [Fact]
    public async Task A_rejection_arrives_without_the_reason_of_the_instance()
    {
        await using var team = await Team.StartAsync(AllowLoopback);
        await team.OkAsync(
            "root",
            "policy delete */prod",
            $"webhook add hook {Url} --events release.rejected",
            "config put orders/prod mode=good",
            "config publish orders/prod -m m"
        );
        await using var fleet = new SampleFleet("orders", _ =>
            new() { Endpoints = [new(team.Server.Url)], Credentials = new("root", "root") }
        );
        await fleet.AddAsync(1);
        await team.OkAsync(
            "root",
            "config put orders/prod mode=invalid",
            "config publish orders/prod -m m --confirm rejected"
        );

        var body = (await _posts.Reader.ReadAsync(_cancellation)).Body;
        Assert.Contains("Release 5 of orders/prod was rejected", body, StringComparison.Ordinal);
        Assert.DoesNotContain("invalid", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_private_target_needs_the_flag_and_the_path_of_its_URL_stays_hidden()
    {
        await using var team = await Team.StartAsync();
        await team.OkAsync("root", $"webhook add hook {Url}", "role grant r read / --prefix");
        await team.RefusedAsync("root", $"webhook add hook {Url}", "exists already");
        await team.RefusedAsync("root", $"webhook add other {Url} --events deploy", "matches no event");
        await team.RefusedAsync("root", "webhook test hook", "--check-private-targets");

        Assert.Equal(0, _posts.Reader.Count);
        string[] shown =
        [
            await team.OkAsync("alice", "kv get /concord/webhooks/ --prefix"),
            await team.OkAsync("root", "webhook list -o json"),
            (await team.RestAsync("root", "GET", "/v1/webhooks/hook/deliveries")).Body,
        ];
        Assert.All(shown, static text => Assert.Matches("hook", text));
        Assert.All(shown, static text => Assert.DoesNotMatch("path-token|secret", text));
        await team.OkAsync("root", "webhook remove hook");
        await team.RefusedAsync("root", "webhook deliveries hook", "no webhook");
    }

    [Fact]
    public async Task A_refusal_with_status_200_fails_the_test_and_shows_its_reason()
    {
        await using var team = await Team.StartAsync(AllowLoopback);
        await team.OkAsync("root", $"webhook add hook {Url} --format dingtalk");
        _body = """{"errcode": 310000, "errmsg": "关键词不匹配"}""";

        await team.RefusedAsync("root", "webhook test hook", "关键词不匹配");

        var sent = JsonNode.Parse((await _posts.Reader.ReadAsync(_cancellation)).Body)!;
        Assert.Equal("text", (string?)sent["msgtype"]);
    }

    [Fact]
    [SystemTest]
    public async Task The_next_leader_repeats_an_unanswered_delivery_and_keeps_a_schedule()
    {
        await using var cluster = await TestCluster.StartAsync(3, AllowLoopback);
        var leader = await cluster.LeaderAsync();
        await using var client = new ConcordClient(
            new ConcordClientOptions { Endpoints = [new(cluster.ClientUrl((leader + 1) % 3))] }
        );
        var answer = new TaskCompletionSource();
        _answer = answer.Task;
        await client.Webhooks.AddAsync(
            new("hook", new(Url)) { Events = ["release.*"] },
            cancellationToken: _cancellation
        );
        var id = await client.Webhooks.TestAsync("hook", _cancellation);
        Assert.Equal(id, (await _posts.Reader.ReadAsync(_cancellation)).Id);
        await client.Configs.PutDraftAsync(
            new("orders", "prod"),
            new(Concord.Client.Configs.DocumentFormat.Properties, "a=1"),
            new Concord.Client.Configs.DraftCondition { Author = "eve" },
            _cancellation
        );
        await client.Approvals.RequestReviewAsync(
            [new("orders", "prod")],
            new() { Author = "eve", At = DateTimeOffset.UtcNow.AddSeconds(10) },
            _cancellation
        );

        await cluster.StopAsync(leader);
        answer.SetResult();

        Post[] posts = [await _posts.Reader.ReadAsync(_cancellation), await _posts.Reader.ReadAsync(_cancellation)];
        Assert.Contains(posts, post => post.Id == id);
        Assert.Contains(posts, static post => post.Body.Contains("release.published", StringComparison.Ordinal));
    }

    private static ServerOptions AllowLoopback(ServerOptions options) =>
        options with
        {
            CheckPrivateTargets = [IPNetwork.Parse("127.0.0.0/8")],
        };

    private async Task ReceiveAsync(HttpContext http)
    {
        using var body = new StreamReader(http.Request.Body);
        var headers = http.Request.Headers;
        _posts.Writer.TryWrite(
            new(
                headers["webhook-id"]!,
                headers["webhook-timestamp"]!,
                headers["webhook-signature"]!,
                await body.ReadToEndAsync(http.RequestAborted)
            )
        );
        await _answer.WaitAsync(http.RequestAborted);
        await http.Response.WriteAsync(_body, http.RequestAborted);
    }

    private sealed record Post(string Id, string Timestamp, string Signature, string Body);
}
