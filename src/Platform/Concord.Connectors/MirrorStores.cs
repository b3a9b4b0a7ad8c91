namespace Concord.Connectors;

/// <summary>The kinds of stores that can hold a mirror.</summary>
public static class MirrorStores
{
    /// <summary>
    /// The most that is read from one place. It is more than twice what a view can hold. A wrong key may name far more
    /// data, which takes ten times its size in this process. Each new leader would read it again.
    /// </summary>
    internal const int ReadBytesMax = 8 * 1024 * 1024;

    /// <summary>Why settings cannot be kept at an address under a key; null if they can.</summary>
    public static string? Problem(string url, string key)
    {
        var problem = "";
        return KindOf(url) switch
        {
            "redis" => RedisAddress.Parse(url, out problem) is null ? problem : null,
            "etcd" => EtcdAddress.Parse(url, out problem) is null ? problem : null,
            "zookeeper" => ZooKeeperAddress.Parse(url, out problem) is { } address
                ? ZooKeeperPath.Problem(ZooKeeperNodes.PathOf(address, key))
                : problem,
            _ => "write redis://HOST:PORT, etcd://HOST:PORT or zookeeper://HOST:PORT; "
                + $"for Sentinels, {RedisAddress.SentinelForm}",
        };
    }

    /// <summary>The address as it may be shown: without the password.</summary>
    public static string Show(string url) =>
        (
            KindOf(url) switch
            {
                "redis" => RedisAddress.Parse(url, out _)?.ToString(),
                "etcd" => EtcdAddress.Parse(url, out _)?.ToString(),
                _ => ZooKeeperAddress.Parse(url, out _)?.ToString(),
            }
        ) ?? "?";

    /// <summary>The hosts that an address names.</summary>
    public static IReadOnlyList<string> HostsOf(string url) => [.. ServersOf(url).Select(static one => one.Host)];

    public static bool IsSecure(string url) => url.StartsWith(KindOf(url) + "s", StringComparison.Ordinal);

    /// <summary>Whether services of that store may read one document with all settings.</summary>
    public static bool HoldDocuments(string url) => KindOf(url) == "zookeeper";

    /// <summary>The usual separator between the parts of a setting's name in that store.</summary>
    public static string SeparatorOf(string url) => KindOf(url) == "redis" ? ":" : "/";

    /// <param name="key">
    /// Where services read their settings: a hash in Redis, a prefix in etcd, a node in ZooKeeper.
    /// </param>
    /// <param name="requireHost">See <see cref="RedisAddress.RequireHost"/>.</param>
    /// <exception cref="MirrorException">There is a <see cref="Problem"/>.</exception>
    public static IMirrorStore Open(string url, string key, StoreTls? tls = null, Action<string>? requireHost = null) =>
        Problem(url, key) is { } problem
            ? throw new MirrorException("Settings cannot be kept in this kind of store.", problem)
            : KindOf(url) switch
            {
                "redis" => new RedisHash(
                    RedisAddress.Parse(url, out _)! with
                    {
                        Tls = tls ?? StoreTls.None,
                        RequireHost = requireHost,
                    },
                    key
                ),
                "etcd" => new EtcdKeys(EtcdAddress.Parse(url, out _)! with { Tls = tls ?? StoreTls.None }, key),
                _ => new ZooKeeperNodes(ZooKeeperAddress.Parse(url, out _)! with { Tls = tls ?? StoreTls.None }, key),
            };

    /// <summary>
    /// Whether two mirrors name the same place. Their passwords may differ, and so may their lists of members.
    /// </summary>
    public static bool AreInOnePlace(MirrorRecord one, MirrorRecord other) =>
        Contains(one, other) && Contains(other, one);

    /// <summary>Whether one mirror would replace or delete what the other one writes.</summary>
    public static bool Overlap(MirrorRecord one, MirrorRecord other) => Contains(one, other) || Contains(other, one);

    /// <summary>In etcd and ZooKeeper, a mirror owns everything below its key.</summary>
    private static bool Contains(MirrorRecord outer, MirrorRecord inner) =>
        KindOf(outer.Url) is var kind
        && kind == KindOf(inner.Url)
        && PlaceOf(outer) is { } around
        && PlaceOf(inner) is { } within
        && around.Servers.Intersect(within.Servers).Any()
        && (
            kind == "redis" ? within.Path == around.Path : within.Path.StartsWith(around.Path, StringComparison.Ordinal)
        );

    private static (IReadOnlyList<(string Host, int Port)> Servers, string Path)? PlaceOf(MirrorRecord record) =>
        KindOf(record.Url) switch
        {
            "redis" when RedisAddress.Parse(record.Url, out _) is { } redis => (
                redis.Servers,
                $"{redis.Master}/{redis.Database}/{record.Key}"
            ),
            "etcd" when EtcdAddress.Parse(record.Url, out _) is { } etcd => (
                etcd.Servers,
                record.Key.TrimEnd('/') + "/"
            ),
            "zookeeper" when ZooKeeperAddress.Parse(record.Url, out _) is { } zooKeeper => (
                zooKeeper.Servers,
                ZooKeeperNodes.PathOf(zooKeeper, record.Key) + "/"
            ),
            _ => null,
        };

    internal static IReadOnlyList<(string Host, int Port)> ServersOf(string url) =>
        KindOf(url) switch
        {
            "redis" => RedisAddress.Parse(url, out _)?.Servers,
            "etcd" => EtcdAddress.Parse(url, out _)?.Servers,
            _ => ZooKeeperAddress.Parse(url, out _)?.Servers,
        } ?? [];

    /// <summary>The scheme without its suffixes for TLS and Sentinel.</summary>
    internal static string KindOf(string url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return url.Split("://", 2)[0] switch
        {
            "redis" or "rediss" or "redis+sentinel" or "rediss+sentinel" => "redis",
            "etcd" or "etcds" => "etcd",
            "zookeeper" or "zookeepers" => "zookeeper",
            _ => "",
        };
    }
}
