using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Rollouts;

internal sealed record Redrafted(IReadOnlyList<ConfigurationPath> Drafts);

internal sealed class RolloutRedraftCommand : CliCommand
{
    private readonly RolloutName _name = new();

    public RolloutRedraftCommand()
        : base("redraft", "Save the changes of an aborted rollout as drafts again, to correct and retry them.")
    {
        Add(_name);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord rollout redraft 12"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var saved = await new V1.Rollouts.RolloutsClient(call.Client.Invoker).RedraftRolloutAsync(
            new() { Release = await _name.FindAsync(call, stop), Author = call.Author },
            cancellationToken: stop
        );
        var result = new Redrafted([.. saved.Drafts.Select(static one => one.ToRecord())]);
        if (call.WantsJson)
        {
            call.WriteJson(result, OutputJson.Pretty.Redrafted);
        }
        else
        {
            call.Screen.Line(
                result.Drafts.Count > 0
                    ? $"Drafted again: {string.Join(", ", result.Drafts)}."
                    : "All of it is published."
            );
        }

        return ExitCode.Ok;
    }
}
