using System.Diagnostics;
using Concord.Settings;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Concord.Server.Telemetry;

/// <summary>
/// Sends metrics, traces and log messages to an OpenTelemetry collector, if one is configured. Headers, intervals and
/// sampling are set by OpenTelemetry's own environment variables.
/// </summary>
internal static class OtlpExport
{
    /// <summary>Ask this first. The other methods load OpenTelemetry, which takes time and memory.</summary>
    public static bool IsWanted(ServerOptions options) => options.OtlpEndpoint is not null;

    public static void Add(IServiceCollection services, ServerOptions options)
    {
        services.AddSingleton<DistributedContextPropagator>(
            new ShortTexts.WithoutBaggage(DistributedContextPropagator.Current)
        );
        services
            .AddOpenTelemetry()
            .ConfigureResource(resource => Describe(resource, options))
            .WithMetrics(metrics =>
                metrics
                    .AddMeter(ServerTelemetry.MeterName)
                    .AddMeter("System.Runtime")
                    .AddOtlpExporter(exporter => Aim(exporter, options, "v1/metrics"))
            )
            .WithTracing(traces =>
                traces
                    .AddAspNetCoreInstrumentation()
                    .AddProcessor<ShortTexts.OfSpans>()
                    .AddOtlpExporter(exporter => Aim(exporter, options, "v1/traces"))
            );
    }

    public static void Add(ILoggingBuilder logging, ServerOptions options)
    {
        logging.AddOpenTelemetry(messages =>
        {
            var resource = ResourceBuilder.CreateDefault();
            Describe(resource, options);
            messages.SetResourceBuilder(resource);
            messages.IncludeFormattedMessage = true;
            messages.AddProcessor(static _ => new ShortTexts.OfMessages());
            messages.AddOtlpExporter(exporter => Aim(exporter, options, "v1/logs"));
        });
    }

    private static void Describe(ResourceBuilder resource, ServerOptions options) =>
        resource.AddService("concord-server", serviceVersion: ServerVersion.Product, serviceInstanceId: options.Name);

    /// <summary>
    /// Over HTTP, each kind of data has its own path. OpenTelemetry does not add it to an endpoint that is set in code.
    /// </summary>
    private static void Aim(OtlpExporterOptions exporter, ServerOptions options, string path)
    {
        var isHttp = options.OtlpProtocol == ServerOptions.OtlpOverHttp;
        exporter.Protocol = isHttp ? OtlpExportProtocol.HttpProtobuf : OtlpExportProtocol.Grpc;
        exporter.Endpoint = isHttp
            ? new Uri(options.OtlpEndpoint!.AbsoluteUri.TrimEnd('/') + "/" + path)
            : options.OtlpEndpoint!;
    }
}
