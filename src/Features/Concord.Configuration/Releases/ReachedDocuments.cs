using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Lists the foreign documents that a change reaches, as <see cref="ReachedViews"/> lists the views.</summary>
internal sealed class ReachedDocuments(ChangeContext context)
{
    private readonly ConfigState[] _states = [context.Baseline, context.After];

    private ForeignIndex Names => field ??= context.Before.ForeignNames;

    /// <summary>The changed configurations of migrated applications. Most changes have none.</summary>
    private HashSet<(string Application, string Name)> Changed =>
        field ??= [
            .. context
                .Change.Paths.Where(path => Names.HasApplication(path.Application))
                .Select(static path => (path.Application, path.Name)),
        ];

    /// <summary>The parts whose name is removed, or leads to other layers afterwards.</summary>
    public HashSet<NamedPart> Unnamed =>
        field ??=
            context.Change.Paths.Any(NameList.IsList) && ForeignIndexCache.Read(context.After) is var after
                ?
                [
                    .. from name in Names.All
                    let kept = after.Find(name.System, name.Name)?.Parts ?? []
                    from part in name.Parts
                    where !kept.Any(one => one.Path.Main == part.Path.Main)
                    select new NamedPart(name.System, part.Path),
                ]
                : [];

    public IEnumerable<ForeignView> All => Changed.Count == 0 ? [] : Of(ReachedViews.ScopesOf(context));

    /// <summary>What the clients of some environments may read, also from the applications that they import.</summary>
    public IEnumerable<ForeignView> Of(params IEnumerable<Scope> scopes) =>
        Changed.Count == 0
            ? []
            : scopes.SelectMany(scope => ReachedViews.In(scope, _states)).SelectMany(In).Distinct().Where(IsReached);

    /// <summary>The reached documents of a client that reads these parts through a view.</summary>
    public IEnumerable<ForeignView> ReadBy(ViewKey view, NamedParts parts) =>
        Changed.Count == 0 ? [] : parts.Items.Select(part => Canonical(view, part)).Where(IsReached);

    /// <summary>The changes of a document that the effect on its view does not show.</summary>
    public static List<KeyDifference> Hidden(ViewEffect document, ViewEffect view)
    {
        var shown = view.Changes.ToDictionary(static one => one.Key, KeyText.Identity);
        return [.. document.Changes.Where(one => !IsShown(one))];

        bool IsShown(KeyDifference change) =>
            shown.TryGetValue(change.Key, out var same)
            && (change.Kind == KeyChangeKind.Removed || same.Path == change.Path || same.New == change.New);
    }

    /// <summary>
    /// False if its view shows the change. For a view that the publisher may not read, the answer must not depend on
    /// its values.
    /// </summary>
    public bool NeedsOwnPreview(ForeignView document) =>
        context.TryEffectOn(document) is not { } own
        || context.TryEffectOn(document.View) is not { } view
        || !own.IsVisibleTo(context.Visibility)
        || !view.IsVisibleTo(context.Visibility)
        || Hidden(own, view).Count > 0;

    /// <summary>SYSTEM:NAME, with the view if that has overrides of its own.</summary>
    public string NameOf(ForeignView document)
    {
        var (name, view) = (document.NameIn(Names), document.View);
        if (document.Part is null)
        {
            return view.Labels.IsEmpty ? name : $"{name}@{view.Labels.Text}";
        }

        return view.Equals(HomeOf(document.Part.Path)) ? name : $"{name} in {ReachedViews.NameOf(view)}";
    }

    private static ViewKey HomeOf(ConfigPath part) =>
        new(part.Application, part.Environment, [part.Name], part.Audience);

    /// <summary>It goes by scopes, because a section for another profile is no layer of the view.</summary>
    private IEnumerable<ForeignView> In(ViewKey view) =>
        SpringStack(view)
            .Concat(
                from state in _states
                let layers = ViewLayers.Of(state, view)
                from source in layers.Scopes
                from path in state.Heads(source.Application, source.Environment).Select(static head => head.Path)
                where
                    Changed.Contains((path.Application, path.Name))
                    && view.Labels.Match(path.Audience)
                    && (
                        path.Application == view.Application
                        || layers.FoundImports.Contains(new(path.Application, path.Name))
                    )
                from name in Names.Of(path)
                select Canonical(view, new(name.System, path))
            );

    /// <summary>Nothing if Spring has the order of the view.</summary>
    private IEnumerable<ForeignView> SpringStack(ViewKey view)
    {
        var stack = new ForeignView(view, null);
        return
            view.Names is [ConfigNames.DefaultName]
            && Names.HasApplication(ForeignSystems.Spring, view.Application)
            && _states.Any(state => !stack.LayersIn(state).Layers.SequenceEqual(ViewLayers.Of(state, view).Layers))
            ? [stack]
            : [];
    }

    /// <summary>All views in which nothing overrides a part give the same text.</summary>
    private ForeignView Canonical(ViewKey view, NamedPart part)
    {
        var path = part.Path;
        var asked = new ForeignView(new(path.Application, view.Environment, [path.Name], view.Labels), part);
        var home = new ForeignView(HomeOf(path), part);
        return _states.All(state => asked.LayersIn(state).Layers.SequenceEqual(home.LayersIn(state).Layers))
            ? home
            : asked;
    }

    private bool IsReached(ForeignView document) =>
        ReachedViews.IsReached(document.LayersIn(context.Baseline), document.LayersIn(context.After));
}
