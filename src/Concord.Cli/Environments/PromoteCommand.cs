using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;

namespace Concord.Cli.Environments;

internal sealed class PromoteCommand : CliCommand
{
    private readonly Argument<string> _from = new("FROM")
    {
        Description = "APP/ENV, or APP/ENV/NAME for one configuration",
    };
    private readonly Argument<string> _to = new("TO") { Description = "Another environment of it, as APP/ENV" };
    private readonly Argument<string[]> _keys = new("KEY")
    {
        Description = "Keys or groups; * stands for any text. Default: all that FROM sets",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<bool> _dryRun = Drafting.DryRunOption();
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Also replace keys that others have drafted",
    };

    public PromoteCommand()
        : base(
            "promote",
            "Copy published values into the drafts of another environment. The target's secrets, and its flags "
                + "that are off, change only if you name them."
        )
    {
        Add(_from);
        Add(_to);
        Add(_keys);
        Add(_dryRun);
        Add(_force);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config promote orders/dev orders/prod --dry-run",
        "concord config promote orders/dev orders/prod Pricing:Discount",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (from, to) = (ConfigArguments.TargetOf(call.Get(_from)), ConfigArguments.TargetOf(call.Get(_to)));
        var name = from.Name ?? to.Name;
        if (
            !from.Application.Equals(to.Application, StringComparison.OrdinalIgnoreCase)
            || name != (to.Name ?? name)
            || from.Labels.Count + to.Labels.Count > 0
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                "FROM and TO may differ only in their environment, and cannot be overlays.",
                "Copy other things with 'concord config clone' or 'concord config put'."
            );
        }

        var request = new Protocol.V1.PromoteSettingsRequest
        {
            Application = from.Application,
            From = from.Environment,
            To = to.Environment,
            Name = name ?? "",
            Keys = { call.GetOptional(_keys) ?? [] },
            Author = call.Author,
            DryRun = call.Get(_dryRun),
            Force = call.Get(_force),
        };
        var drafted = await call.Client.Environments.PromoteSettingsAsync(request, cancellationToken: stop);
        return Drafting.Report(call, drafted, request.DryRun);
    }
}
