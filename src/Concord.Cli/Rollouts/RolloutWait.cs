using System.CommandLine;
using System.Diagnostics;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

/// <summary>Follows a rollout to its end. Progress goes to standard error, a line for each change.</summary>
internal static class RolloutWait
{
    public static Option<bool> Option() =>
        new("--wait") { Description = "Show the progress until the end. The exit code is 1 if the rollout is aborted" };

    public static async Task<ExitCode> RunAsync(Invocation call, long release, CancellationToken stop)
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

            if (rollout is { Ended: not null, Regional: not null })
            {
                return await RegionalReport.WaitAsync(call, release, stop);
            }

            if (rollout.Ended is not null)
            {
                RolloutReport.Summary(call, rollout);
                return rollout.State == RolloutPhase.Completed ? ExitCode.Ok : ExitCode.Failure;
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
