using System.Diagnostics.CodeAnalysis;
using Concord.Mvcc;
using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Keeps the results of entries of an earlier leader that no caller waited for when they were applied. A leader tells a
/// member the index of its command before it sends the entry. But its successor may send the same entry over another
/// connection, before that reply arrives.
/// </summary>
/// <param name="ticksKept">How long the results are kept after the last of them. A leader that is alive has replied by
/// then.</param>
internal sealed class LateResults(int ticksKept)
{
    /// <summary>The most results. This is more than the entries in flight when the leader changes.</summary>
    private const int CountMax = 4096;

    /// <summary>
    /// The most memory for several results. A short command can list the whole key space, and a member that catches up
    /// applies thousands of commands of an earlier leader.
    /// </summary>
    private const long BytesMax = 8 << 20;

    /// <summary>The memory of an operation's result without its keys.</summary>
    private const int OperationBytes = 128;

    /// <summary>The memory of a place in a list, which may be half empty.</summary>
    private const int ItemBytes = 16;

    private readonly Dictionary<LogIndex, (Term Term, CommandResult Result)> _results = [];
    private long _bytes;
    private int _ticksLeft;

    public void Add(in LogEntry entry, CommandResult result)
    {
        var bytes = SizeOf(result.Result);
        if (_results.Count >= CountMax || _bytes + bytes > BytesMax)
        {
            Clear();
        }

        _results[entry.Index] = (entry.Term, result);
        _bytes += bytes;
        _ticksLeft = ticksKept;
    }

    public bool TryTake(LogIndex index, Term term, [NotNullWhen(true)] out CommandResult? result)
    {
        result = _results.TryGetValue(index, out var kept) && kept.Term == term ? kept.Result : null;
        return result is not null && _results.Remove(index);
    }

    public void Tick()
    {
        if (_ticksLeft > 0 && --_ticksLeft == 0)
        {
            Clear();
        }
    }

    private static long SizeOf(OperationResult? result) =>
        OperationBytes
        + result switch
        {
            RangeResult range => range.Items.Sum(SizeOf),
            DeleteResult delete => delete.Previous.Sum(SizeOf),
            PutResult { Previous: { } previous } => SizeOf(previous),
            TransactionResult transaction => transaction.Results.Sum(SizeOf),
            _ => 0,
        };

    /// <summary>Key and value count too, because a result keeps them after a compaction.</summary>
    private static long SizeOf(KeyVersion item) => ItemBytes + item.KeySpan.Length + item.ValueSpan.Length;

    private void Clear()
    {
        _results.Clear();
        _bytes = 0;
    }
}
