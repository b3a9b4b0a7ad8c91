using System.Globalization;
using Concord.Http;
using Concord.Http.InProcess;
using Concord.Kernel;
using Concord.Protocol.V1;
using Concord.Store;
using Google.Protobuf;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api.Errors;

/// <summary>
/// The errors of the client port: problem details, or for gRPC a status with the text of etcd and a trailer for
/// Concord's own clients. The content type decides, so a client understands a refusal whichever path it has asked for.
/// </summary>
public class StandardErrorFormat : ErrorFormat
{
    public override Task WriteAsync(HttpContext http, RequestError failure) =>
        Problems
            .Of(ErrorStatus.Of(failure.Kind).Http, failure.Word, failure.Message, failure.Field, failure.Remedy)
            .ExecuteAsync(http);

    public override async Task RefuseAsync(HttpContext http, ApiError refusal)
    {
        if (http.Request.IsGrpc())
        {
            // gRPC calls a response without a message "trailers only".
            await ForwardedClient.PassOverAsync(http).ConfigureAwait(false);
            http.Response.StatusCode = StatusCodes.Status200OK;
            http.Response.ContentType = "application/grpc";
            SetGrpcStatus(http.Response.Headers, refusal);
            await http.Response.CompleteAsync().ConfigureAwait(false);
            return;
        }

        if (refusal.Kind == ErrorKind.Unauthenticated)
        {
            http.Response.Headers.WWWAuthenticate = new([
                "Basic realm=\"concord\", charset=\"UTF-8\"",
                "Bearer realm=\"concord\"",
            ]);
        }

        await WriteAsync(http, refusal).ConfigureAwait(false);
    }

    public override Task RevokeAsync(HttpContext http, ApiError refusal)
    {
        if (!http.Request.IsGrpc())
        {
            return base.RevokeAsync(http, refusal);
        }

        var trailers = http.Response.HasStarted
            ? http.Features.Get<IHttpResponseTrailersFeature>()?.Trailers
            : http.Response.Headers;
        if (trailers is { IsReadOnly: false })
        {
            SetGrpcStatus(trailers, refusal);
        }

        return Task.CompletedTask;
    }

    private static void SetGrpcStatus(IHeaderDictionary headers, ApiError error)
    {
        var isAboutAccess = error.Refusal != AuthRefusal.None;
        var status = (isAboutAccess ? EtcdErrors.From(error.Refusal) : EtcdErrors.TooManyRequests()).Status;
        var detail = new ErrorDetail
        {
            Code = error.Word,
            Message = isAboutAccess ? status.Detail : error.Message,
            Remedy = error.Remedy,
        };
        headers["grpc-status"] = ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture);

        // These texts are plain ASCII and need no percent-encoding. Some clients decode only the necessary minimum.
        headers["grpc-message"] = status.Detail;
        headers[ConcordHeaders.Error] = Convert.ToBase64String(detail.ToByteArray());
        if (error.Kind == ErrorKind.Overloaded)
        {
            headers[RetryHint.GrpcTrailer] = RetryHint.Milliseconds;
        }
    }
}
