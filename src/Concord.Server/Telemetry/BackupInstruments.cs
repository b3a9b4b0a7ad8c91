using System.Diagnostics.Metrics;
using Concord.Operations;

namespace Concord.Server.Telemetry;

/// <summary>Scheduled backups. Without a schedule, there are no such metrics.</summary>
internal static class BackupInstruments
{
    public static void Add(Meter meter, IServiceProvider services)
    {
        var schedule = services.GetService<BackupSchedule>();
        meter.CreateObservableGauge(
            "concord_backup_age_seconds",
            () => Of((long?)schedule?.Age.TotalSeconds),
            description: "Time since the newest verified backup of --backup-to, or since the schedule began."
        );
        meter.CreateObservableGauge(
            "concord_backup_interval_seconds",
            () => Of((long?)schedule?.Interval.TotalSeconds),
            description: "Time between scheduled backups."
        );
        meter.CreateObservableGauge(
            "concord_backup_size_bytes",
            () => Of(schedule?.NewestBytes),
            description: "Size of the newest scheduled backup; 0 before the first."
        );
        meter.CreateObservableCounter(
            "concord_backup_failures_total",
            () => Of(schedule?.Failures),
            description: "Failed attempts of this member to write a scheduled backup or to delete old ones."
        );
    }

    private static IEnumerable<Measurement<long>> Of(long? value) => value is { } known ? [new(known)] : [];
}
