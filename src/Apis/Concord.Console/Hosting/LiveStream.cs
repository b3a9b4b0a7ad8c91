using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// Tells an open page that something may have changed, by server-sent events. The page then fetches its live parts
/// again, so it always shows what its handler shows this visitor. The server keeps only this stream for a tab.
/// </summary>
internal static class LiveStream
{
    /// <summary>
    /// People cannot read faster. Without the pause, a fleet that starts would make each page load a thousand times.
    /// </summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(400);

    /// <summary>How long a stream lasts. Then the browser connects again, and its session is checked again.</summary>
    private static readonly TimeSpan Lasts = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The interval of heartbeats. The script connects again if several are missing (silenceMs in console.js): a
    /// firewall may have cut the connection silently.
    /// </summary>
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(15);

    private static readonly byte[] Alive = Encoding.UTF8.GetBytes("event: alive\ndata: \n\n");
    private static readonly byte[] Hello = Encoding.UTF8.GetBytes("retry: 2000\ndata: hello\n\n");
    private static readonly byte[] Change = Encoding.UTF8.GetBytes("event: change\ndata: \n\n");

    public static void Map(PageRoutes pages) => pages.Get("live", AnswerAsync);

    private static async Task AnswerAsync(Visit visit)
    {
        var answer = visit.Http.Response;
        using var place = visit.Server.TakeLivePlace(visit.Http, visit.Visitor.User);
        if (place is null)
        {
            // A page without a stream says that it is not kept up to date.
            answer.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }

        using var over = CancellationTokenSource.CreateLinkedTokenSource(visit.Aborted);
        over.CancelAfter(Lasts);
        try
        {
            answer.ContentType = "text/event-stream";
            answer.Headers["X-Accel-Buffering"] = "no";
            visit.Http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
            await SendAsync(answer, Hello, over.Token);
            await TellAsync(visit, visit.Server.ChangesAsync(over.Token), over.Token);
        }
        catch (Exception e) when (over.IsCancellationRequested && e is OperationCanceledException or IOException)
        {
            // The page was closed, or the session has to be checked again.
        }
    }

    private static async Task TellAsync(Visit visit, IAsyncEnumerable<bool> changes, CancellationToken cancellation)
    {
        var answer = visit.Http.Response;
        await using var news = changes.GetAsyncEnumerator(cancellation);
        var next = news.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                while (!await EndsBeforeBeatAsync(next, cancellation))
                {
                    await SendAsync(answer, Alive, cancellation);
                }

                if (!await next || !await IsWelcomeAsync(visit, cancellation))
                {
                    return;
                }

                await SendAsync(answer, Change, cancellation);
                await Task.Delay(Pause, cancellation);
                next = news.MoveNextAsync().AsTask();
            }
        }
        finally
        {
            // An enumerator must not be disposed while MoveNextAsync is running.
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The timer ends with the wait. Otherwise a page would keep one for each recent change.</summary>
    private static async Task<bool> EndsBeforeBeatAsync(Task next, CancellationToken cancellation)
    {
        await next.WaitAsync(Beat, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return next.IsCompleted;
    }

    /// <summary>The user may have been deleted since the stream began, or access control was switched on.</summary>
    private static async Task<bool> IsWelcomeAsync(Visit visit, CancellationToken cancellation) =>
        await visit.Server.RecogniseAsync(Sessions.Of(visit.Http, visit.Server), cancellation)
            is not { IsAccessChecked: true, User: null };

    private static async Task SendAsync(HttpResponse answer, byte[] text, CancellationToken cancellation)
    {
        await answer.Body.WriteAsync(text, cancellation);
        await answer.Body.FlushAsync(cancellation);
    }
}
