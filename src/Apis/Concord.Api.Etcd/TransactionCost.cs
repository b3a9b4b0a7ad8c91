using Concord.Api.Errors;
using Concord.Mvcc;

namespace Concord.Api.Etcd;

/// <summary>
/// Adds up what a transaction reads, before it is made. Transactions can be nested, so a short one can read all keys
/// thousands of times. Every member applies it, and applies it again after a restart. So one that takes all memory
/// would stop the cluster permanently.
/// </summary>
internal sealed class TransactionCost
{
    /// <summary>What a pair in an answer takes in memory in addition to its key and value.</summary>
    public const int PairBytes = 160;

    /// <summary>How much longer it takes to sort keys than to read them.</summary>
    private const int SortFactor = 8;

    /// <summary>Comparing so many bytes takes about as long as the rest of a step in a sort or a comparison.</summary>
    private const int ComparedBytesPerKey = 1024;

    /// <summary>
    /// A read of an earlier revision also examines the versions that are written until it runs. So a transaction may
    /// have about as many of these reads as it may have operations without nesting.
    /// </summary>
    private const int HistoricMax = 128;

    /// <summary>Above this number of puts, every read counts as if it returned all of them.</summary>
    private const int PutsCompared = 64;

    /// <summary>
    /// This measurement reads the branches that do not run too. All together may examine so many times the limit.
    /// </summary>
    private const int BranchesFactor = 4;

    private readonly KeySpaceView _view;
    private readonly EtcdLimits _limits;
    private readonly List<PutOperation> _puts = [];
    private long _written;
    private long _bytes;
    private long _keys;
    private long _keysOfAllBranches;

    private TransactionCost(KeySpaceView view, EtcdLimits limits) => (_view, _limits) = (view, limits);

    /// <summary>
    /// Whether a transaction cannot read much, whatever is stored. Nearly all transactions are like this, and nothing
    /// has to be looked up to know it.
    /// </summary>
    public static bool IsSmall(TransactionOperation transaction, EtcdLimits limits)
    {
        var left = limits.AnswerBytesMax / limits.Operations.ValueBytesMax;
        foreach (var comparison in transaction.Comparisons)
        {
            if (!comparison.Range.IsSingle)
            {
                return false;
            }
        }

        return IsSmall(transaction.Success, left) && IsSmall(transaction.Failure, left);
    }

    /// <summary>The memory that the answer will take, in bytes.</summary>
    /// <exception cref="Grpc.Core.RpcException">The transaction reads too much.</exception>
    public static long Measure(KeySpaceView view, TransactionOperation transaction, EtcdLimits limits)
    {
        var cost = new TransactionCost(view, limits);
        cost.Add(transaction);
        return cost._bytes;
    }

    /// <summary>
    /// The number of short keys whose reading takes as long as sorting the long texts of a range. Values of a megabyte
    /// may differ only at their end. Equal ones are ordered by their keys, which may be long too.
    /// </summary>
    /// <remarks>This lists the range, so check the number of its keys first.</remarks>
    public static long SortedTexts(KeySpaceView view, RangeOperation range)
    {
        // The oldest or newest key is chosen without a sort.
        if (
            range is { SortTarget: SortTarget.Key } or { CountOnly: true } or { Range.IsSingle: true }
            || range is { SortTarget: not SortTarget.Value, SortOrder: not SortOrder.None, Limit: 1, Revision: <= 0 }
        )
        {
            return 0;
        }

        var isByValue = range.SortTarget == SortTarget.Value;
        var sorted = new RangeOperation(range.Range)
        {
            Revision = Math.Min(range.Revision, view.Revision),
            Limit = range.SortOrder == SortOrder.None && !HasFilter(range) ? range.Limit : 0,
        };
        return view.Range(sorted, out var found) == StoreError.None ? SortFactor * found!.Items.Sum(Steps) : 0;

        long Steps(KeyVersion pair) =>
            (pair.KeySpan.Length + (isByValue ? pair.ValueSpan.Length : 0)) / ComparedBytesPerKey;
    }

    /// <summary>The same for a long value that is compared with all values of a range, which it lists.</summary>
    public static long ComparedTexts(KeySpaceView view, Comparison comparison)
    {
        var length = comparison.Value.Length;
        return
            comparison is { Target: ComparisonTarget.Value, Range.IsSingle: false }
            && length >= ComparedBytesPerKey
            && view.Range(new(comparison.Range), out var found) == StoreError.None
            ? found!.Items.Sum(pair => (long)Math.Min(length, pair.ValueSpan.Length) / ComparedBytesPerKey)
            : 0;
    }

    public static bool HasFilter(RangeOperation range) =>
        range is not { MinModRevision: 0, MaxModRevision: 0, MinCreateRevision: 0, MaxCreateRevision: 0 };

    private static bool IsSmall(IReadOnlyList<Operation> branch, long readsMax)
    {
        foreach (var operation in branch)
        {
            var isSmall = operation switch
            {
                RangeOperation { Range.IsSingle: true, Revision: <= 0 }
                or DeleteOperation { Range.IsSingle: true, ReturnPrevious: true }
                or PutOperation { ReturnPrevious: true } => readsMax-- > 0,
                DeleteOperation { Range.IsSingle: true } or PutOperation => true,
                _ => false,
            };
            if (!isSmall)
            {
                return false;
            }
        }

        return true;
    }

    private void Add(TransactionOperation transaction)
    {
        foreach (var comparison in transaction.Comparisons)
        {
            Look(comparison.Range);
            Look(ComparedTexts(_view, comparison));
        }

        // Which branch will run is known only when the transaction runs, so the more expensive one counts.
        var (bytes, keys, written, puts) = (_bytes, _keys, _written, _puts.Count);
        Add(transaction.Success);
        var (bytesOfSuccess, keysOfSuccess, writtenBySuccess) = (_bytes, _keys, _written);
        (_bytes, _keys, _written) = (bytes, keys, written);
        var putsOfSuccess = _puts[puts..];
        _puts.RemoveRange(puts, _puts.Count - puts);
        Add(transaction.Failure);
        (_bytes, _keys, _written) = (
            Math.Max(_bytes, bytesOfSuccess),
            Math.Max(_keys, keysOfSuccess),
            Math.Max(_written, writtenBySuccess)
        );
        _puts.AddRange(putsOfSuccess);
    }

    private void Add(IReadOnlyList<Operation> branch)
    {
        foreach (var operation in branch)
        {
            switch (operation)
            {
                case RangeOperation range:
                    Add(range);
                    break;
                case DeleteOperation { ReturnPrevious: true } delete:
                    Add(new RangeOperation(delete.Range));
                    break;
                case DeleteOperation delete:
                    Look(delete.Range);
                    break;
                case PutOperation put:
                    if (put.ReturnPrevious)
                    {
                        Add(new RangeOperation(KeyRange.Single(put.Key)));
                    }

                    _puts.Add(put);
                    _written += put.Value.Length;
                    break;
                case TransactionOperation nested:
                    Add(nested);
                    break;
            }
        }
    }

    private void Add(RangeOperation range)
    {
        var count = Count(range.Range);
        var isOld = range.Revision > 0 && range.Revision < _view.Revision;
        var isSorted = range.SortOrder != SortOrder.None || range.SortTarget != SortTarget.Key;
        var keys =
            range.Range.IsSingle ? 1
            : isOld ? Math.Max(count, _limits.KeysReadMax / HistoricMax)
            : isSorted ? count * SortFactor
            : HasFilter(range) || range.Limit <= 0 ? count
            : Math.Min(count, range.Limit);
        Look(keys);

        // A revision may be an earlier one when the read runs. Its count includes the keys that exist now.
        Look(Math.Max(0, range.Revision > 0 ? History(range, keys) - keys : History(range, 0)));
        if (range.CountOnly)
        {
            return;
        }

        Look(SortedTexts(_view, range));
        Hold(WrittenBefore(range.Range));

        // If this read fails, the transaction reports the same error.
        if (_view.Range(range, out var found) == StoreError.None)
        {
            foreach (var version in found!.Items)
            {
                Hold(PairBytes + ProtoPairs.PairSize(version, range.KeysOnly));
            }
        }
    }

    /// <summary>The values that the transaction itself has put into a range.</summary>
    private long WrittenBefore(KeyRange range) =>
        _puts.Count > PutsCompared
            ? _written
            : _puts.Where(put => range.Contains(put.Key.Span)).Sum(static put => (long)put.Value.Length);

    private long History(RangeOperation range, long counted) =>
        _view.CountHistory(range, _limits.KeysReadMax - _keys + counted);

    private long Count(KeyRange range) =>
        range.IsSingle ? 1
        : _view.Range(new(range) { CountOnly = true }, out var found) == StoreError.None ? found!.Count
        : 0;

    private void Look(KeyRange range)
    {
        Look(Count(range));
        Look(range.IsSingle ? 0 : History(new(range), 0));
    }

    private void Look(long keys)
    {
        _keys += keys;
        _keysOfAllBranches += keys;
        if (_keys > _limits.KeysReadMax || _keysOfAllBranches / BranchesFactor > _limits.KeysReadMax)
        {
            throw EtcdErrors.TransactionTooLong(_limits.KeysReadMax);
        }
    }

    private void Hold(long bytes)
    {
        _bytes += bytes;
        if (_bytes > _limits.AnswerBytesMax)
        {
            throw EtcdErrors.AnswerTooLarge(_limits.AnswerBytesMax);
        }
    }
}
