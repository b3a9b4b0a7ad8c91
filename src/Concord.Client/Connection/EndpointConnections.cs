using System.Net;

namespace Concord.Client.Connection;

/// <summary>
/// The connections to one endpoint. The endpoint may be a load balancer, where only a new connection can lead to
/// another member. An HTTP handler cannot drain its connections, so <see cref="Drain"/> replaces the handler.
/// </summary>
internal sealed class EndpointConnections(Func<HttpMessageHandler> createHandler, TimeProvider time)
    : HttpMessageHandler
{
    /// <summary>Many calls report the same failure, and a busy server must not get a handshake for each.</summary>
    internal static readonly TimeSpan DrainInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Pool? _current;
    private long? _drainedAt;
    private bool _isDisposed;

    /// <summary>Later calls use a new connection. The present ones close when their calls have ended.</summary>
    public void Drain()
    {
        lock (_gate)
        {
            if (_current is null || (_drainedAt is { } last && time.GetElapsedTime(last) < DrainInterval))
            {
                return;
            }

            _current.Release();
            (_current, _drainedAt) = (null, time.GetTimestamp());
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        Pool pool;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            pool = _current ??= new(createHandler());
            pool.Acquire();
        }

        try
        {
            var response = await pool.SendAsync(request, cancellationToken).ConfigureAwait(false);
            response.Content = new PooledContent(response.Content, pool);
            return response;
        }
        catch
        {
            pool.Release();
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        lock (_gate)
        {
            _current?.Dispose();
            (_current, _isDisposed) = (null, true);
        }

        base.Dispose(disposing);
    }

    /// <summary>
    /// A handler with a reference count. It must outlive its streams: a disposed handler sends no keep-alive pings, so
    /// they would never notice a dead server.
    /// </summary>
    private sealed class Pool(HttpMessageHandler handler) : HttpMessageInvoker(handler)
    {
        private int _references = 1;

        public void Acquire() => Interlocked.Increment(ref _references);

        public void Release()
        {
            if (Interlocked.Decrement(ref _references) == 0)
            {
                Dispose();
            }
        }
    }

    /// <summary>A response body that holds its reference until it is disposed.</summary>
    private sealed class PooledContent : HttpContent
    {
        private readonly HttpContent _inner;
        private Pool? _pool;

        public PooledContent(HttpContent inner, Pool pool)
        {
            (_inner, _pool) = (inner, pool);
            foreach (var (name, values) in inner.Headers.NonValidated)
            {
                Headers.TryAddWithoutValidation(name, values.ToString());
            }
        }

        protected override Task<Stream> CreateContentReadStreamAsync() => _inner.ReadAsStreamAsync();

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            _inner.CopyToAsync(stream, context);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        protected override void Dispose(bool disposing)
        {
            _inner.Dispose();
            Interlocked.Exchange(ref _pool, null)?.Release();
            base.Dispose(disposing);
        }
    }
}
