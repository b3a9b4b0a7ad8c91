using System.CommandLine;
using Concord.Cli.Kv;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class RoleRevokeCommand : CliCommand
{
    private readonly Argument<string> _role = new("ROLE") { Description = "The role" };
    private readonly KeyRangeArguments _range = new();

    public RoleRevokeCommand()
        : base("revoke", "Remove a role's permission for exactly these keys.")
    {
        Add(_role);
        _range.AddTo(this);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord role revoke orders-app orders/ --prefix"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (role, range) = (call.Get(_role), _range.RangeOf(call));
        await call.Client.RevokePermissionAsync(role, range, stop);
        return AccessReport.Write(
            call,
            new AccessChanged { Role = role, Done = "revoked" },
            $"The role {Visible.Of(role)} no longer has a permission for {PermissionText.KeysOf(range)}."
        );
    }
}
