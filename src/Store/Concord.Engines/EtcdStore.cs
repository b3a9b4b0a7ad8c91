using System.Globalization;
using Concord.Connectors;
using Concord.Protocol.Etcd;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Engines;

/// <summary>
/// An etcd from version 3.3 on, or a Concord. The version of the record is the revision that wrote it, and a
/// transaction compares it. Each block of the log is a key of its own, so a compaction of etcd does not remove blocks
/// that are needed.
/// </summary>
internal sealed class EtcdStore : EngineStore
{
    private readonly EtcdAddress _address;
    private readonly EtcdMembers _members;
    private readonly EtcdHistory _history;
    private readonly string _prefix;
    private readonly ByteString _record;
    private readonly ByteString _life;
    private long _removed;

    public EtcdStore(
        EtcdAddress address,
        string cluster,
        Action<VoterStoreException?> report,
        long historyBytes = EtcdHistory.KeptBytes
    )
        : base(report)
    {
        _address = address;
        _members = new(address, TimeLimit, mirrorLimit: null);
        _history = new(historyBytes, CompactAsync);
        _prefix = $"concord/engine/{cluster}/";
        _record = Key("record");
        _life = Key("life");
    }

    /// <summary>
    /// A request to etcd may have 1.5 MiB (<c>--max-request-bytes</c>). The request contains the record as well as the
    /// block.
    /// </summary>
    public override int BlockBytesMax => 1 << 20;

    public override int CommandBytesMax => 1_300_000;

    public override async Task<bool> HasAsync(ReadOnlyMemory<byte> key, long revision, CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = ByteString.CopyFrom(key.Span), KeysOnly = true };
        var answer = await CallAsync((keys, options) => keys.RangeAsync(request, options), isRead: true, cancellation)
            .ConfigureAwait(false);
        return answer.Kvs.Any(found => found.ModRevision == revision);
    }

    protected override Task<IReadOnlyList<EngineRisk>> FindRisksAsync(CancellationToken stop) =>
        Task.FromResult<IReadOnlyList<EngineRisk>>(
            _history.Failure is { } reason
                ?
                [
                    new(
                        $"The last compaction of {_address} has failed ({reason}), so large writes can fill it. "
                            + "Allow its user to compact, or set a short --auto-compaction-retention."
                    ),
                ]
                : []
        );

    protected override async Task<StoreAnswer> ReadAsync(CancellationToken stop)
    {
        var request = new TxnRequest();
        request.Success.Add(new RequestOp { RequestRange = new() { Key = _record } });
        request.Success.Add(new RequestOp { RequestRange = new() { Key = _life } });
        var answer = await CallAsync((keys, options) => keys.TxnAsync(request, options), isRead: true, stop)
            .ConfigureAwait(false);
        var (records, lives) = (answer.Responses[0].ResponseRange.Kvs, answer.Responses[1].ResponseRange.Kvs);
        return records.Count == 0
            ? Found(0, null, 0)
            : Found(
                records[0].ModRevision,
                records[0].Value.ToByteArray(),
                lives.Count == 0 ? 0 : lives[0].ModRevision
            );
    }

    protected override async Task<StoreAnswer> WriteAsync(
        long version,
        byte[] record,
        (long Number, byte[] Data)? block,
        long firstNeeded,
        CancellationToken stop
    )
    {
        var request = Compared(version);
        request.Success.Add(Put(_record, record));
        if (block is { } added)
        {
            request.Success.Add(Put(BlockKey(added.Number), added.Data));
        }

        if (version == 0 && block is null)
        {
            // Somebody may have deleted only the record and left the other keys.
            request.Success.Add(
                new RequestOp
                {
                    RequestDeleteRange = new() { Key = BlockKey(0), RangeEnd = BlockKey(long.MaxValue) },
                }
            );
        }
        else if (firstNeeded != _removed && firstNeeded > 0)
        {
            request.Success.Add(
                new RequestOp
                {
                    RequestDeleteRange = new() { Key = BlockKey(0), RangeEnd = BlockKey(firstNeeded) },
                }
            );
        }

        var answer = await CallAsync(
                (keys, options) => keys.TxnAsync(request, options),
                isRead: false,
                stop,
                TransferTimeLimit
            )
            .ConfigureAwait(false);
        if (!answer.Succeeded)
        {
            return new StoreAnswer.Outdated();
        }

        _history.Written(request.CalculateSize(), answer.Header.Revision);
        _removed = firstNeeded;
        return new StoreAnswer.Done(answer.Header.Revision);
    }

    protected override async Task<StoreAnswer> ConfirmAsync(long version, bool showsLife, CancellationToken stop)
    {
        var request = Compared(version);
        request.Success.Add(
            showsLife
                ? Put(_life, [])
                : new RequestOp
                {
                    RequestRange = new() { Key = _record, KeysOnly = true },
                }
        );
        var answer = await CallAsync((keys, options) => keys.TxnAsync(request, options), isRead: true, stop)
            .ConfigureAwait(false);
        if (answer.Succeeded && showsLife)
        {
            _history.Written(0, answer.Header.Revision);
        }

        return answer.Succeeded ? new StoreAnswer.Done(version) : new StoreAnswer.Outdated();
    }

    protected override async Task<StoreAnswer> ReadBlocksAsync(long first, long end, CancellationToken stop)
    {
        var request = new RangeRequest
        {
            Key = BlockKey(first),
            RangeEnd = BlockKey(end),
            Limit = BlocksPerRead,
        };
        var answer = await CallAsync(
                (keys, options) => keys.RangeAsync(request, options),
                isRead: true,
                stop,
                TransferTimeLimit
            )
            .ConfigureAwait(false);
        return Blocks(answer.Kvs.Select(static pair => pair.Value.ToByteArray()));
    }

    protected override async Task SavePieceAsync(
        string snapshot,
        int number,
        ReadOnlyMemory<byte> piece,
        CancellationToken stop
    )
    {
        var request = new PutRequest
        {
            Key = PieceKey(snapshot, number),
            Value = UnsafeByteOperations.UnsafeWrap(piece),
        };
        var answer = await CallAsync(
                (keys, options) => keys.PutAsync(request, options),
                isRead: false,
                stop,
                TransferTimeLimit
            )
            .ConfigureAwait(false);
        _history.Written(piece.Length, answer.Header.Revision);
    }

    protected override async Task<byte[]?> LoadPieceAsync(string snapshot, int number, CancellationToken stop)
    {
        var answer = await CallAsync(
                (keys, options) => keys.RangeAsync(new() { Key = PieceKey(snapshot, number) }, options),
                isRead: true,
                stop,
                TransferTimeLimit
            )
            .ConfigureAwait(false);
        return answer.Kvs.Count == 0 ? null : answer.Kvs[0].Value.ToByteArray();
    }

    protected override Task RemoveAsync(string snapshot, CancellationToken stop) =>
        CallAsync(
            (keys, options) =>
                keys.DeleteRangeAsync(
                    new() { Key = Key($"snapshot/{snapshot}/"), RangeEnd = Key($"snapshot/{snapshot}0") },
                    options
                ),
            isRead: false,
            stop
        );

    protected override async Task<int> CountPiecesAsync(string snapshot, CancellationToken stop) =>
        (int)await CountAsync(Key($"snapshot/{snapshot}/"), Key($"snapshot/{snapshot}0"), stop).ConfigureAwait(false);

    protected override Task<long> CountBlocksAsync(long first, long end, CancellationToken stop) =>
        CountAsync(BlockKey(first), BlockKey(end), stop);

    protected override void Close() => _members.Dispose();

    private ByteString Key(string name) => ByteString.CopyFromUtf8(_prefix + name);

    /// <summary>The number is hexadecimal with all digits, so that the keys sort like the numbers.</summary>
    private ByteString BlockKey(long number) => Key($"log/{number.ToString("x16", CultureInfo.InvariantCulture)}");

    private ByteString PieceKey(string snapshot, int number) =>
        Key($"snapshot/{snapshot}/{number.ToString("x8", CultureInfo.InvariantCulture)}");

    private static RequestOp Put(ByteString key, byte[] value) =>
        new()
        {
            RequestPut = new() { Key = key, Value = UnsafeByteOperations.UnsafeWrap(value) },
        };

    private async Task<long> CountAsync(ByteString first, ByteString end, CancellationToken stop)
    {
        var request = new RangeRequest
        {
            Key = first,
            RangeEnd = end,
            CountOnly = true,
        };
        var answer = await CallAsync((keys, options) => keys.RangeAsync(request, options), isRead: true, stop)
            .ConfigureAwait(false);
        return answer.Count;
    }

    private Task<CompactionResponse> CompactAsync(long revision) =>
        _members.RunAsync(
            async (keys, options) => await keys.CompactAsync(new() { Revision = revision }, options),
            isRead: false,
            CancellationToken.None
        );

    private TxnRequest Compared(long version)
    {
        var request = new TxnRequest();
        request.Compare.Add(
            new Compare
            {
                Key = _record,
                Target = Compare.Types.CompareTarget.Mod,
                Result = Compare.Types.CompareResult.Equal,
                ModRevision = version,
            }
        );
        return request;
    }

    /// <param name="isRead">See <see cref="EtcdMembers.RunAsync"/>.</param>
    /// <param name="limit">For a call that may be large. <paramref name="stop"/> ends a small one earlier.</param>
    private async Task<T> CallAsync<T>(
        Func<KV.KVClient, CallOptions, AsyncUnaryCall<T>> call,
        bool isRead,
        CancellationToken stop,
        TimeSpan? limit = null
    )
    {
        try
        {
            return await _members
                .RunAsync(async (keys, options) => await call(keys, options), isRead, stop, limit)
                .ConfigureAwait(false);
        }
        catch (RpcException error) when (EtcdMembers.TlsFailure(error) is { } tls)
        {
            throw new VoterStoreException($"{tls.Message} {tls.Remedy}", error) { IsAway = tls.IsTransient };
        }
        catch (RpcException error)
        {
            throw new VoterStoreException(Explain(error.Status, limit ?? TimeLimit), error)
            {
                IsAway = error.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded,
            };
        }
    }

    private string Explain(Status status, TimeSpan limit) =>
        status switch
        {
            { StatusCode: StatusCode.DeadlineExceeded } =>
                $"{_address} did not answer within {limit.TotalSeconds:0} seconds. "
                    + $"Check that it runs and is not overloaded.",
            { StatusCode: StatusCode.Unavailable } => $"{_address} cannot be reached or has no leader. "
                + $"Check that it runs, and that this is its client port (2379); etcds:// is for TLS.",
            { Detail: var text } when text.Contains("space exceeded", StringComparison.Ordinal) =>
                $"{_address} is full. Compact and defragment it, or raise its --quota-backend-bytes. "
                    + "Then run 'etcdctl alarm disarm'.",
            { Detail: var text } when text.Contains("request is too large", StringComparison.Ordinal) =>
                $"{_address} does not accept a request of this size. Raise its --max-request-bytes.",
            { StatusCode: StatusCode.Unauthenticated or StatusCode.InvalidArgument } =>
                $"{_address} refuses: {status.Detail}. "
                    + $"Check user and password in the address: etcd://USER:PASSWORD@HOST:PORT.",
            { StatusCode: StatusCode.PermissionDenied } =>
                $"{_address} refuses. Its user must be allowed to read and write the prefix '{_prefix}'.",
            _ => $"{_address} refuses: {status.Detail}",
        };
}
