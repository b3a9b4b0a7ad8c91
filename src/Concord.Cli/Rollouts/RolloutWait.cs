using System.CommandLine;
using System.Diagnostics;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

/// <summary>Follows a rollout to its end. Progress goes to standard error, a line for each change.</summary>
internal static class RolloutWait
{
    public static Option<bool> Option() =>
        new("--wait")
        {
            Description =
                "Show the progress until the end. Exits with 1 if the rollout is aborted, or an instance rejects it",
        };

    public static Task<ExitCode> RunAsync(Invocation call, long release, CancellationToken stop) =>
        RunAsync(call, release, rollout => RolloutReport.Summary(call, rollout), stop);

    /// <param name="print">Gets the rollout when it has ended.</param>
    public static async Task<ExitCode> RunAsync(
        Invocation call,
        long release,
        Action<RolloutProgress> print,
        CancellationToken stop
    )
    {
        var rollout = await FollowAsync(call, release, stop);
        print(rollout);
        return
            rollout is { State: RolloutPhase.Completed, Regional: null or { AbortReason: null } }
            && await HoldsAsync(call, release, stop)
            ? ExitCode.Ok
            : ExitCode.Failure;
    }

    /// <summary>The last programs may still fail within their watch time. The gates have judged the rest.</summary>
    private static async Task<bool> HoldsAsync(Invocation call, long release, CancellationToken stop)
    {
        var shown = "";
        try
        {
            await foreach (
                var outcome in Polling.EachAsync(call, () => call.Client.Rollouts.GetOutcomeAsync(release, stop), stop)
            )
            {
                if (ReleaseWait.IsRejected(outcome))
                {
                    ReleaseWait.Write(call.ErrorScreen, release, outcome);
                    return false;
                }

                if (outcome.Watched == 0)
                {
                    return true;
                }

                if (ReleaseWait.Counts(outcome) is var line && line != shown)
                {
                    call.ErrorScreen.Line(Ink.Dim($"  {shown = line}"));
                }
            }
        }
        catch (ConcordServerException gone) when (gone.Code == "release_pruned")
        {
            // No instance has such an old release, so the rollout's own result is all there is.
            return true;
        }

        throw new UnreachableException();
    }

    private static async Task<RolloutProgress> FollowAsync(Invocation call, long release, CancellationToken stop)
    {
        var (announced, shown) = (0, "");
        await foreach (var rollout in Polling.EachAsync(call, () => call.Client.Rollouts.GetAsync(release, stop), stop))
        {
            foreach (var step in rollout.Steps.Skip(announced).TakeWhile(static step => step.Started is not null))
            {
                call.ErrorScreen.Line(
                    Ink.Strong($"Step {++announced} of {rollout.Steps.Count}"),
                    $" ({Visible.Of(step.Name)}): {step.Canaries} of {step.Fleet} instances"
                );
            }

            if (rollout.Ended is not null)
            {
                return rollout.Regional is null ? rollout : await RegionalReport.WaitAsync(call, release, stop);
            }

            if (Progress(rollout) is { } line && line != shown)
            {
                call.ErrorScreen.Line(Ink.Dim($"  {Visible.Of(shown = line)}"));
            }
        }

        throw new UnreachableException();
    }

    private static string Applied(RolloutInstances counts) =>
        $"{counts.Applied - counts.RestartPending} applied"
        + (counts.RestartPending > 0 ? $", {counts.RestartPending} restart pending" : "")
        + (counts.WantedPods > 0 ? $", {Protocol.V1.PodText.Of(counts.ReadyPods, counts.WantedPods)} ready" : "");

    private static string? Progress(RolloutProgress rollout) =>
        rollout switch
        {
            { IsWaiting: true } => $"{Applied(rollout.Instances)}. It waits for a person: "
                + $"'concord rollout continue {rollout.Release}', or 'abort'. A failed gate still aborts.",
            { State: RolloutPhase.Paused } =>
                $"{rollout.Reason} It waits for 'concord rollout resume', 'promote' or 'abort'.",
            { Instances: { Pending: > 0 } counts } => $"{Applied(counts)}, waiting for {counts.Pending}",
            { Reason.Length: > 0 } => rollout.Reason,
            _ when rollout.Steps[rollout.Passed].Started is null => null,
            { Instances: { Delivered: > 0 } counts } => $"{Applied(counts)}, {counts.Delivered} delivered, gates pass, "
                + $"baked {RolloutReport.Baked(rollout)}",
            _ => $"{Applied(rollout.Instances)}, gates pass, baked {RolloutReport.Baked(rollout)}",
        };
}
