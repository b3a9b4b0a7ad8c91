namespace Concord.Gateway.Telemetry;

/// <summary>
/// Limits the memory for pages that their clients have not read yet. The metrics of a thousand routes have megabytes.
/// Beyond the limit, the oldest page loses its connection. So clients that do not read keep nobody out. Thread-safe.
/// </summary>
internal sealed class UnreadPages(long bytesMax)
{
    /// <summary>The web server copies all that one write passes to it.</summary>
    private const int PartBytes = 16 << 10;

    private readonly Lock _gate = new();
    private readonly LinkedList<(HttpContext Context, int Bytes)> _pages = [];

    public async Task SendAsync(HttpContext context, ArraySegment<byte> page)
    {
        var own = Add(context, page.Array!.Length);
        try
        {
            for (var sent = 0; sent < page.Count; sent += PartBytes)
            {
                await context
                    .Response.Body.WriteAsync(
                        page.AsMemory(sent, Math.Min(PartBytes, page.Count - sent)),
                        context.RequestAborted
                    )
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            lock (_gate)
            {
                own.List?.Remove(own);
            }
        }
    }

    private LinkedListNode<(HttpContext Context, int Bytes)> Add(HttpContext context, int bytes)
    {
        lock (_gate)
        {
            var own = _pages.AddLast((context, bytes));

            // Two pages always stay, because scrapers often come in pairs.
            while (_pages.Count > 2 && _pages.Sum(static one => (long)one.Bytes) > bytesMax)
            {
                var oldest = _pages.First!.Value.Context;
                _pages.RemoveFirst();

                // The lock keeps the request from ending, so its context is still valid.
                oldest.Abort();
            }

            return own;
        }
    }
}
