using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Routing;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Checks the documents that steer traffic. When one is uploaded, its fields and values are checked. Missing fields may
/// be in another layer. When it is published, every view that callers and gateways follow is checked as a whole.
/// </summary>
public static class TrafficCheck
{
    /// <exception cref="ConfigException">A field or value of the document is invalid.</exception>
    public static void Layer(ConfigPath path, ConfigNode tree)
    {
        if (TrafficDocuments.IsJudged(path.Application))
        {
            Refuse(
                path,
                "",
                TrafficDocuments.FaultsOf(path.Application, path.Name, NodeOf(tree, null), isLayer: true),
                DocumentTree.DocumentField
            );
        }
    }

    /// <summary>
    /// Checks a new draft for overlapping routes, if it is the only layer of its view. Otherwise another layer may
    /// give them an order, and only the release can tell. Overlaps that were published before block no draft.
    /// </summary>
    /// <exception cref="ConfigException">Two routes match some requests equally well.</exception>
    public static void Overlaps(ConfigState state, ConfigPath path, ConfigNode tree)
    {
        if (
            path.Application != TrafficDocuments.GatewayApplication
            || path.Environment == ConfigNames.DefaultEnvironment
            || TrafficDocuments.OverlapsOf(NodeOf(tree, null), LongWork.Step) is not { Count: > 0 } overlaps
        )
        {
            return;
        }

        var isAlone = !state
            .AllHeads(path.Application)
            .Where(static head => !head.Removed)
            .Select(static head => head.Path)
            .Concat(state.DraftPaths(path.Application))
            .Any(other =>
                other != path
                && (other.IsImports || other.Name == path.Name)
                && (other.Environment == path.Environment || other.Environment == ConfigNames.DefaultEnvironment)
            );
        if (
            isAlone
            && (
                state.Head(path) is not { Removed: false } published
                || TrafficDocuments.OverlapsOf(NodeOf(state.Tree(published), null), LongWork.Step).Count == 0
            )
        )
        {
            Refuse(path, "", overlaps, DocumentTree.DocumentField);
        }
    }

    /// <summary>
    /// The views that callers and gateways follow, one for each configuration. Only those that the release can change
    /// are returned. Otherwise the cost would grow with the number of services.
    /// </summary>
    public static IEnumerable<IReadOnlyList<string>> Stacks(
        ConfigState after,
        Scope scope,
        IReadOnlyList<ReleaseStep> steps
    )
    {
        // Callers and gateways follow the default configuration even if its view consists of imports alone.
        var names = ViewKey
            .OfAll(after, scope.Application, scope.Environment)
            .Names.Prepend(ConfigNames.DefaultName)
            .Distinct()
            .ToList();
        var touched = steps
            .Select(static step => step.Path)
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

    public static bool IsValid(ResolvedView view) => FaultsOf(view, static _ => true).Count == 0;

    /// <summary>False also for the view of a gateway that has only settings of its process.</summary>
    public static bool HasValidRules(ResolvedView view) =>
        (
            view.Key.Application == TrafficDocuments.GatewayApplication
                ? view.Tree.TryGet(TrafficDocuments.RoutesSection, out var routes) && routes.Children.Count > 0
                : view.Settings.Count > 0
        ) && IsValid(view);

    /// <summary>Checks one view after a release.</summary>
    /// <param name="before">Problems that the view had in this state do not count. Null if all count.</param>
    /// <param name="seen">The view as the publisher may see it. It may be the same one.</param>
    /// <exception cref="ConfigException">Callers or gateways could not use the view any more.</exception>
    public static void View(
        ConfigState? before,
        ResolvedView view,
        ResolvedView seen,
        PublisherVisibility sight,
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
        var isKnown = sight.KnowsEnvironment(view);
        var path = new ConfigPath(
            view.Key.Application,
            isKnown ? view.Key.Environment : ConfigNames.DefaultEnvironment,
            view.Key.Names[^1],
            view.Layers.Layers.Any(layer =>
                layer.Head.Path.Selector.Equals(view.Key.Labels) && sight.MaySee(layer.Head.Path)
            )
                ? view.Key.Labels
                : Labels.Empty
        );
        if (fresh.Count > 0 && !ReferenceEquals(seen, view))
        {
            var shown = FaultsOf(seen, setting => sight.MaySee(seen.Layers.Layers[setting.Raw.Layer].Head.Path))
                .Select(static fault => fault.Message)
                .ToHashSet();
            fresh = fresh.FindAll(fault => shown.Contains(fault.Message));
            if (
                fresh.Count == 0
                || view.Layers.Layers.Any(layer => layer.Head.Path.Name == path.Name && !sight.MaySee(layer.Head.Path))
            )
            {
                throw ViewCheck.Unseen(ConfigErrorCode.MalformedDocument, removed());
            }
        }

        var seenBy = isKnown
            ? $"{view.Key.Application}/{view.Key.Environment}/{string.Join('+', view.Key.Names)}"
            : ViewCheck.HiddenEnvironment;
        Refuse(path, $" as {seenBy} has it", fresh, "targets");
    }

    private static IReadOnlyList<DocumentFault> FaultsOf(ResolvedView view, Func<ResolvedSetting, bool> isShown) =>
        TrafficDocuments.FaultsOf(
            view.Key.Application,
            view.Key.Names[^1],
            DocumentNode.FromSettings(
                view.Settings.Where(isShown).Select(static setting => KeyValuePair.Create(setting.Key, setting.Value))
            ),
            isLayer: false,
            LongWork.Step
        );

    private static void Refuse(ConfigPath path, string seen, IReadOnlyList<DocumentFault> faults, string field)
    {
        if (faults.Count == 0)
        {
            return;
        }

        var more = faults.Count switch
        {
            1 => "",
            2 => " There is one more problem.",
            _ => $" There are {faults.Count - 1} more problems.",
        };
        throw new ConfigException(
            new ConfigError(
                ConfigErrorCode.MalformedDocument,
                $"{path}: {faults[0].Message.TrimEnd('.')}{seen}.{more}",
                field,
                faults[0].Remedy
            )
            {
                Path = path,
                Line = faults[0].Line,
                Column = faults[0].Column,
            }
        );
    }

    private static DocumentNode NodeOf(ConfigNode node, string? path)
    {
        var value = node.Value ?? node.Children.FirstOrDefault()?.Value;
        var result = new DocumentNode(node.Name, path ?? "", node.Value?.Text, value?.Line ?? 0, value?.Column ?? 0);
        foreach (var child in node.Children)
        {
            result.Add(NodeOf(child, KeyText.Join(path, child.Name)));
        }

        return result;
    }
}
