using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

internal static class RolloutCommands
{
    public static CommandGroup Create() =>
        new(
            "rollout",
            "Publish in steps, and take a bad release back automatically.",
            new RolloutStartCommand(),
            new RolloutStatusCommand(),
            new RolloutListCommand(),
            new RolloutControlCommand(RolloutAction.Continue, "End a step that waits for a person (--bake manual)."),
            new RolloutControlCommand(RolloutAction.Pause, "Stay at the present step. A failed gate still aborts."),
            new RolloutControlCommand(RolloutAction.Resume, "Continue a paused rollout."),
            new RolloutControlCommand(RolloutAction.Promote, "Go to the next step without waiting for the gates."),
            new RolloutControlCommand(RolloutAction.Abort, "Give the stable settings back to the canaries."),
            new RolloutAcknowledgeCommand(),
            new RolloutRedraftCommand()
        );
}
