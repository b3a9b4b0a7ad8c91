using Concord.Http.Calls;
using Concord.Kernel;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api.Errors;

/// <summary>How a protocol writes errors. Most protocols implement only <see cref="WriteAsync"/>.</summary>
public abstract class ErrorFormat
{
    /// <summary>Writes the whole response, which has not started.</summary>
    public abstract Task WriteAsync(HttpContext http, RequestError failure);

    /// <summary>Responds to a request that a gate has refused.</summary>
    public virtual Task RefuseAsync(HttpContext http, ApiError refusal) => WriteAsync(http, refusal);

    /// <summary>
    /// Ends a request whose caller has lost its permission. The handler was cancelled, but the client still waits. A
    /// response that has started can only end, and the next request gets the reason.
    /// </summary>
    public virtual Task RevokeAsync(HttpContext http, ApiError refusal)
    {
        if (http.Response.HasStarted || http.RequestAborted.IsCancellationRequested)
        {
            return Task.CompletedTask;
        }

        if (http.Features.Get<IHttpResponseBodyFeature>() is not CountedAnswer { WrittenBytes: > 0 })
        {
            return RefuseAsync(http, refusal);
        }

        // The cancelled handler could not flush its body. An error may stand, but a success may be cut short.
        if (http.Response.StatusCode < StatusCodes.Status400BadRequest)
        {
            http.Abort();
        }

        return Task.CompletedTask;
    }

    /// <summary>Runs a handler, and writes the error that it throws.</summary>
    public virtual async Task RunAsync(HttpContext http, RequestDelegate handler)
    {
        try
        {
            await handler(http).ConfigureAwait(false);
        }
        catch (BadHttpRequestException e)
            when (!http.Response.HasStarted && e.StatusCode == StatusCodes.Status429TooManyRequests)
        {
            await WriteAsync(http, ApiError.OutOfMemory).ConfigureAwait(false);
        }
        catch (Exception e) when (!http.Response.HasStarted && ApiError.In(e) is { } error)
        {
            await WriteAsync(http, error.For(http)).ConfigureAwait(false);
        }
    }
}
