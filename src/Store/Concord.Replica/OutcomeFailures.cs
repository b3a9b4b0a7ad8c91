using Concord.Node;
using Concord.Store;

namespace Concord.Replica;

/// <summary>The errors for calls that a leader has not carried out.</summary>
internal static class OutcomeFailures
{
    public static StoreException Of(RequestOutcome outcome) =>
        outcome switch
        {
            RequestOutcome.NotLeader => new(
                StoreFailure.NoLeader,
                "This member is not the leader. Try again or use another member."
            ),
            RequestOutcome.Superseded => new(
                StoreFailure.NoLeader,
                "The leader changed before the command was committed. It was not applied. Try again."
            ),
            RequestOutcome.Unknown => StoreFailures.LeaderFailed(),
            RequestOutcome.ChangePending => new(
                StoreFailure.TooManyRequests,
                "Another change of the members is in progress. Try again later."
            ),
            RequestOutcome.LearnerNotReady => new(
                StoreFailure.LearnerNotReady,
                "The learner is too far behind. Try again when it has caught up."
            ),
            RequestOutcome.NotEnoughStarted => new(
                StoreFailure.NotEnoughStarted,
                "After this change, fewer than a majority of the voting members would have been started, "
                    + "and nothing could be written. Start the added members, or remove them first."
            ),
            RequestOutcome.Unhealthy => new(
                StoreFailure.Unhealthy,
                "After this change, fewer than a majority of the voting members would be running, "
                    + "and nothing could be written. Start the members that are down, or remove them first."
            ),
            RequestOutcome.Overloaded => StoreFailures.TooManyRequests(),
            RequestOutcome.TooLarge => new(
                StoreFailure.RequestTooLarge,
                "The command is too large for the log. Split it."
            ),

            // A leader of a newer version can send an outcome that this version does not know. Then the result of the
            // call is unknown here.
            _ => new(
                StoreFailure.LeaderFailed,
                $"The leader answered with outcome {(int)outcome}, which this member's version does not know. "
                    + $"The write may or may not be applied. Update this member too."
            ),
        };
}
