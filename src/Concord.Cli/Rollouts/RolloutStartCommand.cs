using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

internal sealed class RolloutStartCommand : CliCommand
{
    private readonly Argument<ReleaseTarget[]> _targets = ConfigArguments.Targets(required: true);
    private readonly DraftedKeysOption _keys = new();
    private readonly PublishArguments _publish = new(PublishArguments.HarmsOfDrafts);
    private readonly RolloutArguments _rollout = new();
    private readonly Option<bool> _wait = RolloutWait.Option();

    public RolloutStartCommand()
        : base("start", "Publish drafts to a few instances first, and to more while the gates pass.")
    {
        Add(_targets);
        _keys.AddTo(this, _targets);
        _publish.AddTo(this);
        _rollout.AddTo(this);
        Add(_wait);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord rollout start orders/prod -m 'Larger pool' --steps 10,50,100 --bake 5m --wait",
        "concord rollout start orders/prod -m 'Larger pool' --steps instance:web-1,zone:eu-1",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var rollouts = call.Client.Rollouts;
        var (targets, options, plan) = (
            _keys.Narrow(call, call.Get(_targets)),
            _publish.Options(call),
            _rollout.Options(call)
        );
        var result = await _publish.PublishAsync(call, given => rollouts.StartAsync(targets, given, plan, stop), stop);
        var waits = call.Get(_wait) && !result.DryRun;
        PublishCommand.NoteOthers(call, result);
        if (waits && call.WantsJson)
        {
            ImpactReport.Write(call, result.Impact, result.Warnings);
        }
        else
        {
            PublishReport.Write(call, result, $"Rollout {result.Release} has started.");
        }

        if (!waits && !result.DryRun && !call.WantsJson)
        {
            call.Screen.Hint($"Follow it:  concord rollout status {result.Release} --wait");
        }

        return waits ? await RolloutWait.RunAsync(call, result.Release, stop) : ExitCode.Ok;
    }
}
