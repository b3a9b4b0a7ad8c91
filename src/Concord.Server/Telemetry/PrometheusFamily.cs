using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Prometheus;

namespace Concord.Server.Telemetry;

/// <summary>
/// One instrument in the form of Prometheus. The labels are those of its first value, because all values of an
/// instrument have the same ones.
/// </summary>
internal abstract class PrometheusFamily
{
    /// <summary>The most series of a histogram with one label. A cluster has at most half as many members.</summary>
    internal const int SeriesMax = 256;

    /// <summary>From one millisecond to eight seconds.</summary>
    private static double[] UsualBounds => [.. Enumerable.Range(0, 14).Select(static power => (1 << power) / 1000.0)];

    /// <param name="factory">Only readings use it.</param>
    public static PrometheusFamily Of(Lazy<MetricFactory> factory, Instrument instrument)
    {
        var (name, help) = (instrument.Name, instrument.Description ?? "");
        return instrument switch
        {
            Histogram<double> histogram => new Times(
                [.. histogram.Advice?.HistogramBucketBoundaries ?? UsualBounds],
                (names, bounds) => factory.Value.CreateHistogram(name, help, names, new() { Buckets = bounds })
            ),
            ObservableCounter<long> or ObservableCounter<double> => new Numbers<Counter.Child>(
                names => factory.Value.CreateCounter(name, help, names),
                static (series, value) => series.IncTo(value)
            ),
            ObservableGauge<long> or ObservableGauge<double> => new Numbers<Gauge.Child>(
                names => factory.Value.CreateGauge(name, help, names),
                static (series, value) => series.Set(value)
            ),
            _ => throw new NotSupportedException(
                $"The instrument {name} is a {instrument.GetType().Name}, which this exporter does not support."
            ),
        };
    }

    public abstract void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags);

    /// <summary>Brings the library's series up to date, after all values of a reading have arrived.</summary>
    public abstract void EndReading();

    private static (string[] Names, string[] Values) Labels(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var (names, values) = (new string[tags.Length], new string[tags.Length]);
        for (var i = 0; i < tags.Length; i++)
        {
            (names[i], values[i]) = (tags[i].Key, tags[i].Value?.ToString() ?? "");
        }

        return (names, values);
    }

    private static string Key(string[] values) => string.Join('\0', values);

    /// <summary>An observable number. Only one reading may use it at a time.</summary>
    private sealed class Numbers<TSeries>(Func<string[], Collector<TSeries>> create, Action<TSeries, double> set)
        : PrometheusFamily
        where TSeries : ChildBase
    {
        private readonly HashSet<string> _seen = [];
        private Collector<TSeries>? _collector;

        public override void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var (names, values) = Labels(tags);
            _collector ??= create(names);
            set(_collector.WithLabels(values), value);
            if (values.Length > 0)
            {
                _seen.Add(Key(values));
            }
        }

        public override void EndReading()
        {
            if (_collector is null)
            {
                return;
            }

            foreach (
                var values in _collector
                    .GetAllLabelValues()
                    .Where(values => values.Length > 0 && !_seen.Contains(Key(values)))
                    .ToArray()
            )
            {
                _collector.RemoveLabelled(values);
            }

            _seen.Clear();
        }
    }

    /// <summary>
    /// A histogram. Any thread may add a value at any time. With at most one label, this allocates nothing. The library
    /// gets the values only at a reading, because its first use compiles regular expressions, and a flush would wait.
    /// </summary>
    private sealed class Times(double[] bounds, Func<string[], double[], Prometheus.Histogram> create)
        : PrometheusFamily
    {
        private readonly ConcurrentDictionary<object, Series> _byLabels = new();
        private readonly Lock _lock = new();
        private Prometheus.Histogram? _collector;

        public override void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var key = tags switch
            {
                [] => "",
                [{ Value: { } label }] => label,
                _ => Key(Labels(tags).Values),
            };
            (_byLabels.TryGetValue(key, out var series) ? series : Add(key, tags)).Sums.Add(value);
        }

        public override void EndReading()
        {
            if (_byLabels.Values.FirstOrDefault() is not { } first)
            {
                return;
            }

            _collector ??= create(first.Labels.Names, bounds);
            lock (_lock)
            {
                foreach (var series in _byLabels.Values)
                {
                    series.Shown ??= _collector.WithLabels(series.Labels.Values);
                    series.Sums.MoveTo(series.Shown.Observe);
                }
            }
        }

        /// <summary>
        /// A server without a disk is a new member after each restart, so the series of former members would pile up.
        /// The series in use begin again at zero, as they do after a restart of this server.
        /// </summary>
        private Series Add(object key, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            lock (_lock)
            {
                if (tags.Length == 1 && _byLabels.Count >= SeriesMax && !_byLabels.ContainsKey(key))
                {
                    foreach (var series in _byLabels.Values)
                    {
                        series.Shown?.Remove();
                    }

                    _byLabels.Clear();
                }

                return _byLabels.GetOrAdd(key, new Series(Labels(tags), new(bounds)));
            }
        }

        private sealed record Series((string[] Names, string[] Values) Labels, BucketSums Sums)
        {
            public Prometheus.Histogram.Child? Shown { get; set; }
        }
    }
}
