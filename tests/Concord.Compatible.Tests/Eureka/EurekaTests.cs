using System.Xml.Linq;
using Concord.Api.Compatible.Eureka;
using Concord.Registry;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Compatible.Eureka;

public sealed class EurekaTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "eureka")
{
    /// <summary>A registration as Spring's client writes it.</summary>
    internal static string Body(string app, string id = "host:app:8080", int seconds = 900) =>
        $$"""
            {"instance": {"instanceId": "{{id}}", "app": "{{app}}", "appGroupName": null, "hostName": "127.0.0.5",
              "ipAddr": "127.0.0.5", "sid": "na", "status": "UP", "overriddenStatus": "UNKNOWN", "vipAddress": "vip-{{app}}",
              "port": {"$": 8080, "@enabled": "true"}, "securePort": {"$": 443, "@enabled": "false"}, "countryId": 1,
              "dataCenterInfo": {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"},
              "leaseInfo": {"renewalIntervalInSecs": 30, "durationInSecs": {{seconds}} }, "lastDirtyTimestamp": "1000",
              "metadata": {"@class": "java.util.Collections$EmptyMap", "zone": "eu-1", "a <b>": "\u0001&"} } }
            """;

    [Fact]
    public async Task A_Spring_service_registers_renews_and_leaves()
    {
        const string Instance = "/eureka/apps/LIFE/host:app:8080";
        (await SendAsync($"PUT {Instance}")).Is(404);
        (await SendAsync("POST /eureka/apps/LIFE", Body("LIFE"))).Is(204);
        Assert.Empty((await SendAsync($"PUT {Instance}?status=UP&lastDirtyTimestamp=1000")).Is(200).Text);
        (await SendAsync($"PUT {Instance}?status=DOWN&lastDirtyTimestamp=1001")).Is(404);
        (await SendAsync("GET /eureka/apps/")).Is(200, "\"name\":\"LIFE\",\"instance\":[{");
        (await SendAsync("GET /eureka/v2/vips/vip-life")).Is(200, "\"apps__hashcode\":\"UP_1_\"");
        Assert.Contains("eu-1", await Host.CliAsync("service", "show", "life"));

        (await SendAsync($"PUT {Instance}/status?value=OUT_OF_SERVICE")).Is(200);
        (await SendAsync($"GET {Instance}")).Is(200, "\"status\":\"OUT_OF_SERVICE\"");
        (await SendAsync($"DELETE {Instance}/status")).Is(200);
        (await SendAsync($"GET {Instance}")).Is(200, "\"status\":\"UP\"");

        (await SendAsync($"DELETE {Instance}")).Is(200);
        (await SendAsync($"GET {Instance}")).Is(404);
    }

    [Fact]
    public async Task An_expired_instance_is_told_to_register_again()
    {
        (await SendAsync("POST /eureka/apps/LATE", Body("LATE", "one", seconds: 2))).Is(204);
        await Wait.UntilAsync(
            async () => (await SendAsync("GET /eureka/apps/LATE")).Text.Contains("DOWN"),
            "it expires"
        );

        (await SendAsync("PUT /eureka/apps/LATE/one")).Is(404);
    }

    [Fact]
    public async Task A_delta_shows_a_replacement_and_only_what_the_user_may_see()
    {
        (await SendAsync("POST /eureka/apps/A-DELTA", Body("A-DELTA", "old one"))).Is(204);
        (await SendAsync("POST /eureka/apps/SECRET", Body("SECRET", "one"))).Is(204);
        Assert.Equal("MODIFIED old one", await DeltaAsync());

        (await SendAsync("DELETE /eureka/apps/A-DELTA/old%20one")).Is(200);
        (await SendAsync("DELETE /eureka/apps/SECRET/one")).Is(200);
        (await SendAsync("POST /eureka/apps/A-DELTA", Body("A-DELTA", "new"))).Is(204);
        Assert.Equal("DELETED old one, MODIFIED new", await DeltaAsync());

        async Task<string> DeltaAsync()
        {
            var reply = await Host.SendAsync("eureka", "GET /eureka/apps/delta", user: SecuredCluster.Alice, member: 2);
            return string.Join(
                ", ",
                from one in XElement.Parse(reply.Is(200).Text).Descendants("instance")
                where one.Element("app")!.Value is "A-DELTA" or "SECRET"
                select $"{one.Element("actionType")!.Value} {one.Element("instanceId")!.Value}"
            );
        }
    }

    [Fact]
    public async Task A_change_leaves_the_deltas_after_three_minutes()
    {
        var time = new FakeTimeProvider();
        using var changes = new EurekaChanges(Host.Server().Services.GetRequiredService<RegistryStore>(), time);
        await RegisterAsync("settled", "one", "http://127.0.0.1:8080");
        Assert.Contains(("settled", "one"), changes.Recent().Keys);

        time.Advance(EurekaChanges.Retention + TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(("settled", "one"), changes.Recent().Keys);
    }

    [Fact]
    public async Task A_prefix_selects_the_environment()
    {
        (await SendAsync("POST /env/prod/eureka/apps/SPLIT", Body("SPLIT", "in-prod"))).Is(204);
        (await SendAsync("POST /env/test/eureka/apps/SPLIT", Body("SPLIT", "in-test"))).Is(204);

        Assert.DoesNotContain("in-test", (await SendAsync("GET /env/prod/eureka/apps")).Is(200, "in-prod").Text);
    }

    [Fact]
    public async Task A_refusal_says_why_without_a_body_that_Spring_would_parse()
    {
        var anonymous = (await SendAsync("GET /eureka/apps/", user: null)).Is(401);
        Assert.Empty(anonymous.Text);
        Assert.NotNull(anonymous.Header("Concord-Message"));
        (await SendAsync("POST /eureka/apps/OTHER", Body("OTHER"), SecuredCluster.Alice)).Is(403, "concord role grant");
        (await SendAsync("POST /eureka/apps/OTHER", Body("ANOTHER"))).Is(400, "Mismatched");
        (await SendAsync("POST /eureka/apps/OTHER", "<instance/>")).Is(400, "JSON");
        (await SendAsync("POST /eureka/apps/OTHER", new string(' ', 300_000))).Is(400, "Shorten");
        (await SendAsync("POST /eureka/peerreplication/batch", "{}")).Is(501, "does not support");
    }
}
