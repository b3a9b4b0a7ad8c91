namespace Concord.Gossip;

/// <summary>
/// How long a suspected member can refute (Lifeguard, LHA-Suspicion). The time is long at first, because it may be the
/// accuser that is slow. It gets shorter with every member that accuses independently. Rounded down to milliseconds.
/// </summary>
/// <param name="Min">α × max(1, log10 n) × probe interval.</param>
/// <param name="Max">β × <paramref name="Min"/>.</param>
/// <param name="Confirmations">K, the number of accusations that shorten the time to <paramref name="Min"/>. 0 if there
/// are too few other members.</param>
internal readonly record struct SuspicionTiming(long Min, long Max, int Confirmations)
{
    /// <param name="members">Living members, this one and the suspect included.</param>
    public static SuspicionTiming Of(GossipOptions options, int members)
    {
        double scale = Math.Max(1, Math.Log10(Math.Max(1, members)));
        long min = (long)(options.SuspicionMultiplier * scale * options.ProbeInterval);
        int k = Math.Max(0, options.SuspicionMultiplier - 2);

        // The accuser and the suspect cannot confirm.
        bool tooFew = members - 2 < k;
        return new(min, min * options.SuspicionMaxMultiplier, tooFew ? 0 : k);
    }

    /// <param name="confirmations">The number of independent confirmations so far, without the first accuser.</param>
    public long Timeout(int confirmations)
    {
        if (Confirmations == 0)
        {
            return Min;
        }

        double shortened = Max - ((Max - Min) * (Math.Log(confirmations + 1) / Math.Log(Confirmations + 1)));
        return Math.Max(Min, (long)shortened);
    }
}
