using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Routing;

namespace Concord.Configuration.Releases;

/// <summary>Checks the routing rules or routes of a view as a whole, as callers and gateways read them.</summary>
internal sealed class TrafficViewCheck(Action checkpoint)
{
    /// <summary>
    /// The views that callers and gateways follow, one for each configuration. Only those that the release can change
    /// are returned. Otherwise the cost would grow with the number of services.
    /// </summary>
    public static IEnumerable<IReadOnlyList<string>> Stacks(
        ConfigState after,
        Scope scope,
        IReadOnlyList<DocumentChange> changes
    )
    {
        // Callers and gateways follow the default configuration even if its view consists of imports alone.
        var names = ViewKey
            .OfAll(after, scope.Application, scope.Environment)
            .Names.Prepend(ConfigNames.DefaultName)
            .Distinct()
            .ToList();
        var touched = changes
            .Select(static change => change.Path)
            .Select(path =>
                path.Application == scope.Application && !path.IsImports ? path.Name : TrafficDocuments.AllServices
            )
            .ToHashSet();
        var concerned = touched.Contains(TrafficDocuments.AllServices) ? names : names.FindAll(touched.Contains);
        return concerned.Select(name =>
            scope.Application == TrafficDocuments.RoutingApplication && name != TrafficDocuments.AllServices
                ? (IReadOnlyList<string>)[TrafficDocuments.AllServices, name]
                : [name]
        );
    }

    public bool IsValid(ResolvedView view) => FaultsOf(view, static _ => true).Count == 0;

    /// <summary>False also for the view of a gateway that has only settings of its process.</summary>
    public bool HasValidRules(ResolvedView view) =>
        (
            view.Key.Application == TrafficDocuments.GatewayApplication
                ? view.Tree.TryGet(TrafficDocuments.RoutesSection, out var routes) && routes.Children.Count > 0
                : view.Settings.Count > 0
        ) && IsValid(view);

    /// <summary>Checks one view after a release.</summary>
    /// <param name="before">Problems that the view had in this state do not count. Null if all count.</param>
    /// <param name="seen">The view as the publisher may see it. It may be the same one.</param>
    /// <exception cref="ConfigException">Callers or gateways could not use the view any more.</exception>
    public void View(
        ConfigState? before,
        ResolvedView view,
        ResolvedView seen,
        PublisherVisibility visibility,
        Func<IEnumerable<string>> removed
    )
    {
        var faults = FaultsOf(view, static _ => true);
        if (faults.Count == 0)
        {
            return;
        }

        var known = (before is null ? [] : FaultsOf(ResolvedView.Of(before, view.Key), static _ => true))
            .Select(static fault => fault.Message)
            .ToHashSet();
        var fresh = faults.Where(fault => !known.Contains(fault.Message)).ToList();
        var isKnown = visibility.KnowsEnvironment(view);
        var path = new ConfigPath(
            view.Key.Application,
            isKnown ? view.Key.Environment : ConfigNames.DefaultEnvironment,
            view.Key.Names[^1],
            view.Layers.Layers.Any(layer =>
                layer.Head.Path.Selector.Equals(view.Key.Labels) && visibility.MaySee(layer.Head.Path)
            )
                ? view.Key.Labels
                : Labels.Empty
        );
        if (fresh.Count > 0 && !ReferenceEquals(seen, view))
        {
            var shown = FaultsOf(seen, setting => visibility.MaySee(seen.Layers.Layers[setting.Raw.Layer].Head.Path))
                .Select(static fault => fault.Message)
                .ToHashSet();
            fresh = fresh.FindAll(fault => shown.Contains(fault.Message));
            if (
                fresh.Count == 0
                || view.Layers.Layers.Any(layer =>
                    layer.Head.Path.Name == path.Name && !visibility.MaySee(layer.Head.Path)
                )
            )
            {
                throw ViewCheck.Unseen(ConfigErrorCode.MalformedDocument, removed());
            }
        }

        var seenBy = isKnown
            ? $"{view.Key.Application}/{view.Key.Environment}/{string.Join('+', view.Key.Names)}"
            : ViewCheck.HiddenEnvironment;
        TrafficCheck.Refuse(path, $" as {seenBy} has it", fresh, "targets");
    }

    private IReadOnlyList<DocumentFault> FaultsOf(ResolvedView view, Func<ResolvedSetting, bool> isShown) =>
        TrafficDocuments.FaultsOf(
            view.Key.Application,
            view.Key.Names[^1],
            DocumentNode.FromSettings(
                view.Settings.Where(isShown).Select(static setting => KeyValuePair.Create(setting.Key, setting.Value))
            ),
            isLayer: false,
            checkpoint
        );
}
