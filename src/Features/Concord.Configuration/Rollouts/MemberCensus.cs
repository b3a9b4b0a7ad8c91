using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Rollouts;

/// <summary>The subscribers of one release at one member.</summary>
/// <param name="Stamp">Changes with the list.</param>
/// <param name="Subscribers">Null if the asker has this stamp already.</param>
internal sealed record MemberList(long Stamp, IReadOnlyList<Subscriber>? Subscribers);

/// <summary>
/// Lists the subscribers of this member whose settings one release changes. The list is made again only after some
/// subscriber has come, gone or reported. Thread-safe.
/// </summary>
internal sealed class MemberCensus(ConfigStore store, ConfigHub hub, long release)
{
    private readonly Lock _lock = new();
    private Task<MemberList>? _scan;
    private Task _outdated = Task.CompletedTask;
    private bool _restarts;

    // Only the one running scan uses these.
    private Dictionary<ConfigQuery, Func<string, bool>?> _changes = [];
    private MemberList _last = new(Random.Shared.NextInt64(), []);

    public Task<MemberList> ListAsync()
    {
        // A plan may get restarts on the way, and its subscribers then have workloads.
        var restarts = store.State().Rollout(release) is { Plan.Restarts: true };
        lock (_lock)
        {
            var isOutdated = _outdated.IsCompleted || restarts != _restarts;
            if (_scan is null || (_scan.IsCompleted && (isOutdated || !_scan.IsCompletedSuccessfully)))
            {
                (_outdated, _restarts) = (hub.Pushes.News.Next(), restarts);
                _scan = Task.Run(() => store.RunAsync(WorkClass.ConfigRefresh, Scan, CancellationToken.None, "census"));
            }

            return _scan;
        }
    }

    private MemberList Scan(ConfigState state)
    {
        var paths = Existence
            .RequireRecord(state, release, "release")
            .Items.Select(static item => item.ConfigPath)
            .ToList();
        var scopes = paths.Select(static path => new Scope(path.Application, path.Environment)).ToHashSet();
        var (rollout, revision) = (state.Rollout(release), state.RevisionOf(release) ?? 0);
        var changes = new Dictionary<ConfigQuery, Func<string, bool>?>();
        var found = new List<Subscriber>();
        foreach (var group in hub.Find(null, null).GroupBy(static one => one.Group))
        {
            if (group.Key.Key.Release != 0 || !group.Key.View.Selection.Layers.Scopes.Overlaps(scopes))
            {
                continue;
            }

            // The release may add or remove overlays, which divide a group.
            var after = At(group.Key.Key, release);
            var asked = paths.SelectMany(static path => path.Selector.Items).Select(static one => (one.Key, one.Value));
            HashSet<(string, string)> labels = [.. ViewLayers.Of(state, after).AskedLabels, .. asked];
            foreach (
                var part in group.GroupBy(one => (Labels: one.Labels.Only(labels), one.Query.IsTyped, one.Query.Parts))
            )
            {
                var query = new ConfigQuery(after.With(part.Key.Labels))
                {
                    IsTyped = part.Key.IsTyped,
                    Parts = part.Key.Parts,
                };
                changes[query] = _changes.TryGetValue(query, out var known) ? known : Changes(state, query, paths);
                if (changes[query] is { } isChanged)
                {
                    found.AddRange(
                        part.Select(one =>
                            Describe(one, rollout, revision) with
                            {
                                NeedsRestart = NeedsRestart(one, isChanged),
                            }
                        )
                    );
                }
            }
        }

        if (rollout is { IsActive: true })
        {
            found.AddRange(hub.Absent.LockedOutBy(release).Select(one => DescribeLockedOut(state, one, rollout)));
        }

        // A program without other settings ends just after its rejection. In a rollout, the gates notice that.
        found.AddRange(
            rollout is null
                ? hub.Absent.Rejecting(release).Select(one => DescribeAbsent(state, one, one.Status.Reason))
                : []
        );
        _changes = changes;
        var listed = Condense(found);
        return _last = listed.SequenceEqual(_last.Subscribers!) ? _last : new(Random.Shared.NextInt64(), listed);
    }

    /// <summary>An instance that overrides the changed keys would pass every gate without testing anything.</summary>
    /// <returns>Tells the changed keys, as a report names them. Null if the view does not change.</returns>
    private Func<string, bool>? Changes(ConfigState state, ConfigQuery query, List<ConfigPath> paths)
    {
        var after = query.Key;
        try
        {
            if (!query.Parts.IsEmpty && release > 1)
            {
                var effect = EffectiveDiff.Of(ViewOf(At(after, release - 1)).Stored, ViewOf(after).Stored);
                return PartChanges.AreIn(state, query.Parts, At(after, release - 1), after, effect)
                    ? static _ => true
                    : null;
            }

            if (ViewLayers.Of(state, after).Release != release)
            {
                return null;
            }

            if (release == 1)
            {
                return static _ => true;
            }

            var (old, now) = (ViewOf(At(after, release - 1)), ViewOf(after));
            if (query.VersionOf(old.Delivered) == query.VersionOf(now.Delivered))
            {
                return null;
            }

            var keys = EffectiveDiff.Of(old.Stored, now.Stored).Changes.Select(static one => one.Key).ToList();
            return after.Names is [FlagDocuments.Name] && !TouchesFlags(paths, keys, old.Stored, now.Stored)
                ? null
                : keys.Select(static key => ConfigNames.Shorten(key)).ToHashSet(KeyText.Identity).Contains;
        }
        catch (ConfigException)
        {
            // One side is pruned or too large. The instance counts, so that its rejection is not overlooked.
            return static _ => true;
        }

        CachedView ViewOf(ViewKey key) => hub.Resolver.Resolve(state, new(state, new(key)));
    }

    /// <summary>
    /// A view of flags has the imported settings too. Its subscriber ignores them, so it would pass every gate.
    /// </summary>
    private static bool TouchesFlags(List<ConfigPath> paths, List<string> keys, ResolvedView old, ResolvedView now) =>
        paths.Exists(static path => path.Name == FlagDocuments.Name)
        || FlagSet
            .NamesIn(old)
            .Union(FlagSet.NamesIn(now))
            .Intersect(keys.Select(FlagDocuments.EntryOf), KeyText.Identity)
            .Any();

    /// <summary>
    /// An abort could not take the keys of other releases back. A full list may lack those of this one.
    /// </summary>
    private static bool NeedsRestart(ViewSubscription one, Func<string, bool> isChanged) =>
        one.RestartKeys.Count == Protocol.V1.UsageLimits.RestartKeys
        || one.RestartKeys.Any(key => isChanged(key) || isChanged(KeyText.Normalise(key)));

    /// <param name="rollout">That of the release. While it is active, its canaries may have later releases too.</param>
    /// <param name="revision">The revision of the release.</param>
    private Subscriber Describe(ViewSubscription one, Rollout? rollout, long revision)
    {
        var (view, report, instance) = (one.Group.Published.View, one.Report, one.Instance);
        var isActive = rollout is { IsActive: true };
        var workload = rollout is { Plan.Restarts: true } ? instance.WorkloadIn(one.Query.Key) : null;
        var mayRecover = workload is not null && rollout!.State == RolloutState.Aborted && !one.IsSilent;
        var hasRelease = isActive ? view.Key.Staged == release : view.Release == release;

        // A section for another profile is no layer of the view, so it does not raise the view's release.
        hasRelease |= !isActive && !one.Query.Parts.IsEmpty && one.Group.View.Version.VerifiedAt >= revision;
        var version = one.Query.VersionOf(view);
        var (uptake, reason) = report switch
        {
            // Only its answer to the abort tells whether it must restart again.
            not { Applied: false } when mayRecover && (view.Key.Staged == release || report?.Version != version) => (
                Uptake.Pending,
                null
            ),

            // The instance has become a canary since, so its answer is about that rollout.
            _ when !isActive && view.IsStaged && view.Revision > revision => (Uptake.Superseded, null),
            { Applied: false } when report.Release == release || (hasRelease && report.Version == version) => (
                Uptake.Rejected,
                report.Reason
            ),
            _ when !isActive && view.Release > release => (Uptake.Superseded, null),
            _ when one.IsRefused && hasRelease => (Uptake.Rejected, LockOutReason(one.Refusal!)),
            null when one.Query.Instance is null || one.Connection.CarriesReports => (Uptake.Unreported, null),
            null when hasRelease && one.SentVersion == version => (Uptake.Delivered, null),
            { Applied: true } when hasRelease && report.Version == version => (Uptake.Applied, null),
            _ => (Uptake.Pending, (string?)null),
        };

        // A rollout judges its own canaries.
        var isOnLater = uptake == Uptake.Superseded && !view.IsStaged && report is not null;
        var later =
            !isOnLater ? null
            : one.IsRefused ? Uptake.Rejected
            : report!.Version != version ? Uptake.Pending
            : report.Applied ? (Uptake?)null
            : Uptake.Rejected;
        var pods = one.PodsWith(version);
        return new(instance.Id, instance.Host, view.Key.Application, one.Labels.Text, uptake)
        {
            // A canary has its stable pods until this member has learned of the step. They are no progress.
            Pods = pods is null || hasRelease ? pods : pods with { Ready = 0 },
            PodsRelease = pods is null ? 0 : view.Release,
            Reports = report is not null,
            Environment = one.Group.View.Selection.Environment,
            IsLockedOut = uptake == Uptake.Rejected && one.IsRefused,
            IsPaced = instance.ProgramRestarts == Protocol.V1.ProgramRestarts.Paced,
            IsWatched = one.IsWatched && (uptake == Uptake.Applied || (isOnLater && later is null)),
            Later = later,
            ConnectedUnixMs = one.ConnectedUnixMs,
            Workload = workload,
            RestartMode = one.RestartMode,
            Rejection = reason is null ? null : new(instance.Id, reason, SourcesOf(view.Layers)),
        };
    }

    /// <summary>A refused client asks again, or polls, and then has no subscription any more.</summary>
    private Subscriber DescribeLockedOut(ConfigState state, ConnectedInstance one, Rollout rollout) =>
        DescribeAbsent(state, one, LockOutReason(one.Status.AbsenceReason)) with
        {
            IsLockedOut = true,
            Workload = rollout.Plan.Restarts ? one.Status.Instance.WorkloadIn(one.Status.View) : null,
        };

    private Subscriber DescribeAbsent(ConfigState state, ConnectedInstance one, string reason)
    {
        var (instance, view) = (one.Status.Instance, one.Status.View);
        var sources = SourcesOf(ViewLayers.Of(state, At(view.With(one.Labels), release)));
        return new(instance.Id, instance.Host, view.Application, one.Labels.Text, Uptake.Rejected)
        {
            Reports = true,
            Environment = state.Spelled(view.Application, view.Environment),
            Rejection = new(instance.Id, reason, sources),
        };
    }

    private static string LockOutReason(string refusal) => $"Its user may not read the settings. {refusal}";

    private static List<string> SourcesOf(ViewLayers view) =>
        [.. view.Layers.Select(static layer => layer.Head.Path.Text)];

    /// <summary>One entry for each instance, and only a few of their reasons.</summary>
    private static List<Subscriber> Condense(List<Subscriber> found)
    {
        var reasons = 0;
        return
        [
            .. found
                .OrderByDescending(static one => (one.Uptake, one.Later, one.NeedsRestart, one.RestartMode))
                .ThenBy(static one => one.Application, StringComparer.Ordinal)
                .DistinctBy(static one => (one.Id, one.Workload))
                .Select(one =>
                    one.Rejection is null || ++reasons <= Finding.KeptMax ? one : one with { Rejection = null }
                ),
        ];
    }

    private static ViewKey At(ViewKey key, long release) =>
        new(key.Application, key.Environment, key.Names, key.Labels, release);
}
