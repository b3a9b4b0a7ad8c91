using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Routing;

namespace Concord.Configuration.Releases;

/// <summary>
/// Lists the views that stand for an environment, without resolving them. Instances may combine names and labels in
/// exponentially many ways, so these have one overlay at a time.
/// </summary>
internal static class ReachedViews
{
    /// <summary>The environments, importers and defaults that a release may change.</summary>
    public static IEnumerable<Scope> ScopesOf(ChangeContext context) =>
        context
            .Affected.Union(AffectedScopes.OfImportedDefaults(context.Before, context.Change.Documents, except: []))
            .Union(AffectedScopes.OfOwnDefaults(context.Before, context.Change.Documents, except: []));

    public static IEnumerable<ViewKey> Of(ChangeContext context) =>
        ScopesOf(context).SelectMany(scope => Of(context, scope));

    public static IEnumerable<ViewKey> Of(ChangeContext context, Scope scope) =>
        In(scope, context.Baseline, context.After).Where(key => IsReached(context, key));

    /// <summary>The views that exist in one of the states, so also those of configurations that are removed.</summary>
    public static IEnumerable<ViewKey> In(Scope scope, params ConfigState[] states) =>
        from names in Stacks(scope, states)
        let plain = new ViewKey(scope.Application, scope.Environment, names, Labels.Empty)
        from labels in states
            .SelectMany(state => ViewLayers.Of(state, plain).Selectors)
            .Distinct()
            .OrderBy(static labels => labels.Text, StringComparer.Ordinal)
            .Prepend(Labels.Empty)
        select plain.With(labels);

    /// <summary>True if the view has a planned layer, which has no release yet, or other layers than before.</summary>
    public static bool IsReached(ChangeContext context, ViewKey key)
    {
        var after = ViewLayers.Of(context.After, key);
        return IsPlanned(after) || IsReached(ViewLayers.Of(context.Baseline, key), after);
    }

    public static bool IsReached(ViewLayers before, ViewLayers after) =>
        IsPlanned(after) || !after.Layers.SequenceEqual(before.Layers);

    /// <summary>APP/ENV[/NAME+NAME][@labels], for people.</summary>
    public static string NameOf(ViewKey key) =>
        $"{key.Application}/{key.Environment}"
        + (key.Names is [ConfigNames.DefaultName] ? "" : "/" + string.Join('+', key.Names))
        + (key.Labels.IsEmpty ? "" : "@" + key.Labels.Text);

    private static bool IsPlanned(ViewLayers view) => view.Layers.Any(static layer => layer.Head.Release == 0);

    /// <summary>
    /// All configurations together, then the default one alone and with each other one. Those that steer traffic are
    /// never read all together.
    /// </summary>
    private static IEnumerable<string[]> Stacks(Scope scope, ConfigState[] states)
    {
        string[] all =
        [
            .. states
                .SelectMany(state => ViewKey.OfAll(state, scope.Application, scope.Environment).Names)
                .Distinct()
                .DefaultIfEmpty(ConfigNames.DefaultName)
                .OrderBy(static name => name != ConfigNames.DefaultName)
                .ThenBy(static name => name, StringComparer.Ordinal),
        ];
        var apart = all.Select(name => Array.FindAll(all, one => one == name || one == ConfigNames.DefaultName));
        return TrafficDocuments.IsJudged(scope.Application)
            ? apart
            : apart.Where(names => names.Length < all.Length).Prepend(all);
    }
}
