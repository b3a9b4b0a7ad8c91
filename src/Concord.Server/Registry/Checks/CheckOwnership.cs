using System.Text;
using Concord.Kernel;
using Concord.Server.Registry.Expiry;

namespace Concord.Server.Registry.Checks;

/// <summary>
/// Decides whether the agent or the servers check an instance. The agent does if some server sends it the instance
/// (<see cref="AgentPresence"/>), which depends on the rights of its user. If no server sends it anything, its gossip
/// decides, because it keeps checking while it reaches no server. If the agent is missing, the servers wait for a
/// while, because it may be restarting, and this server may have started a moment ago. Without gossip, they wait only
/// for agents that were there before. Not thread-safe, except <see cref="IsDead"/>.
/// </summary>
/// <param name="agentsOf">The rights of the agents of a host that servers send their instances to.</param>
internal sealed class CheckOwnership(
    HostWatch? hosts,
    TimeProvider time,
    Func<string, IReadOnlyList<RegistryRights>> agentsOf
)
{
    /// <summary>About as long as the group takes to notice a dead host. A restart of an agent is shorter.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>
    /// By instance, not by host: a client that falsely claims to be a host's agent for one instance must not hold up
    /// the others.
    /// </summary>
    private readonly Dictionary<(string Service, string Id), (long Since, bool IsOver)> _missing = [];
    private readonly HashSet<(string Service, string Id)> _seen = [];

    /// <summary>By host, since the last check.</summary>
    private readonly Dictionary<string, IReadOnlyList<RegistryRights>> _agents = [];
    private HostView _view = HostView.Nothing;

    /// <summary>
    /// Reads the states of hosts again. True if other instances may belong to the servers than before.
    /// </summary>
    public bool Refresh()
    {
        _agents.Clear();
        var before = _view;
        _view = hosts?.Look() ?? HostView.Nothing;
        return _view.Version != before.Version
            || _missing.Values.Any(one => !one.IsOver && time.GetElapsedTime(one.Since) >= Patience);
    }

    /// <summary>Whether the servers have to check this instance.</summary>
    /// <param name="node">Its host.</param>
    public bool IsServers((string Service, string Id) instance, string? node)
    {
        if (node is null)
        {
            return true;
        }

        if (IsAgents(instance, node))
        {
            _missing.Remove(instance);
            _seen.Add(instance);
            return false;
        }

        if (hosts is null && !_seen.Contains(instance))
        {
            return true;
        }

        if (!_missing.TryGetValue(instance, out var missing))
        {
            missing = (time.GetTimestamp(), false);
        }

        _missing[instance] = missing = missing with { IsOver = time.GetElapsedTime(missing.Since) >= Patience };
        return missing.IsOver;
    }

    private bool IsAgents((string Service, string Id) instance, string node)
    {
        if (!_agents.TryGetValue(node, out var agents))
        {
            _agents.Add(node, agents = agentsOf(node));
        }

        return !_view.Dead.Contains(node)
            && (
                agents.Count > 0
                    ? agents.Any(may => may.MayRegister(instance.Service, instance.Id))
                    : _view.Checking.Contains(node)
            );
    }

    /// <summary>
    /// Whether the gossip group has found the host dead. Then no check can make its instances passing.
    /// </summary>
    public bool IsDead(string? node) => node is not null && hosts?.Look().Dead.Contains(node) == true;

    /// <summary>
    /// Whether the gossip group no longer knows the host, so that only checks decide the state of its instances. The
    /// leader decides this.
    /// </summary>
    /// <param name="othersGossip">Other members gossip. Then a member that does not gossip cannot tell.</param>
    public bool IsForgotten(string? node, bool othersGossip) =>
        node is null
        || (hosts is null ? !othersGossip : hosts.Look() is { IsCutOff: false } view && !view.Dead.Contains(node));

    /// <summary>Drops instances that no longer exist.</summary>
    public void Forget(IReadOnlySet<(string Service, string Id)> present)
    {
        foreach (var gone in _missing.Keys.Where(instance => !present.Contains(instance)).ToList())
        {
            _missing.Remove(gone);
        }

        _seen.IntersectWith(present);
    }
}

/// <summary>
/// Decides which member checks an instance: the one with the highest hash of member and instance (rendezvous hashing;
/// Thaler and Ravishankar, 1998). All members get the same result without communication, and when one leaves, only its
/// own instances move.
/// </summary>
internal static class CheckDistribution
{
    /// <summary>The member that checks the instance, or null if no member runs checks.</summary>
    public static string? Of(string service, string id, IReadOnlyList<string> members)
    {
        string? best = null;
        ulong highest = 0;
        foreach (var member in members)
        {
            var hash = Hash($"{member}/{service}/{id}");
            if (best is null || hash > highest || (hash == highest && string.CompareOrdinal(member, best) > 0))
            {
                (best, highest) = (member, hash);
            }
        }

        return best;
    }

    /// <summary>FNV-1a, and a last step, because its upper bits hardly depend on the last letters.</summary>
    private static ulong Hash(string text)
    {
        var hash = 14695981039346656037UL;
        foreach (var one in Encoding.UTF8.GetBytes(text))
        {
            hash = (hash ^ one) * 1099511628211UL;
        }

        return SplitMix.Mix(hash);
    }
}
