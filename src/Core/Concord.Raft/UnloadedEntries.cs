namespace Concord.Raft;

/// <summary>The terms and the weights of the first entries of a log, whose data is only in storage.</summary>
internal sealed class UnloadedEntries
{
    private List<int> _weights = [];

    /// <summary>The position of the first entry of each term. The first position may be negative.</summary>
    private List<(int First, Term Term)> _terms = [];

    public int Count => _weights.Count;

    public int WeightAt(int position) => _weights[position];

    public Term TermAt(int position)
    {
        var found = _terms.Count - 1;
        while (_terms[found].First > position)
        {
            found--;
        }

        return _terms[found].Term;
    }

    public void Add(in LogEntry entry)
    {
        if (_terms.Count == 0 || _terms[^1].Term != entry.Term)
        {
            _terms.Add((Count, entry.Term));
        }

        _weights.Add((int)RaftLog.Weigh(entry));
    }

    /// <inheritdoc cref="EntryChunks.DropBefore"/>
    public void DropBefore(int position)
    {
        var first = Math.Max(0, _terms.FindLastIndex(start => start.First <= position));
        _terms = _terms[first..].ConvertAll(start => (start.First - position, start.Term));
        _weights = _weights[position..];
    }
}
