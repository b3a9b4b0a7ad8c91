using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>Decides whether a client of another system gets a change, and so can be its canary.</summary>
internal static class PartChanges
{
    /// <param name="view">The effect on the merged view, which shows changes by references and imports.</param>
    public static bool AreIn(ConfigState state, NamedParts parts, ViewKey before, ViewKey after, ViewEffect view)
    {
        foreach (var part in parts.Items)
        {
            var now = new ForeignView(after, part).Resolve(state);
            if (
                EffectiveDiff.Of(new ForeignView(before, part).Resolve(state), now).Changes.Count > 0
                || view.Changes.Any(change => IsRead(change.Path, now))
            )
            {
                return true;
            }
        }

        return false;

        // The application's other files are not in this text. The client may read imported ones by their own names.
        bool IsRead(ConfigPath layer, ResolvedView part) =>
            layer.Application != after.Application || part.Layers.Layers.Any(one => one.Head.Path == layer);
    }
}
