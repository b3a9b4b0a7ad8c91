using Concord.Mvcc;
using Concord.Regions;

namespace Concord.Tests.Regions;

/// <summary>Simulates the cluster of a region with a table in memory. Its answers can be late or lost.</summary>
internal sealed class MemoryRegion(Random random)
{
    private readonly Dictionary<string, (byte[] Value, long Revision)> _keys = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private long _revision;

    /// <summary>One in this many requests is lost, and as many answers. 0 means that none are lost.</summary>
    public int LosesOneIn { get; set; }

    /// <summary>No request arrives.</summary>
    public bool IsAway { get; set; }

    /// <summary>Returns true for requests that are lost.</summary>
    public Func<RegionStep, bool> Loses { get; set; } = static _ => false;

    /// <summary>Requests for all keys of a prefix are lost, as on a link that is too slow for long answers.</summary>
    public bool LosesLists { get; set; }

    /// <summary>Each request waits for this.</summary>
    public Func<Task> Arrives { get; set; } = static () => Task.CompletedTask;

    /// <summary>The bytes of all values that transactions have put.</summary>
    public long WrittenBytes { get; private set; }

    public IRegionStore Connect() => new Connection(this);

    /// <summary>Writes a key without any condition.</summary>
    public void Put(string key, byte[] value)
    {
        lock (_lock)
        {
            _keys[key] = (value, ++_revision);
        }
    }

    private async Task<T> AnswerAsync<T>(Func<T> step, RegionStep? asked = null)
    {
        await Arrives();
        for (var pauses = Next(4); pauses > 0; pauses--)
        {
            await Task.Yield();
        }

        LoseSome();
        if (IsAway || asked is not null && Loses(asked))
        {
            throw new RegionException("away");
        }

        T answer;
        lock (_lock)
        {
            answer = step();
        }

        await Task.Yield();
        LoseSome();
        return answer;
    }

    private int Next(int end)
    {
        lock (random)
        {
            return random.Next(end);
        }
    }

    private void LoseSome()
    {
        if (LosesOneIn > 0 && Next(LosesOneIn) == 0)
        {
            throw new RegionException("lost");
        }
    }

    private bool Holds(RegionCondition condition)
    {
        var isThere = _keys.TryGetValue(condition.Key, out var found);
        if (condition.Value is not { } value || !isThere)
        {
            return condition.Value is null && !isThere;
        }

        var order = found.Value.AsSpan().SequenceCompareTo(value);
        return condition.Result switch
        {
            ComparisonResult.Less => order < 0,
            ComparisonResult.Greater => order > 0,
            ComparisonResult.NotEqual => order != 0,
            _ => order == 0,
        };
    }

    private RegionStepResult Run(RegionStep step)
    {
        var read = step.Read.Select(key => _keys.TryGetValue(key, out var found) ? found.Value : null).ToList();
        if (!step.Conditions.All(Holds))
        {
            return new(false, read);
        }

        _revision++;
        foreach (var (key, value) in step.Put)
        {
            _keys[key] = (value, _revision);
            WrittenBytes += value.Length;
        }

        foreach (
            var key in _keys
                .Keys.Where(key => step.Delete.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal)))
                .ToList()
        )
        {
            _keys.Remove(key);
        }

        return new(true, read);
    }

    private (IReadOnlyList<(string Key, byte[] Value)> Items, long Revision) List(string prefix, long after) =>
        (
            [
                .. _keys
                    .Where(one => one.Key.StartsWith(prefix, StringComparison.Ordinal) && one.Value.Revision > after)
                    .Select(static one => (one.Key, one.Value.Value)),
            ],
            _revision
        );

    private sealed class Connection(MemoryRegion region) : IRegionStore
    {
        public Task<RegionStepResult> RunAsync(RegionStep step, CancellationToken cancellation) =>
            region.AnswerAsync(() => region.Run(step), step);

        public Task<(IReadOnlyList<(string Key, byte[] Value)> Items, long Revision)> ListAsync(
            string prefix,
            long after,
            CancellationToken cancellation
        ) =>
            region.AnswerAsync(() =>
                region.LosesLists ? throw new RegionException("slow") : region.List(prefix, after)
            );

        public void Dispose() { }
    }
}
