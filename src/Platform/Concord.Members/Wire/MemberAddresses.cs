using Concord.Gossip;

namespace Concord.Members.Wire;

/// <summary>
/// The present addresses of the other members, for <see cref="ForgedPacketLimit"/>. A member may come back at another
/// address, and a new member may get the address of a dead one. So each name has one address, and each address counts
/// its names.
/// </summary>
internal sealed class MemberAddresses
{
    /// <summary>
    /// An address's own hash combines its parts with XOR. Invented members could all have the same one, and a table of
    /// them would take quadratic time.
    /// </summary>
    public static readonly EqualityComparer<GossipAddress> Comparer = EqualityComparer<GossipAddress>.Create(
        static (one, other) => one == other,
        static one =>
            HashCode.Combine((uint)one.Ip, (uint)(one.Ip >> 32), (uint)(one.Ip >> 64), (uint)(one.Ip >> 96), one.Port)
    );

    private readonly Dictionary<string, GossipAddress> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<GossipAddress, int> _names = new(Comparer);

    public int Count => _names.Count;

    public bool Contains(GossipAddress address) => _names.ContainsKey(address);

    public void Note(GossipEvent happened)
    {
        switch (happened)
        {
            case GossipEvent.MemberJoined joined:
                Set(joined.Member);
                break;
            case GossipEvent.MemberUpdated updated:
                Set(updated.Member);
                break;
            case GossipEvent.MemberForgotten forgotten:
                Remove(forgotten.Member.Name);
                break;
            default:
                break;
        }
    }

    private void Set(MemberInfo member)
    {
        Remove(member.Name);
        _byName.Add(member.Name, member.Address);
        _names[member.Address] = _names.GetValueOrDefault(member.Address) + 1;
    }

    private void Remove(string name)
    {
        if (_byName.Remove(name, out var address) && --_names[address] == 0)
        {
            _names.Remove(address);
        }
    }
}
