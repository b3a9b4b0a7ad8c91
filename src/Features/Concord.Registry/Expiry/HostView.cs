namespace Concord.Registry.Expiry;

/// <summary>The dead and the living hosts, as the gossip group sees them.</summary>
/// <param name="Version">Grows when anything here changes.</param>
public sealed record HostView(long Version, IReadOnlySet<string> Dead, IReadOnlySet<string> Alive)
{
    /// <summary>Hosts whose agents say that they run the checks of their instances, and that are not dead.</summary>
    public IReadOnlySet<string> Checking { get; init; } = new HashSet<string>();

    /// <summary>The users that agents name, by host. They count only for the hosts in <see cref="Checking"/>.</summary>
    public IReadOnlyDictionary<string, string> Users { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// A number for each run of a host's agent. It distinguishes a restarted agent from one that was only cut off.
    /// </summary>
    public IReadOnlyDictionary<string, long> Runs { get; init; } = new Dictionary<string, long>();

    /// <summary>This server hears none of the other servers, so its view of the hosts may be incomplete.</summary>
    public bool IsCutOff { get; init; }

    /// <summary>The view of a server that does not gossip.</summary>
    public static HostView Nothing { get; } = new(0, new HashSet<string>(), new HashSet<string>());
}

/// <summary>
/// The source of host states for the expiry. It is a function, so that tests can replace the gossip group.
/// </summary>
public sealed record HostWatch(Func<HostView> Look);

/// <summary>Tells a server without gossip whether other servers gossip.</summary>
public sealed record OtherGossip(Func<bool> IsThere);
