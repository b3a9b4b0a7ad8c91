namespace Concord.Client.Coordination;

/// <summary>How to wait for a lock, a permit or a leadership, and how to hold it.</summary>
public sealed record LockOptions
{
    /// <summary>
    /// How long others still have to wait after the holder has died, rounded up to whole seconds
    /// (<see cref="Leases.LeasesClient.GrantAsync"/>). With 15 s, the lock survives the election of a new leader and a
    /// garbage collection in the holder.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How long to wait for the lock. Null: as long as the caller's token allows. Zero: try once.</summary>
    /// <remarks>With 50 days or more, the wait has no limit.</remarks>
    public TimeSpan? Wait { get; init; }

    internal TimeSpan TimeLimit => Wait <= LongTimes.TimerMax ? Wait.Value : Timeout.InfiniteTimeSpan;

    internal void Validate()
    {
        if (Ttl <= TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(Ttl), Ttl, "Set a positive time.");
        }

        if (Wait < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(Wait), Wait, "Set zero or more, or null to wait forever.");
        }
    }
}
