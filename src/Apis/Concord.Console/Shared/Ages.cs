using Concord.Protocol.V1;

namespace Concord.WebConsole.Shared;

/// <summary>How old something is, in one unit. An age is the same in every time zone.</summary>
internal static class Ages
{
    public static string Of(long unixMs) =>
        (DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(unixMs)) switch
        {
            { TotalMinutes: < 1 } => "under a minute",
            { TotalHours: < 1 } age => Counted.Of((int)age.TotalMinutes, "minute"),
            { TotalDays: < 2 } age => Counted.Of((int)age.TotalHours, "hour"),
            var age => Counted.Of((int)age.TotalDays, "day"),
        };

    public static string Ago(long unixMs) =>
        DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - unixMs < TimeSpan.MillisecondsPerMinute
            ? "just now"
            : $"{Of(unixMs)} ago";

    /// <summary>For example "set 3 days ago by ann", or "set more than 90 days ago" if history is pruned.</summary>
    public static string Event(string verb, Since since)
    {
        var by = since.Author.Length > 0 ? $" by {AuthorName.Shown(since.Author)}" : "";
        return since.MayBeOlder
            ? $"{verb} more than {Of(since.TimeUnixMs)} ago"
            : $"{verb} {Ago(since.TimeUnixMs)}{by}";
    }
}
