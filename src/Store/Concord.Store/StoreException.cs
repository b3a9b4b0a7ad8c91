namespace Concord.Store;

public enum StoreFailure
{
    /// <summary>Too many calls are in progress. The call was not accepted.</summary>
    TooManyRequests,

    NoLeader,

    Stopped,

    /// <summary>The call timed out. The command may still be applied.</summary>
    TimedOut,

    /// <summary>The disk is full. The command was not accepted. Reads still work.</summary>
    DiskFull,

    /// <summary>
    /// The key space has reached its quota. The command was not accepted. Deletes and compactions still work.
    /// </summary>
    NoSpace,

    RequestTooLarge,

    /// <summary>
    /// The connection to the leader was lost before its answer came. The command may still be applied.
    /// </summary>
    ConnectionLost,

    /// <summary>The leader changed before its answer came. The command may still be applied.</summary>
    LeaderFailed,

    /// <summary>The change of membership is not possible. The message gives the reason.</summary>
    InvalidChange,

    /// <summary>The learner lacks too much of the log to become a voter.</summary>
    LearnerNotReady,

    /// <summary>After the change, the voters that have ever been started would be too few for a majority.</summary>
    NotEnoughStarted,

    /// <summary>After the change, the running voters would be too few for a majority.</summary>
    Unhealthy,

    /// <summary>Only the leader can do it.</summary>
    NotLeader,

    /// <summary>Leadership can only be transferred to another voter.</summary>
    BadTransferTarget,

    /// <summary>Not all members know the <see cref="NewFeatures"/>.</summary>
    MembersOutdated,
}

/// <summary>The replica could not accept or finish a call.</summary>
public sealed class StoreException(StoreFailure failure, string message) : Exception(message)
{
    public StoreFailure Failure { get; } = failure;

    /// <summary>The command may have been applied, or it may be applied later.</summary>
    public bool IsOutcomeUnknown =>
        Failure is StoreFailure.LeaderFailed or StoreFailure.ConnectionLost or StoreFailure.TimedOut;

    /// <summary>The server's refusal of work that it has no permit or no memory for.</summary>
    public static StoreException Overloaded(string message) => new(StoreFailure.TooManyRequests, message);
}
