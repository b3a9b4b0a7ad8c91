using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// Reads the history for a watch that is behind. The change log has the writes to all keys. If thousands of watches
/// each read it, new writes could come faster than they read. So a watch first takes what others have found, and then
/// searches its own keys.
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

    /// <summary>Fills an empty list with the next piece. Only the reader of the watch's stream may call it.</summary>
    /// <param name="work">Grows by the changes of the log and the steps that this has needed.</param>
    /// <returns>The revision after the piece, or 0 as in <see cref="KeySpaceView.ReadChanges"/>.</returns>
    public static long Read(
        KeySpaceView view,
        SharedHistory shared,
        Watch watch,
        List<KeyVersion> changes,
        ref long work
    )
    {
        var range = watch.Options.Range;
        var (from, gapEnd) = shared.Copy(view, range, watch.Next, changes, out var bytes);
        work += changes.Count;
        if (from == gapEnd)
        {
            return from;
        }

        // The same piece continues after the cached part. Under steady writes, the cache never reaches the present.
        var (changesMax, bytesMax) = (ChangesMax - changes.Count, BytesMax - bytes);
        var (gap, next, steps) = (view.CountChanges(from, gapEnd), 0L, 0L);
        List<KeyVersion> found = [];
        if (watch.ChangesUntilSearch == 0)
        {
            var allowed = Math.Min(gap / ChangesPerSearchStep, SearchStepsMax);
            var left = allowed;
            next = view.SearchChanges(range, from, changesMax, found, bytesMax, ref left);
            steps = allowed - left;
            watch.ChangesUntilSearch = ChangesPerSearchStep * steps;
        }

        if (next == 0)
        {
            next = view.ReadChanges(range, from, changesMax, found, bytesMax, Math.Clamp(gap, 1, WorkMax));
            steps += next == 0 ? 0 : view.CountChanges(from, next);
        }

        work += steps;
        if (next == 0)
        {
            changes.Clear();
            return 0;
        }

        shared.Add(view, range, from, next, found, steps);
        changes.AddRange(found);
        var passed = view.CountChanges(from, next);
        watch.ChangesUntilSearch = next > view.Revision ? 0 : Math.Max(0, watch.ChangesUntilSearch - passed);
        return next;
    }
}
