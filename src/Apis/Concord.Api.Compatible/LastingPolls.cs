using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;

namespace Concord.Api.Compatible;

/// <summary>
/// Keeps a connected listener subscribed to its views from one change to the next. So it is listed and can be a canary,
/// and a change cancels nothing. Not safe for several threads.
/// </summary>
/// <param name="reader">Has the rights of the listener.</param>
internal sealed class LastingPolls(ConfigReader reader, CancellationToken end) : IAsyncDisposable
{
    private IReadOnlyList<(ConfigQuery Query, ResumePoint Point)> _views = [];
    private CancellationTokenSource? _ending;

    /// <summary>Fails with the refusal of a view, or at the end of the listener.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    public async ValueTask FollowAsync(IReadOnlyList<(ConfigQuery Query, ResumePoint Point)> views)
    {
        if (
            !Ended.IsCompleted
            && _views.Select(static one => one.Query).SequenceEqual(views.Select(static one => one.Query))
        )
        {
            return;
        }

        await StopAsync();
        (_views, _ending) = (views, CancellationTokenSource.CreateLinkedTokenSource(end));
        Ended = views switch
        {
            [] => Task.Delay(Timeout.Infinite, _ending.Token),
            [var only] => PollOf(only)(_ending.Token),
            _ => LongPolls.FirstAsync(views.Select(PollOf), _ending.Token),
        };
    }

    public async ValueTask StopAsync()
    {
        using var ending = _ending;
        _ending = null;
        await (ending?.CancelAsync() ?? Task.CompletedTask);
        await Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public ValueTask DisposeAsync() => StopAsync();

    private Func<CancellationToken, Task> PollOf((ConfigQuery Query, ResumePoint Point) view) =>
        ending =>
            reader.PollEventAsync(view.Query, new(view.Point, Timeout.InfiniteTimeSpan) { IsLasting = true }, ending);
}
