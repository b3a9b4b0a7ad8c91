using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

internal static class DraftDialect
{
    /// <summary>
    /// A team's own copy of a migrated file lacks the mark of <see cref="SpringKeys"/>. Putting it must not give
    /// Concord's clients other keys than the migration did.
    /// </summary>
    public static ConfigDocument Keep(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        var before = state.PresentDocument(path);
        var hasSpringKeys =
            SpringKeys.IsMarked(before)
            || (state.ForeignNames.Of(path).Any() && (before is null || SpringKeys.WithMarkIfNeeded(before) == before));
        return hasSpringKeys ? SpringKeys.WithMarkIfNeeded(document) : document;
    }
}
