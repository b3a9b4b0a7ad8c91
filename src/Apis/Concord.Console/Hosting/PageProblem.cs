using Concord.Protocol.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// Why a page has nothing to show. People act differently in each case, so pages distinguish the cases.
/// </summary>
public enum ProblemKind
{
    /// <summary>There is no such thing.</summary>
    NotThere,

    NotAllowed,

    /// <summary>The server cannot answer now: there is no leader, or no answer came in time.</summary>
    NotKnown,

    /// <summary>The request cannot be carried out as it is; the message says why.</summary>
    Refused,

    /// <summary>A fault of the server.</summary>
    Failed,
}

/// <summary>An error of the API.</summary>
public sealed record PageProblem(ProblemKind Kind, string Message, string Remedy, ErrorDetail? Detail = null)
{
    /// <summary>The message with its line and column, if it is about a text.</summary>
    public string Located =>
        Detail is { Line: > 0 } at
            ? FormattableString.Invariant($"Line {at.Line}{(at.Column > 0 ? $", column {at.Column}" : "")}: {Message}")
            : Message;

    /// <summary>
    /// Says whether a form with this problem was carried out. Without an answer in time, the store may still carry it
    /// out.
    /// </summary>
    public string Outcome =>
        IsPartial ? ""
        : IsUncertain ? "It is not known whether anything was saved."
        : "Nothing was saved.";

    /// <summary>The same for a release. The message of a rejection says it already.</summary>
    public string ReleaseOutcome =>
        IsPartial || Detail?.Confirm.Contains(Harms.Rejected) is true ? ""
        : IsUncertain ? "It is not known whether a release was made. Check the latest releases before you try again."
        : "Nothing was published.";

    /// <summary>The message says what has been done.</summary>
    private bool IsPartial => Detail?.Code == "flag_stays_on";

    internal bool IsUncertain => Kind is ProblemKind.NotKnown or ProblemKind.Failed;

    public int Status =>
        Kind switch
        {
            ProblemKind.NotThere => StatusCodes.Status404NotFound,
            ProblemKind.NotAllowed => StatusCodes.Status403Forbidden,
            ProblemKind.NotKnown => StatusCodes.Status503ServiceUnavailable,
            ProblemKind.Refused => StatusCodes.Status422UnprocessableEntity,
            _ => StatusCodes.Status500InternalServerError,
        };

    /// <summary>A sentence to follow the remedy: who can grant the missing right. Empty for other problems.</summary>
    internal string Grantors(Visit visit) => Kind == ProblemKind.NotAllowed ? visit.Grantors : "";

    public static PageProblem Of(RpcException error)
    {
        var detail = error.Trailers.FirstOrDefault(static entry => entry.Key == ConcordHeaders.Error) is { } entry
            ? ErrorDetail.Parser.ParseFrom(entry.ValueBytes)
            : null;
        var kind = error.StatusCode switch
        {
            StatusCode.NotFound => ProblemKind.NotThere,
            StatusCode.PermissionDenied => ProblemKind.NotAllowed,
            StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled => ProblemKind.NotKnown,
            StatusCode.InvalidArgument
            or StatusCode.FailedPrecondition
            or StatusCode.Aborted
            or StatusCode.OutOfRange
            or StatusCode.AlreadyExists
            or StatusCode.ResourceExhausted => ProblemKind.Refused,
            _ => ProblemKind.Failed,
        };
        var message = detail?.Message is { Length: > 0 } told ? told : error.Status.Detail;
        return new(kind, InWords(message), detail is null ? "" : RemedyOf(detail), detail);
    }

    /// <summary>A page has boxes where the command has an option.</summary>
    private static string RemedyOf(ErrorDetail detail)
    {
        var boxes = string.Join(" and ", detail.Confirm.Select(static one => $"'{Harms.ActionOf(one)}'"));
        var option = Harms.HowToConfirm(detail.Confirm);
        return detail.Remedy.Replace(option, $"To do it anyway, choose {boxes}.", StringComparison.Ordinal);
    }

    /// <summary>The errors of the etcd API begin with a name that readers of a page do not know.</summary>
    private static string InWords(string message) =>
        message.Split("etcdserver: ", 2) switch
        {
            ["", "permission denied"] => "None of your roles has a permission for these keys.",
            ["", "invalid auth management"] => "While access control is on, the user root and its role root must stay.",
            ["", var rest] => $"The server answers: {rest}.",
            _ => message,
        };
}
