using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Refuses calls that only servers answer: keys, leases, locks, users, the cluster. The agent does not pass on anything
/// that could let one process harm the others of its host. The error explains this. Otherwise callers would look for a
/// fault in the servers.
/// </summary>
internal static class ServerCalls
{
    private static readonly ErrorDetail Refusal = new()
    {
        Code = "not_served",
        Message = "An agent answers here: it serves configurations and services, but no keys, locks, users or members.",
        Remedy = "Name a server with --endpoints or CONCORD_ENDPOINTS.",
    };

    private static readonly ErrorDetail ProxyRefusal = new()
    {
        Code = Refusal.Code,
        Message = "An agent answers here: it serves only the processes of its host, and no proxy.",
        Remedy = "Call the agent directly, or call a server.",
    };

    public static void Refuse(this IApplicationBuilder app) =>
        app.Use(
            static (http, next) =>
                IsForwarded(http.Request) ? AnswerAsync(http.Response, StatusCode.Unimplemented, ProxyRefusal)
                : IsServed(http.Request) ? next(http)
                : AnswerAsync(http.Response, StatusCode.Unimplemented, Refusal)
        );

    /// <summary>A "trailers-only" answer of gRPC.</summary>
    public static Task AnswerAsync(HttpResponse response, StatusCode status, ErrorDetail refusal)
    {
        response.ContentType = "application/grpc";
        response.Headers["grpc-status"] = ((int)status).ToString(System.Globalization.CultureInfo.InvariantCulture);
        response.Headers["grpc-message"] = $"{refusal.Message} {refusal.Remedy}";
        response.Headers[ConcordHeaders.Error] = Convert.ToBase64String(refusal.ToByteArray());
        return response.CompleteAsync();
    }

    private static bool IsServed(HttpRequest request) =>
        MethodTable.Has(request.Path.Value!, MethodTraits.Forwarded)
        || request.Path.Value!.StartsWith($"/{Health.Descriptor.FullName}/", StringComparison.Ordinal);

    /// <summary>
    /// Whoever registers an instance can name the address of the agent. A gateway on this host would then give the
    /// rights of the agent to its users. A route may remove one of these headers, so each of them counts.
    /// </summary>
    private static bool IsForwarded(HttpRequest request) =>
        request.Headers.Keys.Any(static name => name.StartsWith("x-forwarded-", StringComparison.OrdinalIgnoreCase));
}
