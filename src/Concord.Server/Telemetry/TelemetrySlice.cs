using Concord.Admission;
using Concord.Api;
using Concord.Api.Etcd;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Http.Grpc;
using Concord.Http.InProcess;
using Concord.Registry;
using Concord.Registry.Push;
using Concord.Server.Administration;
using Concord.Server.Health;
using Concord.Server.Members;
using Concord.Settings;
using Concord.Transport;
using Concord.Transport.Telemetry;

namespace Concord.Server.Telemetry;

/// <summary>Registers the services for monitoring. Needs the replica and the configuration centre.</summary>
internal static class TelemetrySlice
{
    public const string ListenerName = "metrics";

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

        // These addresses can be open to a network that must not reach the data. They never check a password.
        services.AddSingleton(
            new ProtocolListener(ListenerName, options.ListenMetricsUrls, EndpointPolicy.Open, routes =>
                MapMonitoring(routes, telemetry, MemoryPool.OperatorHealth, MemoryPool.OperatorMetrics)
            )
            {
                IsPlainHttp1 = true,
            }
        );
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
        MirrorAndRegionInstruments.Add(telemetry.Meter, services);
        RegistryInstruments.Add(
            telemetry.Meter,
            services.GetRequiredService<RegistryHub>(),
            services.GetRequiredService<RegistryMetrics>()
        );
        if (services.GetService<ServerGossip>() is { } gossip)
        {
            GossipInstruments.Add(telemetry.Meter, gossip);
        }

        BackupInstruments.Add(telemetry.Meter, services);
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
        MapMonitoring(routes, telemetry, MemoryPool.Health, MemoryPool.Metrics);
        routes.Add(EndpointPolicy.Open, HealthEndpoints.MapVersion, "version");

        var isExtensive = options.Metrics == ServerOptions.ExtensiveMetrics;

        // The last export runs when the services are disposed, and then nothing can be mapped.
        var methods = OtlpExport.IsWanted(options) ? [.. routes.GrpcMethods] : routes.GrpcMethods;
        var calls = new GrpcCallCounts(telemetry.Meter, methods, withTimes: isExtensive);
        app.Use(calls.Count);
        if (!isExtensive && !OtlpExport.IsWanted(options))
        {
            // The fast path is enabled only if nobody needs the duration of every call, or a trace with its route.
            services.GetRequiredService<KvFastPath>().Open(calls);
            services.GetService<BypassCounts>()?.Counts = calls;
        }
    }

    /// <summary>Probes and metrics have their own budgets, because they are needed most under overload.</summary>
    private static void MapMonitoring(
        LazyRoutes routes,
        ServerTelemetry telemetry,
        MemoryPool health,
        MemoryPool metrics
    )
    {
        routes.Add(EndpointPolicy.Open with { Memory = health }, HealthEndpoints.Map, HealthEndpoints.Segments);
        routes.Add(
            EndpointPolicy.Open with
            {
                Memory = metrics,
            },
            group => group.Map("/metrics", HealthEndpoints.Get(http => AnswerMetricsAsync(http, telemetry.Text))),
            "metrics"
        );
    }

    private static Task AnswerMetricsAsync(HttpContext context, PrometheusText metrics)
    {
        var admission = context.RequestServices.GetRequiredService<AdmissionControl>();
        return metrics.WriteAsync(context, admission, ForwardedClient.AddressOf(context));
    }
}
