using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client;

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
        var revoked = present.Where(permission => ConfigPermissions.All(target).Contains(permission.Range)).ToList();
        try
        {
            await call.Client.Identities.RevokeAsync(role, right, target, stop);
            revoked = [.. present.Except(await ConfigPermissions.VisibleAsync(call, role, stop))];
        }
        catch (ConcordServerException error) when (right is null && ConfigPermissions.IsOlderCluster(error))
        {
            if (revoked.Count == 0)
            {
                throw new CommandException(
                    ExitCode.NotFound,
                    $"The role {role} has no permission for {target}.",
                    $"See 'concord role show {role}'."
                );
            }

            foreach (var permission in revoked)
            {
                await call.Client.Users.RevokePermissionAsync(role, permission.Range, stop);
            }
        }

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
