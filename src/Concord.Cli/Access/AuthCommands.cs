namespace Concord.Cli.Access;

internal static class AuthCommands
{
    public static CommandGroup Create() =>
        new(
            "auth",
            "Switch access control on or off.",
            new AuthEnableCommand(),
            new AuthDisableCommand(),
            new AuthStatusCommand(),
            new AuthWhoAmICommand()
        );
}
