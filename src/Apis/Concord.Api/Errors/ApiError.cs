using System.Diagnostics;
using Concord.Admission;
using Concord.Kernel;
using Concord.Store;

namespace Concord.Api.Errors;

/// <summary>An error that belongs to no feature: a refusal by a gate, or a failure of the store.</summary>
public sealed record ApiError(ErrorKind Kind, string Word, string Message, string Remedy)
    : RequestError(Message, "", Remedy)
{
    public const string NoLeader = "no_leader";

    private const string OutcomeUnknown = "Check in the history whether it was written, then try again.";

    public static ApiError OutOfMemory { get; } =
        new(
            ErrorKind.Overloaded,
            "too_many_requests",
            MemoryBudget.ExhaustedMessage,
            "Try again after a pause, or ask another member."
        );

    public override ErrorKind Kind { get; } = Kind;

    public override string Word { get; } = Word;

    /// <summary>The reason, if access control has refused the request.</summary>
    public AuthRefusal Refusal { get; private init; }

    /// <summary>The error that an exception carries. Null if the exception is not meant for the client.</summary>
    public static RequestError? In(Exception exception) =>
        exception switch
        {
            RequestException refused => refused.Error,
            StoreException failed => Of(failed),
            _ => null,
        };

    public static ApiError Of(AuthRefusal refusal)
    {
        var (word, message, remedy) = refusal.Describe();
        var kind = refusal switch
        {
            AuthRefusal.PermissionDenied => ErrorKind.PermissionDenied,
            AuthRefusal.TooBusy => ErrorKind.Overloaded,
            AuthRefusal.Unavailable => ErrorKind.Unavailable,
            _ => ErrorKind.Unauthenticated,
        };
        return new(kind, word, message, remedy) { Refusal = refusal };
    }

    public static ApiError Of(StoreException error)
    {
        var (kind, word, remedy) = error.Failure switch
        {
            StoreFailure.TooManyRequests => (ErrorKind.Overloaded, "too_many_requests", "Try again after a pause."),
            StoreFailure.NoLeader => (
                ErrorKind.Unavailable,
                NoLeader,
                "Try again, or use another member. If the error stays, check that a majority of the members is running."
            ),
            StoreFailure.Stopped => (ErrorKind.Unavailable, "stopped", "Ask another member."),
            StoreFailure.TimedOut => (ErrorKind.Unavailable, "timed_out", OutcomeUnknown),
            StoreFailure.ConnectionLost => (ErrorKind.Unavailable, "connection_lost", OutcomeUnknown),
            StoreFailure.LeaderFailed => (ErrorKind.Unavailable, "leader_changed", OutcomeUnknown),
            StoreFailure.DiskFull => (
                ErrorKind.NoSpace,
                "disk_full",
                "Free space on the server's disk; no restart is needed."
            ),
            StoreFailure.NoSpace => (
                ErrorKind.NoSpace,
                "no_space",
                "If old releases fill the store, remove them with 'concord config prune'."
            ),
            StoreFailure.RequestTooLarge => (ErrorKind.TooLarge, "too_large", "Split the change into smaller ones."),
            StoreFailure.MembersOutdated => (
                ErrorKind.WrongState,
                "members_outdated",
                "Start these members with this version and without that flag, or remove them from the cluster."
            ),
            _ => throw new UnreachableException($"Only a change of the members fails with {error.Failure}.", error),
        };
        return new(kind, word, error.Message, remedy);
    }
}
