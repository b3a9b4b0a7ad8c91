using System.Diagnostics.Metrics;
using Concord.Admission;
using Prometheus;

namespace Concord.Server.Telemetry;

/// <summary>
/// Writes the instruments of one meter in the text format of Prometheus, without changing their names. Observable
/// instruments are read when somebody requests the text. Histograms are recorded from their first value on.
/// </summary>
internal sealed class PrometheusText : IDisposable
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly Lazy<CollectorRegistry> _registry = new(
        static () => Metrics.NewCustomRegistry(),
        LazyThreadSafetyMode.PublicationOnly
    );
    private readonly MeterListener _listener = new();
    private readonly List<PrometheusFamily> _families = [];

    public PrometheusText(Meter meter)
    {
        var factory = new Lazy<MetricFactory>(CreateFactory, LazyThreadSafetyMode.PublicationOnly);
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (!ReferenceEquals(instrument.Meter, meter))
            {
                return;
            }

            var family = PrometheusFamily.Of(factory, instrument);
            lock (_families)
            {
                _families.Add(family);
            }

            listener.EnableMeasurementEvents(instrument, family);
        };
        _listener.SetMeasurementEventCallback<double>(
            static (_, value, tags, family) => ((PrometheusFamily)family!).Take(value, tags)
        );
        _listener.SetMeasurementEventCallback<long>(
            static (_, value, tags, family) => ((PrometheusFamily)family!).Take(value, tags)
        );
        _listener.Start();
    }

    /// <summary>The text has ten to a hundred kilobytes.</summary>
    public async Task<MemoryStream> ReadAsync(
        AdmissionControl admission,
        string address,
        CancellationToken cancellation
    )
    {
        var text = new MemoryStream();
        using var permit = await admission
            .Scheduler(WorkClass.Metrics)
            .AcquireAsync(address, cancellation)
            .ConfigureAwait(false);
        _listener.RecordObservableInstruments();
        lock (_families)
        {
            _families.ForEach(static family => family.EndReading());
        }

        await _registry
            .Value.CollectAndExportAsTextAsync(text, ExpositionFormat.PrometheusText, cancellation)
            .ConfigureAwait(false);

        text.Position = 0;
        return text;
    }

    public void Dispose() => _listener.Dispose();

    private MetricFactory CreateFactory()
    {
        var factory = Metrics.WithCustomRegistry(_registry.Value);
        factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        return factory;
    }
}
