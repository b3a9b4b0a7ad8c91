using System.Diagnostics;
using Concord.Gateway.Admission;
using Concord.Shared.Routing.Gateway;
using Microsoft.AspNetCore.Routing.Patterns;
using Yarp.ReverseProxy.Configuration;

namespace Concord.Gateway.Routes;

/// <summary>
/// Tries the routes in a separate router first. The framework finds some errors only there, and a router that has
/// failed once accepts no later routes either. So invalid routes must never reach the gateway's own router.
/// </summary>
internal sealed class RouteValidator(IConfigValidator validator, Capacity capacity)
{
    /// <returns>The reason why the routes cannot be used. Null if they can.</returns>
    public string? FaultOf(GatewayRoutes routes)
    {
        try
        {
            var configs = RouteTranslation.RoutesOf(routes.Routes);
            // The validators only read memory, so this does not block.
            var faults = configs
                .SelectMany(config => validator.ValidateRouteAsync(config).AsTask().GetAwaiter().GetResult())
                .ToList();
            if (faults.Count > 0)
            {
                return string.Join(' ', faults.Select(fault => fault.Message));
            }

            if (!RouterSize.Fits(routes.Routes, capacity.RouterBytes))
            {
                return "They combine into too many cases for the memory of this gateway. Give each route both hosts "
                    + "and a path, begin the paths with text instead of parameters, or give the gateway more memory.";
            }

            Match(configs);
            return null;
        }
        catch (Exception error)
            when (error is InvalidOperationException or ArgumentException or FormatException or RoutePatternException)
        {
            return error.Message;
        }
    }

    /// <summary>The framework builds its router for the first request.</summary>
    private static void Match(IReadOnlyList<RouteConfig> configs)
    {
        using var listener = new DiagnosticListener("Concord.Gateway.RouteValidator");
        using var services = new ServiceCollection()
            .AddLogging()
            .AddRouting()
            .AddSingleton(listener)
            .BuildServiceProvider();
        var app = new ApplicationBuilder(services);
        app.UseRouting();
        app.UseEndpoints(endpoints =>
            endpoints.DataSources.Add(new DefaultEndpointDataSource(configs.Select(EndpointOf)))
        );
        app.Build()(
                new DefaultHttpContext
                {
                    RequestServices = services,
                    Request =
                    {
                        Method = HttpMethods.Get,
                        Path = "/",
                        Host = new("localhost"),
                    },
                }
            )
            .GetAwaiter()
            .GetResult();
    }

    private static RouteEndpoint EndpointOf(RouteConfig config)
    {
        var metadata = new List<object>();
        if (config.Match.Hosts is { Count: > 0 } hosts)
        {
            metadata.Add(new HostAttribute([.. hosts]));
        }

        if (config.Match.Methods is { Count: > 0 } methods)
        {
            metadata.Add(new HttpMethodMetadata(methods));
        }

        return new(
            static _ => Task.CompletedTask,
            RoutePatternFactory.Parse(config.Match.Path!),
            config.Order ?? 0,
            new(metadata),
            config.RouteId
        );
    }
}
