using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Google.Protobuf;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Delivery;

/// <summary>
/// What was sent to an instance, and what the instance did with it. A release that does not change its settings is not
/// sent. The instance then counts as being at the newest release too. One that does not report counts as having
/// applied what it has got, because deployments wait until all listed instances have applied a release.
/// </summary>
public sealed record InstanceStatus(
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

    private const string HiddenName = "hidden";
    private const string HiddenVersion = "hidden";
    private const string OtherHiddenVersion = "hidden-other";

    /// <summary>The user that the instance has signed in as.</summary>
    public string User { get; init; } = "";

    /// <summary>When its last poll or read has ended, or will end. 0 for a stream.</summary>
    public long PolledUntilUnixMs { get; init; }

    public Presence Presence { get; init; }

    /// <summary>Why it is lost or refused.</summary>
    public string AbsenceReason { get; init; } = "";

    /// <summary>0 for an open stream.</summary>
    public long LastContactUnixMs { get; init; }

    /// <summary>The release of its view. If it is absent: the one at that time.</summary>
    public long DueRelease { get; init; }

    public IReadOnlyList<Import> Imports { get; init; } = [];

    /// <inheritdoc cref="ViewSubscription.RestartKeys"/>
    public IReadOnlyList<string> RestartKeys { get; init; } = [];

    public RestartMode RestartMode { get; init; }

    /// <summary>That of its rejection, also while it tries again. Null without one, or if it cannot retry.</summary>
    public long? Retry { get; init; }

    /// <inheritdoc cref="ViewSubscription.PodsWith"/>
    public WorkloadPods? Pods { get; init; }

    /// <summary>The rollout whose release it was refused, or 0. Only the refusing member knows that.</summary>
    internal long LockedOutBy { get; init; }

    /// <inheritdoc cref="ViewSubscription.Usage"/>
    internal ByteString? Usage { get; init; }

    /// <inheritdoc cref="ConfigQuery.Parts"/>
    internal NamedParts Parts { get; init; } = NamedParts.None;

    /// <param name="rights">The rights of the caller; null may see everything.</param>
    public static InstanceStatus Of(ViewSubscription subscription, ConfigRights? rights = null)
    {
        // This is read before the report, because a poll sets it after that.
        var polledUntil = (subscription.Connection as PollConnection)?.UntilUnixMs ?? 0;
        var current = subscription.Group.Published.View;
        var version = subscription.Query.VersionOf(current);
        var report = subscription.Report;
        var sent = subscription.SentVersion ?? "";
        var sentRelease = sent == version ? current.Release : subscription.SentRelease;
        var last = subscription.IsSilent ? new(sent, sentRelease, true, "", 0) : subscription.LastApplied;
        var rejection = report is { Applied: false } ? report : null;
        var retry = subscription.Key.Release == 0 ? rejection?.Retry : null;
        if (rejection?.IsOutdatedBy(current.Retry) == true)
        {
            // It is pending until it reports again, even if it had applied these settings before they failed.
            last = last?.Version == rejection.Version ? null : last;
            rejection = null;
        }

        var status = new InstanceStatus(
            subscription.Instance,
            subscription.Key,
            sent,
            sentRelease,
            last?.Version ?? "",
            last is null ? 0
                : last.Version == version ? current.Release
                : last.Release,
            rejection?.Release ?? 0,
            rejection?.Reason ?? "",
            report?.TimeUnixMs ?? 0
        )
        {
            User = subscription.User,
            PolledUntilUnixMs = polledUntil,
            Presence = subscription.IsRefused ? Presence.Refused : Presence.Connected,
            AbsenceReason = subscription.Refusal ?? "",
            LastContactUnixMs = subscription.Connection is PollConnection ? subscription.StartedUnixMs : 0,
            DueRelease = current.Release,
            Imports = current.Layers.FoundImports,
            RestartKeys = subscription.RestartKeys,
            RestartMode = subscription.RestartMode,
            Retry = retry,
            Pods = subscription.PodsWith(version),
            LockedOutBy = subscription.IsRefused ? subscription.Key.Staged : 0,
            Usage = subscription.Usage,
            Parts = subscription.Query.Parts,
        };
        return rights is null || current.Layers.Access.IsGrantedTo(rights) ? status : status.WithoutContent(rights);
    }

    /// <summary>
    /// The status for a caller who may not read the view. A reason may quote values. A version is a hash of the
    /// settings, so the caller could test guesses of a password with it. It still shows whether the two are equal.
    /// </summary>
    public InstanceStatus WithoutContent(ConfigRights rights) =>
        this with
        {
            View = new(
                View.Application,
                View.Environment,
                [.. View.Names.Select(name => MayKnow(rights, name) ? name : HiddenName)],
                View.Labels,
                View.Release
            ),
            SentVersion = SentVersion.Length == 0 ? "" : HiddenVersion,
            AppliedVersion =
                AppliedVersion.Length == 0 ? ""
                : AppliedVersion == SentVersion ? HiddenVersion
                : OtherHiddenVersion,
            Reason = Reason.Length == 0 ? "" : Hidden,
            AbsenceReason = Presence == Presence.Refused ? Hidden : AbsenceReason,
            Imports = [],
            RestartKeys = RestartKeys.Count == 0 ? [] : [Hidden],
            Usage = null,
        };

    private bool MayKnow(ConfigRights rights, string name) =>
        rights.MayRead(new(View.Application, View.Environment, name, Labels.Empty))
        || rights.MayRead(new(View.Application, ConfigNames.DefaultEnvironment, name, Labels.Empty));
}
