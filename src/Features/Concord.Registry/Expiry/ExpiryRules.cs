namespace Concord.Registry.Expiry;

/// <summary>How fast instances without renewals become critical and are removed.</summary>
/// <param name="SharePercent">
/// The share of a service's instances that may become critical or be removed within one interval. At least one instance
/// always may. If more expire at once, the cause is usually the network or the registry itself, not the instances. 100
/// means no limit.
/// </param>
public sealed record ExpiryRules(int SharePercent)
{
    /// <summary>
    /// With the default share, a service that is really gone is critical after two minutes, which leaves time to react.
    /// </summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The time from critical to removed, in which people can see what was lost.</summary>
    public TimeSpan RemoveAfter { get; init; } = TimeSpan.FromSeconds(30);

    public int Allowed(int total) => Math.Max(1, (int)(((long)total * SharePercent + 99) / 100));
}
