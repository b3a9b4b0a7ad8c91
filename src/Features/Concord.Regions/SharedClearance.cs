using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Regions;

/// <summary>
/// A shared release has all documents of an environment, and they come from different releases. An approval counts only
/// for the documents of its own release.
/// </summary>
internal static class SharedClearance
{
    public static string NameOf(ConfigPath path) => $"{path.Name}@{path.Selector.Text}";

    /// <returns>Null if no document has a clearance.</returns>
    public static Dictionary<string, Clearance?>? Of(ConfigState state, IEnumerable<PublishedHead> heads)
    {
        var all = heads.ToDictionary(
            static head => NameOf(head.Path),
            head => state.Release(head.Release)?.Record.Clearance
        );
        return all.Values.Any(static one => one is not null) ? all : null;
    }

    /// <summary>The weakest clearance among the documents that the release changes in this region.</summary>
    public static Clearance? For(ConfigState state, ReleaseTarget target, SharedRelease release)
    {
        if (release.Clearances is not { } all)
        {
            return release.Clearance;
        }

        target = state.Spelled([target])[0];
        var shared = SharedReleases.Documents(target, release);
        return state
            .Heads(target.Application, target.Environment)
            .Select(static head => head.Path)
            .Union(shared.Keys)
            .Where(path => state.PublishedDocument(path) != shared.GetValueOrDefault(path))
            .Select(path => all.GetValueOrDefault(NameOf(path), release.Clearance))
            .MinBy(static one => one is { Emergency.Length: > 0 } ? int.MaxValue : one?.ApprovedBy.Count ?? -1);
    }
}
