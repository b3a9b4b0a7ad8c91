namespace Concord.Configuration.Rollouts;

/// <summary>Divides the share of a step among the applications and environments that a release reaches. Pure.</summary>
internal static class CanaryShares
{
    /// <summary>
    /// Each environment gets the share rounded down. Some get it rounded up, until the whole fleet has its share, so
    /// a small step leaves small environments out. None of several instances loses its last stable one.
    /// </summary>
    /// <param name="ordered">The instances, with the present canaries first and the best candidates next.</param>
    /// <param name="isLast">The last share below 100%: each environment of several instances gets a canary.</param>
    public static List<Subscriber> Take(
        List<Subscriber> ordered,
        int percent,
        bool isLast,
        Func<Subscriber, bool> isChosen
    )
    {
        var wanted = RoundedUp(ordered.Count, percent);
        var environments = ordered.GroupBy(static one => (one.Application, one.Environment));
        if (percent == 100)
        {
            return ordered[..wanted];
        }

        List<Subscriber> taken = [];
        List<(Subscriber Instance, int Size, int Canaries)> optional = [];
        foreach (var instances in environments.Select(static same => same.ToList()))
        {
            var size = instances.Count;
            var share = Math.Max(size * percent / 100, isLast && size > 1 ? 1 : 0);
            var count = Math.Max(share, instances.Count(isChosen));
            taken.AddRange(instances[..count]);
            if (count < Math.Min(RoundedUp(size, percent), Math.Max(1, size - 1)))
            {
                optional.Add((instances[count], size, count));
            }
        }

        // An only instance has no stable one beside it, so it comes last.
        var further = optional.OrderBy(static one => (one.Size == 1, !one.Instance.Reports, one.Canaries));
        return [.. taken, .. further.Take(wanted - taken.Count).Select(static one => one.Instance)];
    }

    private static int RoundedUp(int count, int percent) => ((count * percent) + 99) / 100;
}
