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

    public static PrometheusFamily Of(MetricFactory factory, Instrument instrument)
    {
        var (name, help) = (instrument.Name, instrument.Description ?? "");
        return instrument switch
        {
            Histogram<double> histogram => new Times(names =>
                factory.CreateHistogram(
                    name,
                    help,
                    names,
                    new()
                    {
                        Buckets =
                        [
                            .. histogram.Advice?.HistogramBucketBoundaries
                                ?? Prometheus.Histogram.ExponentialBuckets(0.001, 2, 14),
                        ],
                    }
                )
            ),
            ObservableCounter<long> or ObservableCounter<double> => new Numbers<Counter.Child>(
                names => factory.CreateCounter(name, help, names),
                static (series, value) => series.IncTo(value)
            ),
            ObservableGauge<long> or ObservableGauge<double> => new Numbers<Gauge.Child>(
                names => factory.CreateGauge(name, help, names),
                static (series, value) => series.Set(value)
            ),
            _ => throw new NotSupportedException(
                $"The instrument {name} is a {instrument.GetType().Name}, which this exporter does not support."
            ),
        };
    }

    public abstract void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags);

    /// <summary>All values of one reading have arrived. Series without a value are removed.</summary>
    public abstract void Sweep();

    private static (string[] Names, string[] Values) Labels(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var (names, values) = (new string[tags.Length], new string[tags.Length]);
        for (var i = 0; i < tags.Length; i++)
        {
            (names[i], values[i]) = (tags[i].Key, tags[i].Value?.ToString() ?? "");
        }

        return (names, values);
    }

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

        public override void Sweep()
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

        private static string Key(string[] values) => string.Join('\0', values);
    }

    /// <summary>
    /// A histogram. Any thread may add a value at any time. With at most one label, this allocates nothing.
    /// </summary>
    private sealed class Times(Func<string[], Prometheus.Histogram> create) : PrometheusFamily
    {
        private readonly ConcurrentDictionary<object, Prometheus.Histogram.Child> _byLabel = new();
        private readonly Lock _lock = new();
        private volatile Prometheus.Histogram? _collector;

        public override void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var collector = _collector ?? Create(tags);
            switch (tags.Length)
            {
                case 0:
                    collector.Observe(value);
                    break;
                case 1 when tags[0].Value is { } label:
                    (_byLabel.TryGetValue(label, out var series) ? series : Add(collector, label)).Observe(value);
                    break;
                default:
                    collector.WithLabels(Labels(tags).Values).Observe(value);
                    break;
            }
        }

        public override void Sweep() { }

        /// <summary>
        /// A server without a disk is a new member after each restart, so the series of former members would pile up.
        /// The series in use begin again at zero, as they do after a restart of this server.
        /// </summary>
        private Prometheus.Histogram.Child Add(Prometheus.Histogram collector, object label)
        {
            lock (_lock)
            {
                if (_byLabel.Count >= SeriesMax && !_byLabel.ContainsKey(label))
                {
                    foreach (var series in _byLabel.Values)
                    {
                        series.Remove();
                    }

                    _byLabel.Clear();
                }

                return _byLabel.GetOrAdd(label, collector.WithLabels(label.ToString()!));
            }
        }

        private Prometheus.Histogram Create(ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            lock (_lock)
            {
                return _collector ??= create(Labels(tags).Names);
            }
        }
    }
}
