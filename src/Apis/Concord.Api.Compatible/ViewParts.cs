using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Api.Compatible;

/// <summary>Parts of a view's tree, for clients that stack several answers themselves.</summary>
internal static class ViewParts
{
    /// <summary>The layers that no client of a system reads by name.</summary>
    /// <param name="isProfile">Leaves out the defaults.</param>
    public static Func<ConfigPath, bool> IsUnnamed(ForeignIndex names, string system, bool isProfile) =>
        path => names.IsUnnamed(system, path) && !(isProfile && path.Environment == ConfigNames.DefaultEnvironment);

    /// <summary>The settings that come from some of the layers.</summary>
    /// <param name="part">A part of the tree to start from.</param>
    public static ConfigNode Only(ResolvedView view, Func<ConfigPath, bool> shows, ConfigNode? part = null)
    {
        var isShown = view.Layers.Layers.Select(layer => shows(layer.Head.Path)).ToList();
        return Prune(part ?? view.Tree);

        ConfigNode Prune(ConfigNode node)
        {
            var copy = new ConfigNode(node.Name)
            {
                Value = node.Value is { } value && isShown[value.Layer] ? value : null,
            };
            foreach (var child in node.Children.Select(Prune).Where(static one => !one.IsEmpty))
            {
                copy.Replace(child);
            }

            copy.IsList = node.IsList;
            return copy;
        }
    }

    /// <summary>
    /// The settings that the environment writes, or changes through a reference. A whole view would bring back the
    /// defaults that an earlier profile has overridden.
    /// </summary>
    /// <param name="published">The defaults are only compared, so they need no rights.</param>
    public static ConfigNode Profile(ConfigSnapshot published, ResolvedView view, InstanceIdentity? instance)
    {
        var lower = new ViewKey(
            view.Key.Application,
            ConfigNames.DefaultEnvironment,
            view.Key.Names,
            view.Key.Labels,
            view.Key.Release
        );
        var defaults = published.Get(published.Select(new(lower, instance)));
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
