using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Concord.Admission;
using Concord.Client;
using Concord.Gateway.Admission;
using Concord.Shared.Routing.Gateway;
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
    private readonly FairScheduler _reading;
    private readonly UnreadPages _unread;

    /// <summary>The counters and histograms whose first label is the route.</summary>
    private readonly ConcurrentDictionary<Collector, bool> _ofRoutes = [];

    public MetricsPage(AdmissionControl admission, Capacity capacity)
    {
        _reading = admission.Scheduler(WorkClass.Metrics);
        _unread = new(capacity.PageBytes);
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
        var address = ClientAddress.Of(context.Connection.RemoteIpAddress);
        using (await _reading.AcquireAsync(address, context.RequestAborted).ConfigureAwait(false))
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

        await _unread.SendAsync(context, new(text.GetBuffer(), 0, (int)text.Length)).ConfigureAwait(false);
    }

    /// <summary>
    /// Removes the series of all other routes, because each release can bring new names. An open request can add such
    /// a series again, which then stays until the next release.
    /// </summary>
    public void KeepOnly(GatewayRoutes routes)
    {
        var services = routes.Routes.ToDictionary(static route => route.Name, static route => route.Service);
        foreach (var (metric, _) in _ofRoutes)
        {
            if (metric is Counter counter)
            {
                counter.GetAllLabelValues().Where(IsGone).ToList().ForEach(counter.RemoveLabelled);
            }
            else if (metric is Histogram histogram)
            {
                histogram.GetAllLabelValues().Where(IsGone).ToList().ForEach(histogram.RemoveLabelled);
            }

            bool IsGone(string[] labels) =>
                !services.TryGetValue(labels[0], out var service)
                || (metric.LabelNames is [_, "service", ..] && labels[1] != service);
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
    }

    private void Take(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var (names, values) = (new string[tags.Length], new string[tags.Length]);
        for (var i = 0; i < tags.Length; i++)
        {
            (names[i], values[i]) = (tags[i].Key.Replace('.', '_'), LabelOf(tags[i]));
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
                Note(_factory.CreateCounter(name + "_total", help, names)).WithLabels(values).Inc(value);
                break;
            case Kind.ObservedSum:
                var total = name.EndsWith("_total", StringComparison.Ordinal) ? name : name + "_total";
                _factory.CreateCounter(total, help, names).WithLabels(values).IncTo(value);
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
                var histogram = _factory.CreateHistogram(
                    name,
                    help,
                    names,
                    new() { Buckets = Prometheus.Histogram.ExponentialBuckets(0.001, 2, 16) }
                );
                Note(histogram).WithLabels(values).Observe(value);
                break;
        }

        T Note<T>(T metric)
            where T : Collector
        {
            if (names is ["route", ..])
            {
                _ofRoutes.GetOrAdd(metric, true);
            }

            return metric;
        }
    }

    /// <summary>
    /// A host has millions of loopback addresses, and an instance can name each of them. So they share one series.
    /// </summary>
    private static string LabelOf(KeyValuePair<string, object?> tag) =>
        (tag.Key, tag.Value?.ToString() ?? "") switch
        {
            ("server.address", var text) when text.StartsWith("127.", StringComparison.Ordinal) => "127.0.0.1",
            ("server.address", var text) when text.StartsWith("::ffff:127.", StringComparison.Ordinal) =>
                "::ffff:127.0.0.1",
            (_, var text) => text,
        };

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
