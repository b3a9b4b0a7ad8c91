using System.Text;
using Concord.ZooKeeper;

namespace Concord.Connectors;

/// <summary>
/// A mirror in ZooKeeper. Each setting is a node below a path. Or the node at the path has a whole document, which
/// counts as a setting without a name. The node <c>PATH.concord</c> names the release by its revision and source. One
/// transaction writes only the differences, if the versions are still those that were read.
/// </summary>
public sealed class ZooKeeperNodes : IMirrorStore
{
    /// <summary>A view has at most 20,000 settings. The rest of this limit is for their parent nodes.</summary>
    private const int NodesMax = 40_000;

    /// <summary>Besides the data of the nodes, the answers have their names and metadata.</summary>
    private const int AnswerFactor = 4;

    private readonly ZooKeeperAddress _address;
    private readonly StoreConnection<ZooKeeperClient> _connection;
    private readonly string _root;
    private readonly string _mark;

    /// <summary>The nodes from the last read, by their paths. Parents come before their children.</summary>
    private SortedDictionary<string, ZooKeeperNode> _found = new(StringComparer.Ordinal);
    private ZooKeeperNode? _foundMark;

    /// <param name="key">The path of the node, relative to the path of the address.</param>
    public ZooKeeperNodes(ZooKeeperAddress address, string key)
    {
        ArgumentNullException.ThrowIfNull(address);
        ArgumentNullException.ThrowIfNull(key);
        _address = address;
        _root = PathOf(address, key);
        var login = new ZooKeeperLogin(address, _root, StoreConnection<ZooKeeperClient>.TimeLimit);
        _connection = new("zookeeper", address.ToString(), login.ConnectAsync, error =>
            error is ZooKeeperLimitException ? Limit.Exceeded(_root) : login.Explain(error)
        );
        _mark = _root + ".concord";
    }

    public ReadLimit Limit { get; set; } = ReadLimit.Full;

    public static string PathOf(ZooKeeperAddress address, string key) => $"{address.Path}/{key.Trim('/')}";

    public async Task<IReadOnlyDictionary<string, string>> ReadValuesAsync(CancellationToken cancellation) =>
        (await ReadAsync(cancellation).ConfigureAwait(false))?.Values ?? new Dictionary<string, string>();

    public Task<MirroredSettings?> ReadAsync(CancellationToken cancellation) =>
        _connection.ReadAsync(
            async (client, stop) =>
            {
                Restrict(client);

                // Each server answers with what it has, which may be older than what this mirror has written through
                // another one.
                await client.SyncAsync(_root, stop).ConfigureAwait(false);

                // Nodes are read one by one. If the node that names the release is unchanged afterwards, they all
                // belong to one release.
                NodeStat? after;
                do
                {
                    Restrict(client);
                    _foundMark = await client.GetAsync(_mark, stop).ConfigureAwait(false);
                    _found = await ReadNodesAsync(client, stop).ConfigureAwait(false);
                    after = await client.ExistsAsync(_mark, stop).ConfigureAwait(false);
                } while (after?.ModifiedId != _foundMark?.Stat.ModifiedId);

                var parents = _found.Where(static node => node.Value.Stat.Children > 0).Select(static node => node.Key);
                await EngineData
                    .RefuseInZooKeeperAsync(client, ZooKeeperPath.Above(_root).Concat(parents), stop)
                    .ConfigureAwait(false);
                if (_foundMark is null)
                {
                    var values = Values(isOurs: false);
                    return values.Count == 0 ? null : new MirroredSettings(0, "", values);
                }

                return MirroredSettings.Of(Encoding.UTF8.GetString(_foundMark.Data ?? []), Values(isOurs: true));
            },
            cancellation
        );

    public Task<bool> TryReplaceAsync(MirroredSettings settings, CancellationToken cancellation)
    {
        var wanted = Nodes(settings.Values);
        return _connection.RunAsync(
            async (client, stop) =>
            {
                Restrict(client);
                var mark = Encoding.UTF8.GetBytes(settings.Mark);
                List<NodeChange> changes =
                [
                    .. _found
                        .Where(node => !wanted.ContainsKey(node.Key))
                        .Reverse()
                        .Select(static node => new DeleteNode(node.Key, node.Value.Stat.Version)),
                ];
                changes.AddRange(
                    wanted
                        .Where(node => _found.TryGetValue(node.Key, out var there) && !AreSame(there.Data, node.Value))
                        .Select(node => new SetNode(node.Key, node.Value, _found[node.Key].Stat.Version))
                );
                var missing = wanted.Where(node => !_found.ContainsKey(node.Key)).ToList();
                if (missing.Count > 0 || _foundMark is null)
                {
                    var (above, rules) = await LookAboveAsync(client, stop).ConfigureAwait(false);
                    changes.AddRange(above.Select(path => new CreateNode(path, null, rules)));

                    // New nodes get the ACL of their nearest existing parent. An operator may have restricted access to
                    // a part of the settings, such as the passwords.
                    foreach (
                        var below in missing.GroupBy(node =>
                            ZooKeeperPath.Above(node.Key).LastOrDefault(_found.ContainsKey, _root)
                        )
                    )
                    {
                        var inherited =
                            below.Key == _root
                                ? rules
                                : await RulesAsync(client, below.Key, stop).ConfigureAwait(false);
                        changes.AddRange(below.Select(node => new CreateNode(node.Key, node.Value, inherited)));
                    }

                    if (_foundMark is null)
                    {
                        changes.Add(new CreateNode(_mark, mark, rules));
                    }
                }

                if (_foundMark is not null)
                {
                    changes.Add(new SetNode(_mark, mark, _foundMark.Stat.Version));
                }

                RequireShortRules(changes);
                return await client.CommitAsync(changes, stop).ConfigureAwait(false) switch
                {
                    null => true,
                    {
                        Error: ZooKeeperError.BadVersion
                            or ZooKeeperError.NodeExists
                            or ZooKeeperError.NoNode
                            or ZooKeeperError.NotEmpty
                    } => false,
                    var refusal => throw refusal,
                };
            },
            cancellation
        );
    }

    public ValueTask ForgetAsync()
    {
        (_found, _foundMark) = (new(StringComparer.Ordinal), null);
        return default;
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private void Restrict(ZooKeeperClient client) => client.LimitAnswers((long)AnswerFactor * Limit.Bytes);

    /// <summary>The request repeats the ACL for each new node, and other programs can make an ACL long.</summary>
    private void RequireShortRules(List<NodeChange> changes)
    {
        var bytes = 0L;
        foreach (var rule in changes.OfType<CreateNode>().SelectMany(static node => node.Rules))
        {
            bytes += (3 * sizeof(int)) + Encoding.UTF8.GetByteCount(rule.Scheme) + Encoding.UTF8.GetByteCount(rule.Id);
            if (bytes > Limit.Bytes)
            {
                throw new MirrorException(
                    $"The ACLs of the new nodes below '{_root}' would have more than {Limit.Bytes} bytes together; "
                        + "the mirror is not changed.",
                    "Give their parents a shorter ACL ('setAcl' in zkCli.sh)."
                )
                {
                    IsTooLarge = true,
                };
            }
        }
    }

    /// <summary>The nodes for the settings, and their parent nodes, which have no data.</summary>
    private SortedDictionary<string, byte[]?> Nodes(IReadOnlyDictionary<string, string> settings)
    {
        var nodes = new SortedDictionary<string, byte[]?>(StringComparer.Ordinal);
        foreach (var (name, value) in settings)
        {
            var path = name.Length == 0 ? _root : $"{_root}/{name}";
            if (ZooKeeperPath.Problem(path) is { } problem)
            {
                throw new MirrorException(
                    $"{problem}.",
                    "Give the setting another name, or choose another --separator."
                );
            }

            nodes[path] = Encoding.UTF8.GetBytes(value);
        }

        AddParents(nodes);

        // While the node has children, its own data is not a setting.
        nodes.TryAdd(_root, _found.GetValueOrDefault(_root)?.Data);
        return nodes;
    }

    /// <summary>The parents of a name with many parts can take a hundred times its memory.</summary>
    private void AddParents(SortedDictionary<string, byte[]?> nodes)
    {
        var characters = 0L;
        foreach (var path in nodes.Keys.ToList())
        {
            var end = path.LastIndexOf('/');
            for (; end > _root.Length && nodes.TryAdd(path[..end], null); end = path.LastIndexOf('/', end - 1))
            {
                characters += end - _root.Length;
                if (nodes.Count > NodesMax || characters > MirrorStores.ReadBytesMax)
                {
                    throw new MirrorException(
                        $"The settings need too many parent nodes below '{_root}'; the mirror is not changed.",
                        "Give the settings names with fewer parts, or keep a whole document there (--document)."
                    );
                }
            }
        }
    }

    private Dictionary<string, string> Values(bool isOurs)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (path, node) in _found)
        {
            // Some clients write an empty text into nodes that only hold other nodes.
            var isFolder =
                node.Stat.Children > 0 && (path == _root || node.Data is null || (node.Data.Length == 0 && !isOurs));
            if (!isFolder && (path != _root || node.Data?.Length > 0))
            {
                values[path == _root ? "" : path[(_root.Length + 1)..]] = Encoding.UTF8.GetString(node.Data ?? []);
            }
        }

        return values;
    }

    private async Task<SortedDictionary<string, ZooKeeperNode>> ReadNodesAsync(
        ZooKeeperClient client,
        CancellationToken cancellation
    )
    {
        var nodes = new SortedDictionary<string, ZooKeeperNode>(StringComparer.Ordinal);
        var (bytes, characters, listed) = (0L, 0L, 0L);
        var nodesMax = Math.Min(NodesMax, Limit.Settings);
        IEnumerable<string> level = [_root];
        while (await ReadLevelAsync(level, GetAsync).ConfigureAwait(false) is { Count: > 0 } found)
        {
            foreach (var (path, node) in found)
            {
                nodes[path] = node;
            }

            var parents = found.Where(static one => one.Node.Stat.Children > 0).ToList();
            if (nodes.Count + parents.Sum(static one => (long)one.Node.Stat.Children) > nodesMax)
            {
                throw new MirrorException(
                    $"'{_root}' holds more than {nodesMax} nodes.",
                    "Name a path that holds the settings of one application."
                )
                {
                    IsTooLarge = true,
                };
            }

            var children = await AskAllAsync(parents.Select(static one => one.Path), ChildrenAsync)
                .ConfigureAwait(false);
            level = children.SelectMany(static one => one);
        }

        return bytes <= Limit.Bytes ? nodes : throw Limit.Exceeded(_root);

        // Each path repeats the names of its parents. The limit is for those of settings, and again for the others.
        async Task<IEnumerable<string>> ChildrenAsync(string path)
        {
            var names = await client.GetChildrenAsync(path, cancellation).ConfigureAwait(false) ?? [];
            var length = names.Sum(name => (long)path.Length - _root.Length + 1 + name.Length);
            return
                Interlocked.Add(ref characters, length) <= 2L * Limit.Bytes
                && Interlocked.Add(ref listed, names.Count) <= nodesMax
                ? names.Select(name => $"{path}/{name}")
                : throw Limit.Exceeded(_root);
        }

        // Answers beyond the limit are dropped as they arrive.
        async Task<ZooKeeperNode?> GetAsync(string path) =>
            await client.GetAsync(path, cancellation).ConfigureAwait(false) is { } node
            && Interlocked.Add(ref bytes, node.Data?.Length ?? 0) <= Limit.Bytes
                ? node
                : null;
    }

    private static async Task<IReadOnlyList<(string Path, ZooKeeperNode Node)>> ReadLevelAsync(
        IEnumerable<string> paths,
        Func<string, Task<ZooKeeperNode?>> get
    )
    {
        var nodes = await AskAllAsync(paths, async path => (Path: path, Node: await get(path).ConfigureAwait(false)))
            .ConfigureAwait(false);
        return [.. nodes.Where(static one => one.Node is not null).Select(static one => (one.Path, one.Node!))];
    }

    /// <summary>
    /// Asks for many nodes at once, and stops at the first failure. After a lost connection, all calls would throw the
    /// same exception, and each would keep a longer copy of its stack trace.
    /// </summary>
    internal static async Task<List<T>> AskAllAsync<T>(IEnumerable<string> paths, Func<string, Task<T>> ask)
    {
        var answers = new List<T>();
        foreach (var some in paths.Chunk(ZooKeeperClient.CallsMax))
        {
            answers.AddRange(await Task.WhenAll(some.Select(ask)).ConfigureAwait(false));
        }

        return answers;
    }

    /// <summary>
    /// The missing nodes above the settings, and the rights for new nodes. They are the rights of the nearest node that
    /// exists.
    /// </summary>
    private async Task<(IReadOnlyList<string> Missing, IReadOnlyList<AccessRule> Rules)> LookAboveAsync(
        ZooKeeperClient client,
        CancellationToken cancellation
    )
    {
        var (nearest, missing) = await ZooKeeperPath.FindAsync(client, _root, cancellation).ConfigureAwait(false);
        return (
            [.. missing.Where(path => path != _root)],
            await RulesAsync(client, nearest, cancellation).ConfigureAwait(false)
        );
    }

    private async Task<IReadOnlyList<AccessRule>> RulesAsync(
        ZooKeeperClient client,
        string nearest,
        CancellationToken cancellation
    )
    {
        var rules = await client.GetRulesAsync(nearest, cancellation).ConfigureAwait(false) ?? AccessRule.Open;
        return rules.Any(static rule => rule.Scheme == "digest" && rule.Id.EndsWith(":x", StringComparison.Ordinal))
            ? throw new MirrorException(
                $"{_address} does not show the ACL of '{nearest}', so new nodes could not have the same rights.",
                $"Give the user of the mirror admin rights ('a') on '{nearest}'."
            )
            : rules;
    }

    private static bool AreSame(byte[]? one, byte[]? other) =>
        one is null ? other is null : other is not null && one.AsSpan().SequenceEqual(other);
}
