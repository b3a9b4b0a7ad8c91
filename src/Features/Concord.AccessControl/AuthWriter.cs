using Concord.Kernel;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>Commits changes of users and roles, and does what must follow them.</summary>
public sealed class AuthWriter(IStore store, AuthRoom room)
{
    /// <summary>The number of leases that end at the same time. They share flushes.</summary>
    private const int LeasesAtOnce = 64;

    /// <summary>Commits all changes with their audit entry, or nothing. All members must know batches.</summary>
    /// <exception cref="IdentityException">The store refused them.</exception>
    public async Task CommitAsync(
        Caller? caller,
        IReadOnlyList<AuthChange> changes,
        AuditEvent audit,
        CancellationToken cancellation
    )
    {
        // A batch that begins by removing something replaces it, and revocations must always work.
        if (changes is [var first, ..] && room.Refuses(store.View.Auth, first))
        {
            throw Limit($"Nothing was added: {room.Reason}.");
        }

        var command = new AuthCommand(new AuthBatch(changes)) { Caller = caller, Audit = audit };
        if ((await store.ProposeAsync(command, cancellation)).Error is not StoreError.None and var error)
        {
            throw error switch
            {
                StoreError.UserEmpty or StoreError.AuthOldRevision or StoreError.PermissionDenied =>
                    IdentityException.Of(AuthRefusals.Of(error)),
                StoreError.AuthLimitReached => Limit("There would be too many users, roles or permissions."),
                _ => new(
                    ErrorKind.Conflict,
                    "conflict",
                    "",
                    $"Users or roles changed meanwhile ({error}).",
                    "Try again."
                ),
            };
        }

        await KeepOverRestartAsync();
    }

    /// <summary>
    /// A member stores that an entry is committed only when it writes the next entry. If it restarts without a
    /// majority, it answers from the state before its last entry. So a change of permissions must not be the last
    /// entry.
    /// </summary>
    public Task KeepOverRestartAsync() =>
        store.IsAlone || !store.View.Auth.IsEnabled
            ? Task.CompletedTask
            : FollowUpAsync(new WriteCommand(new TransactionOperation([], [], [])));

    /// <summary>
    /// Ends the leases of a deleted user, with its locks, leaderships and other keys. Nobody could renew them, but a
    /// lease may have been granted for years.
    /// </summary>
    public Task EndLeasesAsync(string user)
    {
        var view = store.View;
        if (!view.Auth.IsEnabled || view.Auth.Users.Keys.Any(other => LeaseOwner.IsTwin(user, other)))
        {
            // While access control is off, everybody can use every lease. A lease that may belong to somebody else
            // stays until it expires.
            return Task.CompletedTask;
        }

        return Parallel.ForEachAsync(
            view.Leases().Where(lease => LeaseOwner.IsOf(lease, user)),
            new ParallelOptions { MaxDegreeOfParallelism = LeasesAtOnce },
            (lease, _) => new(FollowUpAsync(new LeaseRevokeCommand(lease)))
        );
    }

    /// <summary>Runs a command after a committed change, also if the client has gone.</summary>
    internal async Task FollowUpAsync(Command command)
    {
        try
        {
            await store.ProposeAnywayAsync(command with { Caller = Caller.Server }, CancellationToken.None);
        }
        catch (StoreException)
        {
            // Other errors would tell the client that nothing was changed.
            throw StoreFailures.TimedOut(isDiskFull: false);
        }
    }

    private static IdentityException Limit(string message) =>
        new(ErrorKind.LimitReached, "limit_reached", "", message, "Delete those that are not used.");
}
