using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;
using Concord.Tests.Approvals;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.Redis;
using Concord.Tests.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Permission = Concord.Protocol.Etcd.Permission.Types.Type;

namespace Concord.Tests.Rollouts;

public sealed class RemoteGateTests
{
    [Theory]
    [InlineData("0.5 1", GateVerdict.Pass)]
    [InlineData("0.5 1.5", GateVerdict.Fail)]
    [InlineData("NaN 1.5", GateVerdict.Fail)]
    [InlineData("NaN 0.5", GateVerdict.NoData)]
    [InlineData("-Inf", GateVerdict.NoData)]
    [InlineData("", GateVerdict.NoData)]
    public void The_worst_series_decides(string values, GateVerdict verdict)
    {
        var series = values
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static one => $$"""{"value":[1,"{{one}}"]}""");
        var answer = JsonElement.Parse(
            $$"""{"data": {"resultType":"vector","result":[{{string.Join(',', series)}}]} }"""
        );
        Assert.Equal(verdict, PrometheusGate.Judge(new("", "up", Max: 1), answer).Verdict);
    }

    [Theory]
    [InlineData("store eu-1 is unreachable", 0, GateVerdict.NoData)]
    [InlineData("store eu-1 is unreachable", 2, GateVerdict.NoData)]
    [InlineData("PromQL info: metric might not be a counter", 0, GateVerdict.Pass)]
    public void A_partial_answer_is_no_data(string warning, int value, GateVerdict verdict)
    {
        var answer = JsonElement.Parse(
            $$"""{"warnings": ["{{warning}}"], "data": {"resultType":"scalar","result":[1,"{{value}}"]} }"""
        );
        var reading = PrometheusGate.Judge(new("", "up", Max: 1), answer);
        Assert.Equal(verdict, reading.Verdict);
        Assert.EndsWith(warning, reading.Summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true", GateVerdict.NoData)]
    [InlineData("false", GateVerdict.Pass)]
    public void A_partial_answer_of_VictoriaMetrics_is_no_data(string isPartial, GateVerdict verdict)
    {
        var answer = JsonElement.Parse(
            $$"""{"isPartial": {{isPartial}}, "data": {"resultType":"scalar","result":[1,"0"]} }"""
        );
        Assert.Equal(verdict, PrometheusGate.Judge(new("", "up", Max: 1), answer).Verdict);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("[true]")]
    [InlineData("""{"pass":"true","data":1}""")]
    [InlineData("""{"data":{"resultType":"scalar","result":[]}}""")]
    [InlineData("""{"data":{"resultType":"vector","result":[7]}}""")]
    public void An_unexpected_answer_is_no_pass(string json)
    {
        Assert.Equal(GateVerdict.NoData, WebhookGate.Judge(new(""), JsonElement.Parse(json)).Verdict);
        Assert.NotEqual(GateVerdict.Pass, PrometheusGate.Judge(new("", "up", Max: 1), JsonElement.Parse(json)).Verdict);
    }

    [Theory]
    [InlineData(true, 1, "the webhook objects: step 2 is too slow")]
    [InlineData(false, 2, "--check-private-targets")]
    public async Task A_webhook_at_an_allowed_address_can_abort(bool isAllowed, int exitCode, string shows)
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 2, isAllowed);
        await using var hook = await ServeAsync(static body =>
            JsonElement.Parse(body).GetProperty("canaries").GetArrayLength() < 2
                ? """{"pass":true}"""
                : """{"pass":false,"reason":"step 2 is too slow"}"""
        );

        await cluster.RollAsync("new", exitCode, shows, $"--steps 50 --bake 1s --wait --webhook {hook.Urls.Single()}");
        await cluster.Fleet.UntilAsync(2, "old");
    }

    [Fact]
    public async Task No_issuer_is_loaded_for_the_certificate_of_a_gate()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 1);
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        using var authority = new TestAuthority();
        var link = new X509AuthorityInformationAccessExtension(null, [$"http://{issuer.LocalEndpoint}/ca.cer"]);
        var issued = authority.Issue("gate", extension: link);
        using var own = X509Certificate2.CreateFromPemFile(issued.File, issued.KeyFile);
        var shown = SslStreamCertificateContext.Create(own, null, offline: true);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        var starting = cluster.RollAsync("new", 2, "does not work", $"--webhook https://{listener.LocalEndpoint}");
        using var client = await listener.AcceptTcpClientAsync(stop);
        await using var gate = new SslStream(client.GetStream());
        await Task.WhenAny(gate.AuthenticateAsServerAsync(new() { ServerCertificateContext = shown }, stop));
        await starting;

        Assert.False(issuer.Pending());
    }

    [Fact]
    public async Task Only_root_reads_the_token_of_a_gate_in_the_stored_record()
    {
        const string Read = "kv get /concord/config/rollouts/records/0000000004";
        await using var hook = await ServeAsync(static _ => "{}");
        await using var team = await Team.StartAsync(static options =>
            options with
            {
                CheckPrivateTargets = [new(IPAddress.Loopback, 32)],
            }
        );
        await team.OkAsync(
            "root",
            "config put orders/dev a=1",
            $"rollout start orders/dev -m m --webhook {hook.Urls.Single()}/t0ken"
        );
        await team.Server.GrantAsync(Permission.Read, Read.Split(' ')[^1]);

        await team.ShowsAsync("root", Read, "t0ken");
        Assert.DoesNotContain("t0ken", await team.OkAsync("alice", Read), StringComparison.Ordinal);
    }

    [Fact]
    [SystemTest]
    public async Task Real_Prometheus_compares_the_canaries_with_the_rest()
    {
        Programs.Require("prometheus", "prometheus");
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 4);
        await using var exporter = await ServeAsync(_ =>
            string.Concat(
                cluster.Fleet.Instances.Select(static one =>
                    $"latency{{instance=\"{one.Client.Options.Host}:80\"}} {(one.Mode == "slow" ? 30 : 10)}\n"
                )
            )
        );
        using var directory = new TemporaryDirectory();
        var address = $"127.0.0.1:{ReservedPorts.Next()}";
        using var prometheus = StartPrometheus(directory, address, new Uri(exporter.Urls.Single()).Authority);
        try
        {
            while (
                await prometheus.StandardError.ReadLineAsync(TestContext.Current.CancellationToken) is { } line
                && !line.Contains("Server is ready", StringComparison.Ordinal)
            ) { }

            const string Ratio = """avg(latency{instance=~"$canaries"}) / avg(latency{instance=~"$stable"})""";
            var gate = $"--steps 25 --prometheus http://{address} --max 1.5 --query";
            await cluster.RollAsync("new", 2, "parse error", gate, "avg(");
            await cluster.RollAsync("new", 0, "is completed", gate, Ratio, "--bake=1s", "--wait");
            await cluster.RollAsync("slow", 1, "the value is 3 (max 1.5)", gate, Ratio, "--bake=20s", "--wait");
            await cluster.RollAsync("unseen", 0, "Rollout 5", gate, "no_such_metric", "--bake=1s", "--gate-timeout=5s");
            var rollouts = cluster.Fleet.Instances[0].Client.Rollouts;
            await Wait.UntilAsync(
                async () =>
                    await rollouts.GetAsync(5) is { State: Concord.Client.Configs.RolloutPhase.Paused, Passed: 0 },
                "it pauses without data"
            );
        }
        finally
        {
            prometheus.Kill();
            await prometheus.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static Process StartPrometheus(TemporaryDirectory directory, string address, string target)
    {
        var file = directory.Write(
            "prometheus.yml",
            $"""
            scrape_configs:
            - job_name: shop
              scrape_interval: 500ms
              honor_labels: true
              static_configs:
              - targets: ['{target}']
            """
        );
        string[] arguments =
        [
            $"--config.file={file}",
            $"--storage.tsdb.path={directory.Path}/data",
            $"--web.listen-address={address}",
        ];
        return Process.Start(new ProcessStartInfo("prometheus", arguments) { RedirectStandardError = true })!;
    }

    private static async Task<WebApplication> ServeAsync(Func<string, string> answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        app.Run(async http =>
        {
            using var body = new StreamReader(http.Request.Body);
            http.Response.ContentType = "text/plain; version=0.0.4";
            await http.Response.WriteAsync(answer(await body.ReadToEndAsync()));
        });
        await app.StartAsync();
        return app;
    }
}
