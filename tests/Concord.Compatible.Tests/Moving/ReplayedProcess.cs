using System.Text.Json;

namespace Concord.Tests.Compatible.Moving;

/// <summary>
/// A process that offers the service "shop" and calls it. It sends the requests of a real client, and has that client's
/// default intervals. The test decides when they are due, and which registry is behind the address.
/// </summary>
internal abstract class ReplayedProcess(int port) : IDisposable
{
    /// <summary>The ports in the list that this process holds.</summary>
    public HashSet<int> Known { get; protected set; } = [];

    public int Port => port;

    public abstract int BeatSeconds { get; }

    /// <summary>0 for a client that hears of changes at once. Its replay reads the list after each step.</summary>
    public abstract int PollSeconds { get; }

    public abstract Task RegisterAsync(AdapterHost registry);

    public abstract Task BeatAsync(AdapterHost registry);

    public abstract Task PollAsync(AdapterHost registry);

    public virtual void Dispose() { }
}

/// <summary>Netflix's DiscoveryClient, with the intervals of Spring Cloud.</summary>
internal sealed class EurekaProcess(int port) : ReplayedProcess(port)
{
    public override int BeatSeconds => 30;

    public override int PollSeconds => 30;

    public override async Task RegisterAsync(AdapterHost registry)
    {
        var instance = new
        {
            app = "SHOP",
            instanceId = $"shop-{Port}",
            hostName = "127.0.0.1",
            port = Port,
            status = "UP",
        };
        (await SendAsync(registry, "POST /eureka/apps/SHOP", JsonSerializer.Serialize(new { instance }))).Is(204);
    }

    /// <summary>Several clients throw on a 404 that has a body, and so never register again.</summary>
    public override async Task BeatAsync(AdapterHost registry)
    {
        if (await SendAsync(registry, $"PUT /eureka/apps/SHOP/shop-{Port}?status=UP") is { Status: 404, Text: "" })
        {
            await RegisterAsync(registry);
        }
    }

    /// <summary>The client applies a delta, and fetches everything only if its hash code then differs.</summary>
    public override async Task PollAsync(AdapterHost registry)
    {
        var delta = await ListAsync(registry, "apps/delta");
        Known.UnionWith(PortsOf(delta));
        if (!delta.GetProperty("apps__hashcode").ValueEquals($"UP_{Known.Count}_"))
        {
            Known = [.. PortsOf(await ListAsync(registry, "apps"))];
        }
    }

    private static IEnumerable<int> PortsOf(JsonElement list) =>
        from application in list.GetProperty("application").EnumerateArray()
        from one in application.GetProperty("instance").EnumerateArray()
        where one.GetProperty("status").ValueEquals("UP")
        select one.GetProperty("port").GetProperty("$").GetInt32();

    private static async Task<JsonElement> ListAsync(AdapterHost registry, string path) =>
        (await SendAsync(registry, $"GET /eureka/{path}")).Is(200).Json.GetProperty("applications");

    private static Task<Reply> SendAsync(AdapterHost registry, string request, string? body = null) =>
        registry.SendAsync("eureka", request, body, headers: ("Accept", "application/json"));
}

/// <summary>Spring Cloud Consul with heartbeats and reregister-service-on-failure, and a caller that watches.</summary>
internal sealed class ConsulProcess(int port) : ReplayedProcess(port)
{
    /// <summary>Two thirds of the time to live.</summary>
    public override int BeatSeconds => 20;

    public override int PollSeconds => 0;

    public override async Task RegisterAsync(AdapterHost registry)
    {
        var body = JsonSerializer.Serialize(
            new
            {
                Name = "shop",
                ID = $"shop-{Port}",
                Port,
                Check = new { TTL = "30s" },
            }
        );
        (await registry.SendAsync("consul", "PUT /v1/agent/service/register", body)).Is(200);
    }

    public override async Task BeatAsync(AdapterHost registry)
    {
        if (await registry.SendAsync("consul", $"PUT /v1/agent/check/pass/service:shop-{Port}") is { Status: 404 })
        {
            await RegisterAsync(registry);
        }
    }

    /// <summary>An index of the old registry is far ahead of the new one. It must not make the query wait.</summary>
    public override async Task PollAsync(AdapterHost registry)
    {
        var list = await registry.SendAsync("consul", "GET /v1/health/service/shop?passing&index=90000000&wait=10m");
        Known =
        [
            .. list.Is(200)
                .Json.EnumerateArray()
                .Select(static one => one.GetProperty("Service").GetProperty("Port").GetInt32()),
        ];
    }
}

/// <summary>Nacos' clients ignore a list whose time is older than that of the list they hold.</summary>
internal abstract class NacosProcess(int port) : ReplayedProcess(port)
{
    private long _time;

    protected void Take(JsonElement list)
    {
        var time = list.GetProperty("lastRefTime").GetInt64();
        if (time >= _time)
        {
            _time = time;
            Known =
            [
                .. list.GetProperty("hosts").EnumerateArray().Select(static one => one.GetProperty("port").GetInt32()),
            ];
        }
    }
}

/// <summary>The Java client of Nacos 1, which sends light beats.</summary>
internal sealed class NacosHttpProcess(int port) : NacosProcess(port)
{
    private const int Unknown = 20404;

    public override int BeatSeconds => 5;

    /// <summary>The client takes it from the field cacheMillis of the last list.</summary>
    public override int PollSeconds => 3;

    private string Query => $"serviceName=shop&ip=127.0.0.1&port={Port}";

    public override async Task RegisterAsync(AdapterHost registry) =>
        (await registry.SendAsync("nacos", $"POST /nacos/v1/ns/instance?{Query}")).Is(200);

    public override async Task BeatAsync(AdapterHost registry)
    {
        var reply = await registry.SendAsync("nacos", $"PUT /nacos/v1/ns/instance/beat?{Query}");
        if (reply.Is(200).Json.GetProperty("code").GetInt32() == Unknown)
        {
            await RegisterAsync(registry);
        }
    }

    public override async Task PollAsync(AdapterHost registry)
    {
        var list = await registry.SendAsync("nacos", "GET /nacos/v1/ns/instance/list?serviceName=shop");
        Take(list.Is(200, $"\"cacheMillis\":{PollSeconds * 1000}").Json);
    }
}

/// <summary>The Java client of Nacos 2 and 3, which Dubbo uses too. The switch has closed its connection.</summary>
internal sealed class NacosGrpcProcess(int port) : NacosProcess(port)
{
    private AdapterHost? _registry;
    private JavaClient? _connection;

    /// <summary>The interval of the task that repeats registrations and subscriptions on a new connection.</summary>
    public override int BeatSeconds => 3;

    public override int PollSeconds => 0;

    public override async Task RegisterAsync(AdapterHost registry)
    {
        _connection?.Dispose();
        (_registry, _connection) = (registry, await JavaClient.ConnectAsync(registry));
        await _connection.CallAsync(
            "InstanceRequest",
            new
            {
                type = "registerInstance",
                serviceName = "shop",
                instance = new { ip = "127.0.0.1", port = Port },
            }
        );
    }

    public override Task BeatAsync(AdapterHost registry) =>
        registry == _registry ? Task.CompletedTask : RegisterAsync(registry);

    public override async Task PollAsync(AdapterHost registry)
    {
        if (registry == _registry)
        {
            var found = await _connection!.CallAsync("ServiceQueryRequest", new { serviceName = "shop" });
            Take(found.GetProperty("serviceInfo"));
        }
    }

    public override void Dispose()
    {
        _connection?.Dispose();
        base.Dispose();
    }
}
