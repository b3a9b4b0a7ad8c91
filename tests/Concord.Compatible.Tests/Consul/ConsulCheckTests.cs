using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Concord.Tests.Compatible.Consul;

public sealed class ConsulCheckTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "consul")
{
    private const string Register = "PUT /v1/agent/service/register";

    /// <summary>Replays the shape of Kratos' registration.</summary>
    [Fact]
    public async Task The_worst_of_several_checks_decides()
    {
        using var grpc = new TcpListener(IPAddress.Loopback, 0);
        grpc.Start();
        var body = $$"""
            {"Name": "kratos", "ID": "k", "Check": null, "Checks": [
              {"TCP": "{{Host.Url("concord").Authority}}", "Interval": "1s"},
              {"TCP": "{{grpc.LocalEndpoint}}", "Interval": "1s"},
              {"CheckID": "service:k", "TTL": "3000s"}]}
            """;
        (await SendAsync(Register, body)).Is(200);
        await UntilAsync("k", "503 service:k:1=passing service:k:2=passing service:k=critical");

        (await SendAsync("PUT /v1/agent/check/pass/service:k:1")).Is(400, "TTL");
        (await SendAsync("PUT /v1/agent/check/warn/service:k")).Is(200);
        (await SendAsync(Register, body)).Is(200);
        Assert.Equal("429 service:k:1=passing service:k:2=passing service:k=warning", await HealthAsync("k"));

        grpc.Stop();
        await UntilAsync("k", "503 service:k:1=passing service:k:2=critical service:k=warning");
        (await SendAsync("PUT /v1/agent/check/pass/service:k")).Is(200);
        Assert.Equal("[]", (await SendAsync("GET /v1/health/service/kratos?passing")).Text);
    }

    [Fact]
    public async Task A_separate_check_stays_until_it_is_deregistered_or_replaced()
    {
        const string Service = """{"Name": "apart"}""";
        (await SendAsync(Register, Service)).Is(200);
        (await AddAsync("apart", "first")).Is(200);
        (await SendAsync("PUT /v1/agent/check/pass/first")).Is(200);
        (await AddAsync("apart", "second")).Is(200);
        (await SendAsync(Register, Service)).Is(200);
        Assert.Equal("503 first=passing second=critical", await HealthAsync("apart"));

        (await SendAsync("PUT /v1/agent/check/deregister/second")).Is(200);
        (await SendAsync("PUT /v1/agent/check/deregister/second")).Is(200);
        Assert.Equal("200 first=passing", await HealthAsync("apart"));

        (await SendAsync("PUT /v1/agent/check/fail/first")).Is(200);
        (await SendAsync($"{Register}?replace-existing-checks=true", Service)).Is(200);
        Assert.Equal("200 ", await HealthAsync("apart"));
        (await AddAsync("nobody", "third")).Is(400, "does not exist");
        (await AddAsync("", "third")).Is(400, "whole node");
    }

    [Fact]
    public async Task Checks_that_are_registered_at_once_are_all_kept()
    {
        (await SendAsync(Register, """{"Name": "racing"}""")).Is(200);

        var replies = await Task.WhenAll(Enumerable.Range(0, 6).Select(one => AddAsync("racing", $"race-{one}")));

        Assert.All(replies, static one => one.Is(200));
        Assert.Equal(6, (await SendAsync("GET /v1/health/checks/racing")).Json.GetArrayLength());
    }

    [Fact]
    public async Task A_check_sends_its_header_and_no_reader_sees_it()
    {
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();
        var body = $$"""
            {"Name": "authorized", "Check": {"HTTP": "http://{{target.LocalEndpoint}}/", "Interval": "1s",
             "Method": "HEAD", "Header": {"Authorization": ["Bearer hidden"]} } }
            """;
        (await SendAsync(Register, body)).Is(200);

        // Another check rewrites the registration, which must keep the header.
        (await AddAsync("authorized", "beside")).Is(200);
        await Wait.UntilAsync(
            async () => await HeadAsync() is ["HEAD / HTTP/1.1", .., "Authorization: Bearer hidden", _],
            "it is sent"
        );

        string[] shown =
        [
            (await SendAsync("GET /v1/health/service/authorized")).Is(200).Text,
            await Host.CliAsync("service", "show", "authorized", "-o", "json"),
            await Host.CliAsync("kv", "get", "/concord/registry/", "--prefix"),
        ];
        Assert.All(shown, static text =>
            Assert.Equal(
                (true, false),
                (
                    text.Contains("authorized", StringComparison.Ordinal),
                    text.Contains("hidden", StringComparison.Ordinal)
                )
            )
        );
        (await SendAsync("PUT /v1/agent/service/deregister/authorized")).Is(200);

        async Task<List<string>> HeadAsync()
        {
            using var connection = await target.AcceptTcpClientAsync();
            using var reader = new StreamReader(connection.GetStream());
            var lines = new List<string>();
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
            {
                lines.Add(line);
            }

            return lines;
        }
    }

    /// <summary>The cluster may check only 127.0.0.1, where this target listens.</summary>
    [Fact]
    public async Task The_rules_for_targets_apply_to_the_host_that_localhost_means()
    {
        var body =
            $$"""{"Name": "near", "Check": {"TCP": "localhost:{{Host.Url("concord").Port}}", "Interval": "1s"} }""";

        (await SendAsync(Register, body, from: "127.0.0.2")).Is(200);

        await Wait.UntilAsync(
            async () =>
                (await SendAsync("GET /v1/health/checks/near")).Text.Contains(
                    "127.0.0.2, which is not public",
                    StringComparison.Ordinal
                ),
            "the check is refused"
        );
    }

    [Theory]
    [InlineData("tls-http", true, "\"Status\":\"passing\"")]
    [InlineData("tls-grpc", true, "gRPC status Unauthenticated")]
    [InlineData("tls-verified", false, "certificate")]
    public async Task A_self_signed_target_with_a_password_is_reached_only_with_TLSSkipVerify(
        string name,
        bool skips,
        string shown
    )
    {
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("CN=own", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, 0, listen =>
                    listen.UseHttps(new HttpsConnectionAdapterOptions { ServerCertificate = certificate })
                )
            );
        await using var target = builder.Build();
        target.Run(static http =>
        {
            http.Response.StatusCode = http.Request.Headers.Authorization == "Basic dTpoaWRkZW4=" ? 200 : 401;
            return Task.CompletedTask;
        });
        await target.StartAsync(TestContext.Current.CancellationToken);
        var address = new Uri(target.Urls.Single()).Authority;
        var check = new
        {
            HTTP = name == "tls-grpc" ? null : $"https://u:hidden@{address}/",
            GRPC = name == "tls-grpc" ? address : null,
            GRPCUseTLS = true,
            Interval = "1s",
            TLSSkipVerify = skips,
        };

        (await SendAsync(Register, JsonSerializer.Serialize(new { Name = name, Check = check }))).Is(200);

        await Wait.UntilAsync(
            async () =>
                (await SendAsync($"GET /v1/health/checks/{name}")).Text.Contains(shown, StringComparison.Ordinal),
            shown
        );
        var stored = await Host.CliAsync("kv", "get", $"/concord/registry/instances/{name}/", "--prefix");
        Assert.Contains("https://127.0.0.1", stored, StringComparison.Ordinal);
        Assert.DoesNotMatch("hidden|dTpoaWRkZW4", stored);
        (await SendAsync($"PUT /v1/agent/service/deregister/{name}")).Is(200);
    }

    [Fact]
    public async Task The_tags_of_go_micro_for_200_methods_fit()
    {
        await RegisterWithAsync(200, 200, "");
        var found = (await SendAsync("GET /v1/health/service/micro")).Json[0].GetProperty("Service");
        Assert.Equal(Tags(200), found.GetProperty("Tags").EnumerateArray().Select(static one => one.GetString()));
        await RegisterWithAsync(400, 413, "131072 characters");
        (await SendAsync("PUT /v1/agent/service/deregister/micro")).Is(200);

        static IEnumerable<string> Tags(int methods) =>
            Enumerable.Range(0, methods).Select(static one => $"e-{one}".PadRight(400, 'f'));

        async Task RegisterWithAsync(int methods, int status, string part) =>
            (await SendAsync(Register, JsonSerializer.Serialize(new { Name = "micro", Tags = Tags(methods) }))).Is(
                status,
                part
            );
    }

    [Fact]
    [SystemTest]
    public async Task The_checks_go_on_after_the_loss_of_the_leader()
    {
        await using var host = await AdapterHost.StartAsync(3, configure: static options =>
            options with
            {
                CheckPrivateTargets = [new(IPAddress.Loopback, 32)],
            }
        );
        var leader = await host.Cluster.LeaderAsync();
        var other = host.Url("consul", (leader + 1) % 3);
        var body = $$"""
            {"Name": "a", "Checks": [{"TTL": "1h", "Status": "passing"}, {"TTL": "5s", "Status": "passing"},
              {"TCP": "{{host.Url("concord", leader).Authority}}", "Interval": "1s"}]}
            """;
        await Wait.UntilAsync(
            async () => (await host.SendAsync(other, Register, body)).Status == 200,
            "it is registered"
        );
        await host.UntilAsync(other, "GET /v1/agent/checks?filter=Status==passing", "service:a:3");
        (await host.SendAsync(other, "PUT /v1/agent/check/pass/service:a:2")).Is(200);

        await host.Cluster.StopAsync(leader);

        await host.UntilAsync(other, "GET /v1/agent/checks?filter=Status==critical", "service:a:2");
        await host.UntilAsync(other, "GET /v1/agent/checks?filter=Status==critical", "service:a:3");
        (await host.SendAsync(other, "GET /v1/agent/checks?filter=Status==passing")).Is(200, "service:a:1");
    }

    private Task<Reply> AddAsync(string service, string check) =>
        SendAsync(
            "PUT /v1/agent/check/register",
            $$"""{"Name": "{{check}}", "ServiceID": "{{service}}", "TTL": "1h"}"""
        );

    private Task UntilAsync(string id, string health) =>
        Wait.UntilAsync(async () => await HealthAsync(id) == health, health);

    private async Task<string> HealthAsync(string id)
    {
        var reply = await SendAsync($"GET /v1/agent/health/service/id/{id}");
        var checks =
            from one in reply.Json.GetProperty("Checks").EnumerateArray()
            select $"{one.GetProperty("CheckID")}={one.GetProperty("Status")}";
        return $"{reply.Status} {string.Join(' ', checks)}";
    }
}
