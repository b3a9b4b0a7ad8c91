namespace Concord.Tests.Storage;

/// <summary>The number of tries. CONCORD_LONG=1 increases it.</summary>
internal static class Seeds
{
    private const int LongFactor = 50;

    /// <summary>
    /// All offsets with CONCORD_LONG=1, else every seventh. After seven sectors, these include each position within a
    /// sector.
    /// </summary>
    public static IEnumerable<int> Offsets(int length)
    {
        for (int offset = 0; offset < length; offset += Tier.IsLong ? 1 : 7)
        {
            yield return offset;
        }
    }

    /// <summary>Runs a test for many seeds and names the seed that failed.</summary>
    public static void Run(int count, Action<int> test)
    {
        if (Tier.IsLong)
        {
            count *= LongFactor;
        }

        for (int seed = 1; seed <= count; seed++)
        {
            try
            {
                test(seed);
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"Seed {seed}: {error.Message}", error);
            }
        }
    }
}
