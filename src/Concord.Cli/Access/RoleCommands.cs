using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal static class RoleCommands
{
    public static CommandGroup Create() =>
        new(
            "role",
            "Roles: permissions on keys and configurations.",
            new RoleAddCommand(),
            new RoleListCommand(),
            new RoleShowCommand(),
            new RoleGrantCommand(),
            new RoleRevokeCommand(),
            new RoleGrantConfigCommand(),
            new RoleRevokeConfigCommand(),
            new RoleListConfigCommand(),
            new PlainCommand(
                "concord role delete orders-reader",
                "Delete a role and remove it from all users.",
                [("ROLE", "The role")],
                static async (call, names, stop) =>
                {
                    await call.Client.Auth.RoleDeleteAsync(new() { Role = names[0] }, cancellationToken: stop);
                    var change = new AccessChanged { Role = names[0], Done = "deleted" };
                    return AccessReport.Write(call, change, $"The role {Visible.Of(names[0])} is deleted.");
                }
            )
        );
}
