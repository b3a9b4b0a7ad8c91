using Concord.Mvcc;
using Concord.Server.Errors;

namespace Concord.Server.Etcd;

/// <summary>
/// Limits what a proposed transaction makes of keys that <see cref="TransactionCost"/> cannot see. These are its own
/// puts, and those of commands that are applied before it. Every member would list them once for each range.
/// </summary>
internal static class UnseenWrites
{
    /// <summary>So many ranges of a proposed transaction may list the same key.</summary>
    public const int OverlapsMax = 16;

    /// <summary>
    /// So many ranges may examine the same key, which takes only time. This is enough for the comparisons and both
    /// branches of a transaction with the default number of operations.
    /// </summary>
    private const int ExaminationsMax = 3 * 128;

    /// <summary>A page of this size is short, whatever is written before it.</summary>
    private const int ShortPage = 16;

    /// <exception cref="Grpc.Core.RpcException">Too many ranges overlap.</exception>
    public static void RequireFewOverlaps(TransactionOperation transaction, long revision)
    {
        List<KeyRange> listed = [];
        List<KeyRange> examined = [];
        Collect(transaction, revision, listed, examined);
        RequireFewOverlaps(listed, OverlapsMax);
        RequireFewOverlaps(examined, ExaminationsMax);
    }

    /// <summary>The answer has objects for each pair, so it is measured again before it is made.</summary>
    /// <exception cref="Grpc.Core.RpcException">The answer has grown far beyond the limit.</exception>
    public static void RequireRoom(TransactionOperation transaction, TransactionResult result, EtcdLimits limits)
    {
        // An answer just below the limit may grow a little, because its caller should learn the result.
        if (BytesOf(transaction, result) > 2 * limits.AnswerBytesMax)
        {
            throw EtcdErrors.AppliedWithoutAnswer(limits.AnswerBytesMax);
        }
    }

    private static void RequireFewOverlaps(List<KeyRange> ranges, int most)
    {
        if (ranges.Count <= most)
        {
            return;
        }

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
        var open = 0;
        foreach (var (_, step) in edges)
        {
            open += step;
            if (open > most)
            {
                throw EtcdErrors.TooManyOverlaps(most);
            }
        }
    }

    private static void Collect(Operation operation, long revision, List<KeyRange> listed, List<KeyRange> examined)
    {
        switch (operation)
        {
            case TransactionOperation transaction:
                examined.AddRange(transaction.Comparisons.Select(static comparison => comparison.Range));
                foreach (var inner in transaction.Success.Concat(transaction.Failure))
                {
                    Collect(inner, revision, listed, examined);
                }

                break;
            case DeleteOperation delete:
                examined.Add(delete.Range);
                break;
            case RangeOperation range when range.Revision <= 0 || range.Revision > revision:
                (IsShort(range) ? examined : listed).Add(range.Range);
                break;
        }
    }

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
