using System.Net;

namespace Concord.Gateway.Proxying;

/// <summary>
/// Keeps an instance from taking a part of a body for the whole. When the proxy cancels a write, after the idle timeout
/// or for a retry, it reports no error to the HTTP client. With HTTP/2, the client would then end the stream as usual.
/// </summary>
internal sealed class CutBodies(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (request.Content is { Headers.ContentLength: not 0 } content)
        {
            request.Content = new Body(content, cancellationToken);
        }

        return base.SendAsync(request, cancellationToken);
    }

    private sealed class Body : HttpContent
    {
        private readonly HttpContent _inner;
        private readonly CancellationToken _attempt;

        /// <param name="attempt">The proxy cancels its writes with this token.</param>
        public Body(HttpContent inner, CancellationToken attempt)
        {
            (_inner, _attempt) = (inner, attempt);
            foreach (var (name, values) in inner.Headers.NonValidated)
            {
                Headers.TryAddWithoutValidation(name, values);
            }
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            await _inner.CopyToAsync(stream, context, cancellationToken).ConfigureAwait(false);
            _attempt.ThrowIfCancellationRequested();
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
