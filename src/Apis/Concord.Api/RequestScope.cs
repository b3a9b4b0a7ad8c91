using Concord.Admission;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.InProcess;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Store;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api;

/// <summary>Runs a handler with its <see cref="RequestContext"/> and the error format of its endpoint.</summary>
public sealed class RequestScope(AdmissionControl admission, RequestDelegate handler)
{
    public async Task RunAsync(HttpContext http, Caller? caller)
    {
        var policy = http.Policy();
        var memory = http.Features.GetRequiredFeature<RequestMemory>();
        using var context = new RequestContext(admission)
        {
            Caller = caller,
            Address = memory.Address,
            IsForPage = ForwardedClient.IsForPage(http),
            Cancellation = http.RequestAborted,
            Memory = memory.Retained,
            Work = policy.Work,
        };
        http.Features.Set(context);
        http.Response.OnStarting(BeginResponse, http);
        await policy.Errors.RunAsync(http, handler).ConfigureAwait(false);
    }

    private static Task BeginResponse(object state)
    {
        var http = (HttpContext)state;
        var context = http.Context();

        // A client that does not read its response must not keep a permit.
        context.ReleasePermit();
        if (context.IsBehind)
        {
            http.Response.Headers[ConcordHeaders.Stale] = "true";
            RetryHint.CloseHttp1(http.Response);
        }

        return Task.CompletedTask;
    }
}
