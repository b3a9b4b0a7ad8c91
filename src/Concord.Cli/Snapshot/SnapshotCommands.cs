namespace Concord.Cli.Snapshot;

internal static class SnapshotCommands
{
    public static CommandGroup Create() =>
        new(
            "snapshot",
            "Back up a cluster, check a backup, and start a new cluster from it.",
            new SaveCommand(),
            new SnapshotListCommand(),
            new SnapshotStatusCommand(),
            new RestoreCommand()
        );
}
