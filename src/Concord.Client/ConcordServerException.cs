using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Client;

/// <summary>The server understood the call and refused it.</summary>
public sealed class ConcordServerException : ConcordException
{
    internal ConcordServerException(StatusCode status, ErrorDetail detail, Exception? inner)
        : base(Describe(detail), inner)
    {
        Status = status;
        Detail = detail;
    }

    /// <summary>The gRPC status of the answer.</summary>
    public StatusCode Status { get; }

    /// <summary>
    /// A stable code for programs, such as "conflict" or "malformed_document". For APIs without such codes it is the
    /// name of the status, such as "NotFound".
    /// </summary>
    public string Code => Detail.Code;

    /// <summary>The field of the request that caused the error; empty if there is none.</summary>
    public string Field => Detail.Field;

    /// <summary>How to solve the problem; empty if the server gave no advice.</summary>
    public string Remedy => Detail.Remedy;

    /// <summary>All details of the error, including positions in a document and both sides of a conflict.</summary>
    public ErrorDetail Detail { get; }

    /// <inheritdoc/>
    /// <remarks>
    /// The status of "too many requests" is also used for a full database and for messages that are too large. These
    /// errors are permanent.
    /// </remarks>
    public override bool IsTransient =>
        Status == StatusCode.Unavailable
        || (
            Status == StatusCode.ResourceExhausted
            && (Code == "too_many_requests" || Detail.Message == "etcdserver: too many requests")
        );

    /// <summary>Whether signing in again may help. For single calls, the client has already tried that.</summary>
    internal bool IsTokenRefusal => InnerException is RpcException error && Connection.TokenSource.IsRefusal(error);

    /// <summary>This client has refused a message above its limit. Only the text of the library tells that.</summary>
    internal bool IsTooLong =>
        Status == StatusCode.ResourceExhausted
        && Detail.Message.StartsWith(Connection.CallErrors.TooLong, StringComparison.Ordinal);

    private static string Describe(ErrorDetail detail) =>
        detail.Remedy.Length == 0 ? detail.Message : $"{detail.Message} {detail.Remedy}";
}
