using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Rollouts;

internal sealed class RolloutAcknowledgeCommand : CliCommand
{
    private readonly RolloutName _name = new();

    public RolloutAcknowledgeCommand()
        : base("acknowledge", "Take an aborted rollout off everybody's list of what needs attention.") => Add(_name);

    public override IReadOnlyList<string> Examples { get; } = ["concord rollout acknowledge 12"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var release = await _name.FindAsync(call, stop);
        await new V1.Overview.OverviewClient(call.Client.Invoker).AcknowledgeAbortAsync(
            new() { Release = release, Author = call.Author },
            cancellationToken: stop
        );
        call.Screen.Line($"The abort of rollout {release} is acknowledged.");
        return ExitCode.Ok;
    }
}
