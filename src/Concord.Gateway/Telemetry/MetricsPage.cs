using System.Diagnostics.Metrics;
using Concord.Client;
using Prometheus;

namespace Concord.Gateway.Telemetry;

/// <summary>
/// The metrics of the gateway and its libraries in the text format of Prometheus. The names follow OpenTelemetry's
/// rules for Prometheus: '_' for '.', the unit, and _total for counters. This class counts only after its creation, so
/// it is created with the gateway.
/// </summary>
internal sealed class MetricsPage : IDisposable
{
    // The metrics of the HTTP client are left out. Their labels contain instance addresses, so the number of series
    // would grow without limit.
    private static readonly string[] Meters =
    [
        GatewayTelemetry.MeterName,
        ClientTelemetry.Name,
        "Microsoft.AspNetCore.Server.Kestrel",
    ];

    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();
    private readonly MetricFactory _factory;
    private readonly MeterListener _listener = new();
    private readonly HashSet<Prometheus.Gauge> _observed = [];
    private readonly SemaphoreSlim _reading = new(1);

    public MetricsPage()
    {
        _factory = Metrics.WithCustomRegistry(_registry);
        _factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (Meters.Contains(instrument.Meter.Name))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Take(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Take(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Take(instrument, value, tags));
        _listener.Start();
    }

    public async Task WriteAsync(HttpContext context)
    {
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        // The page is sent afterwards, so that a client that does not read delays no other one.
        using var text = new MemoryStream();
        await _reading.WaitAsync(context.RequestAborted).ConfigureAwait(false);
        try
        {
            // Series that are no longer observed are removed.
            foreach (var gauge in _observed)
            {
                foreach (var labels in gauge.GetAllLabelValues().ToList())
                {
                    gauge.RemoveLabelled(labels);
                }
            }

            _listener.RecordObservableInstruments();
            await _registry
                .CollectAndExportAsTextAsync(text, ExpositionFormat.PrometheusText, context.RequestAborted)
                .ConfigureAwait(false);
        }
        finally
        {
            _reading.Release();
        }

        text.Position = 0;
        await text.CopyToAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
    }

    public void Dispose()
    {
        _listener.Dispose();
        _reading.Dispose();
    }

    private void Take(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var (names, values) = (new string[tags.Length], new string[tags.Length]);
        for (var i = 0; i < tags.Length; i++)
        {
            (names[i], values[i]) = (tags[i].Key.Replace('.', '_'), tags[i].Value?.ToString() ?? "");
        }

        var name =
            instrument.Name.Replace('.', '_')
            + instrument.Unit switch
            {
                "s" => "_seconds",
                "By" => "_bytes",
                _ => "",
            };
        var help = instrument.Description ?? "";
        // The registry returns an existing metric if there is one.
        switch (KindOf(instrument))
        {
            case Kind.Sum:
                _factory.CreateCounter(name + "_total", help, names).WithLabels(values).Inc(value);
                break;
            case Kind.ObservedSum:
                _factory.CreateCounter(name + "_total", help, names).WithLabels(values).IncTo(value);
                break;
            case Kind.Change:
                _factory.CreateGauge(name, help, names).WithLabels(values).Inc(value);
                break;
            case Kind.ObservedValue:
                var gauge = _factory.CreateGauge(name, help, names);
                _observed.Add(gauge);
                gauge.WithLabels(values).Set(value);
                break;
            case Kind.Distribution:
                _factory
                    .CreateHistogram(
                        name,
                        help,
                        names,
                        new() { Buckets = Prometheus.Histogram.ExponentialBuckets(0.001, 2, 16) }
                    )
                    .WithLabels(values)
                    .Observe(value);
                break;
        }
    }

    private static Kind KindOf(Instrument instrument)
    {
        var type = instrument.GetType().GetGenericTypeDefinition();
        return type == typeof(Counter<>) ? Kind.Sum
            : type == typeof(ObservableCounter<>) ? Kind.ObservedSum
            : type == typeof(UpDownCounter<>) ? Kind.Change
            : type == typeof(Histogram<>) ? Kind.Distribution
            : instrument.IsObservable ? Kind.ObservedValue
            : Kind.Unknown;
    }

    private enum Kind
    {
        /// <summary>A kind that a later framework has added. It is not written.</summary>
        Unknown,
        Sum,
        ObservedSum,
        Change,
        ObservedValue,
        Distribution,
    }
}
