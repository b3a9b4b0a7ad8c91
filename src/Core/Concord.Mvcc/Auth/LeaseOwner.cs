using System.Numerics;

namespace Concord.Mvcc.Auth;

/// <summary>
/// The owner of a lease is encoded in its id, which the server chooses. It is needed while a lease has no keys: then no
/// permission tells who may revoke it or attach keys to it, and all users can list its id.
/// </summary>
/// <remarks>
/// <code>
/// 0, random (33 bits), user (16), mark (14)
/// </code>
/// User and mark are checksums. If the mark is wrong, the lease has no owner: a client has chosen the id, for example.
/// The owner is checked before a command is proposed, so the check is no part of the command's meaning.
/// </remarks>
public static class LeaseOwner
{
    private const int UserBits = 16;
    private const int MarkBits = 14;

    /// <summary>Makes an id for a lease of a user.</summary>
    /// <param name="random">A random number. Most of its bits are used.</param>
    /// <param name="user">Empty for the server itself. Null for no owner, while access control is off.</param>
    public static LeaseId Make(long random, string? user)
    {
        var plain = random & long.MaxValue;
        if (user is null)
        {
            return new(IsMarked(plain) ? plain ^ 1 : plain);
        }

        var owned = (plain >> (UserBits + MarkBits) << UserBits) | User(user);
        return new((owned << MarkBits) | Mark(owned));
    }

    /// <summary>True if the id says that another user made the lease.</summary>
    public static bool IsOfAnother(LeaseId lease, string user) => IsMarked(lease.Value) && UserIn(lease) != User(user);

    /// <summary>True if the id says that this user, or a <see cref="IsTwin">twin</see> of it, made the lease.</summary>
    public static bool IsOf(LeaseId lease, string user) => IsMarked(lease.Value) && UserIn(lease) == User(user);

    /// <summary>
    /// True if the leases of two users cannot be told apart. One pair of names in 65,536 has the same checksum.
    /// </summary>
    public static bool IsTwin(string user, string other) => User(user) == User(other);

    private static long UserIn(LeaseId lease) => (lease.Value >> MarkBits) & ((1L << UserBits) - 1);

    private static bool IsMarked(long lease) =>
        lease > 0 && (lease & ((1L << MarkBits) - 1)) == Mark(lease >> MarkBits);

    private static long Mark(long owned) => BitOperations.Crc32C(uint.MaxValue, (ulong)owned) & ((1L << MarkBits) - 1);

    private static long User(string name)
    {
        var crc = uint.MaxValue;
        foreach (var one in System.Text.Encoding.UTF8.GetBytes(name))
        {
            crc = BitOperations.Crc32C(crc, one);
        }

        return crc & ((1L << UserBits) - 1);
    }
}
