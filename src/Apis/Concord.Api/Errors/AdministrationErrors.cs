using Concord.Operations;
using Concord.Protocol.V1;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Errors;

/// <summary>
/// Errors as gRPC statuses. A trailer has a stable code, the message and the remedy
/// (<see cref="ConcordHeaders.Error"/>).
/// </summary>
public static class AdministrationErrors
{
    public static RpcException Of(MembershipException error) =>
        error.Problem switch
        {
            MembershipProblem.NotFound => Make(
                StatusCode.NotFound,
                "unknown_member",
                error.Message,
                "See 'concord cluster members'."
            ),
            MembershipProblem.UrlTaken => Make(
                StatusCode.AlreadyExists,
                "address_taken",
                error.Message,
                "See 'concord cluster members'. If the member has lost its data, use 'concord cluster replace'."
            ),
            MembershipProblem.TooManyLearners => Make(
                StatusCode.FailedPrecondition,
                "too_many_learners",
                error.Message,
                "Promote or remove one, or start the servers with a higher --max-learners."
            ),
            MembershipProblem.NotALearner => Make(StatusCode.FailedPrecondition, "not_a_learner", error.Message),
            MembershipProblem.BadUrls => Make(StatusCode.InvalidArgument, "bad_address", error.Message),
            _ => Make(StatusCode.InvalidArgument, "bad_change", error.Message),
        };

    /// <param name="afterSilence">What the user should do if there was no answer in time.</param>
    public static RpcException Of(StoreException error, string afterSilence) =>
        error.Failure switch
        {
            StoreFailure.NotEnoughStarted => Make(StatusCode.FailedPrecondition, "not_enough_started", error.Message),
            StoreFailure.InvalidChange => Make(StatusCode.FailedPrecondition, "change_not_possible", error.Message),
            StoreFailure.LearnerNotReady => Make(StatusCode.Unavailable, "learner_not_ready", error.Message),
            StoreFailure.Unhealthy => Make(
                StatusCode.Unavailable,
                "unhealthy_cluster",
                error.Message,
                "See 'concord cluster status'."
            ),
            StoreFailure.TooManyRequests => Make(StatusCode.ResourceExhausted, "too_many_requests", error.Message),
            StoreFailure.TimedOut or StoreFailure.ConnectionLost or StoreFailure.LeaderFailed => Make(
                StatusCode.Unavailable,
                "no_answer_in_time",
                error.Message,
                afterSilence
            ),
            StoreFailure.NoLeader => Make(StatusCode.Unavailable, ApiError.NoLeader, error.Message),
            _ => Make(StatusCode.Unavailable, "unavailable", error.Message),
        };

    public static RpcException SnapshotOvertaken() =>
        Make(
            StatusCode.Aborted,
            "snapshot_overtaken",
            "The client read the backup too slowly, and the server could not keep the rest any longer.",
            "Save it again from a host that is closer to the server, to a faster disk, or compact less often."
        );

    public static RpcException NothingToSave() =>
        Make(
            StatusCode.FailedPrecondition,
            "nothing_to_save",
            "This member has joined and has not received anything yet.",
            "Ask another member."
        );

    public static RpcException Make(StatusCode status, string code, string message, string remedy = "") =>
        new(
            new Status(status, Problems.Shorten(message)),
            new Metadata
            {
                {
                    ConcordHeaders.Error,
                    new ErrorDetail
                    {
                        Code = code,
                        Message = Problems.Shorten(message),
                        Remedy = remedy,
                    }.ToByteArray()
                },
            }
        );
}
