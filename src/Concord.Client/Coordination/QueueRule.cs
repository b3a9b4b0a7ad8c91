using Concord.Client.Kv;

namespace Concord.Client.Coordination;

/// <summary>
/// Decides when a place in the queue has its turn, which means that it gets the lock, permit or leadership. It also
/// decides what the place waits for until then.
/// </summary>
/// <remarks>
/// Each waiter watches one key, so that a release wakes one waiter and not the whole queue.
/// </remarks>
internal abstract record QueueRule
{
    private QueueRule() { }

    /// <summary>The value of the key while the place waits.</summary>
    public abstract KvBytes Waiting { get; }

    /// <summary>The value of the key during the turn. If it is the same, the key is not written again.</summary>
    public virtual KvBytes Holding => Waiting;

    /// <summary>How many of the places before it have to be read; 0: all.</summary>
    public abstract int Sight { get; }

    /// <summary>What to wait for next. Null: it is the turn of this place.</summary>
    /// <param name="before">The places before it, the nearest first.</param>
    public abstract QueueWait? Judge(string name, IReadOnlyList<KeyValue> before);

    /// <summary>
    /// An exclusive turn, after all places that came before. This is etcd's lock, and its election if there is a value.
    /// </summary>
    public sealed record Exclusive(KvBytes Value) : QueueRule
    {
        public override KvBytes Waiting => Value;

        public override int Sight => 1;

        public override QueueWait? Judge(string name, IReadOnlyList<KeyValue> before) =>
            before is [var nearest, ..] ? new(KeyRange.Single(nearest.Key), OrChanged: false) : null;
    }

    /// <summary>
    /// A shared turn: together with other readers, after all writers that came before. A plain lock counts as a writer.
    /// </summary>
    public sealed record Shared : QueueRule
    {
        public static KvBytes Mark { get; } = "read";

        public override KvBytes Waiting => Mark;

        public override int Sight => 0;

        public override QueueWait? Judge(string name, IReadOnlyList<KeyValue> before) =>
            before.FirstOrDefault(one => one.Value != Mark) is { } writer
                ? new(KeyRange.Single(writer.Key), OrChanged: false)
                : null;
    }

    /// <summary>
    /// The first places have a turn at the same time, as many as there are permits. The values are "waiting n" or
    /// "holding n". A waiter watches the place before it until that one has its turn. Then it is the first waiter, and
    /// the only one that a release wakes.
    /// </summary>
    public sealed record Limited(int Permits) : QueueRule
    {
        private const string WaitingWord = "waiting";
        private const string HoldingWord = "holding";

        public override KvBytes Waiting => $"{WaitingWord} {Permits}";

        public override KvBytes Holding => $"{HoldingWord} {Permits}";

        public override int Sight => 0;

        public override QueueWait? Judge(string name, IReadOnlyList<KeyValue> before)
        {
            if (before.FirstOrDefault(one => one.Value != Waiting && one.Value != Holding) is { } other)
            {
                throw new InvalidOperationException(
                    $"The semaphore {name} is in use with '{other.Value}', but this call asks for {Permits} permits. "
                        + $"Use the same number everywhere, and another name for locks."
                );
            }

            if (before.Count < Permits)
            {
                return null;
            }

            return before[0].Value == Waiting
                ? new(KeyRange.Single(before[0].Key), OrChanged: true)
                : new(KeyRange.Prefix($"{name}/"), OrChanged: false);
        }
    }
}

/// <summary>What a place waits for: a deletion in the range, or any change of it.</summary>
internal sealed record QueueWait(KeyRange Range, bool OrChanged);
