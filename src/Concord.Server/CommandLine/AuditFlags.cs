namespace Concord.Server.CommandLine;

/// <summary>The settings of the audit log, whose first entry also ends the chance to downgrade.</summary>
internal static class AuditFlags
{
    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        new(
            "audit-retention-bytes",
            "BYTES",
            "The memory for the audit log; the oldest entries beyond it are dropped",
            o => FlagValue.Show(o.AuditRetentionBytes),
            static (ref o, text) =>
                FlagValue.Number(text, 1 << 16, 1L << 30, ref o, static (o, v) => o with { AuditRetentionBytes = v })
        ),
        new(
            "audit-retention-days",
            "DAYS",
            "Drop audit entries that are older. 0: only the size counts",
            o => FlagValue.Show(o.AuditRetentionDays),
            static (ref o, text) =>
                FlagValue.Number(text, 0, 36_500, ref o, static (o, v) => o with { AuditRetentionDays = (int)v })
        ),
        new(
            "audit-to-log",
            "",
            "Also write each audit entry to the server's log, as JSON, for a collector",
            o => o.LogsAudit ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) => o with { LogsAudit = v == "true" })
        ),
        new(
            "defer-new-features",
            "",
            "Keep a downgrade to the previous release possible: the features of this release stay off",
            o => o.DefersNewFeatures ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        DefersNewFeatures = v == "true",
                    }
                )
        ),
    ];
}
