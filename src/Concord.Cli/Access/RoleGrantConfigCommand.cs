using System.CommandLine;
using Concord.Cli.Output;
using Concord.Protocol.V1;

namespace Concord.Cli.Access;

internal sealed class RoleGrantConfigCommand : CliCommand
{
    private readonly Argument<string> _role = new("ROLE") { Description = "The role" };
    private readonly Argument<string> _right = ConfigPermissions.RightArgument();
    private readonly Argument<string> _target = ConfigPermissions.Target();

    public RoleGrantConfigCommand()
        : base("grant-config", "Give a role a right on configurations. Root and their owners may do this.")
    {
        Add(_role);
        Add(_right);
        Add(_target);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord role grant-config orders-app read orders/prod",
        "concord role grant-config release-team publish orders",
        "concord role grant-config developers edit '*/dev'",
        "concord role grant-config shop-leads owner 'shop-*'",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (role, right) = (call.Get(_role), call.Get(_right));
        var grant = ConfigPermissions.Grant(call.Get(_target), right);
        if (!grant.CanMatch)
        {
            throw new CommandException(
                ExitCode.Usage,
                "No configuration can match this right.",
                ConfigurationGrant.NameRule
            );
        }

        var present = await ConfigPermissions.VisibleAsync(call, role, stop);

        // A grant replaces the permission for the same keys, so it must include what the role already has.
        var granted = ConfigPermissions
            .Of(grant.Target, right)
            .Select(needed => new KeyPermission(
                needed.Access | (present.FirstOrDefault(one => one.Range == needed.Range)?.Access ?? KeyAccess.None),
                needed.Range
            ))
            .ToList();
        await call.Client.GrantRightAsync(role, grant, stop);

        var change = new AccessChanged
        {
            Role = role,
            Done = "granted",
            Permissions = [.. granted.Select(PermissionText.ToJson)],
        };
        var verb = grant.Right.FollowsFromKeys ? $"may {right}" : $"has the right {right} on";
        return AccessReport.Write(call, change, $"The role {Visible.Of(role)} {verb} {call.Get(_target)}.");
    }
}
