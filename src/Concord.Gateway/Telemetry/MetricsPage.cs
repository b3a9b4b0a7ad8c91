using System.Diagnostics.Metrics;
using Concord.Admission;
using Concord.Client;
using Concord.Shared.Routing.Gateway;
using Concord.Transport.Telemetry;

namespace Concord.Gateway.Telemetry;

/// <summary>
/// The metrics of the gateway and its libraries in the text format of Prometheus. The names follow OpenTelemetry's
/// rules for Prometheus: '_' for '.', the unit, and _total for counters. This class counts only after its creation, so
/// it is created with the gateway.
/// </summary>
internal sealed class MetricsPage(AdmissionControl admission) : IDisposable
{
    // The metrics of the HTTP client are left out. Their labels contain instance addresses, so the number of series
    // would grow without limit.
    private static readonly string[] Meters =
    [
        GatewayTelemetry.MeterName,
        ClientTelemetry.Name,
        "Microsoft.AspNetCore.Server.Kestrel",
    ];

    /// <summary>From one millisecond to half a minute.</summary>
    private static readonly double[] Bounds =
    [
        .. Enumerable.Range(0, 16).Select(static power => (1 << power) / 1000.0),
    ];

    private readonly PrometheusText _text = new(FamilyOf);

    public Task WriteAsync(HttpContext context) =>
        _text.WriteAsync(context, admission, ClientAddress.Of(context.Connection.RemoteIpAddress));

    /// <summary>
    /// Removes the series of all other routes, because each release can bring new names. An open request can add such
    /// a series again, which then stays until the next release.
    /// </summary>
    public void KeepOnly(GatewayRoutes routes)
    {
        var services = routes.Routes.ToDictionary(static route => route.Name, static route => route.Service);
        _text.RemoveSeries(
            (names, values) =>
                names is ["route", ..]
                && (
                    !services.TryGetValue(values[0], out var service)
                    || (names is [_, "service", ..] && values[1] != service)
                )
        );
    }

    public void Dispose() => _text.Dispose();

    /// <summary>The number of routes limits the series.</summary>
    private static PrometheusFamily? FamilyOf(Instrument instrument) =>
        Meters.Contains(instrument.Meter.Name)
            ? new(instrument, NameOf(instrument)) { Bounds = Bounds, SeriesMax = int.MaxValue }
            : null;

    /// <summary>The names of the observable counters end with _total already.</summary>
    private static string NameOf(Instrument instrument)
    {
        var unit = instrument.Unit switch
        {
            "s" => "_seconds",
            "By" => "_bytes",
            _ => "",
        };
        var isCounter = instrument.GetType().GetGenericTypeDefinition() == typeof(Counter<>);
        return instrument.Name.Replace('.', '_') + unit + (isCounter ? "_total" : "");
    }
}
