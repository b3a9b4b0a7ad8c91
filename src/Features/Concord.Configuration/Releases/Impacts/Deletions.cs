using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>Finds the instances and mirrors that lose a configuration.</summary>
internal sealed class Deletions(ChangeContext context)
{
    private readonly List<(string Name, bool IsVisible)> _followers = [];

    public HashSet<Harm> Harms { get; } = [];

    public Tally Followers => Tally.Of(_followers);

    private HashSet<ConfigPath> Deleted =>
        field ??= [
            .. context.Change.Documents.Where(one => one.Deletes && !IsUndone(one.Path)).Select(static one => one.Path),
        ];

    /// <param name="effect">That on a view whose values change.</param>
    public void Add(ViewEffect effect, IEnumerable<(string Name, bool IsVisible)> followers)
    {
        var (application, count) = (effect.Key.Application, _followers.Count);
        if (
            effect.Before.Layers.Any(layer => Deleted.Contains(layer.Head.Path))
            || (
                effect.Before.FoundImports.Except(effect.After.FoundImports).Any()
                && Deleted.Any(path => path.IsImports && path.Application == application)
            )
        )
        {
            _followers.AddRange(followers);
        }

        if (_followers.Count > count)
        {
            Harms.Add(new(Protocol.V1.Harms.Delete, $"{application}/{effect.Key.Environment}"));
        }
    }

    /// <summary>For a client of another system, a document that loses its name is deleted.</summary>
    public void Add(ViewKey view, (string Name, bool IsVisible) follower)
    {
        _followers.Add(follower);
        Harms.Add(new(Protocol.V1.Harms.Delete, $"{view.Application}/{view.Environment}"));
    }

    /// <summary>
    /// Taking back a new layer is the purpose of a rollback, also of one from another region. Taking all settings of an
    /// environment is not.
    /// </summary>
    private bool IsUndone(ConfigPath path) =>
        (context.Change.Kind == ChangeKind.Rollback || context.GoesBackIn(new(path.Application, path.Environment)))
        && context.After.IsPublished(path.Application, path.Environment)
        && (
            !(path.IsImports || HasSettings(path)) || context.After.Heads(path.Application, path.Environment).Any(Stays)
        );

    private bool Stays(PublishedHead head) =>
        !head.Removed
        && HasSettings(head.Path)
        && !context.Change.Documents.Any(one => one.IsEmptied && one.Path == head.Path);

    private static bool HasSettings(ConfigPath path) =>
        !path.IsImports && path.Audience.IsEmpty && path.Name != FlagDocuments.Name;
}
