using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class TrustDeleteCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The rule" };

    public TrustDeleteCommand()
        : base("delete", "Delete a rule, and end the open streams and the leases of its clients.")
    {
        Add(_name);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord trust delete orders"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_name);
        await call.Client.Identities.DeleteTrustRuleAsync(name, stop);
        return AccessReport.Write(call, new MachineChanged(name, "deleted"), $"The trust rule {name} is deleted.");
    }
}
