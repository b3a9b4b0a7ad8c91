using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Concord.Connectors;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.Resp;

namespace Concord.Engines;

/// <summary>
/// A Redis from version 6.2 on. The record is a hash with its version, the log is a stream, and each snapshot is a
/// hash. A script changes them together, and Redis runs one script at a time.
/// </summary>
internal sealed class RedisStore : EngineStore
{
    /// <summary>
    /// The limit for answers without data of the cluster. Those of INFO have a few kilobytes, and their lines take ten
    /// times as much memory.
    /// </summary>
    private const int ShortAnswerBytesMax = 256 << 10;

    /// <summary>
    /// Arguments: the expected version, the next one, the record, and if there is a block, its number and data, and the
    /// first number that is still needed. If there was no record, there may still be an old log, because somebody has
    /// deleted only the record.
    /// </summary>
    /// <remarks>
    /// A third key is a snapshot that the record adopts. A failover can lose pieces and leave the version as it was, so
    /// they are counted here. They are numbered from 0, so piece count - 1 is the end only if none is missing. The
    /// answer is 0 if one is.
    /// </remarks>
    private static readonly byte[] WriteScript = Encoding.ASCII.GetBytes(
        $"""
        if (redis.call('HGET', KEYS[1], 'version') or '0') ~= ARGV[1] then return -1 end
        if KEYS[3] then
          local last = redis.call('HGET', KEYS[3], tostring(redis.call('HLEN', KEYS[3]) - 1))
          if not last or string.byte(last) ~= {SnapshotPiece.End} then return 0 end
        end
        if ARGV[1] == '0' then redis.call('DEL', KEYS[2]) end
        if ARGV[5] ~= '' then redis.call('XADD', KEYS[2], ARGV[4] .. '-0', 'b', ARGV[5]) end
        redis.call('HSET', KEYS[1], 'version', ARGV[2], 'record', ARGV[3])
        if ARGV[6] ~= '' then redis.call('XTRIM', KEYS[2], 'MINID', ARGV[6] .. '-0') end
        return 1
        """
    );

    private static readonly byte[] ConfirmScript = Encoding.ASCII.GetBytes(
        """
        if redis.call('HGET', KEYS[1], 'version') ~= ARGV[1] then return -1 end
        if ARGV[2] == '1' then redis.call('HINCRBY', KEYS[1], 'life', 1) end
        return 1
        """
    );

    /// <summary>
    /// Keeps a snapshot that the record names, because a failover may have taken back the write that replaced it. In
    /// the record, a name follows one byte with its length. UNLINK frees the memory on another thread of Redis.
    /// </summary>
    private static readonly byte[] RemoveScript = Encoding.ASCII.GetBytes(
        """
        local record = redis.call('HGET', KEYS[1], 'record') or ''
        if string.find(record, string.char(#ARGV[1] % 256) .. ARGV[1], 1, true) then return 0 end
        return redis.call('UNLINK', KEYS[2])
        """
    );

    /// <summary>
    /// Redis cannot count a part of a stream without reading it. So this script also returns the record, which tells
    /// how many blocks are new.
    /// </summary>
    private static readonly byte[] CountScript = Encoding.ASCII.GetBytes(
        "return {redis.call('XLEN', KEYS[2]), redis.call('HGET', KEYS[1], 'record') or ''}"
    );

    /// <summary>The first version that has <c>XTRIM MINID</c>.</summary>
    private static readonly Version Oldest = new(6, 2);

    private readonly RedisAddress _address;
    private readonly RedisConnection _connection;

    /// <summary>A separate connection for snapshots, so that they do not delay the log.</summary>
    private readonly RedisConnection _pieces;
    private readonly byte[] _record;
    private readonly byte[] _log;
    private readonly string _snapshots;
    private long _trimmed;

    public RedisStore(RedisAddress address, string cluster, Action<VoterStoreException?> report)
        : base(report)
    {
        _address = address;
        _connection = new(address, stepLimit: TransferLimit.Longest);
        _pieces = new(address, stepLimit: TransferLimit.Longest);

        // The braces keep all keys on one node of a Redis cluster, which a script needs.
        _record = Encoding.UTF8.GetBytes($"{{concord:{cluster}}}:record");
        _log = Encoding.UTF8.GetBytes($"{{concord:{cluster}}}:log");
        _snapshots = $"{{concord:{cluster}}}:snapshot:";
    }

    public override int BlockBytesMax => 1 << 20;

    public override int CommandBytesMax => int.MaxValue;

    protected override async Task<StoreAnswer> ReadAsync(CancellationToken stop)
    {
        var answer = await AskAsync(
                _connection,
                [Text("HMGET"), _record, Text("version"), Text("record"), Text("life")],
                isRead: true,
                stop,
                isLong: true
            )
            .ConfigureAwait(false);
        return answer.Items[0].Kind == RespKind.Null
            ? Found(0, null, 0)
            : Found(
                Number(answer.Items[0]),
                answer.Items[1].Bytes.ToArray(),
                answer.Items[2].Kind == RespKind.Null ? 0 : Number(answer.Items[2])
            );
    }

    protected override Task<StoreAnswer> WriteAsync(
        long version,
        byte[] record,
        (long Number, byte[] Data)? block,
        long firstNeeded,
        CancellationToken stop
    ) => WriteAsync([_record, _log], version, record, block, firstNeeded, stop);

    protected override Task<StoreAnswer> AdoptAsync(
        long version,
        byte[] record,
        string snapshot,
        long firstNeeded,
        CancellationToken stop
    ) => WriteAsync([_record, _log, Text(_snapshots + snapshot)], version, record, block: null, firstNeeded, stop);

    private async Task<StoreAnswer> WriteAsync(
        ReadOnlyMemory<byte>[] keys,
        long version,
        byte[] record,
        (long Number, byte[] Data)? block,
        long firstNeeded,
        CancellationToken stop
    )
    {
        // If Redis loses writes, new writes replace them. Their versions must differ from the lost ones. Otherwise a
        // server that was disconnected would mistake the new record for the one that it knows.
        var next = version + RandomNumberGenerator.GetInt32(1, 1 << 20);
        var trims = firstNeeded != _trimmed;
        var answer = await AskAsync(
                _connection,
                [
                    Text("EVAL"),
                    WriteScript,
                    Text(keys.Length),
                    .. keys,
                    Text(version),
                    Text(next),
                    record,
                    // Streams do not take the id 0-0.
                    Text((block?.Number ?? 0) + 1),
                    block?.Data ?? [],
                    trims ? Text(firstNeeded + 1) : [],
                ],
                isRead: false,
                stop
            )
            .ConfigureAwait(false);
        if (Number(answer) <= 0)
        {
            return Number(answer) == 0 ? new StoreAnswer.Incomplete() : new StoreAnswer.Outdated();
        }

        _trimmed = firstNeeded;
        return new StoreAnswer.Done(next);
    }

    protected override async Task<StoreAnswer> ConfirmAsync(long version, bool showsLife, CancellationToken stop)
    {
        var answer = await AskAsync(
                _connection,
                [Text("EVAL"), ConfirmScript, Text("1"), _record, Text(version), Text(showsLife ? "1" : "0")],
                isRead: true,
                stop
            )
            .ConfigureAwait(false);
        return Number(answer) < 0 ? new StoreAnswer.Outdated() : new StoreAnswer.Done(version);
    }

    protected override async Task<StoreAnswer> ReadBlocksAsync(long first, long end, CancellationToken stop)
    {
        var answer = await AskAsync(
                _connection,
                [Text("XRANGE"), _log, Text(first + 1), Text(end), Text("COUNT"), Text(BlocksPerRead)],
                isRead: true,
                stop,
                isLong: true
            )
            .ConfigureAwait(false);
        return Blocks(answer.Items.Select(static entry => entry.Items[1].Items[1].Bytes.ToArray()));
    }

    protected override Task SavePieceAsync(
        string snapshot,
        int number,
        ReadOnlyMemory<byte> piece,
        CancellationToken stop
    ) => AskAsync(_pieces, [Text("HSET"), Text(_snapshots + snapshot), Text(number), piece], isRead: false, stop);

    protected override async Task<byte[]?> LoadPieceAsync(string snapshot, int number, CancellationToken stop)
    {
        var piece = await AskAsync(
                _pieces,
                [Text("HGET"), Text(_snapshots + snapshot), Text(number)],
                isRead: true,
                stop,
                isLong: true
            )
            .ConfigureAwait(false);
        return piece.Kind == RespKind.Null ? null : piece.Bytes.ToArray();
    }

    protected override async Task<int> CountPiecesAsync(string snapshot, CancellationToken stop) =>
        (int)Number(
            await AskAsync(_pieces, [Text("HLEN"), Text(_snapshots + snapshot)], isRead: true, stop)
                .ConfigureAwait(false)
        );

    protected override Task RemoveAsync(string snapshot, CancellationToken stop) =>
        AskAsync(
            _pieces,
            [Text("EVAL"), RemoveScript, Text("2"), _record, Text(_snapshots + snapshot), Text(snapshot)],
            isRead: false,
            stop
        );

    protected override async Task<long> CountBlocksAsync(long first, long end, CancellationToken stop)
    {
        var answer = await AskAsync(
                _connection,
                [Text("EVAL"), CountScript, Text("2"), _record, _log],
                isRead: true,
                stop,
                isLong: true
            )
            .ConfigureAwait(false);
        var next = StoreRecord.Decode(answer.Items[1].Bytes)?.NextBlock ?? end;
        var added = Math.Max(0, next - end);
        return Math.Max(0, Number(answer.Items[0]) - added);
    }

    protected override void Close()
    {
        _connection.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _pieces.DisposeAsync().AsTask().GetAwaiter().GetResult();
    }

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);

    private static byte[] Text(long number) => Text(number.ToString(CultureInfo.InvariantCulture));

    private static long Number(RespValue value) =>
        long.TryParse(value.Bytes.Span, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new VoterStoreException("The store has answered with a text instead of a number.");

    /// <param name="isRead">The command may be repeated, because Redis or a firewall may have closed a connection that
    /// was silent for a while.</param>
    /// <param name="isLong">The answer has data of the cluster.</param>
    private Task<RespValue> AskAsync(
        RedisConnection connection,
        IReadOnlyList<ReadOnlyMemory<byte>> command,
        bool isRead,
        CancellationToken stop,
        bool isLong = false
    )
    {
        return isRead ? connection.ReadAsync(StepAsync, stop) : connection.RunAsync(StepAsync, stop);

        async Task<RespValue> StepAsync(RespClient client, CancellationToken timeLimit)
        {
            if (client.TooLarge is null)
            {
                await PrepareAsync(client, timeLimit).ConfigureAwait(false);
            }

            client.AnswerBytesMax = isLong ? ReadLimit.EngineBytes : ShortAnswerBytesMax;
            var answer = await client.AskAsync(command, timeLimit).ConfigureAwait(false);
            client.AnswerBytesMax = ShortAnswerBytesMax;
            return answer.IsError ? throw RedisLogin.Refusal(_address, answer, "read and write its keys") : answer;
        }
    }

    /// <summary>Runs once for each connection, because another node may have other settings.</summary>
    private Task PrepareAsync(RespClient client, CancellationToken cancellation)
    {
        client.AnswerBytesMax = ShortAnswerBytesMax;
        client.TooLarge = () => new VoterStoreException($"An answer of {_address} is too large.");
        return RedisLogin.RequireKeepingAsync(_address, client, cancellation);
    }

    /// <summary>The risks of the settings of this Redis.</summary>
    protected override async Task<IReadOnlyList<EngineRisk>> FindRisksAsync(CancellationToken stop)
    {
        var risks = new List<EngineRisk>();

        // Only a command with a key leads to the node of a cluster whose settings matter.
        await AskAsync(_connection, [Text("HMGET"), _record, Text("version")], isRead: true, stop)
            .ConfigureAwait(false);

        // Most managed Redis services forbid CONFIG. INFO says whether there is a log, but not how often it is flushed.
        var persistence = await InfoAsync("persistence", stop).ConfigureAwait(false);
        var flushing = await _connection
            .ReadAsync(
                (client, timeLimit) => client.AskAsync((string[])["CONFIG", "GET", "appendfsync"], timeLimit),
                stop
            )
            .ConfigureAwait(false);
        var sync = flushing.Items is [_, var value] ? value.Text : null;
        if (persistence.GetValueOrDefault("aof_enabled") is not "1" and var hasLog)
        {
            risks.Add(
                new(
                    $"{_address} {(hasLog is null ? "does not say that it keeps a" : "keeps no")} log of its writes, "
                        + "so a crash can lose acknowledged writes, or all data. Set appendonly to yes.",
                    IsVolatile: true
                )
            );
        }
        else if (sync is null)
        {
            risks.Add(
                new(
                    $"{_address} does not say how often it flushes its log, so it may lose acknowledged writes after "
                        + $"a power cut. Set appendfsync to always, and let this user run CONFIG GET."
                )
            );
        }
        else if (sync != "always")
        {
            risks.Add(
                new(
                    $"{_address} flushes its log {(sync == "everysec" ? "once a second" : "when the system wants to")}"
                        + $", so it can lose acknowledged writes after a power cut. Set appendfsync to always."
                )
            );
        }

        var server = await InfoAsync("server", stop).ConfigureAwait(false);
        if (Version.TryParse(server.GetValueOrDefault("redis_version"), out var version) && version < Oldest)
        {
            risks.Add(
                new(
                    $"{_address} has version {version}, which cannot shorten the log. Update it to {Oldest} or newer.",
                    IsRefused: true
                )
            );
        }

        // Most managed Redis services forbid CONFIG, but report their policy in INFO.
        var memory = await InfoAsync("memory", stop).ConfigureAwait(false);
        if (
            memory.TryGetValue("maxmemory_policy", out var policy)
            && policy.StartsWith("allkeys-", StringComparison.Ordinal)
        )
        {
            risks.Add(
                new(
                    $"{_address} evicts keys when its memory is full (maxmemory-policy {policy}). "
                        + $"Set maxmemory-policy to noeviction.",
                    IsRefused: true
                )
            );
        }

        if (
            long.TryParse(memory.GetValueOrDefault("maxmemory"), CultureInfo.InvariantCulture, out var most)
            && long.TryParse(memory.GetValueOrDefault("used_memory"), CultureInfo.InvariantCulture, out var used)
            && most > 0
            && used > most / 10 * 9
        )
        {
            risks.Add(
                new(
                    $"{_address} has used {100 * used / most} % of its memory. "
                        + $"When it is full, no writes succeed. Make room or raise maxmemory."
                )
            );
        }

        var replication = await InfoAsync("replication", stop).ConfigureAwait(false);
        if (replication.GetValueOrDefault("role") == "slave")
        {
            risks.Add(
                new(
                    $"{_address} is a replica. Write the address of the master, or {RedisAddress.SentinelForm}.",
                    IsRefused: true
                )
            );
        }
        else if (_address.Master is not null || replication.GetValueOrDefault("connected_slaves") != "0")
        {
            risks.Add(
                new(
                    $"{_address} has replicas. If one of them takes over, "
                        + $"acknowledged writes can be lost, and two clients can have the same lock.",
                    IsFailover: true
                )
            );
        }

        return risks;
    }

    private async Task<Dictionary<string, string>> InfoAsync(string section, CancellationToken stop)
    {
        var answer = await AskAsync(_connection, [Text("INFO"), Text(section)], isRead: true, stop)
            .ConfigureAwait(false);
        return answer
            .Text.Split("\r\n")
            .Select(static line => line.Split(':', 2))
            .Where(static pair => pair.Length == 2)
            .DistinctBy(static pair => pair[0])
            .ToDictionary(static pair => pair[0], static pair => pair[1], StringComparer.Ordinal);
    }
}
