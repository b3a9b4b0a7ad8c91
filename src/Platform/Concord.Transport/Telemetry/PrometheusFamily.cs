using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Prometheus;

namespace Concord.Transport.Telemetry;

/// <summary>
/// The series of one instrument. Any thread may add a value at any time. With at most one label, this allocates
/// nothing. The library gets the values only at a scrape, because its first use compiles regular expressions, and a
/// flush of the log would wait for that.
/// </summary>
/// <param name="name">The name in the text.</param>
public sealed class PrometheusFamily(Instrument instrument, string name)
{
    /// <summary>A cluster has at most half as many members.</summary>
    internal const int UsualSeriesMax = 256;

    private readonly Type _kind = instrument.GetType().GetGenericTypeDefinition();
    private readonly ConcurrentDictionary<object, Series> _byLabels = new();
    private readonly Lock _lock = new();
    private long _created;

    public string Name => name;

    /// <summary>The buckets of a histogram. Null: those that the instrument advises, or else 1 ms to 8 s.</summary>
    public double[]? Bounds { get; init; }

    /// <summary>The most series of a histogram with one label.</summary>
    public int SeriesMax { get; init; } = UsualSeriesMax;

    private double[] Buckets =>
        field ??= Bounds
            ?? (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries?.ToArray()
            ?? [.. Enumerable.Range(0, 14).Select(static power => (1 << power) / 1000.0)];

    private bool IsHistogram => _kind == typeof(Histogram<>);

    internal void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var key = tags switch
        {
            [] => "",
            [{ Value: { } label }] => label,
            _ => string.Join('\0', tags.ToArray()),
        };
        var series = _byLabels.TryGetValue(key, out var known) ? known : Add(key, tags);
        if (series.Sums is { } sums)
        {
            sums.Add(value);
            return;
        }

        var isChange = _kind == typeof(Counter<>) || _kind == typeof(UpDownCounter<>);
        lock (series)
        {
            (series.Value, series.IsObserved) = (isChange ? series.Value + value : value, true);
        }
    }

    /// <summary>Brings the library's series up to date, after the observable instruments have been read.</summary>
    internal void Publish(MetricFactory factory)
    {
        lock (_lock)
        {
            Remove(series => instrument.IsObservable && !series.IsObserved && series.Names.Length > 0);
            foreach (var series in _byLabels.Values.OrderBy(static series => series.Number))
            {
                series.IsObserved = false;
                switch (series.Shown ??= Create(factory, series))
                {
                    case Prometheus.Histogram.Child histogram:
                        series.Sums!.MoveTo(histogram.Observe);
                        break;
                    case Counter.Child counter:
                        counter.IncTo(series.Value);
                        break;
                    case Gauge.Child gauge:
                        gauge.Set(series.Value);
                        break;
                }
            }
        }
    }

    internal void RemoveSeries(Func<string[], string[], bool> matches)
    {
        lock (_lock)
        {
            Remove(series => matches(series.Names, series.Values));
        }
    }

    private ChildBase Create(MetricFactory factory, Series series)
    {
        var help = instrument.Description ?? "";
        if (IsHistogram)
        {
            var buckets = new HistogramConfiguration { Buckets = Buckets };
            return factory.CreateHistogram(name, help, series.Names, buckets).WithLabels(series.Values);
        }

        return _kind == typeof(Counter<>) || _kind == typeof(ObservableCounter<>)
            ? factory.CreateCounter(name, help, series.Names).WithLabels(series.Values)
            : factory.CreateGauge(name, help, series.Names).WithLabels(series.Values);
    }

    private Series Add(object key, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var (names, values) = (new string[tags.Length], new string[tags.Length]);
        for (var i = 0; i < tags.Length; i++)
        {
            (names[i], values[i]) = (tags[i].Key.Replace('.', '_'), tags[i].Value?.ToString() ?? "");
        }

        lock (_lock)
        {
            // A server without a disk is a new member after each restart, so the series of former members would pile
            // up. The series in use begin again at zero, as they do after a restart of this server.
            if (IsHistogram && tags.Length == 1 && _byLabels.Count >= SeriesMax && !_byLabels.ContainsKey(key))
            {
                Remove(static _ => true);
            }

            return _byLabels.GetOrAdd(key, new Series(_created++, names, values, IsHistogram ? new(Buckets) : null));
        }
    }

    /// <summary>Requires the lock.</summary>
    private void Remove(Func<Series, bool> matches)
    {
        foreach (var (key, series) in _byLabels.Where(one => matches(one.Value)))
        {
            _byLabels.TryRemove(key, out _);
            series.Shown?.Remove();
        }
    }

    /// <param name="Number">The text lists the series in the order of their creation.</param>
    /// <param name="Sums">Only a histogram has them.</param>
    private sealed record Series(long Number, string[] Names, string[] Values, BucketSums? Sums)
    {
        public double Value { get; set; }

        /// <summary>A value has arrived since the last scrape.</summary>
        public bool IsObserved { get; set; }

        public ChildBase? Shown { get; set; }
    }
}
