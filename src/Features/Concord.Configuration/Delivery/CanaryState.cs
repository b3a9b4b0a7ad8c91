using Concord.Configuration.Resolution;

namespace Concord.Configuration.Delivery;

/// <summary>The side of each rollout that some reads have got, stable or staged. Immutable.</summary>
public sealed class CanaryState
{
    private readonly (ViewSelection Selection, ConfigQuery Query)[] _sides;

    private CanaryState((ViewSelection, ConfigQuery)[] sides) => _sides = sides;

    internal static CanaryState None { get; } = new([]);

    /// <summary>True if this instance would have got the same sides.</summary>
    public bool Includes(InstanceIdentity instance)
    {
        foreach (var (selection, query) in _sides)
        {
            if (!selection.Serves(query with { Instance = instance }))
            {
                return false;
            }
        }

        return true;
    }

    public CanaryState And(CanaryState other) =>
        other._sides.Aggregate(this, static (state, side) => state.With(side.Selection, side.Query));

    internal CanaryState With(ViewSelection selection, ConfigQuery query) =>
        Array.Exists(_sides, one => one.Query == query) ? this : new([.. _sides, (selection, query)]);
}
