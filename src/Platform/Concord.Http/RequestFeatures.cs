using Concord.Mvcc.Auth;
using Concord.Store;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Http;

/// <summary>What a handler can learn about its request.</summary>
public static class RequestFeatures
{
    /// <summary>Every request that has passed the gates has one. The key-value fast path makes none.</summary>
    public static RequestContext Context(this HttpContext http) => http.Features.GetRequiredFeature<RequestContext>();

    /// <inheritdoc cref="Context(HttpContext)"/>
    public static RequestContext Context(this ServerCallContext call) => call.GetHttpContext().Context();

    /// <summary>Null if access was not checked when the request began.</summary>
    public static Caller? Caller(this HttpContext http) => http.Features.Get<RequestContext>()?.Caller;

    public static bool IsGrpc(this HttpRequest request) =>
        request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;
}
