using Concord.Registry.Model;

namespace Concord.Registry.Views;

/// <summary>The health of a service.</summary>
/// <param name="Held">The number of expired instances that still have their former state.</param>
/// <param name="IsPanic">True if too few instances are healthy. Callers that ask for healthy instances then get the
/// critical ones too.</param>
public sealed record ServiceView(
    string Name,
    int Total,
    int Healthy,
    int Held,
    bool IsPanic,
    int PanicPercent,
    IReadOnlyList<string> Tags
)
{
    /// <summary>The environments of the instances, in order.</summary>
    public IReadOnlyList<string> Environments { get; init; } = [];

    public static ServiceView Of(string name, ReadOnlySpan<RegistryInstance> instances, int panicPercent)
    {
        var (healthy, counted, held) = (0, 0, 0);
        var tags = new HashSet<string>(StringComparer.Ordinal);
        var environments = new HashSet<string>(StringComparer.Ordinal);
        foreach (var one in instances)
        {
            healthy += one.State.IsHealthy() ? 1 : 0;
            counted += one.State.CountsForPanic() ? 1 : 0;
            held += one.IsHeld ? 1 : 0;
            tags.UnionWith(one.Record.Tags);
            environments.Add(one.Environment);
        }

        return new(
            name,
            instances.Length,
            healthy,
            held,
            healthy * 100L < (long)counted * panicPercent,
            panicPercent,
            [.. tags.Order(StringComparer.Ordinal).Take(RegistryLimits.TagsPerService)]
        )
        {
            Environments = [.. environments.Where(static one => one.Length > 0).Order(StringComparer.Ordinal)],
        };
    }

    public bool LooksLike(ServiceView other) =>
        Total == other.Total
        && Healthy == other.Healthy
        && Held == other.Held
        && IsPanic == other.IsPanic
        && PanicPercent == other.PanicPercent
        && Environments.SequenceEqual(other.Environments)
        && Tags.SequenceEqual(other.Tags);
}
