using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Environments;

internal sealed class RestoreCommand : CliCommand
{
    private readonly Argument<string> _scope = new("APP[/ENV]")
    {
        Description = "One deleted environment, or all those of an application",
    };
    private readonly Option<bool> _force = new("--force") { Description = "Also replace drafts" };
    private readonly Option<bool> _dryRun = Drafting.DryRunOption();

    public RestoreCommand()
        : base("restore", "Recreate the last content of a deleted application or environment as drafts.")
    {
        Add(_scope);
        Add(_force);
        Add(_dryRun);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord config restore orders/test"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var request = new Protocol.V1.ChangeScopeRequest
        {
            Scope = Drafting.ScopeOf(call.Get(_scope)),
            Author = call.Author,
            DryRun = call.Get(_dryRun),
            Force = call.Get(_force),
        };
        var drafted = await call.Client.Environments.RestoreScopeAsync(request, cancellationToken: stop);
        return Drafting.Report(call, drafted, request.DryRun);
    }
}
