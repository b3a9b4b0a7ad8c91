using Concord.Cli.Output;

namespace Concord.Cli.Audit;

internal static class AuditCommands
{
    public static CommandGroup Create() =>
        new(
            "audit",
            "See who has changed what, and check that the record is intact.",
            new AuditListCommand(),
            new AuditExportCommand(),
            new AuditVerifyCommand()
        );

    /// <summary>An empty result must not suggest that nothing has happened.</summary>
    public static async Task WarnIfOffAsync(Invocation call, CancellationToken stop)
    {
        if ((await call.Client.Audit.ListAsync(new(), 1, stop)).OutdatedMembers is { Count: > 0 } members)
        {
            call.ErrorScreen.Line(
                new Ink("warning: ", Palette.Warning),
                "nothing is recorded until these members run this version, without --defer-new-features: ",
                Visible.Of(string.Join(", ", members))
            );
        }
    }
}
