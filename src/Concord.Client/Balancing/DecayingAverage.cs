namespace Concord.Client.Balancing;

/// <summary>
/// An average that decays while nothing is observed: it falls by the factor e in each decay time τ. A new value has the
/// weight 1 − e^(−Δt/τ), so it does not matter how often values are observed. A caller can also give another weight.
/// The value and its time are in one word that is exchanged atomically. So there is no lock, and a reader always gets a
/// value with its own time.
/// </summary>
/// <remarks>
/// The word holds the value as a float and the time in units of 10 ms. If the weight depends on the time, only the
/// first observation in such a unit has an effect, because Δt is 0 for the others. It counts for the whole unit, which
/// is a fair sample. The counter of units wraps after 497 days without an observation.
/// </remarks>
internal sealed class DecayingAverage
{
    private const double UnitsPerSecond = 100;

    private ulong _word;

    /// <summary>The present average. It decays to 0 while nothing is observed.</summary>
    public double Read(TimeSpan now, TimeSpan decay)
    {
        var (value, at) = Split(Volatile.Read(ref _word));
        return value == 0 ? 0 : value * Math.Exp(-Seconds(at, Units(now)) / decay.TotalSeconds);
    }

    /// <summary>
    /// Adds a value like Finagle's "peak EWMA". A value above the average replaces it at once. A lower value is
    /// averaged in, and its weight grows with the time since the last observation.
    /// </summary>
    public void ObservePeak(double value, TimeSpan now, TimeSpan decay)
    {
        var units = Units(now);
        while (true)
        {
            var before = Volatile.Read(ref _word);
            var (average, at) = Split(before);
            // Zero means that nothing is known, so the first value becomes the average.
            var kept = average == 0 || value > average ? 0 : Math.Exp(-Seconds(at, units) / decay.TotalSeconds);
            var after = Join((float)((average * kept) + (value * (1 - kept))), kept == 1 ? at : units);
            if (Interlocked.CompareExchange(ref _word, after, before) == before)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Adds a value with a given weight, however much time has passed. This is for values that must have an effect
    /// after a few calls, not after some time.
    /// </summary>
    public void ObserveCounted(double value, double weight, TimeSpan now, TimeSpan decay)
    {
        var units = Units(now);
        while (true)
        {
            var before = Volatile.Read(ref _word);
            var (average, at) = Split(before);
            if (average == 0 && value == 0)
            {
                return;
            }

            var left = average * Math.Exp(-Seconds(at, units) / decay.TotalSeconds);
            var after = Join((float)((left * (1 - weight)) + (value * weight)), units);
            if (Interlocked.CompareExchange(ref _word, after, before) == before)
            {
                return;
            }
        }
    }

    private static uint Units(TimeSpan time) => unchecked((uint)(long)(time.TotalSeconds * UnitsPerSecond));

    /// <summary>Another thread may have read the clock a little later. That must not look like a wrap.</summary>
    private static double Seconds(uint from, uint to) =>
        unchecked(from - to) < UnitsPerSecond * TimeSpan.SecondsPerHour ? 0 : unchecked(to - from) / UnitsPerSecond;

    private static (float Value, uint At) Split(ulong word) =>
        (BitConverter.UInt32BitsToSingle((uint)(word >> 32)), (uint)word);

    private static ulong Join(float value, uint at) => ((ulong)BitConverter.SingleToUInt32Bits(value) << 32) | at;
}
