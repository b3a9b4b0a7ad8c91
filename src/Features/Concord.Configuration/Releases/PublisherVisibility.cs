using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// What the publisher may learn while a release is checked. The check reads everything that the release affects, but
/// its errors show only what this allows.
/// </summary>
public sealed class PublisherVisibility(ConfigRights rights, IReadOnlyList<DocumentChange> changes)
{
    /// <summary>The configurations whose text comes from drafts.</summary>
    private readonly HashSet<ConfigPath> _drafted = changes
        .Where(static change => change.Draft is not null)
        .Select(static change => change.Path)
        .ToHashSet();

    public ConfigRights Rights => rights;

    public bool MaySee(ConfigPath path) => _drafted.Contains(path) ? rights.MayReadDraft(path) : rights.MayRead(path);

    /// <summary>True if the publisher can neither read this configuration nor put a reference into it.</summary>
    public bool IsForeign(ConfigPath path) => !MaySee(path) && !rights.MayPublish(path);

    public bool MaySeeAll(ResolvedView view) => view.Layers.Layers.All(layer => MaySee(layer.Head.Path));

    /// <summary>
    /// Defaults are checked in every environment, also in hidden ones. The publisher knows the name of one only if the
    /// release or something that it may read has that name.
    /// </summary>
    public bool KnowsEnvironment(ResolvedView view)
    {
        var environment = view.Key.Environment;
        return environment == ConfigNames.DefaultEnvironment
            || changes.Any(change => change.Path.Environment == environment)
            || view.Layers.Scopes.Any(scope => rights.MayReadSome(scope.Application, environment));
    }
}
