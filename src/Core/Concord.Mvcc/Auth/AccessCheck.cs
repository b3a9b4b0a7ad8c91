namespace Concord.Mvcc.Auth;

/// <summary>
/// Checks whether a user has the permissions for a command. The API checks it before it proposes the command. Each
/// replica checks it again when it applies the command, with the permissions of that moment.
/// </summary>
/// <param name="proposer">The user that proposes the command. Null while it is applied: then only permissions count,
/// not the owner of a lease (<see cref="LeaseOwner"/>).</param>
internal struct AccessCheck(AccessRights rights, IReadOnlyDictionary<LeaseId, Lease> leases, string? proposer)
{
    /// <summary>
    /// The leases whose keys are checked already. That takes a step for each of the user's permissions, and a
    /// transaction may name the same lease a hundred thousand times.
    /// </summary>
    private SortedSet<LeaseId>? _usable;

    /// <summary>Checks a command.</summary>
    /// <param name="isProposal">True if the command is not in the log yet.</param>
    public static StoreError Check(
        AuthState auth,
        IReadOnlyDictionary<LeaseId, Lease> leases,
        Command command,
        bool isProposal
    )
    {
        if (!auth.IsEnabled || IsOwn(command))
        {
            return StoreError.None;
        }

        var error = auth.Identify(command.Caller, out var rights);
        return error != StoreError.None ? error
            : new AccessCheck(rights!, leases, isProposal ? command.Caller!.User : null).Allows(command)
                ? StoreError.None
            : StoreError.PermissionDenied;
    }

    public bool Allows(Operation operation) =>
        rights.IsRoot
        || operation switch
        {
            RangeOperation range => rights.Allows(Access.Read, range.Range),
            PutOperation put => Allows(put),
            DeleteOperation delete => rights.AllowsPlainWrite(delete.Range)
                && (!delete.ReturnPrevious || rights.Allows(Access.Read, delete.Range)),
            TransactionOperation transaction => Allows(transaction),
            _ => throw new InvalidOperationException($"{operation.GetType().Name} has no rule of access."),
        };

    /// <summary>
    /// True for the server's own commands. Clients cannot send them: no API creates these kinds, and no client can sign
    /// in as the server.
    /// </summary>
    private static bool IsOwn(Command command) =>
        command is LeaseExpireCommand or AuthCommand { Change: ReplaceTokenKey } or { Caller.User.Length: 0 };

    private bool Allows(Command command) =>
        rights.IsRoot
        || command switch
        {
            WriteCommand { Caller.Required: { } required } => Allows(required),
            WriteCommand write => Allows(write.Operation),
            LeaseGrantCommand grant => AllowsGranting(grant.Lease),
            LeaseRevokeCommand revoke => AllowsUsing(revoke.Lease),
            AuthCommand { Change: AuthBatch, Caller.Required: { } required } => Allows(required),
            AuthCommand { Change: AuthBatch { Changes: [ChangePassword own] } } => own.User == command.Caller!.User,
            _ => false,
        };

    /// <summary>
    /// A user that may write no key has no use for a lease, and could only fill the memory with leases. A user must not
    /// grant an ended lease of another user again. The renewals of that user would succeed, so it would never learn
    /// that it has lost its locks. Like <see cref="LeaseOwner"/>, this is checked only before the command is proposed.
    /// </summary>
    private readonly bool AllowsGranting(LeaseId id) =>
        proposer is null || (rights.AllowsSome(Access.Write, KeyRange.All) && !LeaseOwner.IsOfAnother(id, proposer));

    private readonly bool Allows(IReadOnlyList<RequiredRight> required)
    {
        foreach (var right in required)
        {
            if (!rights.Allows(right.Access, right.Range))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// A put with a lease needs access to the lease's other keys too, because they are deleted when the lease ends.
    /// </summary>
    private bool Allows(PutOperation put)
    {
        var key = KeyRange.Single(put.Key);
        return rights.AllowsPlainWrite(key)
            && (!put.ReturnPrevious || rights.Allows(Access.Read, key))
            && (put.IgnoreLease || put.Lease.IsNone || AllowsUsing(put.Lease));
    }

    /// <summary>
    /// True if the user may revoke the lease, renew it or attach keys to it. It is also true for a missing lease: the
    /// command then fails when it is applied.
    /// </summary>
    public bool AllowsUsing(LeaseId id)
    {
        if (rights.IsRoot || _usable?.Contains(id) == true || !leases.TryGetValue(id, out var lease))
        {
            return true;
        }

        var isAllowed =
            rights.AllowsPlainWrite(lease)
            && (lease.Keys.Count > 0 || proposer is null || !LeaseOwner.IsOfAnother(id, proposer));
        if (isAllowed && lease.Keys.Count > 1)
        {
            (_usable ??= []).Add(id);
        }

        return isAllowed;
    }

    /// <summary>
    /// The user needs the permissions of both branches, because the branch that runs reveals something about the
    /// compared keys.
    /// </summary>
    private bool Allows(TransactionOperation transaction)
    {
        foreach (var comparison in transaction.Comparisons)
        {
            if (!rights.Allows(Access.Read, comparison.Range))
            {
                return false;
            }
        }

        return AllowsAll(transaction.Success) && AllowsAll(transaction.Failure);
    }

    private bool AllowsAll(IReadOnlyList<Operation> operations)
    {
        foreach (var operation in operations)
        {
            if (!Allows(operation))
            {
                return false;
            }
        }

        return true;
    }
}
