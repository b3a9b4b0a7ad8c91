using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// What the publisher may learn while a release is checked. The check reads everything that the release affects, but
/// its errors show only what this allows.
/// </summary>
public sealed record PublisherVisibility
{
    private readonly ConfigState _before;
    private readonly HashSet<ConfigPath> _changed;

    /// <summary>The configurations whose text comes from drafts.</summary>
    private readonly HashSet<ConfigPath> _drafted;

    public PublisherVisibility(ConfigState before, IReadOnlyList<DocumentChange> changes)
    {
        _before = before;
        _changed = [.. changes.Select(static change => change.Path)];
        _drafted = [.. changes.Where(static change => change.Draft is not null).Select(static change => change.Path)];
    }

    public ConfigRights Rights => _before.Rights;

    /// <summary>The layers that one view has before the release. Null outside a view.</summary>
    private Lazy<ViewLayers?>? View { get; init; }

    /// <summary>
    /// Adds what shares give the publisher in this view already. A drafted import or layer opens nothing.
    /// </summary>
    public PublisherVisibility In(ViewKey view) =>
        Rights.IsRoot ? this : this with { View = new(() => ViewLayers.Find(_before, view)) };

    public bool MaySee(ConfigPath path) =>
        _drafted.Contains(path) ? Rights.MayReadDraft(path) : Rights.MayRead(path) || IsShared(path);

    /// <summary>True if the publisher can neither read this configuration nor put a reference into it.</summary>
    public bool IsForeign(ConfigPath path) => !MaySee(path) && !Rights.MayPublish(path);

    public bool MaySeeAll(ResolvedView view) => MaySeeAll(view.Key, view.Layers);

    public bool MaySeeAll(ViewKey view, ViewLayers layers) =>
        layers.Layers.Select(static layer => layer.Head.Path).All(In(view).MaySee);

    /// <summary>
    /// Defaults are checked in every environment, also in hidden ones. The publisher knows the name of one only if the
    /// release or something that it may read has that name.
    /// </summary>
    public bool KnowsEnvironment(ResolvedView view)
    {
        var environment = view.Key.Environment;
        return environment == ConfigNames.DefaultEnvironment
            || _changed.Any(path => path.Environment == environment)
            || view.Layers.Scopes.Any(scope => Rights.MayReadSome(scope.Application, environment));
    }

    private bool IsShared(ConfigPath path) => !_changed.Contains(path) && View?.Value?.IsShared(Rights, path) == true;
}
