using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Planning;

namespace Concord.Migration.Comparing;

/// <summary>Clients get no drafts. So a name that is published already must be right without them.</summary>
public static class PendingDrafts
{
    private const string NotPublished = "Its draft is not published yet. Clients get something else than was compared.";

    /// <param name="served">The published documents.</param>
    /// <param name="compared">The same with the drafts, also those that are still to make.</param>
    public static List<Difference> Of(SourceSet source, TargetState served, TargetState compared)
    {
        var (before, after) = (new ClientCheck(served).Names, new ClientCheck(compared).Names);
        var spaces = source.Sections.Select(static one => one.File.Name.Split('/')[0]).ToHashSet();
        var views = source.Views.Select(static one => one.Path).ToHashSet();
        var isPublished = source.Sections.All(one => before.Find(source.System, one.File.Name) is not null);
        return
        [
            .. from path in served.Paths.Union(compared.Paths)
            where IsNamed(path) ? Text(served, path) != Text(compared, path) : IsChangedOverride(path)
            select new Difference(path.Text, "", null, null, NotPublished),
        ];

        static string? Text(TargetState state, ConfigPath path) => state.Document(path)?.Content;

        bool IsNamed(ConfigPath path) =>
            before.Of(path).Any(name => name.System == source.System && spaces.Contains(name.Name.Split('/')[0]));

        // A migration adds empty documents, which change no value.
        bool IsChangedOverride(ConfigPath path) =>
            views.Contains(path.Main)
            && before.HasApplication(source.System, path.Application)
            && (after.IsUnnamed(source.System, path) || (path.IsCopies && isPublished))
            && (Text(served, path) ?? "") != (Text(compared, path) ?? "");
    }
}
