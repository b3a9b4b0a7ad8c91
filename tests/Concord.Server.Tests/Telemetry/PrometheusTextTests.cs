using System.Diagnostics.Metrics;
using Concord.Admission;
using Concord.Transport.Telemetry;

namespace Concord.Tests.Telemetry;

public sealed class PrometheusTextTests : IDisposable
{
    private readonly Meter _meter = new("test");
    private readonly PrometheusText _text;
    private readonly AdmissionControl _admission = TestAdmission.Create();

    public PrometheusTextTests() => _text = new(_meter);

    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(10)).Token;

    public void Dispose()
    {
        _text.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public async Task An_address_does_not_wait_for_all_requests_of_another_one()
    {
        var (reads, waiting) = (0, new List<Task<string>>());
        _meter.CreateObservableGauge("turn", Observe, description: "Turn.");

        await ReadAsync("busy");

        Assert.Contains("turn 3", (await Task.WhenAll(waiting))[^1], StringComparison.Ordinal);

        long Observe()
        {
            if (++reads == 1)
            {
                waiting.AddRange(Enumerable.Repeat("busy", 5).Append("other").Select(ReadAsync));
            }

            return reads;
        }
    }

    [Fact]
    public async Task Names_and_types_are_written_as_they_are_and_labels_escaped()
    {
        _meter.CreateObservableGauge(
            "a_total",
            () => new Measurement<long>(3, new KeyValuePair<string, object?>("l", "x\"\\\n")),
            "By",
            "A gauge with the name of a counter."
        );
        _meter.CreateObservableCounter("b", () => 1.5, description: "A counter without one.");

        Assert.Equal(
            """
            # HELP a_total A gauge with the name of a counter.
            # TYPE a_total gauge
            a_total{l="x\"\\\n"} 3
            # HELP b A counter without one.
            # TYPE b counter
            b 1.5

            """.ReplaceLineEndings("\n"),
            await ReadAsync()
        );
    }

    [Fact]
    public async Task Counters_add_their_values_whatever_labels_each_one_has()
    {
        var calls = _meter.CreateCounter<long>("calls", description: "Calls.");
        var open = _meter.CreateUpDownCounter<int>("open", description: "Open calls.");
        calls.Add(1, new KeyValuePair<string, object?>("port", 80));
        calls.Add(2, new("port", 80), new("error.type", "reset"));
        open.Add(5);
        await ReadAsync();
        calls.Add(3, new KeyValuePair<string, object?>("port", 80));
        open.Add(-2);

        var text = new MetricsText(await ReadAsync());

        Assert.Equal(("counter", "gauge"), (text.Types["calls"], text.Types["open"]));
        Assert.Equal(
            (4, 2, 3),
            (text["calls{port=\"80\"}"], text["calls{port=\"80\",error_type=\"reset\"}"], text["open"])
        );
    }

    [Fact]
    public async Task A_series_that_is_gone_is_written_no_more()
    {
        string[] members = ["m1", "m2"];
        _meter.CreateObservableCounter(
            "sent",
            () => members.Select(member => new Measurement<long>(1, new KeyValuePair<string, object?>("To", member))),
            description: "Sent."
        );
        Assert.Equal(2, new MetricsText(await ReadAsync()).Of("sent").Count);

        members = ["m2"];

        Assert.Equal("sent{To=\"m2\"}", Assert.Single(new MetricsText(await ReadAsync()).Of("sent")));
    }

    [Fact]
    public async Task A_histogram_counts_in_its_own_buckets_from_the_first_value_on()
    {
        var times = _meter.CreateHistogram(
            "took",
            "s",
            "Took.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.002] }
        );
        times.Record(0.0005);
        times.Record(0.002);
        times.Record(7);

        var text = new MetricsText(await ReadAsync());

        Assert.Equal("histogram", text.Types["took"]);
        Assert.Equal(
            (1, 2, 3),
            (text["took_bucket{le=\"0.001\"}"], text["took_bucket{le=\"0.002\"}"], text["took_bucket{le=\"+Inf\"}"])
        );
        Assert.Equal((3, 7.0025), (text["took_count"], Math.Round(text["took_sum"], 9)));
    }

    [Fact]
    public async Task A_histogram_counts_each_value_once_and_keeps_values_at_a_bound_in_their_bucket()
    {
        var times = _meter.CreateHistogram(
            "took",
            "s",
            "Took.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 1] }
        );

        // The sum of three times 0.1 is rounded up, and so is its third.
        Array.ForEach([0.1, 0.1, 0.1], times.Record);
        await ReadAsync();
        Array.ForEach([0.25, 0.5], times.Record);
        await ReadAsync();
        var text = new MetricsText(await ReadAsync());

        Assert.Equal((3, 5), (text["took_bucket{le=\"0.1\"}"], text["took_bucket{le=\"1\"}"]));
        Assert.Equal((5, 1.05), (text["took_count"], Math.Round(text["took_sum"], 9)));
    }

    [Fact]
    public async Task The_series_of_former_members_do_not_pile_up_in_a_histogram()
    {
        var times = _meter.CreateHistogram<double>("took", "s", "Took.");
        for (var member = 0; member < 1000; member++)
        {
            times.Record(1, new KeyValuePair<string, object?>("To", $"m{member}"));
            times.Record(1, new KeyValuePair<string, object?>("To", "stays"));
            if (member % 100 == 0)
            {
                await ReadAsync();
            }
        }

        var series = new MetricsText(await ReadAsync()).Of("took_count");

        Assert.InRange(series.Count, 2, PrometheusFamily.UsualSeriesMax);
        Assert.Contains("took_count{To=\"stays\"}", series);
        Assert.Contains("took_count{To=\"m999\"}", series);
    }

    [Fact]
    public async Task Another_meter_of_the_same_name_is_another_servers()
    {
        using var other = new Meter("test");
        other.CreateObservableGauge("b", () => 1, description: "B.");
        Assert.Equal("", await ReadAsync());
    }

    private async Task<string> ReadAsync(string address = "")
    {
        using var text = await _text.ReadAsync(_admission, address, Patience);
        using var reader = new StreamReader(text);
        return await reader.ReadToEndAsync(Patience);
    }
}
