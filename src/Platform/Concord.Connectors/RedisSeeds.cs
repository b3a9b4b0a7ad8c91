namespace Concord.Connectors;

/// <summary>
/// Connects to a host of the address. If it is a node of a cluster, its peers are remembered for the time when it is
/// down. Any node will do, because it redirects to the right one.
/// </summary>
/// <param name="learnsPeers">False for a single read. Some proxies close the connection at CLUSTER.</param>
internal sealed class RedisSeeds(RedisAddress address, bool learnsPeers) : RedisLocator
{
    /// <summary>If so many nodes are down, the cluster is too.</summary>
    private const int PeersMax = 16;

    /// <summary>Enough for a thousand nodes, the most that Redis recommends.</summary>
    private const int ListBytesMax = 1 << 20;

    private List<(string Id, (string Host, int Port) Node)> _peers = [];

    public override Task<RespClient> ConnectAsync(CancellationToken cancellation) =>
        FirstAsync(
            // The named hosts come before each peer, because a firewall may hide all peers.
            _peers.Count == 0
                ? address.Servers
                : [.. _peers.SelectMany(peer => address.Servers.Append(peer.Node))],
            (node, stop) =>
                RedisLogin.ConnectAsync(
                    address,
                    node,
                    stop,
                    learnsPeers || address.Servers.Count > 1 ? LearnAsync : null
                ),
            cancellation
        );

    private async Task LearnAsync(RespClient client, CancellationToken stop)
    {
        client.AnswerBytesMax = ListBytesMax;
        var answer = await client.AskAsync(["CLUSTER", "NODES"], stop).ConfigureAwait(false);
        var nodes = answer.IsError ? [] : NodesOf(answer.Text, client.Node.Host).ToList();
        if (!address.Servers.Contains(client.Node) && !nodes.Exists(one => _peers.Exists(peer => peer.Id == one.Id)))
        {
            // The IP address of a container may belong to another Redis by now.
            throw new IOException($"{StoreUrl.Show([client.Node])} has left the cluster");
        }

        if (address.Servers.Count > 1 && answer.IsError)
        {
            // Independent servers would each get a part of the writes, so a doubt is enough to refuse them.
            throw RedisLogin.CodeOf(answer) != "ERR"
                ? RedisLogin.Refusal(address, answer, "run CLUSTER NODES")
                : new MirrorException(
                    $"{address} lists hosts, but {StoreUrl.Show([client.Node])} is not a node of a Redis Cluster.",
                    $"Name only the master, or its Sentinels: {RedisAddress.SentinelForm}."
                );
        }

        // A node that was removed, or has come back empty, knows only itself.
        if (nodes.Count > 1)
        {
            _peers = [.. nodes.OrderBy(static one => one.Id, StringComparer.Ordinal).Take(PeersMax)];
        }
    }

    /// <summary>Each line begins with <c>ID IP:PORT@BUS[,HOSTNAME]</c>.</summary>
    private static IEnumerable<(string Id, (string Host, int Port) Node)> NodesOf(string list, string sender)
    {
        foreach (var line in list.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (
                line.Split(' ', 3) is [var id, var where, _]
                && RedisRedirectException.NodeOf(where.Split('@')[0], sender) is { } node
            )
            {
                yield return (id, where.Split(',') is [_, { Length: > 0 } name, ..] ? (name, node.Port) : node);
            }
        }
    }
}
