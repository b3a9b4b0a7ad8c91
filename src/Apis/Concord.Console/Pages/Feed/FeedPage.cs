using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Feed;

/// <summary>All changes that the visitor may read, with filters.</summary>
internal static class FeedPage
{
    public static IReadOnlyList<(string Value, string Text, TimeSpan Age)> Periods { get; } =
    [
        ("1h", "Last hour", TimeSpan.FromHours(1)),
        ("24h", "Last 24 hours", TimeSpan.FromDays(1)),
        ("7d", "Last 7 days", TimeSpan.FromDays(7)),
    ];

    public static void Map(PageRoutes pages) => pages.Get("changes", ShowAsync);

    /// <summary>The start of the chosen period; 0 for any time.</summary>
    public static long SinceUnixMs(Visit visit)
    {
        var age = Periods.FirstOrDefault(one => one.Value == visit.Query("since")).Age;
        return age == default ? 0 : (DateTimeOffset.UtcNow - age).ToUnixTimeMilliseconds();
    }

    private static async Task ShowAsync(Visit visit)
    {
        var request = new ListChangesRequest
        {
            SinceUnixMs = SinceUnixMs(visit),
            Application = visit.Query("app").Trim(),
            Environment = visit.Query("env").Trim(),
            Author = visit.Query("by"),
            Key = visit.Query("key"),
            Text = visit.Query("q"),
            After = visit.Query("after"),
        };
        await visit.ShowAsync<Feed>(await visit.Overview.ListChangesAsync(request, cancellationToken: visit.Aborted));
    }
}
