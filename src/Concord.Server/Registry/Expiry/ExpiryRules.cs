namespace Concord.Server.Registry.Expiry;

/// <summary>How fast instances without renewals become critical and are removed.</summary>
/// <param name="SharePercent">
/// The share of a service's instances within one interval; at least one. If more expire at once, the cause is rarely
/// the instances, but the network or the registry itself. 100: no limit.
/// </param>
internal sealed record ExpiryRules(int SharePercent)
{
    /// <summary>
    /// With the default share, a service that is really gone is critical after two minutes, which leaves time to react.
    /// </summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The time from critical to removed, in which people can see what was lost.</summary>
    public TimeSpan RemoveAfter { get; init; } = TimeSpan.FromSeconds(30);

    public int Allowed(int total) => Math.Max(1, (int)(((long)total * SharePercent + 99) / 100));
}
