using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Concord.Gateway.Proxying;

/// <summary>
/// Whether a request can be repeated. There are two conditions: the request is idempotent (RFC 9110, section 9.2.2),
/// and its body is still there. A body that was not read yet is always there. Small bodies of idempotent requests are
/// kept.
/// </summary>
internal sealed class RequestReplay
{
    /// <summary>
    /// Enough for a form or a document, but not for files. A thousand concurrent requests keep 64 MiB at most.
    /// </summary>
    private const int KeptBytesMax = 64 * 1024;

    private readonly HttpRequest _request;
    private readonly TrackedRequestBody? _body;
    private readonly bool _isKept;

    private RequestReplay(HttpRequest request, TrackedRequestBody? body, bool isKept)
    {
        _request = request;
        _body = body;
        _isKept = isKept;
    }

    public bool IsIdempotent =>
        HttpMethods.IsGet(_request.Method)
        || HttpMethods.IsHead(_request.Method)
        || HttpMethods.IsOptions(_request.Method)
        || HttpMethods.IsTrace(_request.Method)
        || HttpMethods.IsPut(_request.Method)
        || HttpMethods.IsDelete(_request.Method);

    /// <summary>The body can be sent from its beginning.</summary>
    public bool IsWhole => _isKept || _body is not { IsTouched: true };

    /// <summary>The proxy cannot harm the body any more. A cancelled read would break even one that is kept.</summary>
    public bool StaysWhole => _body is null || (_isKept && _body.ReadBytes == _request.ContentLength);

    public bool WaitsForUser => _body is { WaitsForUser: true };

    /// <summary>Prepares a request for more than one attempt.</summary>
    public static RequestReplay Of(HttpContext context, TimeProvider time)
    {
        var request = context.Request;
        var features = context.Features;
        if (
            features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: true }
            || features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true }
        )
        {
            var empty = new RequestReplay(request, null, isKept: false);
            if (!empty.IsIdempotent)
            {
                // If the connection ends without an answer, the HTTP client repeats each request without content, and
                // each one that waits for status 100. With a length, the proxy gives it an empty content.
                request.ContentLength = 0;
                request.Headers.Remove(HeaderNames.Expect);
            }

            return empty;
        }

        var body = new TrackedRequestBody(request.Body, time);
        request.Body = body;
        var replay = new RequestReplay(request, body, isKept: true);
        if (replay.IsIdempotent && request.ContentLength is <= KeptBytesMax)
        {
            // The whole buffer is taken at once, so it is no larger than the body.
            request.EnableBuffering((int)request.ContentLength.Value, KeptBytesMax);
            return replay;
        }

        return new(request, body, isKept: false);
    }

    /// <summary>Before the next attempt.</summary>
    public void Rewind()
    {
        if (_isKept)
        {
            _request.Body.Position = 0;
        }
    }
}
