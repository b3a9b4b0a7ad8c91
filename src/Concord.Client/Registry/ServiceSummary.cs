namespace Concord.Client.Registry;

/// <summary>The state of a service.</summary>
/// <param name="Healthy">The number of instances that are passing or warning.</param>
/// <param name="Held">The number of instances that are kept although they were not renewed.</param>
/// <param name="Panic">Too few are healthy, so queries for healthy instances also return critical ones.</param>
/// <param name="PanicPercent">The panic threshold: the smallest healthy share, in percent, at which there is no
/// panic.</param>
/// <param name="Tags">The tags of all instances.</param>
public sealed record ServiceSummary(
    string Name,
    int Total,
    int Healthy,
    int Held,
    bool Panic,
    int PanicPercent,
    IReadOnlyList<string> Tags
)
{
    /// <summary>The environments of the instances.</summary>
    public IReadOnlyList<string> Environments { get; init; } = [];
}
