using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Concord.Tests.Compatible;

public sealed class ApolloTests
{
    private const string Configs = "/env/prod/configs/orders/default/";

    [SystemTest]
    [Fact]
    public async Task The_real_client_is_a_canary_behind_one_address_of_three_members()
    {
        await using var host = await AdapterHost.StartAsync(members: 3, secure: true);
        await host.AllowAsync("read");
        await host.PublishAsync("orders/prod", """{"a":{"b":"stable"}}""");
        var ports = Enumerable.Range(0, 3).Select(member => $"{host.Url("apollo", member).Port}");
        await using var client = NodeScript.Start("Apollo/client.js", "ctrip-apollo", [.. ports]);
        await client.UntilPrintsAsync("stable");
        await host.UntilPrintsAsync("config instances orders/prod", "delivered");

        await host.StartRolloutAsync("a:b=canary");
        await client.UntilPrintsAsync("canary");
        (await host.SendAsync("apollo", $"GET {Configs}application?ip=other", user: "alice:alice")).Is(200, "stable");
        await host.CliAsync("rollout", "abort", "orders/prod");

        await client.UntilPrintsAsync("stable");
    }

    [Fact]
    public async Task A_share_opens_a_public_namespace_in_the_environment_of_its_importer()
    {
        await using var host = await AdapterHost.StartAsync(secure: true);
        await host.AllowAsync("read");
        await host.PublishAsync("team/prod/team.db", """{"host":"public"}""");
        await host.PublishAsync("team/dev/team.db", """{"host":"other"}""");
        await host.PublishAsync("orders/default", """{"a":1}""");
        await host.PublishAsync("orders/default/imports", """["team/team.db"]""", "--confirm", "lock-out");
        (await GetAsync($"{Configs}team.db")).Is(403);

        await host.CliAsync("config", "share", "team", "--with", "orders");

        (await GetAsync($"{Configs}team.db")).Is(200, """{"host":"public"}""");
        (await GetAsync("/env/dev/configs/orders/default/team.db")).Is(403);
        (await GetAsync("/env/prod/configs/team/default/team.db")).Is(403);

        Task<Reply> GetAsync(string path) => host.SendAsync("apollo", $"GET {path}", user: "alice:alice");
    }

    [Fact]
    public async Task Namespaces_are_separate_and_a_public_one_is_an_import()
    {
        await using var host = await AdapterHost.StartAsync();
        await host.PublishAsync("team/prod/team.db", """{"host":"public","pool":1}""");
        await host.PublishAsync("orders/prod", """{"list":[true]}""");
        await host.PublishAsync("orders/prod@cluster=east", """{"list":[2]}""");
        await host.PublishAsync("orders/prod/imports", """["team/team.db"]""");

        (await GetAsync($"{Configs}TEAM.db")).Is(200, """{"host":"public","pool":"1"}""");
        await host.PublishAsync("orders/prod/team.db", """{"host":"own"}""");
        (await GetAsync($"{Configs}TEAM.db")).Is(200, """{"host":"own","pool":"1"}""");
        var own = (await GetAsync($"{Configs}application")).Is(200, """{"list[0]":"true"}""");
        (await GetAsync($"{Configs}application?releaseKey={own.Json.GetProperty("releaseKey")}")).Is(304);
        (await GetAsync($"{Configs}application.yml")).Is(200, """{"content":"list:\n  - true\n"}""");
        (await GetAsync("/env/prod/configfiles/orders/east/application")).Is(200, "list[0]=2");
        (await GetAsync($"/dotnet{Configs}application")).Is(200, """{"list:0":"true"}""");
        (await GetAsync("/configs/orders/default/application")).Is(404, "/env/NAME");
        (await GetAsync("/env/prod/services/config")).Is(200, $"{host.Url("apollo")}env/prod/\"");
        (await GetAsync("/notifications/v2?appId=orders&notifications=[null]")).Is(400, "namespaceName");
        (await host.SendAsync("apollo", "POST /openapi/v1/apps")).Is(403, "read-only");

        Task<Reply> GetAsync(string path) => host.SendAsync("apollo", $"GET {path}");
    }

    [Theory]
    [InlineData("orders/prod/late", "late")]
    [InlineData("orders/prod@label=blue", "application")]
    public async Task A_poll_ends_for_a_new_namespace_and_for_any_overlay(string path, string name)
    {
        await using var host = await AdapterHost.StartAsync();
        await host.PublishAsync("orders/prod", """{"a":1}""");
        var id = (await PollAsync(long.MaxValue)).Json[0].GetProperty("notificationId").GetInt64();

        var waiting = PollAsync(id);
        await host.UntilPrintsAsync("config instances orders/prod", "delivered");
        await host.PublishAsync(path, """{"b":1}""");

        Assert.Single((await waiting).Is(200, $"orders+default+{name}").Json.EnumerateArray());

        Task<Reply> PollAsync(long known) =>
            host.SendAsync(
                "apollo",
                "GET /env/prod/notifications/v2?appId=orders&cluster=default&notifications="
                    + $$"""[{"namespaceName":"application","notificationId":{{known}}},{"namespaceName":"late"}]"""
            );
    }

    [Fact]
    [SuppressMessage("Security", "CA5350", Justification = "Apollo's clients sign with HMAC-SHA1.")]
    public async Task A_signature_has_the_rights_of_its_token()
    {
        const string Path = Configs + "application?messages=%7B%7D";
        await using var host = await AdapterHost.StartAsync(secure: true, configure: Scenarios.WithSecrets);
        await host.PublishAsync("orders/prod", """{"a":1}""");
        var token = await host.CliAsync("token", "create", "orders", "--role", "r");
        await host.CliAsync("config", "put", "apollo-keys/all/orders", "joined=mine:${bare}");
        await host.PublishSecretAsync("apollo-keys/all/orders", "bare", token);
        await host.PublishSecretAsync("apollo-keys/all/orders", "first", $"old-secret:{token}");

        (await SendAsync("old-secret")).Is(403);
        await host.AllowAsync("read");
        (await SendAsync("old-secret")).Is(200);
        (await host.SendAsync("apollo", $"GET {Path}")).Is(401);
        (await SendAsync("mine")).Is(401);
        (await SendAsync("old-secret", signed: Configs)).Is(401);
        (await SendAsync("old-secret", ageMs: 120_000)).Is(401);
        await host.CliAsync("token", "revoke", "orders");
        (await SendAsync("old-secret")).Is(401);

        Task<Reply> SendAsync(string secret, string signed = Path, int ageMs = 0)
        {
            var time = $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - ageMs}";
            var hash = HMACSHA1.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes($"{time}\n{signed}"));
            var claim = $"Apollo orders:{Convert.ToBase64String(hash)}";
            return host.SendAsync("apollo", $"GET {Path}", headers: [("Authorization", claim), ("Timestamp", time)]);
        }
    }
}
