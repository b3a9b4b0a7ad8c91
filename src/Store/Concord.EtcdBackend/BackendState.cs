using Concord.Mvcc;

namespace Concord.EtcdBackend;

/// <summary>The input for writing an etcd database.</summary>
/// <param name="View">The view to write. The key space must not trim its history until the database is written, see
/// <see cref="RevisionOrder"/>.</param>
/// <param name="Index">The index of the last log entry in the view.</param>
public sealed record BackendState(
    KeySpaceView View,
    ulong Index,
    ulong Term,
    IReadOnlyList<BackendMember> Members,
    BackendAuth Auth
);
