using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// The releases that matter to the services of one environment. It is worked out from the histories of the layers, so a
/// shared release stores nothing for each importer.
/// </summary>
internal static class EffectiveHistory
{
    /// <summary>
    /// The environment's own releases, and those of its defaults and imports that have changed its effective settings.
    /// The newest comes first. A release that can no longer be compared counts as a change.
    /// </summary>
    public static IEnumerable<ReleaseRecord> Of(ConfigState state, Scope scope, long before = long.MaxValue)
    {
        var sources = SourcesOf(state, scope);
        return Records(state, sources.Select(one => Numbers(state, one.Scope, one.From, Math.Min(before, one.Before))))
            .Where(record =>
                record.ItemsIn(scope).Any()
                || (sources.Exists(one => one.PathsIn(record).Any()) && MayChange(state, scope, record.Number))
            );
    }

    /// <summary>The configurations of a release that are or were layers of an environment.</summary>
    public static IEnumerable<ConfigPath> PathsOf(ConfigState state, Scope scope, ReleaseRecord record) =>
        SourcesOf(state, scope).SelectMany(one => one.PathsIn(record));

    /// <summary>The releases that have changed documents of the targets, newest first.</summary>
    public static IEnumerable<ReleaseRecord> Own(ConfigState state, IReadOnlyList<ReleaseTarget> targets) =>
        Records(state, targets.Select(one => Numbers(state, new(one.Application, one.Environment), 0, long.MaxValue)))
            .Where(record =>
                record.Items.Select(static item => item.ConfigPath).Any(path => targets.Any(one => one.Includes(path)))
            );

    /// <summary>Leaves out the releases that only canaries have got, and those that have taken them back.</summary>
    public static IEnumerable<ReleaseRecord> Stable(ConfigState state, IEnumerable<ReleaseRecord> releases) =>
        releases.Where(one =>
            state.Rollout(one.Number) is null or { State: RolloutState.Completed, CompletedBy: 0 }
            && AbortedBy(state, one) is null
        );

    /// <summary>The rollout that a release has aborted. Null for any other release.</summary>
    /// <remarks>Unless other releases have passed it, the rollout is the predecessor of its abort.</remarks>
    public static long? AbortedBy(ConfigState state, ReleaseRecord release) =>
        release
            .Items.Take(1)
            .Select(static item => item.PreviousRelease)
            .Append(release.Aborts)
            .Select(state.Rollout)
            .FirstOrDefault(rollout => rollout?.RevertedBy == release.Number)
            ?.Release;

    public static bool PreventsComparison(ConfigException error) =>
        error.Error.Code is ConfigErrorCode.ReleasePruned or ConfigErrorCode.TooLarge;

    private static bool MayChange(ConfigState state, Scope scope, long release)
    {
        try
        {
            var (before, after) = state.Around(release);
            return EffectiveDiff.Differs(scope, before, after);
        }
        catch (ConfigException unknown) when (PreventsComparison(unknown))
        {
            return true;
        }
    }

    /// <summary>Merges lists of numbers that each descend.</summary>
    private static IEnumerable<ReleaseRecord> Records(ConfigState state, IEnumerable<IEnumerable<long>> lists)
    {
        var cursors = new PriorityQueue<IEnumerator<long>, long>();
        foreach (var list in lists)
        {
            Advance(list.GetEnumerator());
        }

        for (var last = 0L; cursors.TryDequeue(out var cursor, out _); Advance(cursor))
        {
            if (cursor.Current != last && state.Release(last = cursor.Current) is var (record, _))
            {
                yield return record;
            }
        }

        void Advance(IEnumerator<long> cursor)
        {
            if (cursor.MoveNext())
            {
                cursors.Enqueue(cursor, -cursor.Current);
            }
        }
    }

    private static IEnumerable<long> Numbers(ConfigState state, Scope scope, long from, long before)
    {
        while (
            state.Newest(ConfigKeys.HistoryBefore(scope.Application, scope.Environment, before), 1) is [var entry]
            && (before = ConfigKeys.NumberOf(entry)) >= from
        )
        {
            yield return before;
        }
    }

    /// <summary>It may list too much. But it leaves out what was shared before the application imported it.</summary>
    private static List<Source> SourcesOf(ConfigState state, Scope scope)
    {
        var own = new[] { scope.Environment, ConfigNames.DefaultEnvironment }.Distinct().ToList();
        var imported =
            from environment in own
            let list = new ConfigPath(scope.Application, environment, ConfigNames.ImportsName, Labels.Empty)
            let live = state.Head(list)?.Release ?? 0
            from naming in state.ImportHistory(list)
            from layer in own
            let application = naming.Key.Application
            select new Source(
                new(application, state.Spelled(application, layer)),
                naming.Key.Name,
                naming.Min(),
                naming.Max() >= live ? long.MaxValue : live
            );
        return [.. own.Select(one => new Source(new(scope.Application, one), null, 0, long.MaxValue)), .. imported];
    }

    /// <summary>Configurations that were layers of the environment during some releases.</summary>
    /// <param name="Name">Null for all in the scope.</param>
    private sealed record Source(Scope Scope, string? Name, long From, long Before)
    {
        public IEnumerable<ConfigPath> PathsIn(ReleaseRecord record) =>
            record
                .ItemsIn(Scope)
                .Select(static item => item.ConfigPath)
                .Where(path => Name is null || path.Name == Name);
    }
}
