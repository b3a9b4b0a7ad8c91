using System.Diagnostics.Metrics;
using System.Numerics;
using Concord.Admission;
using Microsoft.AspNetCore.Http;
using Prometheus;

namespace Concord.Transport.Telemetry;

/// <summary>
/// Writes instruments in the text format of Prometheus. Observable instruments are read when somebody requests the
/// text. The others are recorded from the creation of this object on.
/// </summary>
public sealed class PrometheusText : IDisposable
{
    private const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly MeterListener _listener = new();
    private readonly OrderedDictionary<string, PrometheusFamily> _families = [];
    private CollectorRegistry? _registry;

    /// <summary>Writes the instruments of one meter, without changing their names.</summary>
    public PrometheusText(Meter meter)
        : this(instrument => instrument.Meter == meter ? new(instrument, instrument.Name) : null) { }

    /// <param name="familyOf">Says how an instrument is written, or returns null to leave it out.</param>
    public PrometheusText(Func<Instrument, PrometheusFamily?> familyOf)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (familyOf(instrument) is { } family)
            {
                listener.EnableMeasurementEvents(instrument, Add(family));
            }
        };
        Listen<int>();
        Listen<long>();
        Listen<double>();
        _listener.Start();

        void Listen<T>()
            where T : struct, INumberBase<T> =>
            _listener.SetMeasurementEventCallback<T>(
                static (_, value, tags, family) => ((PrometheusFamily)family!).Take(double.CreateChecked(value), tags)
            );
    }

    private PrometheusFamily[] Families
    {
        get
        {
            lock (_families)
            {
                return [.. _families.Values];
            }
        }
    }

    /// <summary>Answers a scrape. The text is complete before it is sent, so a slow scraper delays no other.</summary>
    public async Task WriteAsync(HttpContext http, AdmissionControl admission, string address)
    {
        using var text = await ReadAsync(admission, address, http.RequestAborted).ConfigureAwait(false);
        http.Response.ContentType = ContentType;
        http.Response.ContentLength = text.Length;

        // Kestrel copies all that one write passes to it, and the text of a thousand routes has megabytes.
        var bytes = text.GetBuffer().AsMemory(0, (int)text.Length);
        const int PartBytes = 64 << 10;
        for (var sent = 0; sent < bytes.Length; sent += PartBytes)
        {
            var part = bytes.Slice(sent, Math.Min(PartBytes, bytes.Length - sent));
            await http.Response.Body.WriteAsync(part, http.RequestAborted).ConfigureAwait(false);
        }
    }

    /// <summary>Removes the series whose label names and values match. A later value begins at zero again.</summary>
    public void RemoveSeries(Func<string[], string[], bool> matches) =>
        Array.ForEach(Families, family => family.RemoveSeries(matches));

    public void Dispose() => _listener.Dispose();

    internal async Task<MemoryStream> ReadAsync(
        AdmissionControl admission,
        string address,
        CancellationToken cancellation
    )
    {
        using var permit = await admission
            .Scheduler(WorkClass.Metrics)
            .AcquireAsync(address, cancellation)
            .ConfigureAwait(false);
        var factory = Metrics.WithCustomRegistry(_registry ??= Metrics.NewCustomRegistry());
        factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        _listener.RecordObservableInstruments();
        Array.ForEach(Families, family => family.Publish(factory));

        var text = new MemoryStream();
        await _registry
            .CollectAndExportAsTextAsync(text, ExpositionFormat.PrometheusText, cancellation)
            .ConfigureAwait(false);
        text.Position = 0;
        return text;
    }

    /// <summary>Instruments with the same name share the family of the first one.</summary>
    private PrometheusFamily Add(PrometheusFamily family)
    {
        lock (_families)
        {
            _families.TryAdd(family.Name, family);
            return _families[family.Name];
        }
    }
}
