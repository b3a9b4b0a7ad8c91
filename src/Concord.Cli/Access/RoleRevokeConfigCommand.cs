using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class RoleRevokeConfigCommand : CliCommand
{
    private readonly Argument<string> _role = new("ROLE") { Description = "The role" };
    private readonly Argument<string> _target = ConfigPermissions.Target();
    private readonly Option<string?> _right = new("--right")
    {
        Description = "Remove only this right, such as publish",
        HelpName = "RIGHT",
    };

    public RoleRevokeConfigCommand()
        : base(
            "revoke-config",
            "Remove a role's permissions for the configurations of an application, or of one environment. "
                + "Its permission to read the defaults stays."
        )
    {
        Add(_role);
        Add(_target);
        Add(_right);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord role revoke-config orders-app orders/prod"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (role, target, right) = (call.Get(_role), call.Get(_target), call.Get(_right));
        var present = await ConfigPermissions.VisibleAsync(call, role, stop);
        var request = new Protocol.V1.RoleRight
        {
            Role = role,
            Right = right ?? "",
            Target = target,
        };
        await call.Client.Identities.RevokeRightAsync(request, cancellationToken: stop);
        var revoked = present.Except(await ConfigPermissions.VisibleAsync(call, role, stop));

        var what = right is null ? "any permission" : $"the right {right}";
        var change = new AccessChanged
        {
            Role = role,
            Done = "revoked",
            Permissions = [.. revoked.Select(PermissionText.ToJson)],
        };
        return AccessReport.Write(
            call,
            change,
            $"The role {Visible.Of(role)} no longer has {what} for {Visible.Of(target)}."
        );
    }
}
