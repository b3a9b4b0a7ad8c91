using Concord.Admission;
using Concord.Api;
using Concord.Api.Etcd;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Http;
using Concord.Http.Grpc;
using Concord.Http.InProcess;
using Concord.Registry;
using Concord.Registry.Push;
using Concord.Server.Administration;
using Concord.Server.Health;
using Concord.Server.Members;
using Concord.Settings;
using Concord.Transport;

namespace Concord.Server.Telemetry;

/// <summary>Registers the services for monitoring. Needs the replica and the configuration centre.</summary>
internal static class TelemetrySlice
{
    public static IServiceCollection AddTelemetry(
        this IServiceCollection services,
        ServerTelemetry telemetry,
        ServerOptions options
    )
    {
        services.AddSingleton(telemetry);
        services.AddSingleton(_ => new HealthCounts(telemetry.Meter));
        services.AddSingleton<ReplicaHealthCheck>();
        services.AddSingleton<HealthEndpoints>();
        if (OtlpExport.IsWanted(options))
        {
            OtlpExport.Add(services, options);
        }

        return services;
    }

    /// <summary>Call this when the replica exists.</summary>
    public static void MapTelemetry(this WebApplication app)
    {
        var services = app.Services;
        var telemetry = services.GetRequiredService<ServerTelemetry>();
        var options = services.GetRequiredService<ServerOptions>();
        ReplicaInstruments.Add(telemetry.Meter, services);
        EngineInstruments.Add(telemetry.Meter, services.GetRequiredService<EngineKeeper>());
        ConfigInstruments.Add(
            telemetry.Meter,
            services.GetRequiredService<ConfigHub>(),
            services.GetRequiredService<ConfigStore>()
        );
        RegistryInstruments.Add(
            telemetry.Meter,
            services.GetRequiredService<RegistryHub>(),
            services.GetRequiredService<RegistryMetrics>()
        );
        if (services.GetService<ServerGossip>() is { } gossip)
        {
            GossipInstruments.Add(telemetry.Meter, gossip);
        }

        var admission = services.GetRequiredService<AdmissionControl>();
        AdmissionMetrics.Add(telemetry.Meter, admission);
        ProcessInstruments.Add(
            telemetry.Meter,
            services.GetRequiredService<ConnectionLimit>(),
            services.GetRequiredService<MemoryBudget>()
        );

        // The counts of probes are reported before the first probe.
        _ = services.GetRequiredService<HealthCounts>();
        var routes = services.GetRequiredService<LazyRoutes>();
        routes.Add(HealthEndpoints.Map, HealthEndpoints.Segments);
        routes.Add(
            metrics =>
                metrics
                    .Map(
                        "/metrics",
                        HealthEndpoints.Get(context => AnswerMetricsAsync(context, admission, telemetry.Text))
                    )
                    .WithMetadata(OperatorPort.Served),
            "metrics"
        );

        var isExtensive = options.Metrics == ServerOptions.ExtensiveMetrics;

        // The last export runs when the services are disposed, and then nothing can be mapped.
        var methods = OtlpExport.IsWanted(options) ? [.. routes.GrpcMethods] : routes.GrpcMethods;
        var calls = new GrpcCallCounts(telemetry.Meter, methods, withTimes: isExtensive);
        app.Use(calls.Count);
        if (!isExtensive && !OtlpExport.IsWanted(options))
        {
            // The fast path is enabled only if nobody needs the duration of every call, or a trace with its route.
            services.GetRequiredService<KvFastPath>().Open(calls);
        }
    }

    private static async Task AnswerMetricsAsync(
        HttpContext context,
        AdmissionControl admission,
        PrometheusText metrics
    )
    {
        using var text = await metrics.ReadAsync(admission, ForwardedClient.AddressOf(context), context.RequestAborted);
        context.Response.ContentType = PrometheusText.ContentType;
        context.Response.ContentLength = text.Length;
        await text.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
