using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// The commands whose callers wait on this replica until an entry is applied at their index. An index alone does not
/// identify an entry, because another leader may have written its own there. So the term is kept too.
/// </summary>
/// <remarks>
/// Only an applied entry decides the outcome. It does not matter that a later leader has appended an entry at the same
/// index: until that is committed, the earlier leader can win another election and commit its own entry (figure 8 of
/// the Raft paper). So callers with commands of several terms may wait at one index.
/// </remarks>
internal sealed class PendingCommands(BrokenNodeRules broken = BrokenNodeRules.None)
{
    private static readonly LogIndex Anywhere = new(long.MaxValue);

    /// <summary>
    /// The callers that wait for entries of each leader, the earliest term first. There are rarely more than two
    /// leaders.
    /// </summary>
    private readonly List<TermQueue> _terms = [];
    private readonly List<RequestToken> _superseded = [];

    /// <summary>The leader of <paramref name="term"/> has appended the command at <paramref name="index"/>.</summary>
    public void Add(LogIndex index, Term term, RequestToken token)
    {
        var at = _terms.Count;
        while (at > 0 && _terms[at - 1].Term > term)
        {
            at--;
        }

        if (at == 0 || _terms[at - 1].Term != term)
        {
            _terms.Insert(at++, new(term));
        }

        if (broken.HasFlag(BrokenNodeRules.SettlesByAppend))
        {
            _terms.Where(queue => queue.Term < term).ToList().ForEach(queue => queue.TakeFrom(index, _superseded));
        }

        _terms[at - 1].Add(index, token);
    }

    /// <summary>An entry is being applied. Returns the caller that waits for it.</summary>
    /// <remarks>
    /// Terms never decrease along the log. So no entry of an earlier term follows, and all callers that wait for one
    /// get the outcome "superseded".
    /// </remarks>
    public RequestToken? Take(in LogEntry entry)
    {
        RequestToken? found = null;
        foreach (var queue in _terms)
        {
            while (queue.TryTakeFirst(queue.Term < entry.Term ? Anywhere : entry.Index, out var index, out var token))
            {
                if (queue.Term == entry.Term && index == entry.Index)
                {
                    found = token;
                }
                else
                {
                    _superseded.Add(token);
                }
            }
        }

        DropEmpty();
        return found;
    }

    /// <summary>
    /// A snapshot replaced the entries up to <paramref name="last"/>, whose term is <paramref name="term"/>. Returns
    /// the callers that waited for one of them. They cannot learn any more whether it was applied.
    /// </summary>
    public IReadOnlyList<RequestToken> TakeSkipped(LogIndex last, Term term)
    {
        List<RequestToken> skipped = [];
        foreach (var queue in _terms)
        {
            while (queue.TryTakeFirst(queue.Term < term ? Anywhere : last, out var index, out var token))
            {
                // Terms never decrease along the log. There is no later term up to the snapshot and no earlier one
                // after it.
                (index <= last && queue.Term <= term ? skipped : _superseded).Add(token);
            }
        }

        DropEmpty();
        return skipped;
    }

    /// <summary>Takes the callers whose commands were superseded since the last call.</summary>
    public void TakeSuperseded(List<RequestToken> tokens)
    {
        tokens.AddRange(_superseded);
        _superseded.Clear();
    }

    private void DropEmpty()
    {
        // The newest queue stays, because under load it becomes empty and full many times a second.
        while (_terms.Count > 1 && _terms[0].IsEmpty)
        {
            _terms.RemoveAt(0);
        }
    }

    /// <summary>The callers that wait for entries of one term, in log order.</summary>
    private sealed class TermQueue(Term term)
    {
        /// <summary>
        /// When more elements than this were removed from the front of the list, the rest may be moved to the front.
        /// </summary>
        private const int GapMax = 1024;

        private readonly List<(LogIndex Index, RequestToken Token)> _waiting = [];
        private int _first;

        public Term Term { get; } = term;

        public bool IsEmpty => _first == _waiting.Count;

        public void Add(LogIndex index, RequestToken token)
        {
            // The new element is nearly always the last. But replies of one leader may arrive over two connections.
            var at = _waiting.Count;
            while (at > _first && _waiting[at - 1].Index > index)
            {
                at--;
            }

            _waiting.Insert(at, (index, token));
        }

        public void TakeFrom(LogIndex index, List<RequestToken> tokens)
        {
            for (; !IsEmpty && _waiting[^1].Index >= index; _waiting.RemoveAt(_waiting.Count - 1))
            {
                tokens.Add(_waiting[^1].Token);
            }
        }

        public bool TryTakeFirst(LogIndex upTo, out LogIndex index, out RequestToken token)
        {
            if (IsEmpty || _waiting[_first].Index > upTo)
            {
                (index, token) = (default, default);
                return false;
            }

            (index, token) = _waiting[_first++];
            if (IsEmpty)
            {
                _waiting.Clear();
                _first = 0;
            }
            else if (_first > GapMax && _first > _waiting.Count / 2)
            {
                _waiting.RemoveRange(0, _first);
                _first = 0;
            }

            return true;
        }
    }
}
