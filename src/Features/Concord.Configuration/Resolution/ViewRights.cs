using Concord.Configuration.Storage;

namespace Concord.Configuration.Resolution;

public static class ViewRights
{
    /// <summary>
    /// Requires the right to read every layer of a view, also imported ones. So nobody can read the settings of another
    /// application by importing them.
    /// </summary>
    public static void RequireView(this ConfigRights rights, ResolvedView view)
    {
        foreach (var layer in view.Layers.Layers)
        {
            rights.RequireRead(layer.Head.Path);
        }
    }

    public static bool MayReadView(this ConfigRights rights, ResolvedView view) =>
        view.Layers.Layers.All(layer => rights.MayRead(layer.Head.Path));
}
