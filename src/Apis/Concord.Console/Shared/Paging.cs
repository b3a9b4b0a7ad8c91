namespace Concord.WebConsole.Shared;

internal static class Paging
{
    /// <summary>The number of the page that was asked for, or the nearest one that exists.</summary>
    public static int Clamp(long asked, int total, int perPage) =>
        (int)Math.Clamp(asked, 1, Math.Max(1, ((long)total + perPage - 1) / perPage));
}
