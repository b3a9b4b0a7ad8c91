using Concord.Http.InProcess;
using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Http.Errors;

/// <summary>
/// Answers a gRPC call before it reaches a service: with a status, and with details for Concord's own clients.
/// </summary>
public static class GrpcRefusal
{
    public static bool IsGrpc(HttpRequest request) =>
        request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>An answer that has only a status ("trailers only" in gRPC).</summary>
    public static async Task WriteAsync(HttpContext http, RpcException error, ErrorDetail detail)
    {
        await ForwardedClient.PassOverAsync(http).ConfigureAwait(false);
        http.Response.StatusCode = StatusCodes.Status200OK;
        http.Response.ContentType = "application/grpc";
        SetStatus(http.Response.Headers, error, detail);
        await http.Response.CompleteAsync().ConfigureAwait(false);
    }

    public static void SetStatus(IHeaderDictionary headers, RpcException error, ErrorDetail detail)
    {
        headers["grpc-status"] = ((int)error.StatusCode).ToString(System.Globalization.CultureInfo.InvariantCulture);

        // Percent-encoding is for characters that a header cannot have, and for "%". All texts here are plain ASCII,
        // and some clients decode only the necessary minimum.
        headers["grpc-message"] = error.Status.Detail;
        headers[ConcordHeaders.Error] = Convert.ToBase64String(detail.ToByteArray());
    }
}
