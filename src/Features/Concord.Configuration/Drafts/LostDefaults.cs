using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Finds a setting that the defaults alone no longer fill in. A publish accepts it, because defaults may leave keys to
/// the environments. Only the writer knows whether services run in other environments.
/// </summary>
internal static class LostDefaults
{
    public static string? Note(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        if (
            path.Environment != ConfigNames.DefaultEnvironment
            || document.KeepsReferences is true
            || !document.Content.Contains("${", StringComparison.Ordinal)
            || !state.Rights.MayRead(path)
        )
        {
            return null;
        }

        var after = View(state.With([new(path, document)]), path);
        var broken = after
            .Problems.Where(problem =>
                problem is { Code: ConfigErrorCode.UnresolvedReference, Layer: >= 0 }
                && after.Layers.Layers[problem.Layer].Head.Path.Equals(path)
            )
            .ToList();

        // A document whose head cannot be read is repaired by putting it again. That must not fail here.
        if (broken.Count == 0 || state.Head(path) is not { Removed: false })
        {
            return null;
        }

        var before = View(state, path);
        var worked = before.Settings.Select(static setting => setting.Key).ToHashSet(KeyText.Identity);
        worked.ExceptWith(before.Problems.Select(static problem => problem.Key));
        return broken.Find(problem => worked.Contains(problem.Key)) is { } lost
            ? $"'{ConfigNames.Shorten(lost.Key)}' now refers to a key that the defaults do not have. "
                + "Services in an environment that has only the defaults will get the text of the reference. "
                + "If there are such services, define the key here too."
            : null;
    }

    /// <summary>The note must not tell anything about configurations that the writer may not read.</summary>
    private static ResolvedView View(ConfigState state, ConfigPath path) =>
        ResolvedView.Of(
            state,
            ViewKey.OfAll(state, path.Application, path.Environment).With(path.Selector),
            state.Rights.MayRead,
            withoutHidden: true
        );
}
