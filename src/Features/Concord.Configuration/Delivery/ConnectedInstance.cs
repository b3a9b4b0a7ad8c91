using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;
using ProgramRestarts = Concord.Protocol.V1.ProgramRestarts;

namespace Concord.Configuration.Delivery;

/// <summary>An instance that follows a view at any member of the cluster.</summary>
/// <param name="Number">The number of the view on the connection of the instance.</param>
/// <param name="Server">The member that it is connected to.</param>
public sealed record ConnectedInstance(
    InstanceStatus Status,
    Labels Labels,
    long ConnectedUnixMs,
    int Number,
    string Server
)
{
    /// <summary>The place in the list of all instances. It is the same on every member.</summary>
    public string Place => field ??= $"{Status.View.Text} {Status.Instance.Id} {ConnectedUnixMs:D15} {Number}";

    internal SubscriberKey Key => new(Status.User, Status.Instance.Id, Status.View.WithStaged(0).With(Labels));

    /// <summary>
    /// Its memory in a list and in the message for that list. Many instances share a view, but each entry repeats its
    /// name.
    /// </summary>
    public long AnswerBytes =>
        1024L
        + (2 * sizeof(char) * Place.Length)
        + (256 * Labels.Count)
        + Status.Reason.Length
        + (sizeof(char) * Status.Parts.Text.Length)
        + Status.AbsenceReason.Length
        + (Status.Pods?.Bytes ?? 0)
        + (64 * (Status.Imports.Count + Status.RestartKeys.Count));

    private string? VersionLabel => Labels.Items.FirstOrDefault(static one => one.Key == "version").Value;

    public ConnectedInstance With(InstanceStatus status) => new(status, Labels, ConnectedUnixMs, Number, Server);

    /// <param name="id">That of its process.</param>
    internal CountedInstance Counted(string id)
    {
        var (instance, hasReported) = (Status.Instance, Status.ReportedUnixMs > 0);
        var isNamed = !instance.Id.StartsWith(ViewSubscription.Unnamed, StringComparison.Ordinal);

        // A client that cannot report counts as having applied what it was sent.
        var hasAnswered = hasReported || Status.AppliedVersion.Length > 0;
        return new(Status.View.With(Labels))
        {
            Id = id,
            Host = instance.Host,
            User = Status.User,
            Usage = Status.Usage,
            Parts = Status.Parts,
            IsRefused = Status.Presence == Presence.Refused,
            OnlyReads = Status is { PolledUntilUnixMs: > 0, LastContactUnixMs: 0 },

            // A service that has not reported is still starting, and may not know its validators yet.
            Respondent =
                instance.Validator.Length > 0 && hasReported
                    ? new(
                        instance.Id,
                        $"{instance.Validator} {instance.Client} {VersionLabel}",
                        Status.AppliedRelease,
                        Status.RejectedRelease == 0 ? null : Status.Reason
                    )
                    : null,
            CanBeCanary = isNamed && hasAnswered,
            StartingSinceUnixMs = isNamed && !hasAnswered ? ConnectedUnixMs : 0,
            Restarter = instance.ProgramRestarts switch
            {
                ProgramRestarts.AtOnce => Restarter.Run,
                ProgramRestarts.Paced => Restarter.PacedRun,

                // The sync does not report for a workload whose pods Kubernetes would not replace.
                _ when hasReported && instance.Client.StartsWith("concord-sync/", StringComparison.Ordinal) =>
                    Restarter.KubernetesSync,
                _ => Restarter.None,
            },
        };
    }

    /// <param name="rights">As in <see cref="InstanceStatus.Of"/>.</param>
    public static ConnectedInstance Of(ViewSubscription subscription, string server, ConfigRights? rights) =>
        new(
            InstanceStatus.Of(subscription, rights),
            subscription.Labels,
            subscription.ConnectedUnixMs,
            subscription.Number,
            server
        );
}
