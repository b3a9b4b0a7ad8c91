using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal static class UserCommands
{
    public static CommandGroup Create() =>
        new(
            "user",
            "Users who may sign in, and their roles.",
            new UserAddCommand(),
            new UserListCommand(),
            new UserShowCommand(),
            new UserPasswordCommand(),
            new PlainCommand(
                "concord user grant orders orders-reader",
                "Give a user a role.",
                [("USER", "The user"), ("ROLE", "The role; 'root' may do everything")],
                static async (call, names, stop) =>
                {
                    await call.Client.Auth.UserGrantRoleAsync(
                        new() { User = names[0], Role = names[1] },
                        cancellationToken: stop
                    );
                    return Report(call, names[0], names[1], "granted", "has");
                }
            ),
            new PlainCommand(
                "concord user revoke orders orders-reader",
                "Remove a role from a user.",
                [("USER", "The user"), ("ROLE", "The role")],
                static async (call, names, stop) =>
                {
                    await call.Client.Auth.UserRevokeRoleAsync(
                        new() { Name = names[0], Role = names[1] },
                        cancellationToken: stop
                    );
                    return Report(call, names[0], names[1], "revoked", "no longer has");
                }
            ),
            new UserDeleteCommand()
        );

    private static ExitCode Report(Invocation call, string user, string role, string done, string has) =>
        AccessReport.Write(
            call,
            new AccessChanged
            {
                User = user,
                Role = role,
                Done = done,
            },
            $"The user {Visible.Of(user)} {has} the role {Visible.Of(role)}."
        );
}
