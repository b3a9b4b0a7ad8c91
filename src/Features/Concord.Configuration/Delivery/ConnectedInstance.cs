using Concord.Configuration.Storage;
using Concord.Documents.Model;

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
        + Status.AbsenceReason.Length
        + (64 * (Status.Imports.Count + Status.RestartKeys.Count));

    public ConnectedInstance With(InstanceStatus status) => new(status, Labels, ConnectedUnixMs, Number, Server);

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
