using Concord.Backups;
using Concord.Settings;
using Concord.Shared.Text;

namespace Concord.Server.CommandLine;

internal static class BackupFlags
{
    /// <summary>The names of all kept backups are in one value of the store.</summary>
    private const int KeepMax = 1000;

    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        new(
            "backup-to",
            "TARGET",
            "Write scheduled backups to a directory or to s3://BUCKET/PREFIX. S3 uses the variables AWS_REGION, "
                + "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL. Set it on all members",
            o => o.Backups.Target,
            static (ref o, text) =>
                FlagValue.NotEmpty(text, ref o, static (o, v) => o with { Backups = o.Backups with { Target = v } })
        ),
        new(
            "backup-interval",
            "DURATION",
            "Time between scheduled backups, such as 15m or 24h",
            o => Show(o.Backups.Interval),
            Interval
        ),
        new(
            "backup-keep",
            "N",
            "How many of its scheduled backups the cluster keeps",
            o => FlagValue.Show(o.Backups.Keep),
            static (ref o, text) =>
                FlagValue.Number(text, 1, KeepMax, ref o, static (o, v) =>
                    o with
                    {
                        Backups = o.Backups with { Keep = (int)v },
                    }
                )
        ),
        new(
            "restore-from",
            "BACKUP",
            "Create a new cluster with the data of this backup: a file, or s3://BUCKET/PREFIX/NAME. All members "
                + "need the same one. No effect on a member that has data or joins a cluster",
            o => o.Backups.RestoreFrom,
            static (ref o, text) =>
                FlagValue.NotEmpty(text, ref o, static (o, v) =>
                    o with
                    {
                        Backups = o.Backups with { RestoreFrom = v },
                    }
                )
        ),
    ];

    public static IEnumerable<OptionProblem> Check(ServerOptions options, Func<string, string?> environment)
    {
        if (options.Backups.Target.Length > 0 && ProblemOf(options.Backups.Target, environment) is { } problem)
        {
            yield return new("--backup-to", problem);
        }

        if (options.Backups.RestoreFrom.Length > 0 && options.HasEngine)
        {
            yield return new("--restore-from", "does not work with --engine; restore first, then move to the engine");
        }
    }

    private static string? ProblemOf(string target, Func<string, string?> environment)
    {
        try
        {
            BackupFolder.At(target, environment).Dispose();
            return null;
        }
        catch (BackupException error)
        {
            return error.Message.TrimEnd('.');
        }
    }

    private static string? Interval(ref ServerOptions options, string text)
    {
        if (!DurationText.TryParse(text, TimeSpan.FromHours(1000), out var time) || time < TimeSpan.FromSeconds(1))
        {
            return $"'{text}' is not a duration from 1s to 1000h; write it like 15m or 24h";
        }

        options = options with { Backups = options.Backups with { Interval = time } };
        return null;
    }

    private static string Show(TimeSpan time) =>
        time.Ticks % TimeSpan.TicksPerHour == 0
            ? FlagValue.Show((long)time.TotalHours) + "h"
            : FlagValue.Show((long)time.TotalSeconds) + "s";
}
