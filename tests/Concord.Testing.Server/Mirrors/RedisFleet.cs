using System.Net.Sockets;
using Concord.Connectors;
using Concord.Resp;
using Concord.Tests.Client;

namespace Concord.Tests.Mirrors;

/// <summary>Real Redis processes with Sentinels or as a cluster. Node 0 has the data; node 1 is its replica.</summary>
internal sealed class RedisFleet : IAsyncDisposable
{
    /// <summary>The users have the rights that the manual lists.</summary>
    private const string NodeSettings = """
        repl-diskless-sync-delay 0
        repl-ping-replica-period 1
        user engine on >pw ~{concord:* +eval +info +@hash +@stream +del +unlink +asking +cluster|nodes
        user mirror on >pw ~* +@transaction +get +set +del +hgetall +hset +asking +cluster|nodes
        user reader on >pw ~* +hgetall

        """;

    private readonly List<int> _ports = [];
    private readonly Dictionary<int, RealStore> _running = [];

    /// <summary>A list of hosts for an address.</summary>
    public string Hosts(params int[] nodes) => string.Join(',', nodes.Select(node => $"127.0.0.1:{_ports[node]}"));

    /// <summary>Nodes 2 to 4 are Sentinels of the master "main".</summary>
    public async Task StartSentinelsAsync()
    {
        await AddAsync(NodeSettings);
        await AddAsync($"{NodeSettings}replicaof 127.0.0.1 {_ports[0]}");
        await UntilAsync(1, "INFO replication", "master_link_status:up");
        for (var i = 0; i < 3; i++)
        {
            await AddAsync(
                $"""
                sentinel monitor main 127.0.0.1 {_ports[0]} 2
                sentinel failover-timeout main 3000
                """,
                "--sentinel"
            );
        }

        for (var node = 2; node <= 4; node++)
        {
            await UntilAsync(node, "INFO sentinel", "slaves=1,sentinels=3");
        }
    }

    /// <summary>Nodes 2 and 3 are masters with one slot each, so that they vote.</summary>
    public async Task StartClusterAsync()
    {
        var buses = new List<int>();
        string[] slots = ["2 16383", "", "0 0", "1 1"];
        for (var node = 0; node < slots.Length; node++)
        {
            buses.Add(ReservedPorts.Next());
            await AddAsync($"{NodeSettings}cluster-enabled yes\ncluster-port {buses[node]}");
            await AskAsync(node, $"CLUSTER SET-CONFIG-EPOCH {node + 1}");
            if (slots[node].Length > 0)
            {
                await AskAsync(node, $"CLUSTER ADDSLOTSRANGE {slots[node]}");
            }

            for (var other = 0; other < node; other++)
            {
                await AskAsync(node, $"CLUSTER MEET 127.0.0.1 {_ports[other]} {buses[other]}");
            }
        }

        await UntilAsync(1, "CLUSTER INFO", "cluster_state:ok");
        await AskAsync(1, $"CLUSTER REPLICATE {await AskAsync(0, "CLUSTER MYID")}");
        await UntilAsync(1, "INFO replication", "master_link_status:up");
        foreach (var node in _running.Keys)
        {
            await UntilAsync(node, "CLUSTER INFO", "cluster_state:ok");
            await UntilAsync(node, "CLUSTER NODES", "slave");
        }
    }

    public async Task KillAsync(int node)
    {
        _running.Remove(node, out var store);
        await store!.DisposeAsync();
    }

    /// <summary>Kills node 0, and waits until the others have elected node 1.</summary>
    public async Task KillMasterAsync()
    {
        await KillAsync(0);

        // Short timeouts from the start would cause other failovers on a busy machine.
        foreach (var node in _running.Keys)
        {
            var isSentinel = (await AskAsync(node, "ROLE")).Items[0].Text == "sentinel";
            await AskAsync(
                node,
                isSentinel ? "SENTINEL SET main down-after-milliseconds 1500" : "CONFIG SET cluster-node-timeout 1500"
            );
        }

        await UntilAsync(1, "INFO replication", "role:master");
    }

    /// <summary>Moves the slot of a key with the commands of <c>redis-cli --cluster reshard</c>.</summary>
    /// <param name="afterKey">Runs after each key, with the number of keys that are left.</param>
    public async Task ReshardAsync(string key, int from, int to, Func<int, Task> afterKey)
    {
        var (slot, target) = (await AskAsync(from, $"CLUSTER KEYSLOT {key}"), await AskAsync(to, "CLUSTER MYID"));
        var source = await AskAsync(from, "CLUSTER MYID");

        // After a failover, the target may not know yet that the source is a master.
        await Wait.UntilAsync(
            async () => (await AskAsync(to, "CLUSTER NODES")).ToString().Split(source.ToString()).Any(IsMaster),
            $"node {to} knows node {from} as a master"
        );
        await AskAsync(to, $"CLUSTER SETSLOT {slot} IMPORTING {source}");
        await AskAsync(from, $"CLUSTER SETSLOT {slot} MIGRATING {target}");
        while ((await AskAsync(from, $"CLUSTER GETKEYSINSLOT {slot} 100")).Items is [var next, ..] left)
        {
            await AskAsync(from, $"MIGRATE 127.0.0.1 {_ports[to]} {next} 0 30000");
            await afterKey(left.Count - 1);
        }

        await AskAsync(to, $"CLUSTER SETSLOT {slot} NODE {target}");
        await AskAsync(from, $"CLUSTER SETSLOT {slot} NODE {target}");

        // A node's line has its id, its address and its role.
        static bool IsMaster(string afterId) => afterId.Split(' ') is ["", _, "master", ..];
    }

    public async Task<RespValue> AskAsync(int node, string command)
    {
        var address = RedisAddress.Parse(_running[node].Url, out _)!;
        await using var client = await RedisLogin.OpenAsync(address, address.Servers[0], default);
        var answer = await client.AskAsync(command.Split(' '), default);
        Assert.False(answer.IsError, $"{command}: {answer}");
        return answer;
    }

    public Task UntilAsync(int node, string command, string part) =>
        Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return (await AskAsync(node, command)).ToString().Contains(part, StringComparison.Ordinal);
                }
                catch (Exception error) when (error is IOException or SocketException)
                {
                    // The node is starting, or a Sentinel has disconnected its clients.
                    return false;
                }
            },
            $"{command} on node {node} shows {part}"
        );

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _running.Values)
        {
            await store.DisposeAsync();
        }
    }

    private Task AddAsync(string settings, params string[] more)
    {
        var node = _ports.Count;
        _ports.Add(ReservedPorts.Next());
        _running[node] = RealStore.Start("redis", _ports[node], settings, more);
        return UntilAsync(node, "INFO server", "redis_version");
    }
}
