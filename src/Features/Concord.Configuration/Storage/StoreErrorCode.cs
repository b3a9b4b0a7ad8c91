using Concord.Store;

namespace Concord.Configuration.Storage;

/// <summary>Converts failures of the store to errors of this slice.</summary>
public static class StoreErrorCode
{
    public static string Of(StoreFailure failure) =>
        failure switch
        {
            StoreFailure.TooManyRequests => "too_many_requests",
            StoreFailure.NoLeader => "no_leader",
            StoreFailure.Stopped => "stopped",
            StoreFailure.TimedOut => "timed_out",
            StoreFailure.ConnectionLost => "connection_lost",
            StoreFailure.LeaderFailed => "leader_changed",
            StoreFailure.DiskFull => "disk_full",
            StoreFailure.NoSpace => "no_space",
            StoreFailure.RequestTooLarge => "too_large",
            _ => throw new System.Diagnostics.UnreachableException(),
        };

    public static string Remedy(StoreFailure failure) =>
        failure switch
        {
            StoreFailure.TooManyRequests => "Try again after a pause.",
            StoreFailure.NoLeader => "Try again. If the error stays, check that a majority of the members is running.",
            StoreFailure.Stopped => "Ask another member.",
            StoreFailure.TimedOut or StoreFailure.ConnectionLost or StoreFailure.LeaderFailed =>
                "Check in the history whether it was written, then try again.",
            StoreFailure.DiskFull => "Free space on the server's disk; no restart is needed.",
            StoreFailure.NoSpace => "Raise the quota of the key space, or delete and compact.",
            StoreFailure.RequestTooLarge => "Split the change into smaller ones.",
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}
