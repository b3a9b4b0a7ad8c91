using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class PruneCommand : CliCommand
{
    private const int DaysMax = 36_500;

    private readonly Argument<Scope> _scope = ConfigArguments.Scope();
    private readonly Option<bool> _all = new("--all") { Description = "Prune all applications" };
    private readonly Option<long?> _keep = NumberOption.Create(
        "--keep",
        "COUNT",
        "Keep so many of the newest versions of each configuration",
        min: 1
    );
    private readonly Option<long?> _days = NumberOption.Create(
        "--keep-days",
        "DAYS",
        "Keep the versions that were live within so many days",
        min: 1
    );
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only show what would be pruned" };
    private readonly Option<bool> _ignoreUnreachable = new("--ignore-unreachable")
    {
        Description = "Also prune while a member is down",
    };

    public PruneCommand()
        : base("prune", "Delete old releases for good. What is live or pinned stays.")
    {
        Add(_scope);
        Add(_all);
        Add(_keep);
        Add(_days);
        Add(_dryRun);
        Add(_ignoreUnreachable);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config prune orders/prod --keep 100 --dry-run", "concord config prune --all --keep 20 --keep-days 90"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var result = await call.Client.History.PruneAsync(OptionsOf(call), stop);
        if (call.WantsJson)
        {
            call.WriteJson(result, OutputJson.Pretty.PruneResult);
        }
        else
        {
            Write(call.Screen, result);
        }

        return ExitCode.Ok;
    }

    private static void Write(Screen screen, PruneResult result)
    {
        if (result.Configurations.Count == 0)
        {
            screen.Line("Nothing to prune.");
        }
        else
        {
            var table = new TableView(
                new("CONFIGURATION"),
                new("VERSIONS", KeepWidth: true, Right: true),
                new("SIZE", KeepWidth: true, Right: true)
            );
            foreach (var (path, versions, bytes) in result.Configurations)
            {
                table.Row(path.ToString(), $"{versions}", ByteSize.Of(bytes));
            }

            screen.Table(table);
            var all = Versions(result.Configurations.Sum(static one => one.Versions));
            screen.Line(result.DryRun ? $"Dry run: {all} would be pruned." : $"Pruned {all}.");
        }

        if (result.Compacted)
        {
            screen.Line("The store was full, so its key space was compacted too. 'concord status' shows its size.");
        }
    }

    private static string Versions(int count) => count == 1 ? "1 version" : $"{count} versions";

    private PruneOptions OptionsOf(Invocation call)
    {
        // An empty variable in a script must not prune everything.
        var scope = call.GetOptional(_scope);
        if (call.Get(_all) == (scope.Application is not null))
        {
            throw new CommandException(ExitCode.Usage, "Say what to prune.", "Give either APP[/ENV] or --all.");
        }

        if ((call.Get(_keep) ?? call.Get(_days)) is null)
        {
            throw new CommandException(ExitCode.Usage, "Say what to keep.", "Give --keep, --keep-days or both.");
        }

        return new()
        {
            Application = scope.Application,
            Environment = scope.Environment,
            Keep = (int)Math.Min(call.Get(_keep) ?? 0, int.MaxValue),
            OlderThan = TimeSpan.FromDays((int)Math.Min(call.Get(_days) ?? 0, DaysMax)),
            DryRun = call.Get(_dryRun),
            IgnoreUnreachable = call.Get(_ignoreUnreachable),
            Author = call.Author,
            Progress = versions => call.ErrorScreen.Hint($"Working: {Versions(versions)} so far"),
        };
    }
}
