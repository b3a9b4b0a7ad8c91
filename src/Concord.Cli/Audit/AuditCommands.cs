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
}
