namespace Concord.Client.Balancing.Policies;

/// <summary>
/// Gives turns in proportion to weights, without a lock. This is the "static stride scheduler" of gRFC A58. One counter
/// goes through the list again and again. Let M be the largest weight. In round g, entry i with weight w has its turn
/// if (w·g + i·M/2) mod M ≥ M − w. This is true in w of M rounds, and these rounds are evenly spaced. The entry with
/// the largest weight has a turn in every round, so a choice needs at most two rounds.
/// </summary>
/// <example>Weights 2 and 1 give a, b, a, a, b, a, …: b never comes twice in a row, and a never three times.</example>
internal sealed class StrideSchedule
{
    private const int Max = ushort.MaxValue;

    private readonly ushort[] _weights;
    private ulong _sequence;

    /// <param name="start">The first position. Callers with different positions do not choose the same endpoints at the
    /// same time.</param>
    public StrideSchedule(ReadOnlySpan<double> weights, ulong start)
    {
        var heaviest = 0.0;
        foreach (var weight in weights)
        {
            heaviest = Math.Max(heaviest, weight);
        }

        _weights = new ushort[weights.Length];
        for (var i = 0; i < weights.Length; i++)
        {
            _weights[i] = (ushort)Math.Max(1, Math.Round(weights[i] / heaviest * Max));
        }
        // The start is small enough that the counter never wraps in practice.
        _sequence = start >> 16;
    }

    public int Next()
    {
        while (true)
        {
            var sequence = Interlocked.Increment(ref _sequence);
            var (round, index) = Math.DivRem(sequence, (ulong)_weights.Length);
            var weight = (ulong)_weights[index];
            if (((weight * (round % Max)) + (index * (Max / 2))) % Max >= Max - weight)
            {
                return (int)index;
            }
        }
    }
}
