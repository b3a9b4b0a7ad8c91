using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Environments;

internal sealed class CloneCommand : CliCommand
{
    private readonly Argument<string> _from = new("FROM") { Description = "APP or APP/ENV" };
    private readonly Argument<string> _to = new("TO") { Description = "The new APP or APP/ENV" };
    private readonly Option<bool> _dryRun = Drafting.DryRunOption();

    public CloneCommand()
        : base("clone", "Draft a copy of an environment or an application, without its secrets.")
    {
        Add(_from);
        Add(_to);
        Add(_dryRun);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config clone orders/prod orders/staging", "concord config clone orders returns"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var request = new Protocol.V1.CloneScopeRequest
        {
            From = Drafting.ScopeOf(call.Get(_from)),
            To = Drafting.ScopeOf(call.Get(_to)),
            Author = call.Author,
            DryRun = call.Get(_dryRun),
        };
        var drafted = await call.Client.Environments.CloneScopeAsync(request, cancellationToken: stop);
        return Drafting.Report(call, drafted, request.DryRun);
    }
}
