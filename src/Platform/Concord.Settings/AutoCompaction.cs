using System.Globalization;
using Concord.Shared.Text;

namespace Concord.Settings;

/// <summary>Which history is compacted automatically. It combines two flags of etcd.</summary>
/// <param name="Period">How long history is kept. Zero if revisions are counted.</param>
/// <param name="Revisions">How many revisions are kept. Zero if a period is used.</param>
public sealed record AutoCompaction(TimeSpan Period, long Revisions)
{
    public const string Periodic = "periodic";
    public const string Revision = "revision";

    /// <summary>With this retention, nothing is compacted.</summary>
    public const string KeepAll = "0";

    /// <summary>With a shorter time, the server would read the revision more than ten times a second.</summary>
    private static readonly TimeSpan PeriodMin = TimeSpan.FromSeconds(1);

    /// <summary>Ten years. For a longer time, the user has probably used the wrong unit.</summary>
    private static readonly TimeSpan PeriodMax = TimeSpan.FromDays(3650);

    public static readonly AutoCompaction Off = new(TimeSpan.Zero, 0);

    public bool IsOff => Period == TimeSpan.Zero && Revisions == 0;

    /// <summary>
    /// Parses a retention: a number of revisions, a number of hours, or a time such as <c>30m</c> or <c>1h30m</c>. 0
    /// means never.
    /// </summary>
    /// <returns>The error with its remedy, or null.</returns>
    public static string? Parse(string mode, string retention, out AutoCompaction compaction)
    {
        compaction = Off;
        var isNumber = long.TryParse(retention, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        if (mode == Revision)
        {
            compaction = new(TimeSpan.Zero, number);
            return isNumber
                ? null
                : $"'{retention}' is not a number of revisions; write how many to keep, or 0 for all";
        }

        if (isNumber && number <= PeriodMax.TotalHours)
        {
            compaction = new(TimeSpan.FromHours(number), 0);
            return null;
        }

        if (
            isNumber
            || !DurationText.TryParse(retention, PeriodMax, out var period)
            || (period != TimeSpan.Zero && (period < PeriodMin || period > PeriodMax))
        )
        {
            return $"'{retention}' is not a time to keep history; "
                + $"write hours as a number, or a time of at least 1s such as 30m or 1h30m, or 0 to keep all";
        }

        compaction = new(period, 0);
        return null;
    }
}
