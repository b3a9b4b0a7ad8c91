using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal static class MachineCommands
{
    public static CommandGroup Tokens() =>
        new(
            "token",
            "Access tokens for services and pipelines.",
            new TokenCreateCommand(),
            new TokenListCommand(),
            new TokenRevokeCommand()
        );

    public static CommandGroup Trust() =>
        new(
            "trust",
            "Let pods and CI jobs sign in with the JWTs of their platform.",
            new TrustAddCommand(),
            new TrustListCommand(),
            new TrustDeleteCommand()
        );

    public static Option<string[]> Roles() =>
        new("--role")
        {
            Description = "A role that it gives. Repeat it for several",
            HelpName = "ROLE",
            Required = true,
        };

    public static Ink LastUse(DateTimeOffset? used, TimeProvider time) =>
        used is { } last ? Moment.Ago(last, time) : Ink.Dim("never");
}
