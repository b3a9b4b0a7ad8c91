using Concord.Client;
using Grpc.Core;

namespace Concord.Cli.Errors;

/// <summary>Maps the errors of a server to exit codes.</summary>
internal static class ServerErrors
{
    public static ExitCode ExitCodeOf(ConcordServerException exception) =>
        exception switch
        {
            { Code: "permission_denied" or "unauthenticated" or "watch_refused" }
            or { Status: StatusCode.InvalidArgument } when IsAboutWho(exception) => ExitCode.NotPermitted,
            { Status: StatusCode.FailedPrecondition }
                when exception.Message.Contains("name not found", StringComparison.Ordinal) => ExitCode.NotFound,
            { Status: StatusCode.FailedPrecondition }
                when exception.Message.Contains("already exists", StringComparison.Ordinal) => ExitCode.Conflict,
            // In a stream, an error of the configuration centre has no status of its own, only a code.
            { Code: "conflict" } => ExitCode.Conflict,
            { Code: "unknown_application" or "unknown_environment" or "unknown_configuration" or "unknown_release" } =>
                ExitCode.NotFound,
            { Code: "release_pruned" } => ExitCode.NotFound,
            // The document is wrong, so the user has to change it.
            { Code: "cannot_edit" or "unresolved_reference" or "unknown_import" or "schema_violation" } =>
                ExitCode.Usage,
            { Status: StatusCode.Aborted or StatusCode.AlreadyExists } => ExitCode.Conflict,
            { Status: StatusCode.InvalidArgument or StatusCode.OutOfRange } => ExitCode.Usage,
            { Status: StatusCode.NotFound } => ExitCode.NotFound,
            { Status: StatusCode.PermissionDenied or StatusCode.Unauthenticated } => ExitCode.NotPermitted,
            { IsTransient: true } or { Status: StatusCode.DeadlineExceeded or StatusCode.ResourceExhausted } =>
                ExitCode.Unavailable,
            _ => ExitCode.Failure,
        };

    public static bool LacksUser(ConcordServerException exception) =>
        exception.Message.Contains("etcdserver: user name is empty", StringComparison.Ordinal);

    /// <summary>The client has tried to sign in with its token, and the server has refused that.</summary>
    public static bool RefusesToken(ConcordServerException exception) =>
        exception is { Code: "unauthenticated", InnerException: ConcordServerException };

    /// <summary>
    /// etcd uses the same status for errors about users and for other errors. Only the text distinguishes them.
    /// </summary>
    private static bool IsAboutWho(ConcordServerException exception) =>
        exception.Code is "permission_denied" or "unauthenticated"
        || exception.Message.Contains("etcdserver: permission denied", StringComparison.Ordinal)
        || LacksUser(exception)
        || exception.Message.Contains("etcdserver: authentication failed", StringComparison.Ordinal);

    /// <summary>The remedy to show, if the server gave none or a less useful one.</summary>
    public static string RemedyOf(ConcordServerException exception) =>
        exception switch
        {
            // The client has explained why its token was refused.
            { InnerException: ConcordServerException, Remedy.Length: > 0 } => exception.Remedy,
            _ when LacksUser(exception) => "Run 'concord login'. Scripts set CONCORD_TOKEN or CONCORD_USER.",
            { Status: StatusCode.InvalidArgument } when IsAboutWho(exception) =>
                "Name a user with its password: --user name:password, or CONCORD_USER. Or set CONCORD_TOKEN.",
            { Remedy.Length: > 0 } => exception.Remedy,
            { Status: StatusCode.PermissionDenied } =>
                "Ask for a role that has the right ('concord user show', 'concord role show').",
            { Status: StatusCode.FailedPrecondition }
                when exception.Message.Contains("root user does not", StringComparison.Ordinal) =>
                "Add it with 'concord auth enable --root-password -' or 'concord user add root --role root'.",
            { Status: StatusCode.Unimplemented } => "The server at this endpoint does not know this call. "
                + "Check that it is a Concord server, and not older than this command.",
            _ => "",
        };
}
