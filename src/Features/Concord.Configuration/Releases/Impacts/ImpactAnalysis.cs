using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>
/// Computes the <see cref="ChangeImpact"/>. It examines all views and instances, whatever the caller may read, and
/// names only those that the caller may see.
/// </summary>
internal sealed class ImpactAnalysis(ChangeContext context)
{
    private readonly LockOutSearch _search = new(context);
    private readonly RestartCount _restarts = new(context.Before);
    private readonly Restorations _restorations = new(context);
    private readonly List<Denial> _denials = [];

    /// <summary>Those that get the change, and whether the caller may list them.</summary>
    private readonly List<(CountedInstance Instance, bool IsListed)> _served = [];
    private readonly List<(string Id, bool IsListed)> _onFixedRelease = [];
    private readonly Deletions _deletions = new(context);
    private readonly HashSet<MirroredView> _stoppedMirrors = [];
    private bool _hasGaps;

    private ILookup<ConfigPath, string> WrittenKeys =>
        field ??= context.Differences.ToLookup(static one => one.Path, static one => one.Key);

    public ChangeImpact Impact => field ??= Compute();

    /// <summary>The harms to instances, roles and mirrors, whether or not they are confirmed.</summary>
    public IEnumerable<Harm> Harms
    {
        get
        {
            _ = Impact;
            return FoundHarms();
        }
    }

    /// <summary>True if the change locks somebody out of one of these environments.</summary>
    public bool LocksOutOf(ScopePattern pattern)
    {
        _ = Impact;
        return LockedOut().Any(one => pattern.IsReachedFrom(new(one.View.Application, one.View.Environment)));
    }

    /// <summary>For webhooks, which are read outside of Concord's rights.</summary>
    public ChangeImpact WithoutNames() => ImpactText.Describe(Impact.WithoutNames(), context);

    private IEnumerable<(ViewKey View, string Who)> LockedOut() =>
        _denials
            .Where(static one => one.IsNew)
            .Select(static one => (one.View, one.Role is { } role ? $"role {role}" : $"user {one.Instances[0].User}"))
            .Concat(_stoppedMirrors.Select(static one => (one.View, $"mirror {one.Name}")));

    private IEnumerable<Harm> FoundHarms() =>
        LockedOut()
            .Select(static one => new Harm(
                Protocol.V1.Harms.LockOut,
                $"{one.View.Application}/{one.View.Environment} {one.Who}"
            ))
            .Concat(_deletions.Harms);

    private ChangeImpact Compute()
    {
        Try(AddAll);
        Vacancy? vacancy = null;
        Try(() => vacancy = CanarySearch.Foresee(context));
        var silent = context.Census?.Silent ?? [];
        var lockedOut = _denials.Where(static one => one.IsNew).SelectMany(static one => one.Instances);
        var ofDocuments = context.Request.DryRun ? context.HarmsOfDocuments : [];
        var impact = new ChangeImpact
        {
            Instances = _served
                .Select(static one => one.Instance)
                .Concat(lockedOut)
                .DistinctBy(static one => one.Id)
                .Count(),
            LockOuts = new LockOutSummary(context.Before.Rights).Of(_denials),
            Programs = Restarted(Restarter.Run, Restarter.PacedRun),
            PacedPrograms = Restarted(Restarter.PacedRun).Count,
            Workloads = Restarted(Restarter.KubernetesSync),
            SoleWorkloads = SoleWorkloads(),
            Vacancy = vacancy,
            WithoutCanary = Tally.Of(
                _served
                    .Where(static one => !one.Instance.CanBeCanary)
                    .Select(static one => (one.Instance.Id, one.IsListed))
            ),
            OnFixedRelease = Tally.Of(_onFixedRelease),
            DeletedFor = _deletions.Followers,
            StoppedMirrors = Tally.Of(_stoppedMirrors.Select(one => (one.Name, context.Before.Rights.IsRoot))),
            Unconfirmed = context.Request is { DryRun: true, IsKillSwitch: false }
                ? HarmPolicy.Unconfirmed(
                    context,
                    FoundHarms()
                        .Concat(HarmPolicy.OfRequest(context.Change))
                        .Concat(ofDocuments.Select(static one => one.Harm))
                )
                : [],
            Silent = silent,
            Incomplete = _hasGaps || silent.Count > 0,
        };
        impact = ImpactText.Describe(_restorations.AddTo(_restarts.AddTo(impact)), context);
        return impact with
        {
            Lines = [.. impact.Lines, .. ofDocuments.Select(static one => one.Line).Take(ConfigLimits.ProblemsListed)],
        };
    }

    private void AddAll()
    {
        foreach (var (view, instances) in context.Followed.Reached)
        {
            Try(() => AddFollowed(view, instances));
        }

        foreach (var (document, instances) in context.Followed.Documents)
        {
            Try(() => AddForeign(document, instances));
        }

        Try(AddUnnamed);
        foreach (var family in context.Followed.Fixed)
        {
            Try(() => AddFixed(family));
        }

        foreach (var scope in context.Affected)
        {
            Try(() => _denials.AddRange(_search.OfRoles(scope)));
        }

        foreach (var mirror in context.Census?.Mirrors(context.Before.Store) ?? [])
        {
            Try(() => AddMirror(mirror));
        }

        foreach (var canaries in context.ForCanaries)
        {
            Try(() => AddStaged(canaries));
        }

        foreach (var view in _restorations.IsPossible ? ReachedViews.Of(context) : [])
        {
            Try(() => _restorations.Add(context.EffectOn(view)));
        }
    }

    /// <summary>A view that is too large or unreadable must not fail the release that repairs it.</summary>
    private void Try(Action step)
    {
        context.Before.Checkpoint();
        try
        {
            step();
        }
        catch (Exception e) when (e is ConfigException or InvalidDataException)
        {
            _hasGaps = true;
        }
    }

    private void AddFollowed(ViewKey view, List<CountedInstance> instances)
    {
        var denials = _search.Among(view, instances).ToList();
        _denials.AddRange(denials);
        var effect = context.EffectOn(view);
        var isVisible = effect.IsVisibleTo(context.Visibility);
        if (isVisible && effect.Changes.Count == 0)
        {
            return;
        }

        var denied = denials.Select(static one => one.Instances[0].User).ToHashSet();
        var served = instances.FindAll(one => !one.IsRefused && !denied.Contains(one.User));
        var isListed = MayList(view);
        _served.AddRange(served.Select(one => (one, isListed)));
        _deletions.Add(effect, served.Select(one => (one.Id, isListed)));

        // A view of flags has the imported settings too, which its subscriber ignores.
        if (view.Names is not [FlagDocuments.Name])
        {
            var reading = served.Where(static one => one.Restarter == Restarter.None);
            _restarts.Add(effect, ChangedKeys(effect, isVisible), reading, isVisible);
        }
    }

    /// <summary>
    /// In a hidden view, exactly the written keys count as changed. Otherwise the counts would tell the caller whether
    /// a guess equals a hidden value, also by way of a reference or an import.
    /// </summary>
    private List<string> ChangedKeys(ViewEffect effect, bool isVisible)
    {
        if (isVisible)
        {
            return [.. effect.Changes.Where(static one => !one.IsFlag).Select(static one => one.Key)];
        }

        var paths = effect.Before.Layers.Concat(effect.After.Layers).Select(static layer => layer.Head.Path);
        var written = paths.Where(static path => path.Name != FlagDocuments.Name).SelectMany(path => WrittenKeys[path]);
        return [.. written.Distinct(KeyText.Identity)];
    }

    private void AddForeign(ForeignView document, List<CountedInstance> instances)
    {
        var effect = context.EffectOn(document);
        if (effect.Changes.Count > 0 || !effect.IsVisibleTo(context.Visibility))
        {
            _served.AddRange(instances.Select(one => (one, MayList(one.View))));
            _deletions.Add(effect, instances.Select(one => (one.Id, MayList(one.View))));
        }
    }

    private void AddUnnamed()
    {
        var unnamed = context.Foreign.Unnamed;
        var readers = (unnamed.Count > 0 ? context.Census?.Of(static _ => true) : null) ?? [];
        foreach (var one in readers.Where(one => !one.IsRefused && unnamed.Overlaps(one.Parts.Items)))
        {
            _served.Add((one, MayList(one.View)));
            _deletions.Add(one.View, (one.Id, MayList(one.View)));
        }
    }

    /// <summary>A mirror gets a release that passes a rollout at once, and with the rollout when that ends.</summary>
    private void AddMirror(MirroredView mirror)
    {
        var key = context.Followed.Newest(mirror.View);
        foreach (var side in context.ForCanaries.Append(context).Where(one => ReachedViews.IsReached(one, key)))
        {
            if (IsCopied(ResolvedView.Of(side.Baseline, key)) && !IsCopied(side.ViewAfter(key)))
            {
                _stoppedMirrors.Add(mirror);
            }
        }

        if (ReachedViews.IsReached(context, key) && context.EffectOn(key) is { Changes.Count: > 0 } effect)
        {
            _deletions.Add(effect, [($"the mirror {mirror.Name}", context.Before.Rights.IsRoot)]);
        }

        bool IsCopied(ResolvedView view) =>
            ViewSecrets.Of(view) is not { } secrets
            || (mirror.WithSecrets && secrets.Sources.All(path => path.Application == key.Application));
    }

    /// <summary>
    /// A rollout may stage other imports, with which the change needs other rights. That concerns all instances,
    /// because the rollout will reach them.
    /// </summary>
    private void AddStaged(ChangeContext canaries)
    {
        canaries.Census = context.Census;
        var search = new LockOutSearch(canaries);
        var known = _denials.Where(static one => one.IsNew).Select(Subject).ToHashSet();
        var found = canaries
            .Followed.Reached.SelectMany(one => search.Among(one.Key, one.Value))
            .Concat(canaries.Affected.SelectMany(search.OfRoles))
            .Where(one => one.IsNew && !known.Contains(Subject(one)))
            .ToList();
        var replaced = found.Select(Subject).ToHashSet();
        _denials.RemoveAll(one => replaced.Contains(Subject(one)));
        _denials.AddRange(found);

        static (ViewKey View, string? Role, string? User) Subject(Denial one) =>
            (one.View, one.Role, one.Instances is [var first, ..] ? first.User : null);
    }

    private void AddFixed(IGrouping<ViewKey, CountedInstance> family)
    {
        // A release that is pruned reaches nobody any more.
        if (ViewLayers.Find(context.Before, family.Key) is not null)
        {
            _denials.AddRange(_search.AmongFixed(family));
        }

        if (ReachedViews.IsReached(context, context.Followed.Newest(family.Key)))
        {
            _onFixedRelease.AddRange(family.Select(one => (one.Id, MayList(family.Key))));
        }
    }

    private bool MayList(ViewKey view) => context.Before.Rights.MayReadSome(view.Application, view.Environment);

    /// <summary>A step takes whole workloads, so such an environment keeps no stable pod.</summary>
    private Tally SoleWorkloads() =>
        Tally.Of(
            from one in _served
            where one.Instance.CanBeCanary
            group one by (one.Instance.View.Application, one.Instance.View.Environment) into environment
            let first = environment.First()
            where first.Instance.Restarter == Restarter.KubernetesSync
            where environment.All(other => other.Instance.Id == first.Instance.Id)
            select (first.Instance.Host, first.IsListed)
        );

    /// <summary>People know them by their hosts, and one host may run several.</summary>
    private Tally Restarted(params Restarter[] by)
    {
        var restarted = _served.FindAll(one => by.Contains(one.Instance.Restarter));
        return Tally.Of(restarted.Select(static one => (one.Instance.Host, one.IsListed))) with
        {
            Count = restarted.DistinctBy(static one => one.Instance.Id).Count(),
        };
    }
}
