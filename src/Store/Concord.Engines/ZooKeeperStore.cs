using System.Globalization;
using Concord.Connectors;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.ZooKeeper;

namespace Concord.Engines;

/// <summary>
/// A ZooKeeper from version 3.4 on. The record is a node, and transactions check its version. Each block of the log is
/// a node below <c>log</c>. A server of ZooKeeper may answer a read with old data, so only transactions prove anything.
/// </summary>
internal sealed class ZooKeeperStore : EngineStore
{
    /// <summary>The most deletes in one transaction.</summary>
    private const int DeletesMax = 500;

    /// <summary>The names of this many blocks take about 60 KB. Writes wait while they are read.</summary>
    private const int ListedBlocksMax = 5000;

    /// <summary>This many probes find a gap of one percent of the log, and they are sent at once.</summary>
    private const int ProbesMax = 100;

    private readonly ZooKeeperAddress _address;
    private readonly StoreConnection<ZooKeeperClient> _connection;
    private readonly StoreConnection<ZooKeeperClient> _pieces;
    private readonly string _root;

    /// <summary>Blocks that nobody needs, and that may still be there.</summary>
    private readonly Queue<long> _old = [];

    /// <summary>Blocks before this one are gone or in <see cref="_old"/>; -1 if that is not known.</summary>
    private long _removed = -1;

    public ZooKeeperStore(ZooKeeperAddress address, string cluster, Action<VoterStoreException?> report)
        : base(report)
    {
        _address = address;
        _root = $"{address.Path}/concord/{Uri.EscapeDataString(cluster)}";
        var login = new ZooKeeperLogin(address, _root, TimeLimit);
        _connection = new("zookeeper", address.ToString(), login.ConnectAsync, login.Explain, TransferLimit.Longest);
        _pieces = new("zookeeper", address.ToString(), login.ConnectAsync, login.Explain, TransferLimit.Longest);
    }

    /// <summary>
    /// A request may have a little less than 1 MiB (<c>jute.maxbuffer</c>), and the record needs room too.
    /// </summary>
    public override int BlockBytesMax => 512 << 10;

    /// <summary>ZooKeeper keeps its last 500 writes in memory, and a snapshot has hundreds of pieces.</summary>
    public override int PieceBytesMax => 128 << 10;

    public override int CommandBytesMax => 900_000;

    private string Record => _root + "/record";

    private string Life => _root + "/life";

    private string Log => _root + "/log";

    private string Turn => _root + "/turn";

    private string[] Folders => [Log, Life, Turn, _root + "/snapshots"];

    protected override Task<StoreAnswer> ReadAsync(CancellationToken stop) =>
        _connection.ReadAsync<StoreAnswer>(
            async (client, timeLimit) =>
            {
                var record = await client.GetAsync(Record, timeLimit).ConfigureAwait(false);
                if (record?.Data is null)
                {
                    return Found(0, null, 0);
                }

                var life = await client.ExistsAsync(Life, timeLimit).ConfigureAwait(false);
                return Found(VersionOf(record.Stat.Version), record.Data, life?.Version ?? 0);
            },
            stop
        );

    protected override Task<StoreAnswer> WriteAsync(
        long version,
        byte[] record,
        (long Number, byte[] Data)? block,
        long firstNeeded,
        CancellationToken stop
    ) =>
        _connection.RunAsync<StoreAnswer>(
            async (client, timeLimit) =>
            {
                if (version == 0)
                {
                    await CreateFoldersAsync(client, timeLimit).ConfigureAwait(false);
                    await RemoveLeftOnesAsync(client, timeLimit).ConfigureAwait(false);
                }

                List<NodeChange> changes =
                [
                    version == 0
                        ? new CreateNode(Record, record, Rules)
                        : new SetNode(Record, record, NumberOf(version)),
                ];
                if (IsAny(version))
                {
                    // Version -1 matches anything. So the transaction also changes a second node, which lets only one
                    // server win.
                    var turn = await client.ExistsAsync(Turn, timeLimit).ConfigureAwait(false);
                    changes.Add(new SetNode(Turn, null, turn?.Version ?? 0));

                    // Another server may have won before the second node was read.
                    var present = await client.ExistsAsync(Record, timeLimit).ConfigureAwait(false);
                    if (present?.Version != NodeChange.AnyVersion)
                    {
                        return new StoreAnswer.Outdated();
                    }
                }

                if (block is { } added)
                {
                    changes.Add(new CreateNode(BlockPath(added.Number), added.Data, Rules));
                }

                if (!await TryCommitInFoldersAsync(client, changes, timeLimit).ConfigureAwait(false))
                {
                    return new StoreAnswer.Outdated();
                }

                await RemoveOldAsync(client, record, firstNeeded, timeLimit).ConfigureAwait(false);
                return new StoreAnswer.Done(VersionOf(unchecked(NumberOf(version) + 1)));
            },
            stop
        );

    /// <summary>
    /// Always changes the liveness counter. A transaction that only checks can damage the data of older servers
    /// (ZOOKEEPER-2623), and a plain read proves nothing.
    /// </summary>
    protected override Task<StoreAnswer> ConfirmAsync(long version, bool showsLife, CancellationToken stop) =>
        _connection.ReadAsync<StoreAnswer>(
            async (client, timeLimit) =>
                !IsAny(version)
                && await TryCommitInFoldersAsync(
                        client,
                        [new CheckNode(Record, NumberOf(version)), new SetNode(Life, null, NodeChange.AnyVersion)],
                        timeLimit
                    )
                    .ConfigureAwait(false)
                    ? new StoreAnswer.Done(version)
                    : new StoreAnswer.Outdated(),
            stop
        );

    protected override Task<StoreAnswer> ReadBlocksAsync(long first, long end, CancellationToken stop) =>
        _connection.ReadAsync(
            async (client, timeLimit) =>
            {
                var count = (int)Math.Min(BlocksPerRead, end - first);
                client.LimitAnswers(ReadLimit.EngineBytes);
                var found = await Task.WhenAll(
                        Enumerable.Range(0, count).Select(i => client.GetAsync(BlockPath(first + i), timeLimit))
                    )
                    .ConfigureAwait(false);
                client.LimitAnswers(long.MaxValue);

                // A server that is behind lacks the last blocks.
                return Blocks(found.TakeWhile(static node => node is not null).Select(static node => node!.Data ?? []));
            },
            stop
        );

    protected override Task SavePieceAsync(
        string snapshot,
        int number,
        ReadOnlyMemory<byte> piece,
        CancellationToken stop
    ) =>
        _pieces.RunAsync(
            async (client, timeLimit) =>
            {
                var (path, data) = (PiecePath(snapshot, number), piece.ToArray());
                if (number == 0)
                {
                    await TryCommitInFoldersAsync(
                            client,
                            [new CreateNode(SnapshotPath(snapshot), null, Rules)],
                            timeLimit
                        )
                        .ConfigureAwait(false);
                }

                if (!await TryCommitAsync(client, [new CreateNode(path, data, Rules)], timeLimit).ConfigureAwait(false))
                {
                    await CommitAsync(client, [new SetNode(path, data, NodeChange.AnyVersion)], timeLimit)
                        .ConfigureAwait(false);
                }

                return true;
            },
            stop
        );

    protected override Task<byte[]?> LoadPieceAsync(string snapshot, int number, CancellationToken stop) =>
        _pieces.ReadAsync(
            async (client, timeLimit) =>
                (await client.GetAsync(PiecePath(snapshot, number), timeLimit).ConfigureAwait(false))?.Data,
            stop
        );

    protected override Task<int> CountPiecesAsync(string snapshot, CancellationToken stop) =>
        _pieces.ReadAsync(
            async (client, timeLimit) =>
                (await client.ExistsAsync(SnapshotPath(snapshot), timeLimit).ConfigureAwait(false))?.Children ?? 0,
            stop
        );

    /// <summary>A log that is too long to list is only probed. So a short gap may not be noticed there.</summary>
    protected override Task<long> CountBlocksAsync(long first, long end, CancellationToken stop) =>
        _connection.ReadAsync(
            async (client, timeLimit) =>
            {
                var all = (await client.ExistsAsync(Log, timeLimit).ConfigureAwait(false))?.Children ?? 0;
                if (all > ListedBlocksMax)
                {
                    var missing = await ProbeAsync(client, first, end, timeLimit).ConfigureAwait(false);
                    return Math.Min(all, end - first - missing);
                }

                var numbers = await ListBlocksAsync(client, timeLimit).ConfigureAwait(false);
                return numbers.LongCount(number => number >= first && number < end);
            },
            stop
        );

    protected override Task RemoveAsync(string snapshot, CancellationToken stop) =>
        _pieces.RunAsync(
            async (client, timeLimit) =>
            {
                var pieces = await client.GetChildrenAsync(SnapshotPath(snapshot), timeLimit).ConfigureAwait(false)
                    ?? [];
                foreach (var some in pieces.Chunk(DeletesMax))
                {
                    await TryCommitAsync(
                            client,
                            [
                                .. some.Select(name => new DeleteNode(
                                    $"{SnapshotPath(snapshot)}/{name}",
                                    NodeChange.AnyVersion
                                )),
                            ],
                            timeLimit
                        )
                        .ConfigureAwait(false);
                }

                await TryCommitAsync(client, [new DeleteNode(SnapshotPath(snapshot), NodeChange.AnyVersion)], timeLimit)
                    .ConfigureAwait(false);
                return true;
            },
            stop
        );

    protected override void Close()
    {
        _connection.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _pieces.DisposeAsync().AsTask().GetAwaiter().GetResult();
    }

    private IReadOnlyList<AccessRule> Rules => _address.Digest.Length > 0 ? AccessRule.Creator : AccessRule.Open;

    /// <summary>
    /// ZooKeeper counts the versions of a node from 0 to the greatest number, and then continues with the lowest
    /// negative one. Here 0 stands for no record.
    /// </summary>
    private static long VersionOf(int number) => (uint)number + 1L;

    private static int NumberOf(long version) => unchecked((int)(uint)(version - 1));

    /// <summary>
    /// The number -1 matches every version, so it proves nothing. The next write changes the version to another number.
    /// This happens once in four billion writes.
    /// </summary>
    private static bool IsAny(long version) => version > 0 && NumberOf(version) == NodeChange.AnyVersion;

    private string BlockPath(long number) => $"{Log}/{number.ToString(CultureInfo.InvariantCulture)}";

    private string SnapshotPath(string snapshot) => $"{_root}/snapshots/{snapshot}";

    private string PiecePath(string snapshot, int number) =>
        $"{SnapshotPath(snapshot)}/{number.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>False if another server was faster.</summary>
    private static async Task<bool> TryCommitAsync(
        ZooKeeperClient client,
        IReadOnlyList<NodeChange> changes,
        CancellationToken cancellation
    ) => IsDone(await client.CommitAsync(changes, cancellation).ConfigureAwait(false));

    private static bool IsDone(ZooKeeperException? refusal) =>
        refusal switch
        {
            null => true,
            { Error: ZooKeeperError.BadVersion or ZooKeeperError.NodeExists or ZooKeeperError.NoNode } => false,
            _ => throw refusal,
        };

    private static async Task CommitAsync(
        ZooKeeperClient client,
        IReadOnlyList<NodeChange> changes,
        CancellationToken cancellation
    )
    {
        if (await client.CommitAsync(changes, cancellation).ConfigureAwait(false) is { } refusal)
        {
            throw refusal;
        }
    }

    /// <summary>
    /// If somebody has deleted a folder, this creates it again. Otherwise all writes to it would fail for ever.
    /// </summary>
    private async Task<bool> TryCommitInFoldersAsync(
        ZooKeeperClient client,
        IReadOnlyList<NodeChange> changes,
        CancellationToken cancellation
    )
    {
        var refusal = await client.CommitAsync(changes, cancellation).ConfigureAwait(false);
        if (refusal?.Error != ZooKeeperError.NoNode)
        {
            return IsDone(refusal);
        }

        foreach (var path in Folders)
        {
            // Nothing is created if the record is gone too.
            NodeChange[] create = [new CheckNode(Record, NodeChange.AnyVersion), new CreateNode(path, null, Rules)];
            await TryCommitAsync(client, create, cancellation).ConfigureAwait(false);
        }

        return await TryCommitAsync(client, changes, cancellation).ConfigureAwait(false);
    }

    /// <summary>Looks for blocks at equal distances, and estimates how many blocks are missing.</summary>
    private async Task<long> ProbeAsync(ZooKeeperClient client, long first, long end, CancellationToken cancellation)
    {
        var count = (int)Math.Min(ProbesMax, end - first);
        var paths = Enumerable.Range(0, count).Select(i => BlockPath(first + (i * (end - first) / count)));
        var found = await Task.WhenAll(paths.Select(path => client.ExistsAsync(path, cancellation)))
            .ConfigureAwait(false);
        return count == 0 ? 0 : found.Count(static node => node is null) * (end - first) / count;
    }

    /// <summary>The numbers of all blocks. A node with another name is not a block.</summary>
    private async Task<IEnumerable<long>> ListBlocksAsync(ZooKeeperClient client, CancellationToken cancellation) =>
        (await client.GetChildrenAsync(Log, cancellation).ConfigureAwait(false) ?? [])
            .Select(static name => long.TryParse(name, CultureInfo.InvariantCulture, out var number) ? number : -1)
            .Where(static number => number >= 0);

    /// <summary>Creates the missing parent nodes. Several servers may do this at once.</summary>
    private async Task CreateFoldersAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        var (_, missing) = await ZooKeeperPath.FindAsync(client, _root, cancellation).ConfigureAwait(false);
        foreach (var path in missing.Concat(Folders))
        {
            await TryCommitAsync(client, [new CreateNode(path, null, Rules)], cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Removes blocks of a cluster whose record somebody has deleted. A transaction that creates the record and deletes
    /// it again fails if another server has founded a cluster meanwhile.
    /// </summary>
    private async Task RemoveLeftOnesAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        var left = await client.GetChildrenAsync(Log, cancellation).ConfigureAwait(false) ?? [];
        foreach (var some in left.Chunk(DeletesMax))
        {
            await TryCommitAsync(
                    client,
                    [
                        new CreateNode(Record, null, Rules),
                        .. some.Select(name => new DeleteNode($"{Log}/{name}", NodeChange.AnyVersion)),
                        new DeleteNode(Record, NodeChange.AnyVersion),
                    ],
                    cancellation
                )
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Removes some of the blocks that nobody needs. After a snapshot there may be millions, and a write must not wait
    /// for all of them. The first call finds those that the previous leader has left. They are searched again if
    /// another server has led meanwhile and has removed some.
    /// </summary>
    private async Task RemoveOldAsync(
        ZooKeeperClient client,
        byte[] record,
        long firstNeeded,
        CancellationToken cancellation
    )
    {
        if (firstNeeded < _removed)
        {
            // The store has returned to an earlier state, which may need the blocks that were about to be removed.
            _old.Clear();
            _removed = -1;
        }

        if (_removed >= 0 && await TryRemoveSomeAsync(client, firstNeeded, cancellation).ConfigureAwait(false))
        {
            return;
        }

        // The names of a long log do not fit into one answer. The oldest blocks are removed first, so the count of all
        // blocks says where the log begins.
        var count = (await client.ExistsAsync(Log, cancellation).ConfigureAwait(false))?.Children ?? 0;
        _removed = Math.Clamp(StoreRecord.Decode(record)!.NextBlock - count, 0, firstNeeded);
        if (await TryRemoveSomeAsync(client, firstNeeded, cancellation).ConfigureAwait(false))
        {
            return;
        }

        // The log has gaps, for example because an operator has deleted some blocks.
        var numbers = await ListBlocksAsync(client, cancellation).ConfigureAwait(false);
        foreach (var number in numbers.Where(number => number < firstNeeded).Order())
        {
            _old.Enqueue(number);
        }

        _removed = firstNeeded;
        await TryRemoveSomeAsync(client, firstNeeded, cancellation).ConfigureAwait(false);
    }

    /// <summary>False if a block is gone already. Then it is not known any more which ones are there.</summary>
    private async Task<bool> TryRemoveSomeAsync(
        ZooKeeperClient client,
        long firstNeeded,
        CancellationToken cancellation
    )
    {
        for (; _removed < firstNeeded && _old.Count < DeletesMax; _removed++)
        {
            _old.Enqueue(_removed);
        }

        // A transaction removes all of its nodes or none.
        NodeChange[] some =
        [
            .. _old.Take(DeletesMax).Select(number => new DeleteNode(BlockPath(number), NodeChange.AnyVersion)),
        ];
        if (some.Length > 0 && !await TryCommitAsync(client, some, cancellation).ConfigureAwait(false))
        {
            _old.Clear();
            _removed = -1;
            return false;
        }

        for (var i = 0; i < some.Length; i++)
        {
            _old.Dequeue();
        }

        return true;
    }
}
