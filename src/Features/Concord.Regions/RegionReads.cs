namespace Concord.Regions;

/// <summary>
/// Reads all regions again and again, each with one read at a time. A read over a slow link can take minutes. So a
/// round ends soon after a majority has answered, and a later round takes the remaining answers. Not thread-safe.
/// </summary>
/// <param name="patience">How long a round waits for its other reads after a majority has answered.</param>
internal sealed class RegionReads<T>(int regions, TimeSpan patience, TimeProvider time)
    where T : class
{
    private readonly (Task<T?> Answer, DateTimeOffset Began)?[] _open = new (Task<T?>, DateTimeOffset)?[regions];

    /// <param name="read">Returns null if the region gives no answer that counts.</param>
    /// <param name="take">Gets each answer. It is called only during a round.</param>
    /// <returns>A time before a majority has made the answers of this round. Null without a majority.</returns>
    public async Task<DateTimeOffset?> RoundAsync(
        Func<int, Task<T?>> read,
        Action<int, T> take,
        CancellationToken cancellation
    )
    {
        var now = time.GetUtcNow();
        var fresh = Enumerable.Range(0, regions).Where(region => _open[region] is null).ToList();
        fresh.ForEach(region => _open[region] = (read(region), now));

        var answered = new List<DateTimeOffset>();
        await TakeEndedAsync().ConfigureAwait(false);
        while (answered.Count <= regions / 2 && Open(Enumerable.Range(0, regions)) is [_, ..] open)
        {
            await Task.WhenAny(open).WaitAsync(cancellation).ConfigureAwait(false);
            await TakeEndedAsync().ConfigureAwait(false);
        }

        // With all answers, fewer values seem undecided. Each of those would need a change in all regions.
        await Task.WhenAll(Open(fresh))
            .WaitAsync(patience, time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        await TakeEndedAsync().ConfigureAwait(false);
        return answered.Count > regions / 2 ? answered.OrderDescending().ElementAt(regions / 2) : null;

        async Task TakeEndedAsync()
        {
            for (var region = 0; region < regions; region++)
            {
                if (_open[region] is { Answer.IsCompleted: true } ended)
                {
                    _open[region] = null;
                    if (await ended.Answer.ConfigureAwait(false) is { } answer)
                    {
                        take(region, answer);
                        answered.Add(ended.Began);
                    }
                }
            }
        }
    }

    /// <summary>Frees the answers that no round has taken. The next round reads these regions again.</summary>
    public void DropEnded()
    {
        for (var region = 0; region < regions; region++)
        {
            _open[region] = _open[region] is { Answer.IsCompleted: false } open ? open : null;
        }
    }

    private Task[] Open(IEnumerable<int> some) => [.. some.Select(region => _open[region]?.Answer).OfType<Task>()];
}
