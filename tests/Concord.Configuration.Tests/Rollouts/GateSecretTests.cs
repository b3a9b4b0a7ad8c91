using System.Collections.Concurrent;
using System.Net;
using Concord.Configuration.Encryption;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Tests.Approvals;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Rollouts;

public sealed class GateSecretTests : IAsyncLifetime
{
    private const string Header = "Authorization=monitoring/dev:Api:Token";
    private const string Start = "rollout start orders/dev -m m";
    private readonly ConcurrentQueue<(string Path, string Header, string Body)> _got = new();
    private WebApplication _gate = null!;
    private Team _team = null!;

    private string Url => _gate.Urls.Single();

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _gate = builder.Build();
        _gate.Run(async http =>
        {
            using var body = new StreamReader(http.Request.Body);
            var header = http.Request.Headers.Authorization.ToString();
            _got.Enqueue((http.Request.Path, header, await body.ReadToEndAsync()));
            if (http.Request.Path == "/moved")
            {
                http.Response.Redirect("/elsewhere");
            }

            await http.Response.WriteAsync($$"""{"pass": true, "reason": "{{header}}", "error": "{{header}}"}""");
        });
        await _gate.StartAsync();
        _team = await Team.StartAsync(static options =>
            options with
            {
                CheckPrivateTargets = [new(IPAddress.Loopback, 32)],
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );
        await _team.OkAsync("pat", "config put orders/dev a=1");
        await _team.OkAsync("root", "config put monitoring/dev Plain=1");
        await PublishAsync("Bearer t0ken");
    }

    public async ValueTask DisposeAsync()
    {
        await _team.DisposeAsync();
        await _gate.DisposeAsync();
    }

    [Fact]
    public async Task A_gate_sends_only_the_value_that_its_author_could_read()
    {
        var start = $"{Start} --webhook {Url} --webhook-header {Header}";
        await _team.RefusedAsync("pat", start, "read-secrets");
        await _team.RefusedAsync("pat", $"{start} --dry-run", "read-secrets");
        var body =
            $$"""{"plan": {"gates": [{"url": "{{Url}}", "secretHeaders": {"A": "monitoring/dev:Api:Token"} }]} }""";
        Assert.Equal(HttpStatusCode.Forbidden, (await _team.RestAsync("pat", "POST", "/v1/rollouts", body)).Status);
        Assert.Empty(_got);

        await _team.OkAsync("root", "role grant-config pat read-secrets monitoring/dev");
        await _team.OkAsync("pat", start);
        await PublishAsync("Bearer later");
        var stored = _team.Service<ConfigStore>().State().Rollout(5)!;
        var readings = await _team
            .Service<GateClient>()
            .MeasureAsync(stored, new(0, default, [], []), TestContext.Current.CancellationToken);

        Assert.Equal(["Bearer t0ken", "Bearer t0ken"], _got.Select(static one => one.Header));
        Assert.Equal("the webhook agrees: (hidden, because the gate sends a secret)", readings[0].Summary);
        Assert.DoesNotContain(
            "t0ken",
            await _team.OkAsync("root", "kv get /concord/ --prefix"),
            StringComparison.Ordinal
        );
        await _team.ShowsAsync("root", "audit list -o json", $"Api:Token to {Url}");
    }

    [Fact]
    public async Task A_mistake_is_refused_without_the_value()
    {
        var hook = $"{Start} --webhook {Url}/moved --webhook-header";
        await _team.RefusedAsync("root", $"{hook} {Header}", "status 302");
        await _team.RefusedAsync(
            "root",
            $"{Start} --prometheus {Url} --query up --max 1 --prometheus-header {Header}",
            "query: (hidden"
        );
        await _team.RefusedAsync("root", $"{hook} Authorization=t0ken", "not the value");
        await _team.RefusedAsync("root", $"{hook} Host=monitoring/dev:Api:Token", "reserved");
        await _team.RefusedAsync("root", $"{hook} =monitoring/dev:Api:Token", "invalid");
        await _team.RefusedAsync("root", $"{hook} A=monitoring/dev:Plain", "no published secret");
        await _team.RefusedAsync("root", $"{Start} --webhook-header {Header}", "has no gate");
        await PublishAsync("two\nlines");
        await _team.RefusedAsync("root", $"{hook} {Header}", "one line");

        Assert.Equal(["/moved", "/api/v1/query"], _got.Select(static one => one.Path));
        Assert.Equal("query=up", _got.Last().Body);
        using var afterTrial = PrometheusGate.Request(new(Url, "up"), new(0, default, [], []), isTrial: false);
        Assert.Equal("query=up&partial_response=false", await afterTrial.Content!.ReadAsStringAsync());
    }

    private Task<string> PublishAsync(string token) =>
        _team.OkAsync(
            "root",
            $"config put monitoring/dev \"Api:Token={token}\" --secret",
            "config publish monitoring/dev -m m"
        );
}
