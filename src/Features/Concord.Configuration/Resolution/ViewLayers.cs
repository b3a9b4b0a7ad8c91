using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Resolution;

public enum LayerKind : byte
{
    ImportedDefault,
    ImportedEnvironment,
    ImportedOverlay,
    Default,
    Environment,
    Overlay,
}

public sealed record Layer(PublishedHead Head, LayerKind Kind);

/// <summary>
/// Which documents make up a view, lowest first: the imports in their order, then for each name in order the defaults
/// of the application, its environment, and the overlays that match the labels. Overlays of the defaults are below
/// those of the environment, and overlays with few labels below those with many. Equal ones are in the order of their
/// texts. Each import is layered in the same way. Each layer may have <see cref="Sections"/> below it. Immutable.
/// </summary>
public sealed class ViewLayers
{
    /// <summary>The memory of a layer, a scope or a selector in these lists.</summary>
    private const int PartBytes = 64;

    private readonly ViewKey _key;
    private readonly HashSet<Scope> _scopes = [];
    private readonly HashSet<(string Name, string Value)> _askedLabels = [];
    private readonly List<Labels> _selectors = [];
    private List<Layer> _layers = [];
    private List<ViewProblem> _problems = [];
    private List<Import> _imports = [];

    /// <summary>Withdrawn ones count: a service must not start with only the shared part of its settings.</summary>
    private bool _hasOwnHeads;

    /// <summary>The application has its own settings, but neither it nor an import has this environment.</summary>
    private bool _isUnknownEnvironment;

    /// <summary>Null without imports.</summary>
    private Importer? _importer;

    private ViewLayers(ViewKey key) => _key = key;

    public IReadOnlyList<Layer> Layers => _layers;

    public ViewAccess Access
    {
        get => field ??= new(_layers.Select(static layer => layer.Head.Path), _importer);
        private set;
    }

    /// <summary>Each configuration that the key names is published, at least as an overlay.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>The imports that exist, at least as overlays.</summary>
    public IReadOnlyList<Import> FoundImports => _imports;

    /// <summary>The release of the list of imports. 0 if there is none, or if it is only planned.</summary>
    public long ImportsRelease { get; private set; }

    /// <summary>Imports that do not exist.</summary>
    public IReadOnlyList<ViewProblem> Problems => _problems;

    /// <summary>Only changes in these scopes can change the view.</summary>
    public IReadOnlySet<Scope> Scopes => _scopes;

    /// <summary>
    /// The labels, with their values, that overlays in these scopes ask for. Other labels make no difference.
    /// </summary>
    public IReadOnlySet<(string Name, string Value)> AskedLabels => _askedLabels;

    /// <summary>The labels of each overlay in these scopes.</summary>
    public IReadOnlyList<Labels> Selectors => _selectors;

    /// <summary>The newest release that changed the view, and the newest revision. Removals count too.</summary>
    public long Release { get; private set; }

    public long Revision { get; private set; }

    /// <summary>A rollout has given the view one of its configurations, or taken one away.</summary>
    public bool IsStaged { get; private set; }

    /// <summary>The newest retry in its scopes. 0 for a fixed release, and before <see cref="WithRetry"/>.</summary>
    public long Retry { get; private set; }

    /// <param name="now">The state is not kept: it holds all keys and values of the store, and layers live as long as
    /// somebody follows the view.</param>
    internal static ViewLayers Of(ConfigState now, ViewKey key)
    {
        now.Checkpoint();
        if (now.Memo.Find<ViewLayers>(key) is { } known)
        {
            return known;
        }

        var layers = new ViewLayers(key);
        var state = key.StateIn(now);
        layers.AddImports(state);
        foreach (var name in key.Names)
        {
            var isPublished = layers.Add(state, key.Application, name, LayerKind.Default);
            layers._isUnknownEnvironment |= layers.IsServedByImports(name) && layers.IsUnknownEnvironment(state);
            layers.IsComplete &= isPublished || layers.IsServedByImports(name);
        }

        var parts = layers._layers.Count + layers._scopes.Count + layers._selectors.Count + layers._askedLabels.Count;
        if (layers._problems.Count == 0 && (PartBytes * parts) + (4 * key.Text.Length) <= StateMemo.EntryBytes)
        {
            now.Memo.Keep(key, layers);
        }

        return layers;
    }

    /// <summary>Null if a head is unreadable, or a fixed release is pruned. Lists must still show the others.</summary>
    internal static ViewLayers? Find(ConfigState state, ViewKey key)
    {
        try
        {
            return Of(state, key);
        }
        catch (Exception e)
            when (e is InvalidDataException or ConfigException { Error.Code: ConfigErrorCode.ReleasePruned })
        {
            return null;
        }
    }

    /// <summary>A separate step, because a release lists the layers of each importer several times.</summary>
    internal ViewLayers WithRetry(ConfigState state)
    {
        var copy = (ViewLayers)MemberwiseClone();
        copy.Retry = _key.Release == 0 ? RetryMarkers.Newest(state, _scopes) : 0;
        return copy;
    }

    /// <summary>
    /// Imported flags apply only together with a document of the application. So a program that waits for its first
    /// flag gets nothing, and needs no right for the imports.
    /// </summary>
    internal ViewLayers WithoutUnusedImports()
    {
        if (IsComplete || _key.Names is not [FlagDocuments.Name])
        {
            return this;
        }

        var copy = (ViewLayers)MemberwiseClone();
        (copy._layers, copy._problems, copy._imports, copy._importer, copy.Access) = ([], [], [], null, new([]));
        return copy;
    }

    /// <summary>True if a share gives the caller this layer. What is only planned opens nothing.</summary>
    internal bool IsShared(ConfigRights rights, ConfigPath path) =>
        ImportsRelease > 0
        && _layers.Exists(layer => layer.Head.Path == path && layer.Head.Release > 0)
        && Access.IsShared(rights, path);

    /// <summary>Other layers for the same readers, as the clients of other systems stack them.</summary>
    internal ViewLayers With(IEnumerable<Layer> layers)
    {
        var other = new ViewLayers(_key) { _importer = _importer };
        other._layers.AddRange(layers);
        other._scopes.UnionWith(_scopes);
        other._imports.AddRange(_imports);
        return other;
    }

    /// <summary>These layers below some that the reader has supplied, and therefore needs no right for.</summary>
    internal ViewLayers Below(IEnumerable<PublishedHead> own)
    {
        var all = new ViewLayers(_key)
        {
            Access = Access,
            Release = Release,
            Revision = Revision,
        };
        all._layers.AddRange([.. _layers, .. own.Select(static head => new Layer(head, LayerKind.Overlay))]);
        all._problems.AddRange(_problems);
        return all;
    }

    /// <summary>A service that has only shared settings needs no empty document of its own.</summary>
    internal bool IsServedByImports(string name) =>
        name == ConfigNames.DefaultName && _imports.Count > 0 && !_hasOwnHeads && !_isUnknownEnvironment;

    /// <summary>The imports would serve the view, but its environment is not published.</summary>
    internal bool WithholdsImports() => _isUnknownEnvironment;

    private bool IsUnknownEnvironment(ConfigState state) =>
        !_scopes.Any(one =>
            one.Environment != ConfigNames.DefaultEnvironment && state.IsPublished(one.Application, one.Environment)
        )
        && !state.IsPublished(_key.Application, _key.Environment)
        && state.AllHeads(_key.Application).Any(static head => head.Path.Name == ConfigNames.DefaultName);

    private void AddImports(ConfigState state)
    {
        var head = ImportsHead(state, _key.Environment);
        if (head is not { Removed: false } && _key.Environment != ConfigNames.DefaultEnvironment)
        {
            head = ImportsHead(state, ConfigNames.DefaultEnvironment);
        }

        if (head is not { Removed: false })
        {
            return;
        }

        ImportsRelease = head.Release;
        foreach (var import in ReadImports(state, head))
        {
            if (Add(state, import.Application, import.Name, LayerKind.ImportedDefault))
            {
                _imports.Add(import);
            }
            else
            {
                _problems.Add(
                    new(
                        ConfigNames.ImportsName,
                        -1,
                        0,
                        ConfigErrorCode.UnknownImport,
                        $"{head.Path}: '{import}' is imported, but nothing of that name is published for "
                            + (_key.Environment == ConfigNames.DefaultEnvironment ? "" : $"{_key.Environment} or ")
                            + $"{ConfigNames.DefaultEnvironment}."
                    )
                );
            }
        }

        _importer = _imports.Count == 0 ? null : new(_key.Application, _key.Environment, SameEnvironment(state));
    }

    /// <summary>The other name of the environment, if both mean the same for the application and its imports.</summary>
    private string? SameEnvironment(ConfigState state) =>
        EnvironmentNames.Twin(_key.Environment) is { } twin
        && !_imports
            .Select(static import => import.Application)
            .Append(_key.Application)
            .Any(one => state.Heads(one, twin).Count > 0 && state.Heads(one, _key.Environment).Count > 0)
            ? twin
            : null;

    private IReadOnlyList<Import> ReadImports(ConfigState state, PublishedHead head)
    {
        try
        {
            return state.ParseImports(head);
        }
        catch (ConfigException e)
        {
            _problems.Add(
                new(ConfigNames.ImportsName, -1, e.Error.Line, e.Error.Code, $"{head.Path}: {e.Error.Message}")
            );
            return [];
        }
    }

    private PublishedHead? ImportsHead(ConfigState state, string environment)
    {
        var head = Heads(state, _key.Application, environment).FirstOrDefault(static head => head.Path.IsImports);
        Touch(head);
        return head;
    }

    /// <summary>Adds one configuration with its overlays. False if none of it is published.</summary>
    /// <param name="lowest">
    /// The layer kind of its defaults. The next two kinds are those of its environment and its overlays.
    /// </param>
    private bool Add(ConfigState state, string application, string name, LayerKind lowest)
    {
        var defaults = Named(state, application, ConfigNames.DefaultEnvironment, name);
        var environment =
            _key.Environment == ConfigNames.DefaultEnvironment ? [] : Named(state, application, _key.Environment, name);
        _hasOwnHeads |=
            lowest == LayerKind.Default && name == ConfigNames.DefaultName && defaults.Count + environment.Count > 0;
        if (defaults is [] or [{ Path.IsOverlay: false }] && environment is [] or [{ Path.IsOverlay: false }])
        {
            // A release of shared settings lists the layers of each importer several times, and most have no overlays.
            var count = _layers.Count;
            defaults.ForEach(head => AddLayer(head, lowest));
            environment.ForEach(head => AddLayer(head, lowest + 1));
            return _layers.Count > count;
        }

        AddPlain(defaults, static path => path.Audience.IsEmpty && !path.IsConditional, lowest);
        AddPlain(defaults, IsForThisEnvironment, lowest + 1);
        AddPlain(environment, static path => path.Audience.IsEmpty && !path.IsConditional, lowest + 1);
        AddOverlays(defaults, lowest + 2);
        AddOverlays(environment, lowest + 2);
        return defaults.Concat(environment).Any(static head => !head.Removed);
    }

    private List<PublishedHead> Named(ConfigState state, string application, string environment, string name)
    {
        return Heads(state, application, environment).Where(head => head.Path.Name == name).ToList();
    }

    /// <summary>Applications may have different names for the same environment, or get one later.</summary>
    private IReadOnlyList<PublishedHead> Heads(ConfigState state, string application, string environment)
    {
        _scopes.Add(new(application, environment));
        if (EnvironmentNames.Twin(environment) is { } twin)
        {
            _scopes.Add(new(application, twin));
        }

        return state.Heads(application, state.Spelled(application, environment));
    }

    private bool IsForThisEnvironment(ConfigPath path) =>
        path.IsConditional
        && (
            path.AppliesIn(_key.Environment)
            || (EnvironmentNames.Twin(_key.Environment) is { } twin && path.AppliesIn(twin))
        );

    private void AddPlain(List<PublishedHead> heads, Func<ConfigPath, bool> applies, LayerKind kind)
    {
        var ordered = heads.Count > 1 ? heads.OrderBy(static head => head.Path.Rank) : heads.AsEnumerable();
        foreach (var head in ordered.Where(head => applies(head.Path)))
        {
            AddLayer(head, kind);
        }
    }

    private void AddOverlays(List<PublishedHead> heads, LayerKind kind)
    {
        var overlays = heads.Where(static head => !head.Path.Audience.IsEmpty && !head.Path.IsConditional).ToList();
        foreach (var overlay in overlays.Where(static overlay => !overlay.Removed))
        {
            _selectors.Add(overlay.Path.Audience);
            _askedLabels.UnionWith(overlay.Path.Audience.Items.Select(static label => (label.Key, label.Value)));
        }

        foreach (var unreadable in overlays.Where(static overlay => overlay.IsUnreadable))
        {
            // Its instances must keep what they have, so they cannot share the view of the others.
            _askedLabels.UnionWith(unreadable.Path.Audience.Items.Select(static label => (label.Key, label.Value)));
        }

        foreach (var withdrawn in overlays.Where(static overlay => overlay is { Removed: true, IsUnreadable: false }))
        {
            // Followers share a view if no overlay asks for their labels, and a withdrawn overlay asks for none. So its
            // last release counts for every reader. Otherwise a reader and a follower would show different releases.
            Touch(withdrawn);
        }

        var matching = overlays
            .Where(overlay => _key.Labels.Match(overlay.Path.Audience))
            .OrderBy(static overlay => overlay.Path.Audience.Count)
            .ThenBy(static overlay => overlay.Path.Audience.Text, StringComparer.Ordinal)
            .ThenBy(static overlay => overlay.Path.Rank);
        foreach (var overlay in matching)
        {
            AddLayer(overlay, kind);
        }
    }

    private void AddLayer(PublishedHead head, LayerKind kind)
    {
        Touch(head);
        if (!head.Removed)
        {
            _layers.Add(new(head, kind));
        }
    }

    /// <exception cref="InvalidDataException">A head cannot be read, so the view is not known.</exception>
    private void Touch(PublishedHead? head)
    {
        if (head?.IsUnreadable == true)
        {
            throw new InvalidDataException($"The stored head record of {head.Path} cannot be read. Publish it again.");
        }

        Release = Math.Max(Release, head?.Release ?? 0);
        Revision = Math.Max(Revision, head?.Revision ?? 0);
        IsStaged |= head?.Rollout > 0;
    }
}
