using Concord.Mvcc;

namespace Concord.Tests.Mvcc;

/// <summary>The history has thousands of changes. Some keys have many of them, and others have few.</summary>
public sealed class LongHistoryTests
{
    private readonly KeySpace _space = new();
    private readonly List<KeyVersion> _changes = [];

    public LongHistoryTests()
    {
        var random = new Random(1);
        while (_space.Revision < 3000)
        {
            byte[] key = [(byte)(1 + random.Next(random.Next(200)))];
            byte[] end = [(byte)(key[0] + 40)];
            _space.Apply(
                new WriteCommand(
                    random.Next(20) == 0 ? new DeleteOperation(new(key, end)) : new PutOperation(key, new byte[key[0]])
                )
            );
        }

        var log = _space.Publish().Log;
        for (var position = log.Start; position < log.End; position++)
        {
            _changes.Add(log[position].InMemory!);
        }
    }

    [Fact]
    public void The_walk_has_the_history_since_the_compaction_however_far_it_is_trimmed()
    {
        for (var compacted = 0; compacted <= 3000; compacted += 25)
        {
            _space.Apply(new CompactCommand(compacted));
            var expected = _changes
                .GroupBy(change => change.KeySpan[0])
                .OrderBy(key => key.Key)
                .SelectMany(key =>
                {
                    var current = key.LastOrDefault(change => change.ModRevision <= compacted);
                    return key.Where(change =>
                            change.ModRevision >= compacted || (change == current && !change.IsTombstone)
                        )
                        .Select((change, index) => (change, index == 0));
                })
                .ToList();

            Assert.True(expected.SequenceEqual(Walk()), $"before the trim for revision {compacted}");
            _space.Trim(30);
            Assert.True(expected.SequenceEqual(Walk()), $"during the trim for revision {compacted}");
        }
    }

    [Fact]
    public void The_walk_has_all_versions_of_keys_with_very_many()
    {
        var expected = Walk();
        byte[] key = [250];
        foreach (var more in new[] { 100, 0, -1, 1 })
        {
            key[0]++;
            for (var i = 0; i < HistoryWalk.DepthMax + more; i++)
            {
                _space.Apply(new WriteCommand(new PutOperation(key, default)));
                expected.Add((_space.Publish().Get(key)!, i == 0));
            }
        }

        Assert.True(expected.SequenceEqual(Walk()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1500)]
    [InlineData(3000)]
    public void The_change_log_finds_the_first_change_of_each_revision(long compacted)
    {
        _space.Apply(new CompactCommand(compacted));
        _space.Trim(int.MaxValue);
        var log = _space.Publish().Log;

        for (var revision = 0; revision <= 3002; revision++)
        {
            Assert.Equal(
                _changes.Count(change => change.ModRevision < Math.Max(revision, compacted)),
                log.Find(revision)
            );
        }
    }

    private List<(KeyVersion, bool)> Walk()
    {
        var visited = new List<(KeyVersion, bool)>();
        var walk = new HistoryWalk(_space.Publish().State.Tree, _space.CompactedRevision);
        while (walk.Next() is { Count: > 0 } versions)
        {
            visited.AddRange(versions.Select(static one => (one.Version.InMemory!, one.IsOldest)));
        }

        return visited;
    }
}
