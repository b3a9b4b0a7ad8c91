using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Rollouts;

internal sealed class RolloutStatusCommand : CliCommand
{
    private readonly RolloutName _name = new();
    private readonly Option<bool> _wait = RolloutWait.Option();

    public RolloutStatusCommand()
        : base("status", "Show the steps and gates of a rollout.")
    {
        Add(_name);
        Add(_wait);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord rollout status orders/prod", "concord rollout status 12 --wait"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var release = await _name.FindAsync(call, stop, onlyReads: true);
        if (call.Get(_wait))
        {
            return await RolloutWait.RunAsync(call, release, stop);
        }

        var rollout = await call.Client.Rollouts.GetAsync(release, stop);
        RolloutReport.Summary(call, rollout);
        if (!call.WantsJson)
        {
            RolloutReport.Tables(call, rollout);
        }

        return ExitCode.Ok;
    }
}
