using Concord.Client.Balancing;

namespace Concord.Gateway.Proxying;

/// <summary>
/// Resets an upload that keeps short requests from its instance. With HTTP/2, the requests of all users share the
/// window of a connection. An instance that stops reading two of them gets no further bodies on that connection.
/// </summary>
internal sealed class StalledUploads : IDisposable
{
    /// <summary>Half of the usual first window of a stream. So such a body waits only because of other ones.</summary>
    private const int ShortBytes = 32 << 10;

    /// <summary>A working instance takes a short body within milliseconds.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The wait before an upload without an answer is reset. Its user has nothing to read, so the instance is probably
    /// only slow or has paused.
    /// </summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(7);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Upload> _open = [];
    private readonly ITimer _timer;

    public StalledUploads(TimeProvider time) => _timer = time.CreateTimer(_ => Check(), null, Interval, Interval);

    /// <summary>Watches one attempt until the result is disposed. Null if its body is not passed through.</summary>
    public IDisposable? Watch(HttpContext context, Attempt attempt, PoolEndpoint instance)
    {
        if (context.Request.Body is not TrackedRequestBody body)
        {
            return null;
        }

        var upload = new Upload(this, context, attempt, body, instance);
        lock (_gate)
        {
            _open.Add(upload);
        }

        return upload;
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>The lock keeps a request from ending, because the web server uses its context again.</summary>
    private void Check()
    {
        lock (_gate)
        {
            var waiting = _open.Where(static one => one.Body.Waited > WaitMax).GroupBy(static one => one.Instance);
            foreach (var same in waiting.Where(static same => same.Any(static one => one.IsKeptOut)))
            {
                var isOverdue = same.Any(static one => one.IsKeptOut && one.Body.Waited > PauseMax);
                var uploads = same.Where(one => one.Body.ReadBytes > ShortBytes && (isOverdue || one.HasAnswered));
                uploads.MaxBy(static one => one.Body.Waited)?.Reset();
            }
        }
    }

    private sealed class Upload(
        StalledUploads all,
        HttpContext context,
        Attempt attempt,
        TrackedRequestBody body,
        PoolEndpoint instance
    ) : IDisposable
    {
        public TrackedRequestBody Body => body;

        public PoolEndpoint Instance => instance;

        /// <summary>After an early answer, the proxy may have stopped sending the body.</summary>
        public bool IsKeptOut => body.ReadBytes <= ShortBytes && !attempt.HasAnswered;

        public bool HasAnswered => attempt.HasAnswered;

        public void Reset() => context.Abort();

        public void Dispose()
        {
            lock (all._gate)
            {
                all._open.Remove(this);
            }
        }
    }
}
