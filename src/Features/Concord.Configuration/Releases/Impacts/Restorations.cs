using Concord.Configuration.Encryption;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>Finds the flags that a change switches on, and the secrets that it takes back.</summary>
internal sealed class Restorations(ChangeContext context)
{
    /// <summary>A flag that has been off for more versions of its document is not a recent kill.</summary>
    private const int VersionsSearched = 20;

    private readonly List<(string Name, bool IsVisible)> _flags = [];
    private readonly List<(string Name, bool IsVisible)> _secrets = [];
    private readonly HashSet<KilledFlag> _killed = [];
    private readonly Dictionary<ConfigPath, List<(long Release, HashSet<string> OnBefore)>> _history = [];

    private bool IsRollback => context.Change.Kind == ChangeKind.Rollback;

    /// <summary>False if no view needs to be compared.</summary>
    public bool IsPossible =>
        IsRollback
        || context.Change.Documents.Any(static one =>
            one.Path.Name == FlagDocuments.Name || SecretMask.IsIn(one.Before?.Content)
        );

    public void Add(ViewEffect effect)
    {
        var secrets = effect.Changes.Where(TakesSecretBack).ToList();
        var hasFlags = effect.Changes.Any(static one => one.IsFlag);
        if (secrets.Count == 0 && !hasFlags)
        {
            return;
        }

        var isVisible = effect.IsVisibleTo(context.Visibility);
        _secrets.AddRange(secrets.Select(one => (ConfigNames.Shorten(one.Key), isVisible)));
        if (!hasFlags)
        {
            return;
        }

        var before = FlagSet.Of(ResolvedView.Of(context.Baseline, effect.Key));
        foreach (var flag in FlagSet.Of(context.ViewAfter(effect.Key)).All.Where(static one => one.IsEnabled))
        {
            var (old, name) = (before.Find(flag.Name), ConfigNames.Shorten(flag.Name));
            if (old is { IsEnabled: true })
            {
                continue;
            }

            _flags.Add((name, isVisible));
            if (old is not null && TurnedOffIn(old) is > 0 and var release)
            {
                _killed.Add(new(isVisible ? name : "", release));
            }
        }
    }

    public ChangeImpact AddTo(ChangeImpact impact) =>
        impact with
        {
            FlagsOn = Tally.Of(_flags),
            KilledFlags =
            [
                .. _killed
                    .OrderByDescending(static one => one.Release)
                    .ThenBy(static one => one.Name, StringComparer.Ordinal)
                    .Take(Tally.NamesMax),
            ],
            RestoredSecrets = Tally.Of(_secrets),
            KeptSecrets = Kept(Harms.Secrets),
            KeptFlags = Kept(Harms.Flags),
        };

    private Tally Kept(string word) =>
        Tally.Of(
            from one in context.Change.Kept
            where one.Word == word
            select (ConfigNames.Shorten(one.Name), context.Before.Rights.MayRead(one.Path))
        );

    /// <summary>A revert may come as a draft. Then only the age of the values tells it from a rotation.</summary>
    private bool TakesSecretBack(KeyDifference change)
    {
        if (!change.IsSecret || change.Old is null)
        {
            return false;
        }

        var (old, now) = (SecretMask.AllIn(change.Old).ToList(), SecretMask.AllIn(change.New ?? "").ToList());
        return IsRollback ? !old.SequenceEqual(now) : now.Except(old).Min(StoredAt) < old.Except(now).Max(StoredAt);

        long? StoredAt(string mask) => context.Before.Store.Get(SecretRecords.Value(change.Path, mask))?.CreateRevision;
    }

    /// <summary>The last release before which the flag was on; 0 if there is none.</summary>
    private long TurnedOffIn(Flag flag)
    {
        if (!_history.TryGetValue(flag.Source, out var history))
        {
            _history[flag.Source] = history = [.. HistoryOf(flag.Source)];
        }

        return history.Find(one => one.OnBefore.Contains(flag.Name)).Release;
    }

    /// <summary>Newest first, as far as it is not pruned.</summary>
    private IEnumerable<(long Release, HashSet<string> OnBefore)> HistoryOf(ConfigPath document)
    {
        var key = FlagSet.KeyOf(document);
        foreach (var release in context.Before.Versions(document).TakeLast(VersionsSearched).Reverse())
        {
            if (release == 1 || ViewLayers.Find(context.Before, At(release - 1)) is null)
            {
                yield break;
            }

            var flags = FlagSet.Of(ResolvedView.Of(context.Before, At(release - 1))).All;
            yield return (
                release,
                flags.Where(static one => one.IsEnabled).Select(static one => one.Name).ToHashSet(KeyText.Identity)
            );
        }

        ViewKey At(long release) => new(key.Application, key.Environment, key.Names, key.Labels, release);
    }
}
