using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Retention;

/// <summary>Successive versions of a configuration that nothing needs. It may include older gap markers.</summary>
/// <param name="Next">The release of the version after it, which stays.</param>
internal sealed record Gap(ConfigPath Path, IReadOnlyList<KeyVersion> Items, long Next)
{
    public long First => ConfigKeys.NumberOf(Items[0]);

    public int Versions => Items.Count(static item => !ReleaseContent.IsPruned(item.ValueSpan));
}

/// <summary>Decides what can be pruned in one state of the store, and makes the transactions.</summary>
internal static class PrunePlanner
{
    /// <summary>Releases wait during a step, so a long history is replayed in several.</summary>
    private const int CharactersPerStep = 2 << 20;

    private const int RecordsPerStep = 512;

    /// <summary>
    /// The gaps, newest first. They must be pruned in this order, because a rollback refers to an older version.
    /// </summary>
    /// <param name="followed">The fixed releases of connected subscribers.</param>
    public static IEnumerable<Gap> Gaps(
        ConfigState state,
        PublishedHead head,
        RetentionRule rule,
        DateTimeOffset now,
        IEnumerable<long> followed
    )
    {
        var path = head.Path;
        var items = state.Items(ConfigKeys.ContentsBetween(path, 0, long.MaxValue)).ToList();
        var releases = items.ConvertAll(ConfigKeys.NumberOf);

        // Everything from the first recent version on stays. That includes a version that is staged above the head.
        var recent = 0;
        while (recent <= IndexAt(head.Release) - rule.Versions && IsOld(releases[recent + 1]))
        {
            recent++;
        }

        // The history of an environment lists the releases of an import from the first list that has named it.
        var firstImports = path.IsImports ? state.ImportHistory(path).Select(static naming => naming.Min()) : [];
        var kept = ReleasePins
            .All(state)
            .Select(static pin => pin.Release)
            .Concat(followed)
            .Concat(state.ActiveRollouts())
            .Append(state.Draft(path)?.Record.BaseRelease ?? 0)
            .SelectMany(NeededFor)
            .Concat(firstImports.Select(IndexAt))
            .Concat(Enumerable.Range(recent, items.Count - recent))
            .Where(index => index >= 0 && !ReleaseContent.IsPruned(items[index].ValueSpan))
            .SelectMany(index => (int[])[index, IndexAt(state.Origin(path, releases[index]))])
            .Append(-1)
            .Distinct()
            .OrderDescending()
            .ToList();
        return kept.Zip(kept.Skip(1), (next, previous) => new Gap(path, items[(previous + 1)..next], releases[next]))
            .Where(static gap => gap.Versions > 0);

        int IndexAt(long release) => releases.BinarySearch(release) is var found && found >= 0 ? found : ~found - 1;

        int[] NeededFor(long release) =>
            IndexAt(release) is var index && index > 0 && state.IsWithheld(releases[index], release)
                ? [index, index - 1]
                : [index];

        bool IsOld(long release) =>
            rule.Age == TimeSpan.Zero
            || (state.Release(release)?.Record.TimeUnixMs ?? long.MinValue)
                <= (now - rule.Age).ToUnixTimeMilliseconds();
    }

    /// <summary>Replaces a gap by its marker. Null if the origins of the keys need a further step.</summary>
    public static TransactionOperation? Prune(ConfigState state, Gap gap)
    {
        var path = gap.Path;
        if (state.History.LastChanges(state, path, gap.Next, CharactersPerStep) is not { } changes)
        {
            return null;
        }

        var authorOf = KeyHistory.Authors(state, path, gap.Next);
        var origins = KeyHistory
            .Settings(path, state.Document(path, gap.Next))
            .Keys.GroupBy(key => changes.GetValueOrDefault(key, gap.Next))
            .Select(keys => new KeyOrigin(keys.Key, authorOf(keys.Key), [.. keys]));
        List<Operation> writes =
        [
            new PutOperation(gap.Items[0].Key, new ReleaseContent.Pruned([.. origins]).Encode()),
            new DeleteOperation(ConfigKeys.ContentsBetween(path, gap.First + 1, gap.Next)),
        ];

        // The last text before the gap may be a delta from a text in it.
        var earlier = state
            .Items(ConfigKeys.ContentsBetween(path, 0, gap.First))
            .LastOrDefault(static item => ReleaseContent.HoldsText(item.ValueSpan));
        if (earlier is not null && ReleaseContent.Delta.Read(earlier.ValueSpan)?.Base < gap.Next)
        {
            writes.Add(new PutOperation(earlier.Key, StoredTexts.Unpack(state, path, ConfigKeys.NumberOf(earlier))));
        }

        return HistoryEdit.Transaction(
            state,
            writes,
            Unchanged.Range(ReleasePins.Keys, state),
            Unchanged.Range(KeyRange.Single(ConfigKeys.Draft(path)), state)
        );
    }

    /// <summary>
    /// Removes releases from the history of an environment once their versions there are pruned, and deletes a record
    /// with the last version of its release. A pruned version never returns, so this needs no comparison.
    /// </summary>
    /// <returns>The release at which the next step begins; null after the last one.</returns>
    public static (List<Operation> Deletes, long? Next) Sweep(ConfigState state, Scope scope, long from)
    {
        var (application, environment) = scope;
        var all = ConfigKeys.HistoryBefore(application, environment, long.MaxValue);
        var entries = state
            .Items(new(ConfigKeys.History(application, environment, from), all.End))
            .Take(RecordsPerStep)
            .ToList();
        var deletes = new List<Operation>();
        foreach (var entry in entries)
        {
            var release = ConfigKeys.NumberOf(entry);
            var record = state.Release(release)?.Record;
            bool IsKept(ReleaseItem item) => StoredTexts.Find(state, item.ConfigPath, release) is not null;

            if (record?.ItemsIn(scope).Any(IsKept) != true)
            {
                deletes.Add(new DeleteOperation(KeyRange.Single(entry.Key)));
            }

            if (record?.Items.Any(IsKept) != true)
            {
                deletes.Add(new DeleteOperation(KeyRange.Single(ConfigKeys.Release(release))));
                deletes.Add(new DeleteOperation(KeyRange.Single(RolloutKeys.Record(release))));
                deletes.Add(new DeleteOperation(KeyRange.Single(RolloutKeys.Outcome(release))));
                deletes.Add(new DeleteOperation(KeyRange.Single(RolloutKeys.Passed(release))));
                deletes.Add(new DeleteOperation(KeyRange.Single(RolloutKeys.Acknowledged(release))));
            }
        }

        return (deletes, entries.Count == RecordsPerStep ? ConfigKeys.NumberOf(entries[^1]) + 1 : null);
    }
}
