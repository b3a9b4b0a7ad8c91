using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Synchronous reads from one state of the store, through the same stages as all other reads. It is for one thread that
/// holds a permit, and it keeps that state in memory.
/// </summary>
public sealed class ConfigSnapshot
{
    private readonly ConfigState _state;
    private readonly ViewResolver _resolver;

    internal ConfigSnapshot(ConfigState state, ViewResolver resolver) => (_state, _resolver) = (state, resolver);

    public long Revision => _state.Store.Revision;

    public long LastRelease => _state.LastRelease().Number;

    /// <summary>All published foreign names. It is not filtered by rights.</summary>
    public ForeignIndex ForeignNames => _state.ForeignNames;

    /// <summary>All that the selections so far have taken from the instances of their queries.</summary>
    public CanaryState Canaries { get; private set; } = CanaryState.None;

    /// <summary>The first stage alone. A protocol that caches its encoding of a view may need nothing more.</summary>
    /// <exception cref="InvalidDataException">A stored record of the view cannot be read.</exception>
    public ViewSelection Select(ConfigQuery query)
    {
        var selection = _resolver.Cache.Find(query, _state.Store)?.Selection ?? new(_state, query);
        if (query.Instance is not null && selection.HasRollout)
        {
            Canaries = Canaries.With(selection, query);
        }

        return selection;
    }

    /// <summary>The view as services get it. It is empty if nothing is published.</summary>
    /// <param name="selection">A selection from this snapshot.</param>
    /// <exception cref="ConfigException">The view is too large, or the caller may not read it.</exception>
    public ResolvedView Get(ViewSelection selection) => _resolver.Resolve(_state, selection).Delivered;

    /// <summary>
    /// A document by itself. The caller may keep it, and <see cref="Require"/> its rights for each reader.
    /// </summary>
    /// <inheritdoc cref="WrittenText.Of"/>
    public WrittenText? Written(ResolvedView view, ConfigPath path, IReadOnlyList<ConfigPath> above)
    {
        var text = WrittenText.Of(_state, view, path, above);
        text?.Access.Require(_state.Rights);
        return text;
    }

    /// <exception cref="ConfigException">The caller lacks one of these rights.</exception>
    public void Require(ViewAccess access) => access.Require(_state.Rights);

    public bool Allows(ViewAccess access) => access.IsGrantedTo(_state.Rights);

    /// <summary>The last change of any document in the scopes of a view that its own revision may leave out.</summary>
    public long RevisionForAnyLabels(ResolvedView view) =>
        view
            .Layers.Scopes.SelectMany(scope => _state.Heads(scope.Application, scope.Environment))
            .Where(static head => head.Path.IsOverlay)
            .Select(static head => head.Revision)
            .Append(view.Revision)
            .Max();

    /// <summary>The last change of a document for the readers of a view. It need not be a layer of the view.</summary>
    public long RevisionOf(ResolvedView view, ConfigPath path) => view.Key.StateIn(_state).Head(path)?.Revision ?? 0;

    /// <summary>The applications in which the caller may see something, in order.</summary>
    public IEnumerable<string> Applications() => _state.VisibleApplications();

    /// <summary>The published configurations that the caller may read.</summary>
    /// <param name="release">Lists the state after this release. 0 is the newest.</param>
    public IEnumerable<ConfigPath> Published(string application, long release = 0) =>
        _state
            .After(release)
            .AllHeads(application)
            .Where(head => !head.Removed && _state.Rights.MayRead(head.Path))
            .Select(static head => head.Path);

    /// <summary>The applications that import from this one, or did so earlier.</summary>
    public IEnumerable<string> Importers(string application, long release) =>
        _state.After(release).MayBeImporting(application).Select(static list => list.Application);

    /// <summary>The name that the application uses for an environment with two names.</summary>
    public string Spelled(string application, string environment) => _state.Spelled(application, environment);

    /// <summary>When the newest release of a view was published, in Unix milliseconds.</summary>
    public long? PublishedAt(ViewSelection selection) => _state.Release(selection.Layers.Release)?.Record.TimeUnixMs;
}
