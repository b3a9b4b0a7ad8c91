namespace Concord.Client.Registry;

/// <summary>Instances and their services at one revision of the store.</summary>
/// <param name="Instances">In the order of services and ids.</param>
/// <param name="Services">The services of these instances, or the one that was requested.</param>
public sealed record ServiceView(
    IReadOnlyList<ServiceInstance> Instances,
    IReadOnlyList<ServiceSummary> Services,
    long Revision
);

/// <summary>An event of a watch of instances.</summary>
public abstract record ServiceWatchEvent
{
    private ServiceWatchEvent() { }

    /// <summary>The whole view. It is the first event, and comes again when the changes are unknown.</summary>
    public sealed record Full(ServiceView View) : ServiceWatchEvent;

    /// <param name="Set">New and changed instances.</param>
    /// <param name="Services">Services whose numbers have changed. A service without instances no longer
    /// exists.</param>
    /// <param name="View">The view after the changes.</param>
    public sealed record Changed(
        IReadOnlyList<ServiceInstance> Set,
        IReadOnlyList<InstanceKey> Removed,
        IReadOnlyList<ServiceSummary> Services,
        ServiceView View
    ) : ServiceWatchEvent;

    /// <summary>
    /// The connection was lost. The last view stays valid until the next event, which comes from another server.
    /// </summary>
    public sealed record Interrupted(ConcordException Reason, TimeSpan RetryIn) : ServiceWatchEvent
    {
        /// <summary>True if every endpoint has been tried since the last message.</summary>
        internal bool HaveAllFailed { get; init; }
    }
}
