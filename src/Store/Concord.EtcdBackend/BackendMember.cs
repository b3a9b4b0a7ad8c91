namespace Concord.EtcdBackend;

/// <summary>A cluster member in an etcd database.</summary>
public sealed record BackendMember(
    ulong Id,
    string Name,
    IReadOnlyList<string> PeerUrls,
    IReadOnlyList<string> ClientUrls,
    bool IsLearner
);
