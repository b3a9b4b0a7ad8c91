namespace Concord.Documents.Merging;

/// <summary>Replaces the elements from <paramref name="Start"/> up to <paramref name="End"/>, which stays.</summary>
internal readonly record struct Hunk(int Start, int End, ArraySegment<string> Added);

/// <summary>
/// Finds the differences of two lists of texts, with the greedy algorithm of Myers. The work is bounded. Beyond the
/// bounds, all that lies between the equal start and the equal end is one hunk, which is right but not the shortest.
/// </summary>
internal static class SequenceDiff
{
    /// <summary>The memory grows with the square of this number. Elements that only one list has are free.</summary>
    private const int DifferencesMax = 1_000;

    private const int StepsMax = 20_000_000;

    public static List<Hunk> Of(string[] old, string[] now)
    {
        var start = old.AsSpan().CommonPrefixLength(now);
        var (oldEnd, nowEnd) = (old.Length, now.Length);
        while (oldEnd > start && nowEnd > start && old[oldEnd - 1] == now[nowEnd - 1])
        {
            (oldEnd, nowEnd) = (oldEnd - 1, nowEnd - 1);
        }

        var numbers = new Dictionary<string, int>(StringComparer.Ordinal);
        for (var at = start; at < oldEnd; at++)
        {
            numbers.TryAdd(old[at], at);
        }

        var nowPlaces = Enumerable.Range(start, nowEnd - start).Where(at => numbers.ContainsKey(now[at])).ToArray();
        var right = Array.ConvertAll(nowPlaces, at => numbers[now[at]]);
        var shared = right.ToHashSet();
        var oldPlaces = Enumerable
            .Range(start, oldEnd - start)
            .Where(at => shared.Contains(numbers[old[at]]))
            .ToArray();
        var equal = EqualPlaces(Array.ConvertAll(oldPlaces, at => numbers[old[at]]), right)
            .Select(pair => (oldPlaces[pair.Left], nowPlaces[pair.Right]))
            .Append((oldEnd, nowEnd));

        var hunks = new List<Hunk>();
        var (oldAt, nowAt) = (start, start);
        foreach (var (oldNext, nowNext) in equal)
        {
            if (oldNext > oldAt || nowNext > nowAt)
            {
                hunks.Add(new(oldAt, oldNext, new(now, nowAt, nowNext - nowAt)));
            }

            (oldAt, nowAt) = (oldNext + 1, nowNext + 1);
        }

        return hunks;
    }

    /// <summary>The places of a longest common subsequence, in order. None if the search exceeds the bounds.</summary>
    private static Stack<(int Left, int Right)> EqualPlaces(int[] left, int[] right)
    {
        // Element r of round d tells how far one gets in the left list with r removals and d - r additions.
        var rounds = new List<int[]>();
        var steps = 0;
        for (var round = 0; round <= DifferencesMax && steps <= StepsMax; round++)
        {
            var reached = new int[round + 1];
            rounds.Add(reached);
            for (var removals = 0; removals <= round && steps <= StepsMax; removals++)
            {
                var x = Entry(rounds, round, removals).At;
                var y = x + round - (2 * removals);
                var run = x < left.Length && y < right.Length ? left.AsSpan(x).CommonPrefixLength(right.AsSpan(y)) : 0;
                steps += run;
                reached[removals] = x + run;
                if (x + run >= left.Length && y + run >= right.Length)
                {
                    return TraceBack(rounds, removals);
                }
            }
        }

        return [];
    }

    private static Stack<(int Left, int Right)> TraceBack(List<int[]> rounds, int removals)
    {
        var places = new Stack<(int Left, int Right)>();
        for (var round = rounds.Count - 1; round >= 0; round--)
        {
            var (at, earlier) = Entry(rounds, round, removals);
            for (var x = rounds[round][removals] - 1; x >= at; x--)
            {
                places.Push((x, x + round - (2 * removals)));
            }

            removals = earlier;
        }

        return places;
    }

    /// <summary>Where a run of equal elements begins, and how many removals the best way had a round earlier.</summary>
    private static (int At, int Removals) Entry(List<int[]> rounds, int round, int removals)
    {
        if (round == 0)
        {
            return (0, 0);
        }

        var afterAddition = removals < round ? rounds[round - 1][removals] : -1;
        var afterRemoval = removals > 0 ? rounds[round - 1][removals - 1] + 1 : -1;
        return afterRemoval > afterAddition ? (afterRemoval, removals - 1) : (afterAddition, removals);
    }
}
