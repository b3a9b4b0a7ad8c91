using Concord.Admission;
using Concord.Api;
using Concord.Api.Etcd;
using Concord.Api.Etcd.Json;
using Concord.Http.Http2;
using Concord.Server.Hosting.Web;
using Concord.Server.Telemetry;
using Concord.Server.WebConsole;
using Concord.Settings;

namespace Concord.Server.Hosting;

/// <summary>The middleware between the web server and a handler, in order. docs/design/0013-http-apis.md.</summary>
internal static class RequestPipeline
{
    /// <summary>Services that need the store are taken inside the factories, which run after it has loaded.</summary>
    public static void Build(WebApplication app, LazyRoutes clientRoutes)
    {
        var services = app.Services;
        var admission = services.GetRequiredService<AdmissionMiddleware>();
        var refusals = new WebRefusals(services.GetRequiredService<ServerTelemetry>().Meter);
        var web = new WebGate(services.GetRequiredService<ServerOptions>(), admission, refusals);

        app.Use(StreamMemory.Weigh);
        if (services.GetRequiredService<ServerOptions>().TrustedProxies is { Count: > 0 } proxies)
        {
            app.Use(new TrustedProxies(proxies).InvokeAsync);
        }

        foreach (var listener in services.GetServices<ProtocolListener>().Where(static one => one.Urls.Count > 0))
        {
            app.MapWhen(listener.HasAccepted, branch =>
            {
                var routes = listener.CreateRoutes(services);
                Route(branch, routes);
                Admit(branch);
                branch.UseEndpoints(endpoints => endpoints.DataSources.Add(routes));
            });
        }

        app.Use(next => services.GetRequiredService<KvFastPath>().Answer(next));
        app.Use(GatewayEndpoints.TakeOldPaths);
        Route(app, clientRoutes);
        app.Use(ConsoleSlice.Lead);
        Admit(app);
        app.UseWebSockets();
        ((IEndpointRouteBuilder)app).DataSources.Add(clientRoutes);

        void Route(IApplicationBuilder pipeline, LazyRoutes routes)
        {
            pipeline.Use(routes.Match);
            pipeline.UseRouting();
            pipeline.Use(routes.SelectPolicy);
            pipeline.Use(HeaderLists.Shorten);
            pipeline.Use(admission.ChargeConnectionAsync);
            pipeline.Use(web.Guard);
        }

        void Admit(IApplicationBuilder pipeline)
        {
            pipeline.Use(admission.InvokeAsync);
            pipeline.Use(handler =>
            {
                var gate = services.GetRequiredService<AuthGate>();
                CallerDelegate scope = new RequestScope(
                    services.GetRequiredService<AdmissionControl>(),
                    handler
                ).RunAsync;
                return http => gate.InvokeAsync(http, scope);
            });
        }
    }
}
