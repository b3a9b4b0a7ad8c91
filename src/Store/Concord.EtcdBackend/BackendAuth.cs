using Concord.Protocol.Etcd;

namespace Concord.EtcdBackend;

/// <summary>The users and roles of an etcd database, and whether access control is on.</summary>
/// <param name="Revision">Counts the changes, starting at 1.</param>
public sealed record BackendAuth(bool IsEnabled, ulong Revision, IReadOnlyList<User> Users, IReadOnlyList<Role> Roles)
{
    public static readonly BackendAuth Off = new(false, 1, [], []);
}
