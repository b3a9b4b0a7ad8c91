using Concord.Admission;
using Concord.Api;
using Concord.Api.Native.Rpc;
using Concord.Http.Calls;
using Concord.Protocol.V1;
using Concord.Store;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Hosting;

public sealed class NativeInterceptorTests
{
    [Theory]
    [InlineData(true, 1_000_000, true)]
    [InlineData(true, 100, false)]
    [InlineData(false, 1_000_000, false)]
    public void Only_a_read_is_refused_for_a_response_that_does_not_fit(bool isReadOnly, int bytes, bool isRefused)
    {
        using var memory = new RequestMemory(new MemoryBudget(100_000), "here");
        var http = new DefaultHttpContext();
        http.Features.Set(memory);
        http.Features.Set(EndpointPolicy.User with { IsReadOnly = isReadOnly });

        var error = Record.Exception(() =>
            NativeInterceptor.Charge(http, new ListServicesResponse { Next = new('x', bytes) })
        );

        Assert.Equal(isRefused ? typeof(StoreException) : null, error?.GetType());
    }
}
