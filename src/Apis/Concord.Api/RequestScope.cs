using Concord.Admission;
using Concord.Http.Calls;
using Concord.Http.InProcess;
using Concord.Mvcc.Auth;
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
        if (policy.Work is not null)
        {
            // A client that does not read its response must not keep a permit.
            http.Response.OnStarting(ReleasePermit, context);
        }

        await policy.Errors.RunAsync(http, handler).ConfigureAwait(false);
    }

    private static Task ReleasePermit(object context)
    {
        ((RequestContext)context).ReleasePermit();
        return Task.CompletedTask;
    }
}
