using System.Buffers;
using System.Diagnostics;
using Concord.Connectors;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Stores;

namespace Concord.Engines;

/// <summary>What all kinds of stores have in common: failures, pieces, and the bytes of records and blocks.</summary>
public abstract class EngineStore(Action<VoterStoreException?> report) : IVoterStore
{
    /// <summary>
    /// The timeout for one request. The servers elect a leader again after a second or two, and the next leader needs
    /// the connection. Large requests may get more time (<see cref="TransferLimit"/>).
    /// </summary>
    protected static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(3);

    /// <summary>Blocks that are read at once: enough to hide the latency of the store.</summary>
    protected const int BlocksPerRead = 64;

    /// <summary>
    /// This long after a refused write, a successful read is enough to count the store as available. A server that no
    /// longer leads makes no writes that could show it.
    /// </summary>
    private static readonly TimeSpan RefusedMax = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly CopyPace _pace = new(TimeProvider.System);
    private readonly TransferLimit _transfers = new(TimeLimit, TimeProvider.System);
    private volatile bool _hasFailed;

    /// <summary>A full store still answers reads, but counts as unavailable.</summary>
    private volatile bool _hasRefusedWrite;
    private long _failedAt;

    public abstract int BlockBytesMax { get; }

    public virtual int PieceBytesMax => BlockBytesMax;

    public abstract int CommandBytesMax { get; }

    /// <summary>The present timeout for a large request.</summary>
    protected TimeSpan TransferTimeLimit => _transfers.Current;

    public void Ask(StoreRequest request, Action<StoreAnswer> answer)
    {
        ArgumentNullException.ThrowIfNull(answer);
        _ = AskAsync(request, answer);
    }

    /// <summary>Performs one request and returns its answer.</summary>
    /// <exception cref="VoterStoreException">There was no answer, or the store refuses.</exception>
    public async Task<StoreAnswer> AskAsync(StoreRequest request, CancellationToken cancellation) =>
        await RunAsync(
                stop =>
                    request switch
                    {
                        StoreRequest.Read => ReadAsync(stop),
                        StoreRequest.Write write => WriteInPaceAsync(write, stop),
                        StoreRequest.Confirm confirm => ConfirmAsync(confirm.Version, confirm.IsHeartbeat, stop),
                        StoreRequest.ReadBlocks read => ReadBlocksAsync(read.First, read.End, stop),
                        _ => throw new System.Diagnostics.UnreachableException(),
                    },
                cancellation,
                isWrite: request is StoreRequest.Write,
                isLongRead: request is StoreRequest.ReadBlocks,
                sentBytes: SentBytes(request)
            )
            .ConfigureAwait(false);

    public void SavePiece(string snapshot, int number, ReadOnlyMemory<byte> piece) =>
        RunAsync(
                async stop =>
                {
                    await SavePieceAsync(snapshot, number, piece, stop).ConfigureAwait(false);
                    _pace.PieceSaved(piece.Length);
                    return true;
                },
                CancellationToken.None,
                sentBytes: piece.Length
            )
            .GetAwaiter()
            .GetResult();

    public byte[]? LoadPiece(string snapshot, int number) =>
        RunAsync(stop => LoadPieceAsync(snapshot, number, stop), CancellationToken.None, isLongRead: true)
            .GetAwaiter()
            .GetResult();

    public int CountPieces(string snapshot) =>
        RunAsync(stop => CountPiecesAsync(snapshot, stop), CancellationToken.None).GetAwaiter().GetResult();

    public void Remove(string snapshot) =>
        RunAsync(
                async stop =>
                {
                    await RemoveAsync(snapshot, stop).ConfigureAwait(false);
                    return true;
                },
                CancellationToken.None
            )
            .GetAwaiter()
            .GetResult();

    public void Dispose()
    {
        _stop.Cancel();
        Close();
        _stop.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>The risks of the store's settings, each with the remedy.</summary>
    /// <exception cref="VoterStoreException">There was no answer, or the store refuses.</exception>
    public Task<IReadOnlyList<EngineRisk>> RisksAsync(CancellationToken cancellation) =>
        RunAsync(FindRisksAsync, cancellation);

    /// <summary>
    /// Returns the part of the data that the record names but the store does not have. Null if the store has
    /// everything.
    /// </summary>
    /// <exception cref="VoterStoreException">There was no answer, or the store refuses.</exception>
    public async Task<string?> FindMissingAsync(StoreRecord record, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(record);
        var blocks = record.NextBlock - record.FirstBlock;
        var found = await RunAsync(stop => CountBlocksAsync(record.FirstBlock, record.NextBlock, stop), cancellation)
            .ConfigureAwait(false);
        if (found < blocks)
        {
            return $"{blocks - found} of {blocks} blocks of the log";
        }

        return record.SnapshotName.Length > 0
            ? await FindMissingPiecesAsync(record.SnapshotName, cancellation).ConfigureAwait(false)
            : null;
    }

    /// <summary>
    /// Whether this store has a key that was written at this revision. If so, the address points to the cluster that
    /// asks, and not to another store.
    /// </summary>
    /// <exception cref="VoterStoreException">There was no answer, or the store refuses.</exception>
    public virtual Task<bool> HasAsync(ReadOnlyMemory<byte> key, long revision, CancellationToken cancellation) =>
        Task.FromResult(false);

    protected virtual Task<IReadOnlyList<EngineRisk>> FindRisksAsync(CancellationToken stop) =>
        Task.FromResult<IReadOnlyList<EngineRisk>>([]);

    protected abstract Task<StoreAnswer> ReadAsync(CancellationToken stop);

    /// <param name="version">0 if there must be no record yet.</param>
    /// <param name="firstNeeded">
    /// Blocks before this one may be removed. It is lower than before if the store has returned to an earlier state.
    /// </param>
    protected abstract Task<StoreAnswer> WriteAsync(
        long version,
        byte[] record,
        (long Number, byte[] Data)? block,
        long firstNeeded,
        CancellationToken stop
    );

    /// <summary>
    /// Writes a record that has a new snapshot. A store that can lose acknowledged pieces must check them in this step.
    /// </summary>
    protected virtual Task<StoreAnswer> AdoptAsync(
        long version,
        byte[] record,
        string snapshot,
        long firstNeeded,
        CancellationToken stop
    ) => WriteAsync(version, record, block: null, firstNeeded, stop);

    protected abstract Task<StoreAnswer> ConfirmAsync(long version, bool showsLife, CancellationToken stop);

    protected abstract Task<StoreAnswer> ReadBlocksAsync(long first, long end, CancellationToken stop);

    protected abstract Task SavePieceAsync(
        string snapshot,
        int number,
        ReadOnlyMemory<byte> piece,
        CancellationToken stop
    );

    protected abstract Task<byte[]?> LoadPieceAsync(string snapshot, int number, CancellationToken stop);

    protected abstract Task<int> CountPiecesAsync(string snapshot, CancellationToken stop);

    protected abstract Task RemoveAsync(string snapshot, CancellationToken stop);

    /// <summary>
    /// How many blocks there are from <paramref name="first"/> up to, but not including, <paramref name="end"/>. Newer
    /// blocks must not be counted, because they would hide missing ones.
    /// </summary>
    protected abstract Task<long> CountBlocksAsync(long first, long end, CancellationToken stop);

    protected abstract void Close();

    /// <summary>A record that was read.</summary>
    /// <param name="record">Null if there is none.</param>
    protected static StoreAnswer Found(long version, byte[]? record, long life) =>
        new StoreAnswer.Found(
            version,
            record is null
                ? null
                : StoreRecord.Decode(record)
                    ?? throw new VoterStoreException(
                        "The store has a record that this version cannot read. "
                            + "Use the version that wrote it, or a newer one."
                    ),
            life
        );

    protected static StoreAnswer Blocks(IEnumerable<byte[]> blocks) =>
        new StoreAnswer.Blocks([
            .. blocks.Select(static block =>
                MessageCodec.Decode(block) as RaftMessage.AppendEntries
                ?? throw new VoterStoreException("A part of the log in the store is damaged.")
            ),
        ]);

    private static long SentBytes(StoreRequest request)
    {
        var bytes = 0L;
        if (request is StoreRequest.Write { Block: { } block })
        {
            foreach (ref readonly var entry in block.Entries.Entries.Span)
            {
                bytes += entry.Data.Length;
            }
        }

        return bytes;
    }

    private static byte[] Encode(RaftMessage message)
    {
        var output = new ArrayBufferWriter<byte>();
        MessageCodec.Encode(message, output);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Pieces are numbered from 0. So piece count - 1 is the end only if none is missing.</summary>
    private async Task<string?> FindMissingPiecesAsync(string snapshot, CancellationToken cancellation)
    {
        var count = await RunAsync(stop => CountPiecesAsync(snapshot, stop), cancellation).ConfigureAwait(false);
        if (count == 0)
        {
            return "the snapshot";
        }

        var last = await RunAsync(stop => LoadPieceAsync(snapshot, count - 1, stop), cancellation, isLongRead: true)
            .ConfigureAwait(false);
        return last is [SnapshotPiece.End, ..] ? null : "a part of the snapshot";
    }

    private async Task<StoreAnswer> WriteInPaceAsync(StoreRequest.Write write, CancellationToken stop)
    {
        (long Number, byte[] Data)? block = write.Block is { } added ? (added.Number, Encode(added.Entries)) : null;
        await _pace.WaitAsync(block?.Data.Length ?? 0).ConfigureAwait(false);
        var record = write.Record;
        var written = write.AdoptsSnapshot
            ? AdoptAsync(write.Version, record.Encode(), record.SnapshotName, record.FirstBlock, stop)
            : WriteAsync(write.Version, record.Encode(), block, record.FirstBlock, stop);
        return await written.ConfigureAwait(false);
    }

    private async Task AskAsync(StoreRequest request, Action<StoreAnswer> answer)
    {
        StoreAnswer result;
        try
        {
            result = await AskAsync(request, _stop.Token).ConfigureAwait(false);
        }
        catch (Exception error)
            when (error is VoterStoreException or OperationCanceledException or ObjectDisposedException)
        {
            result = new StoreAnswer.Lost();
        }

        answer(result);
    }

    private async Task<T> RunAsync<T>(
        Func<CancellationToken, Task<T>> step,
        CancellationToken cancellation,
        bool isWrite = false,
        bool isLongRead = false,
        long sentBytes = 0
    )
    {
        var isTransfer = isLongRead || sentBytes >= TransferLimit.BytesMin;
        var (limit, started) = (isTransfer ? _transfers.Current : TimeLimit, Stopwatch.GetTimestamp());
        var succeeded = false;
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(limit);
        try
        {
            var result = await step(timeLimit.Token).ConfigureAwait(false);
            succeeded = true;
            _transfers.Answered();
            if (
                _hasFailed
                && (isWrite || !_hasRefusedWrite || Stopwatch.GetElapsedTime(Volatile.Read(ref _failedAt)) > RefusedMax)
            )
            {
                (_hasFailed, _hasRefusedWrite) = (false, false);
                report(null);
            }

            return result;
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested && !_stop.IsCancellationRequested)
        {
            // Whatever the reason is, the voter has to know that there is no answer.
            var problem = error switch
            {
                VoterStoreException known => known,
                MirrorException known => new VoterStoreException($"{known.Message} {known.Remedy}", known)
                {
                    IsAway = known.IsTransient,
                },
                OperationCanceledException => new(
                    $"The store did not answer within {limit.TotalSeconds:0} seconds. "
                        + $"Check that it runs and is not overloaded."
                )
                {
                    IsAway = true,
                },
                _ => new VoterStoreException(error.Message, error),
            };
            _hasFailed = true;
            _hasRefusedWrite |= isWrite;
            Volatile.Write(ref _failedAt, Stopwatch.GetTimestamp());
            report(problem);
            throw problem;
        }
        finally
        {
            if (isTransfer)
            {
                _transfers.Ended(limit, Stopwatch.GetElapsedTime(started), succeeded, isLongRead ? null : sentBytes);
            }
        }
    }
}
