using System.CommandLine;
using Concord.Cli.Output;
using Concord.Cli.Regions;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class RollbackCommand : CliCommand
{
    private readonly Argument<ReleaseTarget[]> _targets = ConfigArguments.Targets(
        required: false,
        "; without any, everything that this release and later ones changed"
    );

    private readonly Option<long?> _to = NumberOption.Create(
        "--to",
        "RELEASE",
        "The release to go back to. By default the newest change is undone, which is refused if that change is "
            + "a rollback, or was made in the defaults or an import",
        min: 1
    );
    private readonly UndoArguments _undo = new();
    private readonly AllRegionsOption _allRegions = new();

    public RollbackCommand()
        : base("rollback", "Go back to an earlier release. This makes a new release; the history stays.")
    {
        Add(_targets);
        Add(_to);
        _undo.AddTo(this);
        Add(_allRegions);
        Add(OutputOption.TableOrJson());
        Validators.Add(result =>
        {
            if (result.GetResult(_to) is null && result.GetResult(_targets) is not { Tokens.Count: > 0 })
            {
                result.AddError("name what to roll back (APP/ENV), or a release with --to");
            }
        });
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config rollback orders/prod --dry-run",
        "concord config rollback orders/prod --to 11 -m 'Discount was wrong'",
        "concord config rollback orders/prod --to 9 --confirm secrets,flags -m 'As on Monday'",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var targets = call.GetOptional(_targets) ?? [];
        if (call.Get(_allRegions) && targets.Length == 0)
        {
            // Later releases may have changed environments that each region keeps for itself.
            throw new CommandException(
                ExitCode.Usage,
                "--all-regions needs targets.",
                "Name each APP/ENV that the other regions should get."
            );
        }

        var isForAll = await _allRegions.IsSetAsync(call, stop);
        var spreads = isForAll && _undo.Publishes(call);
        var to = call.Get(_to);
        PublishResult result;
        try
        {
            var undone = await _undo.RunAsync(call, new() { Targets = targets, ToRelease = to }, stop, isForAll);
            (result, to) = (undone.Release, undone.RollbackTo);
        }
        catch (ConcordServerException nothing) when (spreads && nothing.Code == "nothing_to_publish")
        {
            await AllRegionsOption.SpreadAsync(call, targets, stop);
            return await SpreadWait.RunAsync(call, targets, ExitCode.Ok, stop);
        }

        var exit = await _undo.ReportAsync(call, result, $"back to the state of release {to}", stop);
        return spreads ? await SpreadWait.RunAsync(call, targets, exit, stop) : exit;
    }
}
