using Concord.Admission;

namespace Concord.Api.Compatible;

/// <summary>
/// One change sends thousands of clients for the same answer. So it is made once for each version of its sources.
/// Nothing here knows rights: a caller authorizes each read before it asks, or has the user in its question.
/// Thread-safe.
/// </summary>
internal sealed class SharedAnswers(MemoryBudget budget) : IDisposable
{
    private const long EntryBytes = 512;

    private readonly Lock _lock = new();
    private readonly MemoryAccount _memory = budget.Open("");
    private readonly Dictionary<object, LinkedListNode<Entry>> _entries = [];

    /// <summary>Least recently used first.</summary>
    private readonly LinkedList<Entry> _order = new();

    /// <param name="question">
    /// Everything besides the version that the answer depends on. It needs value equality.
    /// </param>
    /// <param name="version">It must not keep a view or a state of the store alive.</param>
    public T Get<T>(object question, object version, Func<T> make, Func<T, long> bytesOf) =>
        Update<T>(question, version, _ => make(), bytesOf);

    /// <summary>As <see cref="Get"/>, but the answer is made from that of another version, if one is kept.</summary>
    public T Update<T>(object question, object version, Func<T?, T> make, Func<T, long> bytesOf)
    {
        var node = Touch(question);
        var entry = node.Value;
        lock (entry)
        {
            if (!version.Equals(entry.Last?.Version))
            {
                var answer = make(entry.Last?.Answer is T earlier ? earlier : default);
                entry.Last = new(version, answer);
                Resize(node, entry.OwnBytes + bytesOf(answer));
            }

            return (T)entry.Last!.Answer!;
        }
    }

    /// <summary>The answer if it is ready. This never waits for one that is being made.</summary>
    public T? Find<T>(object question, object version)
        where T : class
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(question, out var node) || node.Value.Last is not { } last)
            {
                return null;
            }

            _order.Remove(node);
            _order.AddLast(node);
            return version.Equals(last.Version) ? (T?)last.Answer : null;
        }
    }

    public void Dispose() => _memory.Dispose();

    private LinkedListNode<Entry> Touch(object question)
    {
        lock (_lock)
        {
            if (_entries.TryGetValue(question, out var node))
            {
                _order.Remove(node);
                _order.AddLast(node);
            }
            else
            {
                node = _entries[question] = _order.AddLast(new Entry(question));
                Resize(node, node.Value.OwnBytes);
            }

            return node;
        }
    }

    private void Resize(LinkedListNode<Entry> node, long bytes)
    {
        lock (_lock)
        {
            // Such an answer would evict most others.
            if (bytes > budget.Limit / 2)
            {
                Evict(node);
            }

            while (node.List is not null && _memory.Bytes - node.Value.Bytes + bytes > budget.Limit)
            {
                Evict(_order.First!);
            }

            if (node.List is not null)
            {
                // This is the only client of its budget, so it need not leave a share for others.
                _memory.TryResize(_memory.Bytes - node.Value.Bytes + bytes, overdraft: budget.Limit);
                node.Value.Bytes = bytes;
            }
        }
    }

    private void Evict(LinkedListNode<Entry> node)
    {
        if (node.List is not null)
        {
            _order.Remove(node);
            _entries.Remove(node.Value.Question);
            _memory.TryResize(_memory.Bytes - node.Value.Bytes);
        }
    }

    private sealed record Made(object Version, object? Answer);

    private sealed record Entry(object Question)
    {
        /// <summary>Clients choose the questions, so their texts count.</summary>
        public long OwnBytes { get; } = EntryBytes + (2L * sizeof(char) * $"{Question}".Length);

        public Made? Last { get; set; }

        public long Bytes { get; set; }
    }
}
