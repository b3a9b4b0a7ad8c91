using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Concord.Raft;

namespace Concord.Node;

/// <param name="PeerUrls">The URLs as text, without a slash at the end, because every machine must compute the same
/// text.</param>
public sealed record Founder(string Name, IReadOnlyList<string> PeerUrls);

/// <summary>
/// The ids and the first configuration of a new cluster. Every founding member computes them from the same settings, so
/// all of them agree before they have exchanged a message. The id of a member comes from its addresses and the token,
/// the id of the cluster from the ids of its members. Eight bytes of a hash do not collide among a few members.
/// </summary>
public sealed class ClusterFounding
{
    public ClusterFounding(IReadOnlyList<Founder> founders, string token)
    {
        ArgumentNullException.ThrowIfNull(founders);
        var directory = MemberDirectory.Empty;
        var ids = new List<MemberId>();
        foreach (var founder in founders)
        {
            var id = IdOf(founder.PeerUrls, token);
            ids.Add(id);
            directory = directory.With(id, new(founder.Name, founder.PeerUrls, []));
        }

        ids.Sort();
        var bytes = new byte[ids.Count * sizeof(ulong)];
        for (var i = 0; i < ids.Count; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)), ids[i].Value);
        }

        ClusterId = Hash(bytes);
        Membership = Membership.Of(ids) with { Context = directory.Encode() };
    }

    public ulong ClusterId { get; }

    /// <summary>All founders as voters, with names and addresses.</summary>
    public Membership Membership { get; }

    public static MemberId IdOf(IReadOnlyList<string> peerUrls, string token) =>
        new(Hash(Encoding.UTF8.GetBytes(string.Join(',', peerUrls.Order(StringComparer.Ordinal)) + "\n" + token)));

    /// <summary>
    /// The id of a member that is added later. It comes from the addresses too, but differs from that of an earlier
    /// member there.
    /// </summary>
    /// <param name="salt">Bytes that are different each time.</param>
    public static MemberId IdOf(IReadOnlyList<string> peerUrls, ReadOnlySpan<byte> salt) =>
        new(Hash([.. Encoding.UTF8.GetBytes(string.Join(',', peerUrls)), .. salt]));

    /// <summary>
    /// The id of a cluster that begins with restored data. Raft would not notice that members have restored different
    /// backups. With the data in the id, they refuse each other, and the members of the old cluster.
    /// </summary>
    public static ulong RestoredId(ulong clusterId, string fingerprint) =>
        Hash(Encoding.UTF8.GetBytes($"{clusterId:x}\n{fingerprint}"));

    /// <summary>
    /// The id is never zero, which means "none" everywhere. It always has sixteen hexadecimal digits, because etcd's
    /// tools pad shorter ids with blanks in some tables, and an id copied from there into a command would not be found.
    /// </summary>
    private static ulong Hash(byte[] bytes)
    {
        var hash = BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(bytes));
        return hash >> 60 == 0 ? hash | (1UL << 60) : hash;
    }
}
