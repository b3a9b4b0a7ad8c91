using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <summary>Finds who still has a flag that one document turns off.</summary>
/// <param name="path">That document, with this cluster's name of the environment.</param>
internal sealed class FlagOff(ConfigPath path, string name)
{
    private const string Hidden = "a place that you may not read";

    /// <summary>
    /// The overlays of the same environment that can override the document, lowest first. One of them outranks each
    /// overlay that the readers of the document may have, also one of the defaults. It need not exist yet.
    /// </summary>
    public IEnumerable<ConfigPath> Overlays(ConfigState state) =>
        from view in ViewsIn(state, path.Environment)
        where !view.Labels.Equals(path.Selector) && ViewLayers.Of(state, view).Access.IsGrantedTo(state.Rights)
        orderby view.Labels.Count
        select path with
        {
            Selector = view.Labels,
        };

    /// <summary>Turning a flag on changes no overlay, because nobody knows why it is off there.</summary>
    public IEnumerable<ConfigPath> OverlaysWithFlagOff(ConfigState state) =>
        Overlays(state)
            .Where(one => FlagSet.Of(ResolvedView.Of(state, FlagSet.KeyOf(one))).Find(name) is { IsEnabled: false });

    /// <summary>Among the views that have the document as a layer.</summary>
    public IEnumerable<ResolvedView> ViewsWithFlagOn(ConfigState state) =>
        from environment in Environments(state)
        from key in ViewsIn(state, environment)
        let view = ResolvedView.Of(state, key)
        where FlagSet.Of(view).Find(name) is { IsEnabled: true }
        select view;

    /// <summary>The places, each completing "It stays on".</summary>
    public IEnumerable<string> Places(ConfigState state) =>
        ViewsWithFlagOn(state)
            .Concat(ImportersWithFlagOn(state))
            .Select(view => $"in {(view.Access.IsGrantedTo(state.Rights) ? ReachedViews.NameOf(view.Key) : Hidden)}")
            .Distinct();

    /// <summary>The instances that no release reaches, each completing "It stays on".</summary>
    public IEnumerable<string> Instances(ConfigState state, InstanceCensus census) =>
        from one in Followers(census)
        where one.View.Labels.Match(path.Selector) && (one.IsRefused || one.View.Release > 0)
        group one.Host by (one.View.Environment, one.View.Release, one.View.Labels) into same
        where same.Key.Release == 0 || WasOn(state, same.Key.Environment, same.Key.Labels, same.Key.Release)
        from host in same
        group state.Rights.MayReadSome(path.Application, same.Key.Environment) && host.Length > 0
            ? ConfigNames.Shorten(host)
            : "an instance" by same.Key.Release into hosts
        select $"for {Refusal.Some(hosts.Distinct().ToList())} "
            + (hosts.Key == 0 ? "(locked out)" : $"(fixed at release {hosts.Key})");

    /// <summary>A misspelt label makes an overlay that nobody gets. It completes "It stays on".</summary>
    public IEnumerable<string> Unselected(InstanceCensus census) =>
        Followers(census).ToList() is [_, ..] all && !all.Exists(one => one.View.Labels.Match(path.Selector))
            ? [$"for all connected instances, because none has the labels {path.Selector.Text}"]
            : [];

    private IEnumerable<CountedInstance> Followers(InstanceCensus census) =>
        census.Of(view =>
            view.Application == path.Application
            && view.Names.Contains(FlagDocuments.Name)
            && (path.Environment == ConfigNames.DefaultEnvironment || Reach.AreSame(view.Environment, path.Environment))
        );

    private IEnumerable<ResolvedView> ImportersWithFlagOn(ConfigState state) =>
        from scope in AffectedScopes.Of(state, state, [new(path, 0, null, null)])
        where scope.Application != path.Application
        from key in ViewsIn(state, scope.Environment, scope.Application)
        where ViewLayers.Of(state, key).Layers.Any(layer => layer.Head.Path == path)
        let view = ResolvedView.Of(state, key)
        where FlagSet.Of(view).Find(name) is { IsEnabled: true }
        select view;

    private bool WasOn(ConfigState state, string environment, Labels labels, long release)
    {
        var key = new ViewKey(path.Application, environment, [FlagDocuments.Name], labels, release);

        // The instance of a pruned release keeps what it has, and that is not known any more.
        return ViewLayers.Find(state, key) is null
            || FlagSet.Of(ResolvedView.Of(state, key)).Find(name) is { IsEnabled: true };
    }

    private IEnumerable<string> Environments(ConfigState state) =>
        path.Environment == ConfigNames.DefaultEnvironment
            ? state
                .PublishedEnvironments(path.Application)
                .Append(path.Environment)
                .Union(
                    state
                        .StagedPaths()
                        .Where(one => one.Application == path.Application)
                        .Select(static one => one.Environment)
                )
            : [path.Environment];

    /// <summary>The view of the document's readers, and that of those among them who have one more overlay.</summary>
    private IEnumerable<ViewKey> ViewsIn(ConfigState state, string environment, string? importer = null)
    {
        var own = FlagSet.KeyOf(path with { Application = importer ?? path.Application, Environment = environment });
        return ViewLayers
            .Of(state, own)
            .Selectors.Select(selector => selector.Items.Union(path.Selector.Items).ToList())
            .Where(static both =>
                both.Count <= ConfigLimits.Labels && both.DistinctBy(static one => one.Key).Count() == both.Count
            )
            .Select(both => own.With(Labels.From(both, "id")))
            .Prepend(own)
            .Distinct();
    }
}
