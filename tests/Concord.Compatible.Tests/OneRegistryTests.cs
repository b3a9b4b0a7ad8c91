using System.Text.RegularExpressions;
using Concord.Tests.Compatible.Dns;
using Concord.Tests.Compatible.Eureka;
using DNS.Protocol;

namespace Concord.Tests.Compatible;

public sealed class OneRegistryTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "consul")
{
    [Theory]
    [InlineData("concord")]
    [InlineData("consul")]
    [InlineData("eureka")]
    [InlineData("nacos")]
    public async Task An_instance_of_one_API_is_found_through_all_others_until_its_maintenance(string api)
    {
        var name = $"any-{api}";
        using var nacos = await JavaClient.ConnectAsync(Host);
        nacos.Token = await Host.CliAsync("token", "create", name, "--role", "r");
        await (
            api switch
            {
                "concord" => RegisterAsync(name, "one", "http://127.0.0.5:8080"),
                "consul" => AskAsync(
                    api,
                    "PUT /v1/agent/service/register",
                    $$"""{"Name": "{{name}}", "Address": "127.0.0.5", "Port": 8080}"""
                ),
                "eureka" => AskAsync(api, $"POST /eureka/apps/{name}", EurekaTests.Body(name)),
                _ => nacos.CallAsync(
                    "InstanceRequest",
                    new
                    {
                        type = "registerInstance",
                        serviceName = name,
                        instance = new { ip = "127.0.0.5", port = 8080 },
                    }
                ),
            }
        );
        Assert.Equal(["concord", "consul", "eureka", "nacos", "dns"], await ServingAsync());

        var listed = await AskAsync("concord", $"GET /v1/services/{name}/instances");
        await Host.CliAsync(
            "service",
            "maintenance",
            name,
            $"{listed.Json.GetProperty("instances")[0].GetProperty("id")}"
        );
        Assert.Empty(await ServingAsync());

        async Task<IEnumerable<string>> ServingAsync()
        {
            (string Api, object Answer, string Pattern)[] answers =
            [
                (
                    "concord",
                    await AskAsync("concord", $"GET /v1/services/{name}/instances?healthy=true"),
                    "127.0.0.5.*8080"
                ),
                (
                    "consul",
                    await AskAsync("consul", $"GET /v1/health/service/{name}?passing"),
                    "127.0.0.5\",\"Port\":8080"
                ),
                ("eureka", await AskAsync("eureka", $"GET /eureka/apps/{name}"), ">127.0.0.5<.*>8080<.*>UP<"),
                ("nacos", await nacos.CallAsync("ServiceQueryRequest", new { serviceName = name }), "127.0.0.5.*8080"),
                ("dns", await DnsTests.LookUpAsync(Host, $"{name}.service.consul", RecordType.SRV), "7f000005.*:8080"),
            ];
            return answers
                .Where(static one => Regex.IsMatch($"{one.Answer}", one.Pattern))
                .Select(static one => one.Api);
        }
    }

    private Task<Reply> AskAsync(string api, string request, string? body = null) =>
        Host.SendAsync(api, request, body, SecuredCluster.Alice, member: body is null ? 1 : 2);
}
