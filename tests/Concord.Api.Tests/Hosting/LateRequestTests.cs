using Concord.Admission;
using Concord.Api;
using Concord.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Hosting;

/// <summary>A server with many connections leaves them open until its process ends.</summary>
public sealed class LateRequestTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_disposed_service_is_a_fault_only_while_the_server_runs(bool hasStopped)
    {
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var middleware = new AdmissionMiddleware(
            new AdmissionControl(TimeProvider.System, StoreException.Overloaded),
            lifetime,
            NullLogger<AdmissionMiddleware>.Instance
        );
        var (http, request) = (new DefaultHttpContext(), new AbortedRequest());
        http.Features.Set<IHttpRequestLifetimeFeature>(request);
        if (hasStopped)
        {
            lifetime.NotifyStopped();
        }

        var error = await Record.ExceptionAsync(() =>
            middleware.InvokeAsync(http, static _ => throw new ObjectDisposedException(nameof(IServiceProvider)))
        );

        Assert.Equal(hasStopped ? null : typeof(ObjectDisposedException), error?.GetType());
        Assert.Equal((hasStopped, 0), (request.IsAborted, middleware.OpenCalls));
    }

    private sealed class AbortedRequest : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public bool IsAborted { get; private set; }

        public void Abort() => IsAborted = true;
    }
}
