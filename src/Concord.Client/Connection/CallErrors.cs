using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Client.Connection;

/// <summary>Converts the exceptions of the gRPC library into the two kinds of <see cref="ConcordException"/>.</summary>
internal static class CallErrors
{
    /// <summary>
    /// The error code of Concord's own services for a request without a user, or with a token that is no longer valid.
    /// </summary>
    public const string Unauthenticated = "unauthenticated";

    /// <summary>
    /// The error code of an agent that has no answer because it cannot reach the servers. It does not mean that the
    /// requested data does not exist.
    /// </summary>
    public const string ServersAway = "servers_away";

    /// <summary>The error code of a member that cannot answer because it reaches no leader.</summary>
    public const string NoLeader = "no_leader";

    /// <summary>The gRPC library begins its error about a message above the limit with these words.</summary>
    public const string TooLong = "Received message exceeds";

    /// <summary>RFC 9113, section 7.</summary>
    private const long ProtocolError = 1;

    /// <param name="deadline">The deadline of the call, if it has one.</param>
    /// <param name="isKnown">True if the endpoint has answered before.</param>
    public static Exception From(
        RpcException error,
        Uri endpoint,
        CancellationToken caller,
        DateTime? deadline = null,
        bool isKnown = false
    )
    {
        // If the time of a call is up, or its caller gives up, gRPC disposes the object that it reads from. On a busy
        // machine, the reader notices this first and reports the disposed object instead of the reason.
        var wasTornDown = error.Status.DebugException?.GetBaseException() is ObjectDisposedException;

        // A read of the stream that the caller has reset can also fail as if the connection were broken.
        if (
            caller.IsCancellationRequested
            && (wasTornDown || error.StatusCode == StatusCode.Cancelled || error.Status.DebugException is IOException)
        )
        {
            return new OperationCanceledException("The caller cancelled the call.", error, caller);
        }

        if (wasTornDown && deadline is { } end && DateTime.UtcNow >= end)
        {
            return TimedOut(error, endpoint);
        }

        var detail = DetailOf(error.Trailers);
        // A status that a server has sent has no local exception.
        if (
            detail is null
            && (error.Status.DebugException is not null || error.StatusCode == StatusCode.DeadlineExceeded)
        )
        {
            return Unreachable(error, endpoint, isKnown);
        }

        return new ConcordServerException(error.StatusCode, detail ?? Plain(error), error);
    }

    public static ConcordServerException From(ErrorDetail detail) => new(StatusCode.FailedPrecondition, detail, null);

    /// <summary>
    /// The error of a stream whose token the server no longer accepts. The stream has to be opened again, with a new
    /// sign-in.
    /// </summary>
    public static ConcordServerException TokenRefused(string reason) =>
        new(
            StatusCode.Unauthenticated,
            new() { Code = "token_refused", Message = reason },
            new RpcException(new Status(StatusCode.Unauthenticated, reason))
        );

    /// <summary>True if the server cannot have seen the request, so that it is safe to ask another endpoint.</summary>
    public static bool NothingSent(RpcException error) =>
        error.Status.DebugException switch
        {
            HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError
                    or HttpRequestError.NameResolutionError
                    or HttpRequestError.SecureConnectionError
                    or HttpRequestError.ProxyTunnelError,
            } => true,

            // The handler itself limits only the time for connecting.
            OperationCanceledException canceled => canceled.GetBaseException() is TimeoutException,
            _ => false,
        };

    private static ConcordUnavailableException Unreachable(RpcException error, Uri endpoint, bool isKnown) =>
        error.StatusCode == StatusCode.DeadlineExceeded ? TimedOut(error, endpoint)
        : isKnown && IsForeign(error.Status.DebugException)
            // The library reports the same error for a frozen server that does not answer its pings.
            ? new ConcordUnavailableException($"{Name(endpoint)} does not answer any more", error)
        : endpoint.Scheme == Uri.UriSchemeHttp && IsForeign(error.Status.DebugException)
            ? new ConcordUnavailableException(
                $"{Name(endpoint)} is not a Concord server's port for clients: something else answers there",
                error
            )
            {
                NothingSent = NothingSent(error),
                IsForeign = true,
            }
        : new ConcordUnavailableException(
            $"{Name(endpoint)} could not be reached: "
                + $"{Cause((error.Status.DebugException ?? error).GetBaseException(), endpoint)}",
            error
        )
        {
            NothingSent = NothingSent(error),
        };

    /// <summary>
    /// True if the program at the endpoint does not speak HTTP/2. Only the text of the library's error tells that the
    /// handshake failed.
    /// </summary>
    private static bool IsForeign(Exception? cause) =>
        cause is not null
        && (
            cause is HttpProtocolException { ErrorCode: ProtocolError }
            || cause.Message.Contains("did not complete the HTTP/2 handshake", StringComparison.Ordinal)
            || IsForeign(cause.InnerException)
        );

    private static ConcordUnavailableException TimedOut(RpcException error, Uri endpoint) =>
        new($"{Name(endpoint)} did not answer in time", error) { TimedOut = true };

    /// <summary>
    /// With TLS 1.3, a client learns only after the handshake that the server refuses its certificate. It then sees the
    /// end of the connection, and any part of the handler may notice this first. An HTTP/2 error proves a handshake.
    /// </summary>
    private static string Cause(Exception cause, Uri endpoint) =>
        endpoint.Scheme == Uri.UriSchemeHttps
        && cause is (IOException and not HttpProtocolException) or HttpRequestException or ObjectDisposedException
            ? $"{(cause is ObjectDisposedException ? "The server ended the connection." : cause.Message)} "
                + $"If this happens every time, the server may require another client certificate."
            : cause.Message;

    public static string Name(Uri endpoint) => endpoint.GetLeftPart(UriPartial.Authority);

    /// <summary>The message after each endpoint has been tried.</summary>
    public static string NoneReached(IReadOnlyList<Uri> endpoints, string lastReason) =>
        endpoints.Count == 1
            ? lastReason
            : $"None of the endpoints {string.Join(", ", endpoints.Select(Name))} could be reached. Last: {lastReason}";

    private static ErrorDetail? DetailOf(Metadata trailers)
    {
        if (trailers.GetValueBytes(ConcordHeaders.Error) is not { } bytes)
        {
            return null;
        }

        try
        {
            return ErrorDetail.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            // This trailer is not from a Concord server. The status and its text still describe the error.
            return null;
        }
    }

    private static ErrorDetail Plain(RpcException error) =>
        new()
        {
            Code = error.StatusCode.ToString(),
            Message = error.Status.Detail,

            // Only this text of the gRPC server tells that a proxy has downgraded the call.
            Remedy = error.Status.Detail.StartsWith("Request protocol 'HTTP/1", StringComparison.Ordinal)
                ? "Let the proxy forward gRPC over HTTP/2; in nginx, use grpc_pass."
                : "",
        };
}
