using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

/// <summary>The states of instances in words.</summary>
internal static class FleetText
{
    public static DateTimeOffset Time(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs);

    public static void WarnOfSilent(Invocation call, IEnumerable<string> members) =>
        PublishReport.Warn(
            call,
            members.Select(static one => $"Member {one} does not answer. Its instances are missing.")
        );

    public static void WriteStoppedEarly(Invocation call, IEnumerable<V1.ListInstancesResponse.Types.Entry> entries)
    {
        foreach (var one in entries.Select(EarlyStopJson.Of))
        {
            call.Screen.Line(
                new Ink($"{Visible.Of(one.Host)} stopped {one.Seconds} s after its start", Palette.Changed),
                $", with release {one.Release} of {one.Application}/{one.Environment}, "
                    + $"{Moment.Ago(one.Time, call.Host.Time)}."
            );
        }
    }

    public static Ink StateOf(V1.FleetInstance one, TimeProvider clock)
    {
        if (one.Subscriber is not { } entry)
        {
            return one.State == "no-settings" ? new("follows no settings", Palette.Changed) : Ink.Dim("not known");
        }

        var instance = entry.ToRecord();
        var kept = instance.AppliedRelease is { } release ? $", keeps {release}" : "";
        var contact =
            entry.LastContactUnixMs > 0 ? $", last contact {Moment.Ago(Time(entry.LastContactUnixMs), clock)}" : "";
        return InstanceJson.StateOf(instance) switch
        {
            _ when one.State is "lost" or "refused" => new(
                $"{one.State}{kept}{contact}: {Visible.Of(entry.AbsenceReason)}",
                Palette.Removed
            ),
            _ when entry.RestartMode == V1.WatchConfigRequest.Types.RestartMode.Queued => new(
                $"queued to restart with {instance.SentRelease}{kept}",
                Palette.Changed
            ),
            ReleaseStatus.Pending when entry.HasRetry => new(
                $"trying {instance.SentRelease} again{kept}",
                Palette.Changed
            ),
            ReleaseStatus.Rejected => new(
                $"rejected {instance.RejectedRelease}{kept}: {Visible.Of(instance.Reason)}",
                Palette.Removed
            ),
            _ when entry.DueRelease > entry.SentRelease => new(
                $"has not fetched {entry.DueRelease}{kept}",
                Palette.Changed
            ),
            _ when instance.Reported is null => new($"delivered {instance.SentRelease}"),
            ReleaseStatus.Applied when entry.RestartKeys.Count > 0 => new(
                $"restart pending for {instance.AppliedRelease}: {Visible.Of(string.Join(", ", entry.RestartKeys))}",
                Palette.Changed
            ),
            ReleaseStatus.Applied => new($"applied {instance.AppliedRelease}".TrimEnd(), Palette.Added),
            _ => new($"sent {instance.SentRelease}, no report yet", Palette.Changed),
        };
    }

    /// <summary>Such as "7 of 8 applied, 1 lost".</summary>
    public static Ink Of(V1.FleetCounts counts)
    {
        (int Count, string What)[] others =
        [
            (counts.Rejected, "rejected"),
            (counts.Refused, "refused"),
            (counts.Lost, "lost"),
            (counts.Pending, "pending"),
            (counts.RestartPending, "restart pending"),
            (counts.Delivered, "delivered without a report"),
        ];
        var parts = others.Where(static one => one.Count > 0).Select(static one => $"{one.Count} {one.What}");
        return new(
            string.Join(", ", [$"{counts.Applied} of {counts.Total} applied", .. parts]),
            counts.Applied + counts.Delivered == counts.Total ? Palette.Added : Palette.Changed
        );
    }
}
