using Concord.Admission;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <summary>One attempt to make a change, as validators and policies see it.</summary>
public sealed class ChangeContext(ConfigState before, ChangeSet change, ReleaseRequest request, DateTimeOffset time)
{
    /// <summary>The memory of an effect without changes: the layers of its two sides.</summary>
    private const int EffectBytes = 4096;

    private readonly List<Comparison> _comparisons = [];
    private readonly List<Operation> _writes = [];
    private readonly Dictionary<ViewKey, ResolvedView> _views = [];
    private long _viewBytesLeft = Math.Min(8 << 20, ProcessLimits.MemoryBytes / 128);
    private readonly Dictionary<object, ViewEffect> _effects = [];
    private long _effectBytesLeft = Math.Min(8 << 20, ProcessLimits.MemoryBytes / 128);
    private readonly Dictionary<Scope, bool> _goesBack = [];
    private readonly List<string> _warnings = [];
    private ResolvedView? _lastView;
    private ImpactAnalysis? _analysis;
    private FollowedViews? _followed;

    public ChangeSet Change => change;

    public ReleaseRequest Request => request;

    public DateTimeOffset Time => time;

    /// <summary>The number that the release will have.</summary>
    public long Number { get; } = before.LastRelease().Number + 1;

    public ConfigState Before => before;

    public ConfigState After { get; } =
        before.With(change.Documents.Select(static one => new PlannedChange(one.Path, one.After)));

    /// <summary>
    /// <see cref="Before"/>, without the unreadable heads that the change repairs. They have no views.
    /// </summary>
    internal ConfigState Baseline =>
        field ??= before.With(
            change
                .Paths.Where(path => before.Head(path) is { IsUnreadable: true })
                .Select(static path => new PlannedChange(path, null))
        );

    /// <summary>What an error may show. The other members ignore the actor's permissions.</summary>
    public PublisherVisibility Visibility { get; } = new(before, change.Documents);

    /// <summary>
    /// The environments whose views may change, importers included. An application's defaults are listed only if it has
    /// no environment, because they may leave keys to the environments.
    /// </summary>
    public IReadOnlyList<Scope> Affected => field ??= [.. AffectedScopes.Of(before, After, change.Documents)];

    /// <summary>The foreign documents that may change. Their clients get values that no merged view shows.</summary>
    internal ReachedDocuments Foreign => field ??= new(this);

    /// <summary>The changed keys of all documents.</summary>
    /// <exception cref="ConfigException">They exceed <see cref="ConfigLimits.DifferenceCharacters"/>.</exception>
    public IReadOnlyList<KeyDifference> Differences => field ??= Compare();

    /// <summary>The published drafts to which others than the actor have contributed.</summary>
    public IReadOnlyList<DraftedByOthers> Others =>
        field ??= [
            .. change
                .Documents.Where(static one => one.Draft is not null)
                .Select(one => new DraftedByOthers(
                    one.Path,
                    DraftAuthors.Others(before, one.Draft!, change.Actor.Author)
                ))
                .Where(static drafted => drafted.Authors.Count > 0),
        ];

    /// <summary>The audit entry that commits with the release. A policy may amend it.</summary>
    public AuditEvent Audit
    {
        get => field ??= ReleaseAudit.Of(this);
        set;
    }

    /// <summary>
    /// A policy demands the rollout of the request, so its steps may be skipped only in an emergency.
    /// </summary>
    public bool RequiresRollout { get; set; }

    /// <summary>Null unless the release was reviewed or is an emergency.</summary>
    public Clearance? Clearance { get; set; }

    public IReadOnlyList<Comparison> Comparisons => _comparisons;

    public IReadOnlyList<Operation> Writes => _writes;

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>
    /// Set if this is the change as the canaries of a rollout get it: the same change for all others.
    /// </summary>
    internal ChangeContext? Stable { get; init; }

    /// <summary>This change as the canaries get it, for each rollout that it passes.</summary>
    internal List<ChangeContext> ForCanaries { get; } = [];

    /// <summary>Null if no instances are counted. A new one voids the <see cref="Impact"/>.</summary>
    public InstanceCensus? Census
    {
        get;
        set
        {
            if (!ReferenceEquals(field, value))
            {
                (field, _analysis, _followed) = (value, null, null);
            }
        }
    }

    /// <summary>The other members are still counting their instances.</summary>
    internal bool IsCensusPending { get; init; }

    /// <summary>A stage cannot decide without the pending census. The change is planned again with it.</summary>
    internal bool NeedsCensus { get; set; }

    /// <summary>What the change does to the running fleet, as far as the actor may see it.</summary>
    public ChangeImpact Impact => Analysis.Impact;

    internal ImpactAnalysis Analysis => _analysis ??= new(this);

    internal List<(Harm Harm, ImpactLine Line)> HarmsOfDocuments => field ??= DocumentHarms.Of(this);

    internal FollowedViews Followed => _followed ??= new(this, Census?.Of);

    /// <summary>An affected view has secrets.</summary>
    internal bool ReachesSecrets { get; set; }

    /// <summary>The effective settings after the change, for each of its <see cref="ReachedViews"/>.</summary>
    public IEnumerable<ResolvedView> AffectedViews() => ReachedViews.Of(this).Select(ViewAfter);

    /// <summary>The views that change, in a stable order. Each is compared when it is first needed.</summary>
    public IEnumerable<ViewEffect> Effects() =>
        ReachedViews.Of(this).Select(EffectOn).Where(static one => one.Changes.Count > 0);

    /// <summary>All stages share the result. Only a change of many megabytes is compared more than once.</summary>
    public ViewEffect EffectOn(ViewKey key) =>
        _effects.GetValueOrDefault(key)
        ?? Keep(
            key,
            key.Names is [FlagDocuments.Name]
                ? EffectiveDiff.Of(DeliveredFlags(Baseline, key), DeliveredFlags(After, key))
                : EffectiveDiff.Of(ResolvedView.Of(Baseline, key), ViewAfter(key))
        );

    /// <inheritdoc cref="EffectOn(ViewKey)"/>
    public ViewEffect EffectOn(ForeignView document) =>
        _effects.GetValueOrDefault(document) ?? Keep(document, EffectiveDiff.Of(document, Baseline, After));

    /// <summary>Null for a view that is too large to merge. That must not fail the release that shrinks it.</summary>
    internal ViewEffect? TryEffectOn(ViewKey key) => UnlessTooLarge(() => EffectOn(key));

    /// <inheritdoc cref="TryEffectOn(ViewKey)"/>
    internal ViewEffect? TryEffectOn(ForeignView document) => UnlessTooLarge(() => EffectOn(document));

    /// <inheritdoc cref="GoingBack.Holds"/>
    internal bool GoesBackIn(Scope scope) =>
        Stable?.GoesBackIn(scope)
        ?? (_goesBack.TryGetValue(scope, out var known) ? known : _goesBack[scope] = GoingBack.Holds(this, scope));

    /// <summary>
    /// Several stages need the same views, so the first few megabytes of them are resolved only once.
    /// </summary>
    internal ResolvedView ViewAfter(ViewKey key)
    {
        if ((key.Equals(_lastView?.Key) ? _lastView : _views.GetValueOrDefault(key)) is not { } view)
        {
            _lastView = view = ResolvedView.Of(After, key);
            if (_viewBytesLeft > 0 && (_viewBytesLeft -= view.HeldBytes) > 0)
            {
                _views.Add(key, view);
            }
        }

        return view;
    }

    /// <summary>
    /// Reads a key, and requires that it is unchanged at the commit. Use it for everything that is not published
    /// configuration, because the release counter covers only that.
    /// </summary>
    public KeyVersion? Read(ReadOnlyMemory<byte> key)
    {
        var item = before.Store.Get(key.Span);
        Require(Unchanged.Key(key, item?.ModRevision ?? 0));
        return item;
    }

    /// <summary>If a comparison fails at the commit, the change is planned and checked again.</summary>
    public void Require(params IEnumerable<Comparison> comparisons) => _comparisons.AddRange(comparisons);

    /// <summary>Adds writes to the transaction of the release. The actor needs no permission for their keys.</summary>
    public void Write(params IEnumerable<Operation> writes) => _writes.AddRange(writes);

    /// <summary>Tells the publisher something that does not prevent the change.</summary>
    public void Warn(string text) => _warnings.Add(text);

    private static ResolvedView DeliveredFlags(ConfigState state, ViewKey key) =>
        ResolvedView.Of(state, key, ViewLayers.Of(state, key).WithoutUnusedImports());

    private static ViewEffect? UnlessTooLarge(Func<ViewEffect> compare)
    {
        try
        {
            return compare();
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.TooLarge)
        {
            return null;
        }
    }

    private ViewEffect Keep(object key, ViewEffect effect)
    {
        var bytes = EffectBytes + (sizeof(char) * effect.Changes.Sum(static one => one.Characters));
        if (_effectBytesLeft > 0 && (_effectBytesLeft -= bytes) > 0)
        {
            _effects.Add(key, effect);
        }

        return effect;
    }

    private List<KeyDifference> Compare()
    {
        var differences = new List<KeyDifference>();
        var characters = 0L;
        foreach (var document in change.Documents)
        {
            before.Checkpoint();
            foreach (var difference in KeyDiff.Of(document.Path, document.Before, document.After))
            {
                characters += difference.Characters;
                KeyDiff.CheckSize(characters);
                differences.Add(difference);
            }
        }

        return differences;
    }
}
