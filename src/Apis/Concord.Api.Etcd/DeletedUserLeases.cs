using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// Ends the leases of a deleted user, with its locks, leaderships and other keys. Nobody could renew them, but a lease
/// may have been granted for years.
/// </summary>
internal static class DeletedUserLeases
{
    /// <summary>The number of leases that end at the same time. They share flushes.</summary>
    private const int AtOnce = 64;

    public static Task EndAsync(EtcdStore store, string user)
    {
        var view = store.View;
        if (!view.Auth.IsEnabled || view.Auth.Users.Keys.Any(other => LeaseOwner.IsTwin(user, other)))
        {
            // While access control is off, everybody can use every lease. A lease that may belong to somebody else
            // stays until it expires.
            return Task.CompletedTask;
        }

        // This also happens if the client has disconnected, because the user is deleted already.
        var held = view.Leases().Where(lease => LeaseOwner.IsOf(lease, user));
        return Parallel.ForEachAsync(
            held,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce },
            async (lease, stop) =>
            {
                try
                {
                    await store
                        .ProposeAsync(new LeaseRevokeCommand(lease) { Caller = Caller.Server }, stop)
                        .ConfigureAwait(false);
                }
                catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
                {
                    // The lease has expired at the same moment.
                }
            }
        );
    }
}
