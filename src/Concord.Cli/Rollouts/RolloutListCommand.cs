using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;

namespace Concord.Cli.Rollouts;

internal sealed class RolloutListCommand : CliCommand
{
    private readonly Argument<Scope> _scope = ConfigArguments.Scope();
    private readonly Option<long?> _before = NumberOption.Create(
        "--before",
        "ROLLOUT",
        "Only rollouts older than this one",
        min: 1
    );

    public RolloutListCommand()
        : base("list", "List rollouts, newest first.")
    {
        Add(_scope);
        Add(_before);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord rollout list", "concord rollout list orders/prod -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (scope, before) = (call.GetOptional(_scope), call.Get(_before) ?? 0);
        var page = await call.Client.Rollouts.ListAsync(scope.Application, scope.Environment, limit: 0, before, stop);
        if (call.WantsJson)
        {
            call.WriteJson(page, OutputJson.Pretty.RolloutPage);
        }
        else if (page.Rollouts.Count == 0)
        {
            call.Screen.Line("No rollouts.");
        }
        else
        {
            RolloutReport.List(call, page);
        }

        return ExitCode.Ok;
    }
}
