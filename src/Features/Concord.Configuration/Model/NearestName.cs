using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>Finds the name that was probably meant, for "unknown" errors.</summary>
public static class NearestName
{
    /// <summary>
    /// The candidate with the smallest edit distance, without regard to case, if it is near enough to be a misspelling.
    /// Of equally near ones it is the first in order. Null if the name itself is a candidate: then it is not misspelt.
    /// </summary>
    public static string? Of(string name, IEnumerable<string> candidates, Action? checkpoint = null)
    {
        if (name.Length > ConfigLimits.NameCharacters)
        {
            // The time grows with the square of the length, for each of thousands of candidates.
            return null;
        }

        string? best = null;
        // One mistake is allowed in a short name, more in a long one, and none in two letters: otherwise nearly every
        // name would match.
        var bestDistance =
            (
                name.Length <= 2 ? 0
                : name.Length <= 4 ? 1
                : Math.Max(2, name.Length / 3)
            ) + 1;
        // The candidates are not sorted, because all of them together may not fit into the memory.
        var lower = name.ToLowerInvariant();
        foreach (var candidate in candidates)
        {
            checkpoint?.Invoke();
            var limit =
                best is not null && string.CompareOrdinal(candidate, best) < 0 ? bestDistance + 1 : bestDistance;
            var distance = Distance(lower, candidate.ToLowerInvariant(), limit);
            if (distance < limit)
            {
                (best, bestDistance) = (candidate, distance);
            }
        }

        return best == name ? null : best;
    }

    /// <summary>
    /// Optimal string alignment distance: insert, delete, replace, swap of neighbours. Stops at
    /// <paramref name="limit"/>.
    /// </summary>
    public static int Distance(string a, string b, int limit = int.MaxValue)
    {
        if (Math.Abs(a.Length - b.Length) >= limit)
        {
            return limit;
        }

        var before = new int[b.Length + 1];
        var previous = new int[b.Length + 1];
        var current = new int[b.Length + 1];
        for (var j = 0; j <= b.Length; j++)
        {
            previous[j] = j;
        }

        for (var i = 1; i <= a.Length; i++)
        {
            current[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var replace = previous[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
                current[j] = Math.Min(replace, Math.Min(previous[j], current[j - 1]) + 1);
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    current[j] = Math.Min(current[j], before[j - 2] + 1);
                }
            }

            (before, previous, current) = (previous, current, before);
        }

        return Math.Min(previous[b.Length], limit);
    }
}
