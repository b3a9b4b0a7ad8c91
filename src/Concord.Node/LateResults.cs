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
    /// <summary>
    /// The most results that are kept. This is more than the entries in flight when the leader changes. A result can be
    /// as large as the key space, so the results of a long log must not add up.
    /// </summary>
    private const int CountMax = 4096;

    private readonly Dictionary<LogIndex, (Term Term, CommandResult Result)> _results = [];
    private int _ticksLeft;

    public void Add(in LogEntry entry, CommandResult result)
    {
        if (_results.Count >= CountMax)
        {
            _results.Clear();
        }

        _results[entry.Index] = (entry.Term, result);
        _ticksLeft = ticksKept;
    }

    public bool TryTake(LogIndex index, Term term, [NotNullWhen(true)] out CommandResult? result)
    {
        result = _results.TryGetValue(index, out var kept) && kept.Term == term ? kept.Result : null;
        return result is not null && _results.Remove(index);
    }

    public void Tick()
    {
        if (_results.Count > 0 && --_ticksLeft <= 0)
        {
            _results.Clear();
        }
    }
}
