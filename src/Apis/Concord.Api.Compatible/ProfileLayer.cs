using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Api.Compatible;

/// <summary>
/// What an environment adds to the defaults. Spring merges the sources of its profiles itself, so a whole view would
/// bring back the defaults that an earlier profile has overridden.
/// </summary>
internal static class ProfileLayer
{
    /// <summary>The settings that the environment writes, or changes through a reference.</summary>
    public static ConfigNode Of(ResolvedView view, ResolvedView defaults)
    {
        var added = view
            .Settings.Where(one =>
                view.Layers.Layers[one.Raw.Layer].Head.Path.Environment != ConfigNames.DefaultEnvironment
                || defaults.Settings.Find(one.Key)?.Value != one.Value
            )
            .SelectMany(static one => KeyText.Upwards(one.Key))
            .ToHashSet(KeyText.Identity);
        return Prune(view.Tree, null);

        ConfigNode Prune(ConfigNode node, string? key)
        {
            var kept = new ConfigNode(node.Name) { Value = node.Value };
            foreach (var child in node.Children.Where(one => added.Contains(KeyText.Join(key, one.Name))))
            {
                // Spring takes all elements of a list from one source.
                kept.Replace(child.IsList ? child : Prune(child, KeyText.Join(key, child.Name)));
            }

            return kept;
        }
    }
}
