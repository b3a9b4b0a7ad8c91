using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

internal sealed class RolloutControlCommand : CliCommand
{
    private readonly RolloutAction _action;
    private readonly RolloutName _name = new();
    private readonly Option<bool> _full = new("--full") { Description = "Skip all remaining steps" };
    private readonly Option<string?> _message = new("--message", "-m")
    {
        HelpName = "TEXT",
        Description = "The reason, shown with the rollout and in the audit log",
    };

    public RolloutControlCommand(RolloutAction action, string description)
        : base(action.ToString().ToLowerInvariant(), description)
    {
        _action = action;
        Add(_name);
        Add(_message);
        if (action == RolloutAction.Promote)
        {
            Add(_full);
        }

        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples =>
        [$"concord rollout {Name} orders/prod", $"concord rollout {Name} 12 -m 'See the incident'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var release = await _name.FindAsync(call, stop);
        var action = call.Get(_full) ? RolloutAction.Complete : _action;
        var reason = call.Get(_message) ?? "";
        RolloutReport.Summary(
            call,
            await call.Client.Rollouts.ControlAsync(release, action, call.Author, reason, stop)
        );
        return ExitCode.Ok;
    }
}
