namespace Concord.Store;

/// <summary>The messages for each <see cref="StoreFailure"/>. Each says what happened and what to do.</summary>
public static class StoreFailures
{
    public static StoreException TooManyRequests() =>
        new(
            StoreFailure.TooManyRequests,
            "Too many calls are in progress, and this one was not accepted. "
                + "Try again after a short pause, and double it each time."
        );

    public static StoreException Stopped() =>
        new(StoreFailure.Stopped, "The server is stopping. A write that was in progress may or may not be applied.");

    public static StoreException ConnectionLost() =>
        new(
            StoreFailure.ConnectionLost,
            "The connection to the leader was lost before its answer came. The write may or may not be applied."
        );

    public static StoreException LeaderFailed() =>
        new(
            StoreFailure.LeaderFailed,
            "The leader changed before its answer came. The write may or may not be applied."
        );

    public static StoreException DiskFull() =>
        new(
            StoreFailure.DiskFull,
            "The disk of a server is full, and the write was not accepted. "
                + "Free some space. Writes are then accepted again without a restart."
        );

    /// <summary>
    /// The error for calls that another member may accept, when this member's disk is full.
    /// The error says "no leader", because clients then try another member.
    /// </summary>
    public static StoreException DiskFullHere() =>
        new(StoreFailure.NoLeader, "The disk of this member is full, so it accepts no writes. Use another member.");

    /// <summary>The error of a member that is stalled. It says "no leader", so clients try another member.</summary>
    public static StoreException Stalled() =>
        new(StoreFailure.NoLeader, "The disk of this member is full, slow or failing. Use another member.");

    public static StoreException TimedOut(bool isDiskFull) =>
        new(
            StoreFailure.TimedOut,
            isDiskFull
                ? "The disk of the server is full, and no space was freed in time. "
                    + "The write may still be applied later."
                : "The server did not finish in time. The write may still be applied."
        );

    public static StoreException NoLeaderInTime() =>
        new(
            StoreFailure.TimedOut,
            "There was no leader in time. The write may still be applied. "
                + "Check that a majority of the members is running and connected."
        );

    public static StoreException CutOff() =>
        new(StoreFailure.NoLeader, "This member has no leader, and has not accepted the request.");

    public static StoreException NoLeaderForLease() =>
        new(
            StoreFailure.NoLeader,
            "This member could not reach the leader to renew the registrations. Use another member."
        );

    public static StoreException LeaderLost() =>
        new(StoreFailure.NoLeader, "This member has lost the leader and receives no changes. Use another member.");

    /// <summary>The error for a client that continues from newer data than this server has.</summary>
    public static StoreException BehindClient() =>
        new(StoreFailure.NoLeader, "This member has no leader, and its data is older than yours. Use another member.");

    /// <summary>It must not say "no leader", because the Go client of etcd then ends its watches for good.</summary>
    public static StoreException StateReplaced() =>
        new(
            StoreFailure.ConnectionLost,
            "A snapshot of the leader has replaced the history that was being read. Try again."
        );

    public static StoreException ViewFailed() =>
        new(
            StoreFailure.ConnectionLost,
            "The view could not be updated. The server's log has the reason. Subscribe again."
        );

    public static StoreException NoSpace(long quotaBytes) =>
        new(
            StoreFailure.NoSpace,
            $"The key space has reached its quota of {quotaBytes} bytes, and the write was not accepted. "
                + $"Delete keys and compact, or raise --quota-backend-bytes."
        );

    public static StoreException NoSpaceByHand() =>
        new(
            StoreFailure.NoSpace,
            "Somebody has raised the alarm NOSPACE, and the write was not accepted. "
                + "'etcdctl alarm list' shows it, and 'etcdctl alarm disarm' ends it."
        );

    public static StoreException TooLarge(long bytes, long bytesMax) =>
        new(
            StoreFailure.RequestTooLarge,
            $"The request has {bytes} bytes, more than the {bytesMax} of --max-request-bytes. "
                + $"Split it or raise the limit."
        );
}
