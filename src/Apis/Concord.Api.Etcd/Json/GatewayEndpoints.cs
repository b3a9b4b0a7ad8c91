using Concord.Http.Calls;
using Grpc.Core;

namespace Concord.Api.Etcd.Json;

/// <summary>
/// The API of etcd as JSON over HTTP, for scripts and for languages without gRPC. Requests are POST, the fields have
/// their original names, bytes are base64, and 64-bit numbers are strings. Each call goes to the gRPC API of this
/// server, so the same rules apply.
/// </summary>
public static class GatewayEndpoints
{
    public static IServiceCollection AddGateway(this IServiceCollection services) =>
        services.AddSingleton<GatewayChannel>();

    /// <summary>
    /// Clients of etcd 3.2 to 3.4 use older paths. They are changed before anything else reads the path, so that all
    /// rules for /v3 apply to them.
    /// </summary>
    public static RequestDelegate TakeOldPaths(RequestDelegate next) =>
        http =>
        {
            if (
                http.Request.Path.StartsWithSegments("/v3beta", out var rest)
                || http.Request.Path.StartsWithSegments("/v3alpha", out rest)
            )
            {
                http.Request.Path = "/v3" + rest;
            }

            return next(http);
        };

    /// <summary>The routes are open, because the gate checks the gRPC call that each of them makes.</summary>
    public static void MapGateway(this LazyRoutes routes) => routes.Add(EndpointPolicy.Open, MapMethods, "v3");

    private static void MapMethods(IEndpointRouteBuilder routes)
    {
        foreach (var route in EtcdJsonRoutes.All)
        {
            var method = new Lazy<GatewayMethod>(
                () => GatewayMethod.For(route, routes.ServiceProvider.GetRequiredService<GatewayChannel>()),
                LazyThreadSafetyMode.PublicationOnly
            );
            routes.MapPost(route.Path, (RequestDelegate)(http => method.Value.AnswerPostAsync(http)));
            routes.MapGet(route.Path, (RequestDelegate)(http => AnswerGetAsync(method, http)));
        }

        routes.Map("/v3/{**rest}", static (HttpContext http) =>
            new HttpExchange(http).FailAsync(new Status(StatusCode.NotFound, "Not Found"))
        );
    }

    /// <summary>
    /// A browser cannot send and receive a stream with POST. A web socket can, and it begins with GET.
    /// </summary>
    private static async Task AnswerGetAsync(Lazy<GatewayMethod> method, HttpContext http)
    {
        if (!http.WebSockets.IsWebSocketRequest)
        {
            await new HttpExchange(http).FailAsync(new Status(StatusCode.Unimplemented, "Method Not Allowed"));
            return;
        }

        using var socket = await http.WebSockets.AcceptWebSocketAsync();
        await method.Value.AnswerAsync(http, new WebSocketExchange(socket, http.Features.Get<RequestMemory>()));
    }
}
