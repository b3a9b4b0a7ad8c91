using System.Diagnostics;
using Concord.Benchmarks.Measure;

namespace Concord.Benchmarks.Load;

/// <summary>
/// Counts how many watchers have received a change. Each must receive it exactly once. The watchers of one lane report
/// one after the other.
/// </summary>
internal sealed class DeliveryMeter(int watchers, int lanes)
{
    private readonly LatencyHistogram[] _deliveries =
    [
        .. Enumerable.Range(0, lanes).Select(_ => new LatencyHistogram()),
    ];
    private readonly LatencyHistogram _last = new();
    private Round _round = new([], watchers, long.MaxValue);
    private long _surplus;

    /// <summary>
    /// The number of wrong deliveries: a change other than the current one, or the same change again.
    /// </summary>
    public long Surplus => Interlocked.Read(ref _surplus);

    public LatencyHistogram Last => _last;

    public LatencyHistogram Deliveries
    {
        get
        {
            var sum = new LatencyHistogram();
            Array.ForEach(_deliveries, sum.Add);
            return sum;
        }
    }

    /// <summary>
    /// Publishes a change that contains <paramref name="mark"/>, and waits until every watcher has received it.
    /// </summary>
    public async Task<TimeSpan> PublishAsync(
        byte[] mark,
        Func<Task> publish,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var round = new Round(mark, watchers, Stopwatch.GetTimestamp());
        Volatile.Write(ref _round, round);
        await publish();
        try
        {
            await round.Done.Task.WaitAsync(timeout, cancellation);
        }
        catch (TimeoutException)
        {
            throw new BadAnswerException(
                $"{round.Left} of {watchers} watchers did not get a change within {timeout.TotalSeconds} s"
            );
        }

        var elapsed = Stopwatch.GetElapsedTime(round.From, round.To);
        _last.Record(elapsed);
        return elapsed;
    }

    /// <summary>A watcher has received a message.</summary>
    public void OnDelivery(int lane, ReadOnlySpan<byte> message)
    {
        if (RoundOf(message) is { } round)
        {
            _deliveries[lane].Record(Stopwatch.GetElapsedTime(round.From));
            Count(round, 1);
        }
    }

    /// <summary>The current round if a message has its change. Any other message counts as a wrong delivery.</summary>
    private Round? RoundOf(ReadOnlySpan<byte> message)
    {
        var round = Volatile.Read(ref _round);

        // A watch event ends with its value. A search in each event would take time from the server.
        if (message.EndsWith(round.Mark) || message.IndexOf(round.Mark) >= 0)
        {
            return round;
        }

        Interlocked.Increment(ref _surplus);
        return null;
    }

    private void Count(Round round, int deliveries)
    {
        var left = Interlocked.Add(ref round.Left, -deliveries);
        if (left == 0)
        {
            round.To = Stopwatch.GetTimestamp();
            round.Done.TrySetResult();
        }
        else if (left < 0)
        {
            Interlocked.Increment(ref _surplus);
        }
    }

    /// <summary>
    /// Counts the messages of one stream without their times, and reports them together. With millions of events a
    /// second, a clock and a shared counter for each one would take time from the server.
    /// </summary>
    public sealed class Tally(int watches)
    {
        private Round? _round;
        private int _received;

        public void OnDelivery(DeliveryMeter meter, ReadOnlySpan<byte> message)
        {
            if (meter.RoundOf(message) is not { } round)
            {
                return;
            }

            if (round != _round)
            {
                (_round, _received) = (round, 0);
            }

            if (++_received == watches)
            {
                meter.Count(round, watches);
            }
            else if (_received > watches)
            {
                Interlocked.Increment(ref meter._surplus);
            }
        }
    }

    private sealed class Round(byte[] mark, int watchers, long from)
    {
        public int Left = watchers;

        public byte[] Mark { get; } = mark;

        public long From { get; } = from;

        public long To { get; set; }

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
