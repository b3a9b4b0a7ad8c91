namespace Concord.Api.Etcd.Compaction;

/// <summary>
/// Decides which revision to compact. It records the revision at regular intervals. This runs on every member, but only
/// the leader compacts.
/// </summary>
internal abstract class CompactionPolicy
{
    /// <summary>The time between two records.</summary>
    public abstract TimeSpan Interval { get; }

    /// <summary>Records the present revision.</summary>
    public abstract void Look(long revision);

    /// <summary>
    /// Returns the revision to compact one interval after the last record, or null if it is too early or there is
    /// nothing new.
    /// </summary>
    /// <param name="sinceStart">The time since the policy started.</param>
    /// <param name="revision">The present revision.</param>
    public abstract long? Due(TimeSpan sinceStart, long revision);

    /// <summary>The revision was compacted, by this member or by somebody else.</summary>
    public abstract void Done(TimeSpan sinceStart, long revision);
}
