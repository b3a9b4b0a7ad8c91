using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Mvcc;

namespace Concord.Configuration.Rollouts;

/// <summary>
/// A rollout or a schedule in a backup may have been cancelled after the backup was taken. So the restored cluster does
/// not continue it until a person has confirmed it.
/// </summary>
public static class RestoredWork
{
    private const int NumbersListed = 20;

    /// <summary>What waits for a person in a state that was just restored.</summary>
    public static IEnumerable<string> Warnings(KeySpaceView view)
    {
        var rollouts = ConfigState.Read(view, new(RolloutKeys.AllActive)).Items.Select(ConfigKeys.NumberOf).ToList();
        if (rollouts.Count > 0)
        {
            yield return $"Rollouts in the backup pause before their next step: {Listed(rollouts)}. "
                + "Continue or end each with 'concord rollout resume' or 'concord rollout abort'.";
        }

        if (ApprovalRecords.ScheduledNumbers(view).ToList() is [_, ..] reviews)
        {
            yield return $"Scheduled reviews in the backup will not be published: {Listed(reviews)}. "
                + "Schedule each again with 'concord review publish NUMBER --at TIME'.";
        }
    }

    /// <summary>Turns a step forward into a pause. A failed gate still aborts.</summary>
    internal static Transition Hold(ConfigState state, Rollout rollout, Transition transition) =>
        (
            (transition.Canaries is not null && transition.Next.Goodbyes == rollout.Goodbyes)
            || transition.Next.Passed > rollout.Passed
            || transition.Next.State == RolloutState.Completed
        ) && Unconfirmed(state, rollout.Release) is not null
            ? new(
                rollout with
                {
                    State = RolloutState.Paused,
                    Reason = "It comes from a backup, and may have been aborted since. Resume or abort it.",
                }
            )
            : transition;

    /// <summary>The write that records a person's decision. Null if the rollout needs none.</summary>
    internal static PutOperation? Confirmation(ConfigState state, long release) =>
        Unconfirmed(state, release) is { } active ? new(active.Key, active.Value) : null;

    /// <summary>The controller never writes this key, so its revision tells whether a person has.</summary>
    private static KeyVersion? Unconfirmed(ConfigState state, long release) =>
        state.Store.Get(RolloutKeys.Active(release).Span) is { } active
        && active.ModRevision <= state.Store.Audit.RestoredRevision
            ? active
            : null;

    private static string Listed(List<long> numbers) =>
        string.Join(", ", numbers.Take(NumbersListed))
        + (numbers.Count > NumbersListed ? $" and {numbers.Count - NumbersListed} more" : "");
}
