using Concord.Protocol.V1;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Http.Errors;

/// <summary>
/// Answers a refused request in the form that its client understands: a gRPC status with the text of etcd, or problem
/// details.
/// </summary>
public static class AuthRefusalAnswer
{
    public static Task WriteAsync(HttpContext http, AuthRefusal refusal) =>
        GrpcRefusal.IsGrpc(http.Request)
            ? GrpcRefusal.WriteAsync(http, EtcdErrors.From(refusal), DetailOf(refusal))
            : WriteProblemAsync(http, refusal);

    /// <summary>
    /// Ends a call that was accepted before but is no longer allowed. Its service has ended it as if the client had
    /// disconnected, but the client still waits for an answer.
    /// </summary>
    public static Task EndAsync(HttpContext http, AuthRefusal refusal)
    {
        if (!GrpcRefusal.IsGrpc(http.Request))
        {
            // A response that has begun can only end. The next request gets the reason.
            return http.Response.HasStarted || http.RequestAborted.IsCancellationRequested
                ? Task.CompletedTask
                : WriteProblemAsync(http, refusal);
        }

        var end = http.Response.HasStarted
            ? http.Features.Get<IHttpResponseTrailersFeature>()?.Trailers
            : http.Response.Headers;
        if (end is { IsReadOnly: false })
        {
            GrpcRefusal.SetStatus(end, EtcdErrors.From(refusal), DetailOf(refusal));
        }

        return Task.CompletedTask;
    }

    /// <summary>The stable code, the message and the remedy.</summary>
    public static (string Code, string Message, string Remedy) Words(AuthRefusal refusal) =>
        refusal switch
        {
            AuthRefusal.UserEmpty => (
                "unauthenticated",
                "This server checks access, and the request names no user.",
                "Send a user name with its password, or a token."
            ),
            AuthRefusal.InvalidToken => (
                "invalid_token",
                "The token is unknown or expired, or its user has changed.",
                "Sign in again."
            ),
            AuthRefusal.OldRevision => (
                "outdated_token",
                "The rights have changed since the token was issued.",
                "Sign in again."
            ),
            AuthRefusal.WrongPassword => ("wrong_password", "The user name or the password is wrong.", "Check both."),
            AuthRefusal.PermissionDenied => (
                "permission_denied",
                "Permission denied.",
                "Ask for a role that has it. 'concord user show' and 'concord role show' list what a user may do."
            ),
            AuthRefusal.TooBusy => ("too_many_requests", "Too many sign-ins are waiting.", "Try again after a pause."),
            _ => (
                "unavailable",
                "The user could not be checked: there is no leader, or it did not answer in time.",
                "Try again, or ask another member."
            ),
        };

    private static ErrorDetail DetailOf(AuthRefusal refusal)
    {
        var (code, _, remedy) = Words(refusal);
        return new()
        {
            Code = code,
            Message = EtcdErrors.From(refusal).Status.Detail,
            Remedy = remedy,
        };
    }

    private static Task WriteProblemAsync(HttpContext http, AuthRefusal refusal)
    {
        var status = refusal switch
        {
            AuthRefusal.PermissionDenied => StatusCodes.Status403Forbidden,
            AuthRefusal.TooBusy => StatusCodes.Status429TooManyRequests,
            AuthRefusal.Unavailable => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status401Unauthorized,
        };
        if (status == StatusCodes.Status401Unauthorized)
        {
            http.Response.Headers.WWWAuthenticate = new([
                "Basic realm=\"concord\", charset=\"UTF-8\"",
                "Bearer realm=\"concord\"",
            ]);
        }

        var (code, message, remedy) = Words(refusal);
        return Problems.Of(status, code, message, "", remedy).ExecuteAsync(http);
    }
}
