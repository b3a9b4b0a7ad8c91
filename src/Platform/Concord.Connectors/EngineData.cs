using System.Text.RegularExpressions;
using Concord.ZooKeeper;

namespace Concord.Connectors;

/// <summary>
/// Keeps mirrors away from the data of a cluster that uses the same store as its engine. The data is recognised by its
/// layout, because a store has many addresses and the cluster may be another one.
/// </summary>
internal static partial class EngineData
{
    /// <summary>Settings may have one or two of these names by chance, and a damaged engine may lack some.</summary>
    private const int ZooKeeperChildrenMin = 3;

    private static readonly string[] ZooKeeperChildren = ["record", "life", "turn", "log", "snapshots"];

    [GeneratedRegex(@"^\{concord:.*\}:(record$|log$|snapshot:)")]
    private static partial Regex RedisKey { get; }

    [GeneratedRegex("/(record|life|log/[0-9a-f]{16}|snapshot/[^/]+/[0-9a-f]{8})$")]
    private static partial Regex EtcdSuffix { get; }

    [GeneratedRegex("/concord/[^/]+$")]
    private static partial Regex ZooKeeperRoot { get; }

    public static void RefuseInRedis(string key)
    {
        if (RedisKey.IsMatch(key))
        {
            throw Refusal(key);
        }
    }

    /// <param name="keys">The keys that the mirror would replace.</param>
    public static void RefuseInEtcd(IEnumerable<string> keys)
    {
        // A proxy with a namespace may have put a prefix before the engine's keys.
        if (
            keys.FirstOrDefault(static key =>
                key.Contains("concord/engine/", StringComparison.Ordinal) && EtcdSuffix.IsMatch(key)
            ) is
            { } found
        )
        {
            throw Refusal(found);
        }
    }

    /// <param name="paths">The nodes that the mirror would replace, and their ancestors.</param>
    public static async Task RefuseInZooKeeperAsync(
        ZooKeeperClient client,
        IEnumerable<string> paths,
        CancellationToken cancellation
    )
    {
        foreach (var root in paths.Where(static path => ZooKeeperRoot.IsMatch(path)))
        {
            var children = await Task.WhenAll(
                    ZooKeeperChildren.Select(name => client.ExistsAsync($"{root}/{name}", cancellation))
                )
                .ConfigureAwait(false);
            if (children.Count(static child => child is not null) >= ZooKeeperChildrenMin)
            {
                throw Refusal(root);
            }
        }
    }

    private static MirrorException Refusal(string key) =>
        new($"'{key}' is data of a Concord cluster that uses this store as its engine.", "Choose another --store-key.");
}
