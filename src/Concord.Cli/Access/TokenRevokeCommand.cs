using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class TokenRevokeCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The name of the token" };

    public TokenRevokeCommand()
        : base("revoke", "Delete a token, and end its open streams and its leases.")
    {
        Add(_name);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord token revoke orders-ci"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_name);
        await call.Client.Identities.RevokeTokenAsync(name, stop);
        return AccessReport.Write(call, new MachineChanged(name, "revoked"), $"The token {name} is revoked.");
    }
}
