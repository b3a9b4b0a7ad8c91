using System.Text;
using System.Text.Json.Nodes;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The paths at which load balancers and Kubernetes probe Nacos. They need no credentials.</summary>
internal static class NacosHealth
{
    private const string NotReady = "This member has no leader, or gets no changes.";

    public static void Map(IEndpointRouteBuilder routes, IStore store)
    {
        routes.MapGet("/nacos/v1/console/health/liveness", static http => TextAsync(http, isUp: true));
        routes.MapGet("/nacos/v1/console/health/readiness", http => TextAsync(http, IsReady(http)));
        foreach (var folder in (string[])["/nacos/v2/console/health", "/nacos/v3/admin/core/state"])
        {
            routes.MapGet($"{folder}/liveness", static http => ResultAsync(http, isUp: true));
            routes.MapGet($"{folder}/readiness", http => ResultAsync(http, IsReady(http)));
        }

        routes.MapGet("/nacos/actuator/health", http =>
            http.RespondAsync(new JsonObject { ["status"] = IsReady(http) ? "UP" : "DOWN" })
        );

        // Most probes read only the status.
        bool IsReady(HttpContext http)
        {
            var isReady = store.Status.ReceivesChanges;
            http.Response.StatusCode = isReady ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
            return isReady;
        }
    }

    private static Task TextAsync(HttpContext http, bool isUp) =>
        http.RespondAsync(Encoding.UTF8.GetBytes(isUp ? "OK" : NotReady), NacosApi.Text);

    private static Task ResultAsync(HttpContext http, bool isUp) =>
        http.RespondAsync(
            new JsonObject
            {
                ["code"] = isUp ? 0 : 30000,
                ["message"] = isUp ? "success" : NotReady,
                ["data"] = isUp ? "ok" : null,
            }
        );
}
