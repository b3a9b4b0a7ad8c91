using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Api.Etcd;

/// <summary>
/// Finds the calls whose permissions take long to check. A short request that names a lease needs the permissions for
/// all its keys. That takes milliseconds if the keys lie in thousands of separate permissions.
/// </summary>
public static class LeaseChecks
{
    /// <summary>Each member checks a command again while it applies it, and all later writes wait for that.</summary>
    public const int AtOnceMax = 16;

    private const int FewSearches = LongReads.KeysWithoutPlace;

    public static bool IsLong(KeySpaceView view, Caller? caller, LeaseId lease) =>
        SearchesPerLease(view, caller) > FewSearches && view.CountLeaseKeys(lease) > FewSearches;

    /// <summary>The present keys of a put's lease do not count, because commands in progress may add any.</summary>
    public static bool IsLong(KeySpaceView view, Command command) =>
        command switch
        {
            { Caller: null } => false,
            LeaseRevokeCommand revoke => IsLong(view, command.Caller, revoke.Lease),
            WriteCommand { Operation: PutOperation put } => !put.Lease.IsNone
                && SearchesPerLease(view, command.Caller) > FewSearches,
            WriteCommand { Operation: TransactionOperation transaction } => SearchesPerLease(view, command.Caller)
                is > 1
                    and var searches
                && LeasesOf(transaction).Distinct().Skip(FewSearches / searches).Any(),
            _ => false,
        };

    private static int SearchesPerLease(KeySpaceView view, Caller? caller) =>
        view.Auth.Identify(caller, out var rights) == StoreError.None ? rights!.SearchesPerLease : 0;

    private static IEnumerable<LeaseId> LeasesOf(Operation operation) =>
        operation switch
        {
            PutOperation { Lease.IsNone: false } put => [put.Lease],
            TransactionOperation transaction => transaction.Success.Concat(transaction.Failure).SelectMany(LeasesOf),
            _ => [],
        };
}
