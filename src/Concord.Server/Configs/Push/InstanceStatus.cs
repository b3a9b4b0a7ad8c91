using Concord.Server.Configs.Views;

namespace Concord.Server.Configs.Push;

/// <summary>
/// What was sent to an instance, and what the instance did with it. A release that does not change its settings is not
/// sent. The instance then counts as being at the newest release too.
/// </summary>
internal sealed record InstanceStatus(
    InstanceIdentity Instance,
    ViewKey View,
    string SentVersion,
    long SentRelease,
    string AppliedVersion,
    long AppliedRelease,
    long RejectedRelease,
    string Reason,
    long ReportedUnixMs
)
{
    /// <summary>Stands for a reason that the caller may not see.</summary>
    public const string Hidden = "(hidden: you may not read this configuration)";

    /// <param name="rights">The rights of the caller; null may see everything. The reason of a rejection may quote
    /// values, so only callers who may read these see it.</param>
    public static InstanceStatus Of(ViewSubscription subscription, ConfigRights? rights = null)
    {
        var current = subscription.Entry.Published.View;
        var report = subscription.Report;
        var sent = subscription.SentVersion ?? "";
        var last = subscription.LastApplied;
        return new(
            subscription.Instance!,
            subscription.Entry.Key,
            sent,
            sent == current.Version ? current.Release : subscription.SentRelease,
            last?.Version ?? "",
            last is null ? 0
                : last.Version == current.Version ? current.Release
                : last.Release,
            report is { Applied: false } ? report.Release : 0,
            report is not { Applied: false } ? ""
                : rights is null || rights.MayReadView(current) ? report.Reason
                : Hidden,
            report?.TimeUnixMs ?? 0
        );
    }
}
