using Concord.Cli.Environments;

namespace Concord.Cli.Config;

internal static class ConfigCommands
{
    public static CommandGroup Create() =>
        new(
            "config",
            "Write, publish, read and watch configurations.",
            new PutCommand(),
            new UnsetCommand(),
            new DeleteCommand(),
            new RestoreCommand(),
            new DraftsCommand(),
            new DiffCommand(),
            new CompareCommand(),
            new PromoteCommand(),
            new CloneCommand(),
            new EnvironmentKeysCommand(),
            new DiscardCommand(),
            new PublishCommand(),
            new RollbackCommand(),
            new RevertCommand(),
            new HistoryCommand(),
            new ChangesCommand(),
            new ActivityCommand(),
            new ShowCommand(),
            new PruneCommand(),
            new PinCommand(pins: true),
            new PinCommand(pins: false),
            new PinsCommand(),
            new ListCommand(),
            new GetCommand(),
            new ExplainCommand(),
            new SearchCommand(),
            new ShareCommand(shares: true),
            new ShareCommand(shares: false),
            new SharesCommand(),
            new UsedByCommand(),
            new UsageCommand(),
            new WatchCommand(),
            new InstancesCommand(),
            new RetryCommand(),
            new ImportCommand(),
            new ExportCommand()
        );
}
