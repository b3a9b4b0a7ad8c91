using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// Reads the history for a watch that is behind. The change log has the writes to all keys. If thousands of watches
/// each read it, new writes could come faster than they read. So a watch first searches its own keys.
/// </summary>
internal static class WatchHistory
{
    /// <summary>The most changes that are read from the history at once. This limits the size of a message.</summary>
    public const int ChangesMax = 1000;

    /// <summary>
    /// After so many bytes, a piece ends with the revision that it is reading. A request has 1.5 MiB at most, and an
    /// event may have the previous value too. So nearly all messages stay below 4 MiB, the limit of many clients.
    /// </summary>
    public const long BytesMax = 512 << 10;

    /// <summary>After so many changes of the log or steps of a search, the reader lets others use its thread.</summary>
    public const long WorkMax = 10_000;

    /// <summary>A search cannot pause. This many steps take about a millisecond.</summary>
    private const long SearchStepsMax = 1 << 16;

    /// <summary>
    /// A search may take one step for so many changes of the log. For each step that it has used, the watch must
    /// advance by so many changes before it searches again. So useless searches add about a quarter to the work.
    /// </summary>
    private const int ChangesPerSearchStep = 4;

    /// <summary>Appends the next piece. Only the reader of the watch's stream may call it.</summary>
    /// <param name="work">Grows by the changes of the log and the steps that this has needed.</param>
    /// <returns>The revision after the piece, or 0 as in <see cref="KeySpaceView.ReadChanges"/>.</returns>
    public static long Read(KeySpaceView view, Watch watch, List<KeyVersion> changes, ref long work)
    {
        var (range, from, next) = (watch.Options.Range, watch.Next, 0L);
        if (watch.ChangesUntilSearch == 0)
        {
            var allowed = Math.Min(view.CountChanges(from, view.Revision + 1) / ChangesPerSearchStep, SearchStepsMax);
            var left = allowed;
            next = view.SearchChanges(range, from, ChangesMax, changes, BytesMax, ref left);
            work += allowed - left;
            watch.ChangesUntilSearch = ChangesPerSearchStep * (allowed - left);
        }

        var readsLog = next == 0;
        if (readsLog)
        {
            next = view.ReadChanges(range, from, ChangesMax, changes, BytesMax, WorkMax);
        }

        var passed = next == 0 ? 0 : view.CountChanges(from, next);
        work += readsLog ? passed : 0;
        watch.ChangesUntilSearch = next > view.Revision ? 0 : Math.Max(0, watch.ChangesUntilSearch - passed);
        return next;
    }
}
