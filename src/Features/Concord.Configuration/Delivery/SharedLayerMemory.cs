using Concord.Configuration.Resolution;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Charges a layer once, however many followed views share it. The lock of <see cref="ViewGroups"/> guards it.
/// </summary>
internal sealed class SharedLayerMemory
{
    private readonly Dictionary<FlatLayer, (ViewMemory Memory, int Views)> _layers = [];

    /// <summary>Charges a view, and those of its layers that no other view holds.</summary>
    /// <param name="isRefresh">See <see cref="ViewMemory.TryFollow"/>.</param>
    /// <exception cref="StoreException">They do not fit. Nothing is charged then.</exception>
    public void Charge(CachedView view, ViewMemory memory, bool isRefresh)
    {
        var layers = view.Stored.SharedLayers;
        var fits = TryCharge(memory, view.HeldBytes - layers.Sum(static layer => layer.HeldBytes));
        foreach (var layer in layers)
        {
            if (!_layers.TryGetValue(layer, out var held))
            {
                held.Memory = memory.Another();
                fits = fits && TryCharge(held.Memory, layer.HeldBytes);
            }

            _layers[layer] = (held.Memory, held.Views + 1);
        }

        if (!fits)
        {
            Release(view, memory);
            throw ViewMemory.NoRoom();
        }

        bool TryCharge(ViewMemory account, long bytes) =>
            isRefresh ? account.TryFollow(bytes) : account.TryResize(bytes);
    }

    public void Release(CachedView view, ViewMemory memory)
    {
        memory.End();
        foreach (var layer in view.Stored.SharedLayers)
        {
            _layers.Remove(layer, out var held);
            if (held.Views > 1)
            {
                _layers.Add(layer, (held.Memory, held.Views - 1));
            }
            else
            {
                held.Memory.End();
            }
        }

        _layers.Shrink();
    }
}
