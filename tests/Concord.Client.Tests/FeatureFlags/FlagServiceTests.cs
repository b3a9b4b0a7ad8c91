using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Concord.Client;
using Concord.Configuration.Encryption;
using Concord.Extensions;
using Concord.Tests.Approvals;
using Concord.Tests.Client;
using Concord.Tests.Redis;
using Concord.Tests.Rules;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.FeatureManagement;
using Microsoft.FeatureManagement.FeatureFilters;

namespace Concord.Tests.FeatureFlags;

/// <summary>From the command line to services, at a server with access control where prod needs an approval.</summary>
public sealed class FlagServiceTests : IAsyncLifetime
{
    private const string Ofrep = "/v1/apps/orders/dev/ofrep/v1/evaluate/flags";
    private const string Ann = """{"context": {"targetingKey": "ann", "plan": 1}}""";

    private Team _team = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _team = await Team.StartAsync(static o => o with { Secrets = new() { Key = LocalMasterKey.Generate() } });
        await _team.OkAsync("root", "config put orders/dev limit=1", "config publish orders/dev -m m");
    }

    public ValueTask DisposeAsync() => _team.DisposeAsync();

    [Fact]
    [SystemTest]
    public async Task Dotnet_the_OFREP_provider_and_Microsofts_JavaScript_library_choose_the_same_users()
    {
        var modules = Repository.PathOf("artifacts/clients/node_modules");
        Assert.SkipUnless(
            Programs.Has("node") && Directory.Exists($"{modules}/@openfeature"),
            "OpenFeature not found: .ci/run installs it"
        );
        await _team.OkAsync(
            "pat",
            "flag on orders/dev NewCheckout --percent 10 --users Zoë-1 --groups beta=50 --exclude Zoë-0",
            "flag on orders/dev page-size --percent 80 --variant small=30:12 --variant large=70:48"
        );
        using var host = await StartAsync();
        var features = host.Services.GetRequiredService<IVariantFeatureManager>();
        var users = Enumerable
            .Range(0, 300)
            .Select(static n => new TargetingContext { UserId = $"Zoë-{n}", Groups = n % 5 == 0 ? ["beta"] : [] })
            .ToList();
        var dotnet = new List<string>();
        foreach (var user in users)
        {
            var isOn = await features.IsEnabledAsync("NewCheckout", user, Stop);
            var variant = await features.GetVariantAsync("page-size", user, Stop);
            dotnet.Add($"{(isOn ? "true" : "false")} {variant.Configuration.Value}");
        }

        string[] arguments =
        [
            Repository.PathOf("tests/Concord.Client.Tests/FeatureFlags/evaluate.js"),
            $"{_team.Server.Url}/v1/apps/orders/dev",
            JsonSerializer.Serialize(users),
        ];
        using var node = Process.Start(
            new ProcessStartInfo("node", arguments)
            {
                RedirectStandardOutput = true,
                Environment = { ["NODE_PATH"] = modules },
            }
        )!;
        var others = JsonSerializer.Deserialize<Dictionary<string, List<string>>>(
            await node.StandardOutput.ReadToEndAsync(Stop)
        )!;

        Assert.Equal(4, dotnet.Distinct().Count());
        Assert.Equal(dotnet, others["ofrep"]);
        Assert.Equal(dotnet, others["microsoft"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_starts_before_its_first_flag_and_follows_every_change(bool mergesSources)
    {
        using var host = await StartAsync(mergesSources);
        var features = host.Services.GetRequiredService<IFeatureManager>();
        Assert.False(await features.IsEnabledAsync("beta"));
        Assert.All(host.Services.GetRequiredService<ConcordStatus>().Views, static view => Assert.True(view.IsHealthy));

        await _team.OkAsync(
            "pat",
            "config put orders/dev/flags beta:enabled=true plain:id=x",
            "config publish orders/dev -m m"
        );
        await Wait.UntilAsync(() => features.IsEnabledAsync("beta"), "it is on");
        Assert.Equal(["beta"], await features.GetFeatureNamesAsync().ToListAsync(Stop));
        await _team.OkAsync("pat", "flag set orders/dev beta --percent 10");
        await Wait.UntilAsync(async () => !await features.IsEnabledAsync("beta"), "it needs a user");
        await _team.OkAsync("pat", "flag set orders/dev beta --percent 100");
        await Wait.UntilAsync(() => features.IsEnabledAsync("beta"), "it needs no user");
    }

    [Fact]
    public async Task Rights_and_approvals_apply_but_not_the_schema_of_the_settings()
    {
        await using var root = _team.Server.Client("root", "root");
        await root.Schemas.PutAsync(
            "orders",
            """{"properties": {"limit": {}}, "additionalProperties": false}""",
            "root",
            Stop
        );
        await _team.OkAsync("root", "role grant-config r publish orders");
        await _team.RefusedAsync("alice", "flag on orders/dev f", "Permission denied");
        await _team.RefusedAsync("eve", "flag on orders/dev f", "--draft");
        await _team.RefusedAsync("pat", "flag on orders/prod f", "--draft");
        await _team.RefusedAsync("pat", "flag on orders/dve f --yes", "Did you mean 'dev'?");

        await _team.OkAsync("eve", "flag on orders/prod f --draft");
        await _team.OkAsync("pat", $"review publish {await _team.ApproveAsync()}");
        await _team.OkAsync("eve", "flag on orders/prod g --draft");
        var review = await _team.ApproveAsync();
        await _team.RefusedAsync("pat", "flag off orders/prod f", "needs 1 approval");
        await _team.OkAsync("sam", "flag off orders/prod f --emergency errors");

        // The emergency has left the review of the other flag open.
        var shown = JsonElement.Parse(await _team.OkAsync("amy", $"review show {review} -o json"));
        await _team.OkAsync("amy", $"review approve {review} --plan {shown.GetProperty("change").GetProperty("plan")}");
        await _team.OkAsync("pat", $"review publish {review}");
        Assert.Matches(@"f +off.*\ng +on", await _team.OkAsync("eve", "flag list orders/prod"));
        await _team.RefusedAsync("pat", "flag off orders/dev typo", "There is no flag");
    }

    [Fact]
    public async Task Off_names_the_overlays_and_the_variant_and_fails_where_the_flag_stays_on()
    {
        await _team.OkAsync(
            "root",
            "flag on orders/dev size --variant small=50:12 --variant large=50:48",
            "flag off orders/dev size",
            "flag on orders/dev@zone=eu size",
            "flag on orders/default size --emergency test"
        );

        Assert.Matches(
            "includes orders/dev/flags@zone=eu.\nWhile it is off, everybody gets the variant small, with the value 12",
            await _team.OkAsync("pat", "flag off orders/dev size")
        );
        await _team.OkAsync("pat", "flag on orders/dev size");
        await _team.RefusedAsync(
            "root",
            "flag off orders/default size --emergency test",
            "is published, but 'size' stays on in orders/dev/flags."
        );
    }

    [Fact]
    public async Task OFREP_answers_with_the_shapes_and_codes_of_its_specification()
    {
        await _team.OkAsync(
            "pat",
            "flag set orders/dev dark",
            "flag on orders/dev half --percent 50",
            "flag on orders/dev ten --groups 10"
        );
        (string User, string Path, string Body, int Status, string Answer)[] cases =
        [
            ("eve", "/dark", Ann, 200, """^{"key":"dark","value":false,"reason":"STATIC","variant":"off","""),
            ("eve", "/half", Ann, 200, "SPLIT"),
            ("eve", "/half", """{"context": {"targetingKey": 42}}""", 200, "SPLIT"),
            ("eve", "/half", """{"context": {"targetingKey": null}}""", 400, "TARGETING_KEY_MISSING"),
            ("eve", "/half", """{"context": {"targetingKey": [42]}}""", 400, "must be a text or a number"),
            ("eve", "/half", """{"context": {"targetingKey": "\ud800"}}""", 400, "INVALID_CONTEXT"),
            ("eve", "/half", "{}", 400, """^{"key":"half","errorCode":"TARGETING_KEY_MISSING","""),
            ("eve", "/none", Ann, 404, """^{"key":"none","errorCode":"FLAG_NOT_FOUND","""),
            ("eve", "", "{}", 200, """^{"flags":\[{"key":"dark",.*TARGETING_KEY_MISSING"""),
            ("eve", "/ten", """{"context": {"groups": [null, {}, 10]}}""", 200, "true,.*variant.:.on"),
            ("eve", "/ten", """{"context": {"groups": "10"}}""", 200, "true,.*variant.:.on"),
            ("eve", "/ten", """{"context": {"targetingKey": "ann", "groups": {"10": 1}}}""", 200, "false,"),
            ("eve", "", """{"context": {"groups": "\ud800"}}""", 400, "INVALID_CONTEXT"),
            ("eve", "", """{"context": 1}""", 400, """^{"errorCode":"INVALID_CONTEXT","""),
            ("alice", "", Ann, 403, "Permission denied"),
        ];
        foreach (var (user, path, body, status, expected) in cases)
        {
            var answer = await _team.RestAsync(user, "POST", Ofrep + path, body);
            Assert.Matches(expected, answer.Body);
            Assert.Equal(status, (int)answer.Status);
        }

        for (var id = 0; id < 20; id++)
        {
            Assert.Equal(await HalfAsync($"\"{id}\""), await HalfAsync($"{id}"));
        }

        async Task<string> HalfAsync(string key) =>
            (
                await _team.RestAsync("eve", "POST", $"{Ofrep}/half", $$"""{"context": {"targetingKey": {{key}} } }""")
            ).Body;
    }

    [Theory]
    [InlineData("eve", "dev", "/f", 200, "\"value\":true")]
    [InlineData("eve", "dev", "", 200, "\"flags\":[{\"key\":\"f\"")]
    [InlineData("eve", "", "/f", 400, "header Concord-Environment")]
    [InlineData("alice", "dev", "/f", 403, "Permission denied")]
    public async Task At_the_root_headers_name_the_view(
        string user,
        string environment,
        string path,
        int status,
        string text
    )
    {
        await _team.OkAsync("pat", "flag on orders/dev f");
        using var http = new HttpClient { BaseAddress = new(_team.Server.Url) };
        http.DefaultRequestHeaders.Add("X-API-Key", await _team.Server.TokenAsync(user, user));
        http.DefaultRequestHeaders.Add("Concord-Application", "orders");
        http.DefaultRequestHeaders.Add("Concord-Environment", environment);

        using var answer = await http.PostAsync("/ofrep/v1/evaluate/flags" + path, new StringContent(Ann), Stop);

        Assert.Contains(text, await answer.Content.ReadAsStringAsync(Stop));
        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public async Task The_ETag_of_all_flags_changes_with_the_groups_of_the_user()
    {
        await _team.OkAsync("pat", "flag on orders/dev f --groups beta");
        using var http = new HttpClient { BaseAddress = new(_team.Server.Url) };
        http.DefaultRequestHeaders.Add("X-API-Key", await _team.Server.TokenAsync("eve", "eve"));
        http.DefaultRequestHeaders.IfNoneMatch.Add((await PostAsync(Ann)).Headers.ETag!);

        Assert.Equal(HttpStatusCode.NotModified, (await PostAsync(Ann)).StatusCode);
        Assert.Equal(
            HttpStatusCode.OK,
            (await PostAsync("""{"context": {"targetingKey": "ann", "groups": ["beta"]}}""")).StatusCode
        );

        Task<HttpResponseMessage> PostAsync(string body) => http.PostAsync(Ofrep, new StringContent(body), Stop);
    }

    [Fact]
    public async Task Only_a_service_with_the_right_gets_a_secret_variant()
    {
        await _team.OkAsync(
            "root",
            "flag on orders/dev f --variant a=100",
            "config put orders/dev/flags f:variants:0:configuration_value=hunter --secret-key f:variants:0:conf*",
            "config publish orders/dev -m m"
        );

        Assert.Matches("hunter", (await _team.RestAsync("root", "POST", Ofrep, Ann)).Body);
        Assert.Equal(HttpStatusCode.Forbidden, (await _team.RestAsync("eve", "POST", Ofrep, Ann)).Status);
        Assert.DoesNotMatch("hunter", await _team.OkAsync("root", "flag eval orders/dev --for ann"));
        Assert.DoesNotMatch("hunter", await _team.OkAsync("root", "flag list orders/dev -o json"));
    }

    private async Task<IHost> StartAsync(bool mergesSources = false)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { ApplicationName = "orders", EnvironmentName = "Development" }
        );
        builder.AddConcord(options =>
        {
            options.Endpoints.Add(_team.Server.Url);
            (options.Credentials, options.Cache.Enabled) = (new ConcordCredentials("eve", "eve"), false);
        });
        builder.AddConcordFlags();
        builder.Services.Configure<ConfigurationFeatureDefinitionProviderOptions>(options =>
            options.CustomConfigurationMergingEnabled = mergesSources
        );
        builder.Services.AddFeatureManagement();
        var host = builder.Build();
        await host.StartAsync(Stop);
        return host;
    }
}
