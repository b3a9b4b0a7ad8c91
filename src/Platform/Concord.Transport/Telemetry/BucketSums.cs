namespace Concord.Transport.Telemetry;

/// <summary>The values of one series of a histogram that no reading has taken yet. Any thread may add one.</summary>
/// <param name="bounds">The largest value of each bucket, in rising order. One more bucket takes the rest.</param>
internal sealed class BucketSums(double[] bounds)
{
    private readonly Lock _lock = new();
    private readonly (long Count, double Sum)[] _buckets = new (long, double)[bounds.Length + 1];

    public void Add(double value)
    {
        var index = 0;
        while (index < bounds.Length && value > bounds[index])
        {
            index++;
        }

        lock (_lock)
        {
            _buckets[index].Count++;
            _buckets[index].Sum += value;
        }
    }

    /// <summary>
    /// Empties the buckets. The mean of a bucket lies in that bucket, so a histogram that gets it once for each value
    /// has the same counts and the same sum as with the values themselves.
    /// </summary>
    /// <param name="observe">Gets the mean and the number of the values of each bucket that has some.</param>
    public void MoveTo(Action<double, long> observe)
    {
        for (var i = 0; i < _buckets.Length; i++)
        {
            (long Count, double Sum) bucket;
            lock (_lock)
            {
                (bucket, _buckets[i]) = (_buckets[i], default);
            }

            if (bucket.Count > 0)
            {
                // Rounding must not move the mean into the next bucket.
                var smallest = i == 0 ? double.NegativeInfinity : Math.BitIncrement(bounds[i - 1]);
                var largest = i == bounds.Length ? double.PositiveInfinity : bounds[i];
                observe(Math.Clamp(bucket.Sum / bucket.Count, smallest, largest), bucket.Count);
            }
        }
    }
}
