namespace Concord.Client.Registry;

/// <summary>Options for a registration that lives as long as its process.</summary>
public sealed record ServiceRegistrationOptions
{
    /// <summary>
    /// How long the instance stays registered after its connection broke. It can connect again in this time. 2 s to 1
    /// h.
    /// </summary>
    public TimeSpan TimeToLive { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time between "draining" and the deregistration. In this time, callers learn that the instance stops, and
    /// finish their calls.
    /// </summary>
    public TimeSpan DrainTime
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromSeconds(1);
}
