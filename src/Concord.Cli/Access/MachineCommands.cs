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
            new PlainCommand(
                "concord token revoke orders-ci",
                "Delete a token, and end its open streams and its leases.",
                [("NAME", "The name of the token")],
                static async (call, names, stop) =>
                {
                    await call.Client.Identities.RevokeTokenAsync(new() { Name = names[0] }, cancellationToken: stop);
                    var change = new MachineChanged(names[0], "revoked");
                    return AccessReport.Write(call, change, $"The token {names[0]} is revoked.");
                }
            )
        );

    public static CommandGroup Trust() =>
        new(
            "trust",
            "Let pods and CI jobs sign in with the JWTs of their platform.",
            new TrustAddCommand(),
            new TrustListCommand(),
            new PlainCommand(
                "concord trust delete orders",
                "Delete a rule, and end the open streams and the leases of its clients.",
                [("NAME", "The rule")],
                static async (call, names, stop) =>
                {
                    await call.Client.Identities.DeleteTrustRuleAsync(
                        new() { Name = names[0] },
                        cancellationToken: stop
                    );
                    var change = new MachineChanged(names[0], "deleted");
                    return AccessReport.Write(call, change, $"The trust rule {names[0]} is deleted.");
                }
            )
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
