using Concord.Api.Errors;
using Concord.Mvcc;

namespace Concord.Api.Etcd;

/// <summary>
/// Limits what a proposed transaction makes of keys that <see cref="TransactionCost"/> cannot see. These are its own
/// puts, and those of commands that are applied before it. Every member would list them once for each range.
/// </summary>
internal static class UnseenWrites
{
    /// <summary>So many ranges of a proposed transaction may list the same key, whatever else is written.</summary>
    public const int FewOverlaps = 16;

    /// <summary>A lock looks for its oldest key once in each branch.</summary>
    private const int FewPasses = 2;

    /// <summary>A key takes so much in the list of a range, including the room that the list keeps free.</summary>
    private const int ListedKeyBytes = 16;

    /// <summary>A put in a command has at least so many bytes.</summary>
    private const int PutBytesMin = 6;

    /// <summary>A page of this size is short, whatever is written before it.</summary>
    private const int ShortPage = 16;

    /// <summary>A transaction without nesting is refused only while many other writes are in progress.</summary>
    /// <param name="pendingBytes">The size of the commands of this member that are not applied yet.</param>
    /// <exception cref="Grpc.Core.RpcException">Too many ranges overlap.</exception>
    public static void RequireFewOverlaps(
        TransactionOperation transaction,
        long revision,
        long pendingBytes,
        EtcdLimits limits
    )
    {
        List<KeyRange> listed = [];
        List<KeyRange> examined = [];
        var puts = Collect(transaction, revision, listed, examined);

        // The limit of operations applies to each branch, and to the comparisons.
        var branchMax = (long)limits.Operations.OperationsMax;
        RequireAtMost(Overlaps(examined), 3 * branchMax);
        var overlaps = Overlaps(listed);
        RequireAtMost(overlaps, 2 * branchMax);
        if (overlaps <= FewOverlaps)
        {
            return;
        }

        var keysMax = 2 * limits.AnswerBytesMax / ListedKeyBytes / overlaps;
        if (puts > keysMax)
        {
            throw EtcdErrors.TooManyOverlaps(FewOverlaps);
        }

        if (puts + (pendingBytes / PutBytesMin) > keysMax)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    /// <summary>
    /// How often a transaction may examine the same key. 0 if it makes no list and only a few passes, as a lock does.
    /// </summary>
    public static int Passes(TransactionOperation transaction)
    {
        List<RangeOperation> reads = [];
        CollectReads(transaction, reads);

        // A read of one key at an earlier revision passes all later versions of that key.
        var passes =
            reads.Count <= 1 ? reads.Count : MostAtOneKey(reads.ConvertAll(static read => WithEnd(read.Range)));
        return passes > FewPasses || reads.Exists(MakesList) ? passes : 0;
    }

    /// <summary>The answer has objects for each pair, so it is measured again before it is made.</summary>
    /// <returns>The memory that the answer will take.</returns>
    /// <exception cref="Grpc.Core.RpcException">The answer has grown far beyond the limit.</exception>
    public static long RequireRoom(TransactionOperation transaction, TransactionResult result, EtcdLimits limits)
    {
        // An answer just below the limit may grow a little, because its caller should learn the result.
        var bytes = BytesOf(transaction, result);
        return bytes <= 2 * limits.AnswerBytesMax
            ? bytes
            : throw EtcdErrors.AppliedWithoutAnswer(limits.AnswerBytesMax);
    }

    private static void RequireAtMost(int overlaps, long most)
    {
        if (overlaps > most)
        {
            throw EtcdErrors.TooManyOverlaps(most);
        }
    }

    /// <summary>The most ranges that have the same key. 0 if there are only a few ranges.</summary>
    private static int Overlaps(List<KeyRange> ranges) => ranges.Count <= FewOverlaps ? 0 : MostAtOneKey(ranges);

    private static KeyRange WithEnd(KeyRange range) =>
        range.IsSingle ? new(range.Start, (byte[])[.. range.Start.Span, 0]) : range;

    private static int MostAtOneKey(List<KeyRange> ranges)
    {
        List<(ReadOnlyMemory<byte> Key, int Step)> edges = [];
        foreach (var range in ranges.Where(static range => range is { IsSingle: false, IsEmpty: false }))
        {
            edges.Add((range.Start, 1));
            if (!range.IsToEnd)
            {
                edges.Add((range.End, -1));
            }
        }

        // The end is not part of a range, so it comes before a start at the same key.
        edges.Sort(
            static (a, b) => a.Key.Span.SequenceCompareTo(b.Key.Span) is not 0 and var order ? order : a.Step - b.Step
        );
        var (open, most) = (0, 0);
        foreach (var (_, step) in edges)
        {
            open += step;
            most = Math.Max(most, open);
        }

        return most;
    }

    /// <returns>The number of puts.</returns>
    private static int Collect(Operation operation, long revision, List<KeyRange> listed, List<KeyRange> examined)
    {
        switch (operation)
        {
            case TransactionOperation transaction:
                examined.AddRange(transaction.Comparisons.Select(static comparison => comparison.Range));
                return transaction
                    .Success.Concat(transaction.Failure)
                    .Sum(inner => Collect(inner, revision, listed, examined));
            case DeleteOperation delete:
                examined.Add(delete.Range);
                return 0;
            case RangeOperation range when range.Revision <= 0 || range.Revision > revision:
                (IsShort(range) ? examined : listed).Add(range.Range);
                return 0;
            default:
                return operation is PutOperation ? 1 : 0;
        }
    }

    /// <summary>Collects what takes longer after other writes. Comparisons and deletions are like counts.</summary>
    private static void CollectReads(TransactionOperation transaction, List<RangeOperation> reads)
    {
        foreach (var comparison in transaction.Comparisons.Where(static one => !one.Range.IsSingle))
        {
            reads.Add(new(comparison.Range) { CountOnly = true });
        }

        foreach (var operation in transaction.Success.Concat(transaction.Failure))
        {
            switch (operation)
            {
                case TransactionOperation nested:
                    CollectReads(nested, reads);
                    break;
                case DeleteOperation { Range.IsSingle: false } delete:
                    reads.Add(new(delete.Range) { CountOnly = true });
                    break;
                case RangeOperation range
                    when range is { Revision: > 0 } or { Range.IsSingle: false, CountOnly: false }:
                    reads.Add(range);
                    break;
            }
        }
    }

    /// <summary>The oldest or newest of the present keys is found without a list.</summary>
    private static bool MakesList(RangeOperation range) =>
        !IsShort(range) && range is not ({ Range.IsSingle: true } or { Limit: 1, Revision: <= 0 });

    /// <summary>A sorted or filtered range lists all its keys, also for a short page.</summary>
    private static bool IsShort(RangeOperation range) =>
        range.CountOnly || (range.Limit is > 0 and <= ShortPage && RangeChunks.CanStream(range));

    private static long BytesOf(Operation operation, OperationResult result)
    {
        switch (operation, result)
        {
            case (RangeOperation range, RangeResult found):
                return BytesOf(found.Items, range.KeysOnly);
            case (_, DeleteResult deleted):
                return BytesOf(deleted.Previous, keysOnly: false);
            case (TransactionOperation transaction, TransactionResult done):
                var branch = done.Succeeded ? transaction.Success : transaction.Failure;
                return branch.Zip(done.Results, BytesOf).Sum();
            default:
                return 0;
        }
    }

    private static long BytesOf(IReadOnlyList<KeyVersion> pairs, bool keysOnly) =>
        pairs.Sum(pair => (long)TransactionCost.PairBytes + ProtoPairs.PairSize(pair, keysOnly));
}
