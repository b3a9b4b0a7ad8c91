using Concord.Connectors;
using Concord.Replica.Stores;

namespace Concord.Engines;

/// <summary>
/// The address of a store that orders the changes of a cluster: <c>redis://</c>, <c>etcd://</c> or
/// <c>zookeeper://</c>, each with an "s" for TLS.
/// </summary>
/// <param name="Url">With the password.</param>
public sealed record EngineAddress(string Url)
{
    /// <summary>The kind of the store, for messages and metrics.</summary>
    public string Kind => MirrorStores.KindOf(Url);

    /// <summary>The value of <c>--engine-tls</c>. Each server has its own, so it is not stored with the URL.</summary>
    public string TlsDirectories { get; init; } = "";

    private StoreTls Tls => new("--engine-tls", TlsDirectories);

    /// <summary>Returns the address, or null and what is wrong with the text.</summary>
    public static EngineAddress? Parse(string url, out string problem)
    {
        ArgumentNullException.ThrowIfNull(url);
        problem = MirrorStores.Problem(url, "concord") ?? "";
        return problem.Length == 0 ? new(url) : null;
    }

    /// <param name="cluster">
    /// The name that separates the data of this cluster from other clusters in the same store.
    /// </param>
    /// <param name="report">Gets the reason why a request has failed, on any thread; null when the store answers
    /// again.</param>
    public EngineStore Open(string cluster, Action<VoterStoreException?> report) =>
        Kind switch
        {
            "redis" => new RedisStore(RedisAddress.Parse(Url, out _)! with { Tls = Tls }, cluster, report),
            "etcd" => new EtcdStore(EtcdAddress.Parse(Url, out _)! with { Tls = Tls }, cluster, report),
            _ => new ZooKeeperStore(ZooKeeperAddress.Parse(Url, out _)! with { Tls = Tls }, cluster, report),
        };

    /// <summary>Without the password.</summary>
    public override string ToString() => MirrorStores.Show(Url);
}
