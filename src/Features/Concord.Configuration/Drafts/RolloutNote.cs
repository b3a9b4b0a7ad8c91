using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// A draft starts from the stable values. So setting a key to its stable value does not stop a rollout.
/// </summary>
internal static class RolloutNote
{
    /// <param name="keys">The keys that were set. Empty for a whole document.</param>
    public static string? Of(ConfigState state, ConfigPath path, ConfigDocument document, IReadOnlyList<string> keys)
    {
        if (
            state.StagedIn(new(path.Application, path.Environment)) is not { Release: var rollout }
            || !state.Rights.MayRead(path)
            || state.ForCanaries(rollout).Head(path) is not { Rollout: > 0 }
        )
        {
            return null;
        }

        var staged = state.StagedDocument(path, rollout);
        var held = Units(state.PublishedDocument(path)).Intersect(Units(document), KeyText.Identity).ToList();
        var named = (keys.Count == 0 ? held : DocumentMerge.Colliding(keys, held)).ConvertAll(static key =>
            key == ChangeUnits.Document ? "this document" : $"'{ConfigNames.Shorten(key)}'"
        );
        return named.Count == 0
            ? null
            : $"Rollout {rollout} is changing {Refusal.Some(named)}. When it completes, its value replaces a stable "
                + "one in this draft, and conflicts with any other. "
                + $"To have yours, abort it: 'concord rollout abort {rollout}'.";

        IEnumerable<string> Units(ConfigDocument? other) =>
            ChangeUnits.Of(path, other, staged).Select(static unit => unit.Key);
    }
}
