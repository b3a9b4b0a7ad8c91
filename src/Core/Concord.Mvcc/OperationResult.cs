namespace Concord.Mvcc;

/// <summary>The result of an <see cref="Operation"/>.</summary>
public abstract record OperationResult
{
    private protected OperationResult() { }
}

/// <param name="Items">The keys with their values. The values are there also for requests that want keys only, and the
/// API removes them.</param>
/// <param name="Count">The number of keys in the range at that revision, regardless of limit and filters.</param>
/// <param name="More">True if the limit left keys out.</param>
public sealed record RangeResult(IReadOnlyList<KeyVersion> Items, long Count, bool More) : OperationResult;

/// <param name="Previous">The previous version, if it was requested and the key existed.</param>
public sealed record PutResult(KeyVersion? Previous) : OperationResult
{
    internal static readonly PutResult WithoutPrevious = new(Previous: null);
}

/// <param name="Deleted">The number of deleted keys.</param>
/// <param name="Previous">The previous versions in key order if they were requested, else empty.</param>
public sealed record DeleteResult(long Deleted, IReadOnlyList<KeyVersion> Previous) : OperationResult;

public sealed record TransactionResult(bool Succeeded, IReadOnlyList<OperationResult> Results) : OperationResult;

/// <summary>The reason why the key space refused a command or a read. Nothing was changed.</summary>
public enum StoreError : byte
{
    None = 0,

    /// <summary>A put wanted to keep the value or lease of a key that does not exist.</summary>
    KeyNotFound,

    LeaseNotFound,

    LeaseExists,

    /// <summary>The requested revision is below the compaction.</summary>
    Compacted,

    /// <summary>The requested revision does not exist yet.</summary>
    FutureRevision,

    /// <summary>Access control is on and the command has no user.</summary>
    UserEmpty,

    /// <summary>The user lacks the permission or no longer exists.</summary>
    PermissionDenied,

    /// <summary>The user's credentials have changed since the sign-in.</summary>
    AuthOldRevision,

    /// <summary>
    /// Access control cannot be switched on without a user root, because nobody could switch it off again.
    /// </summary>
    RootUserNotExist,

    /// <summary>The user root lacks the role root.</summary>
    RootRoleNotExist,

    UserAlreadyExists,

    UserNotFound,

    /// <summary>The user has no password and signs in with a certificate.</summary>
    UserHasNoPassword,

    RoleAlreadyExists,

    RoleNotFound,

    /// <summary>The user does not have the role that was to be revoked.</summary>
    RoleNotGranted,

    /// <summary>The role has no permission for exactly this range.</summary>
    PermissionNotGranted,

    /// <summary>The change would take a necessary right from root while access control is on.</summary>
    InvalidAuthManagement,

    /// <summary>A limit of <see cref="Auth.AuthLimits"/> was reached.</summary>
    AuthLimitReached,
}

/// <summary>
/// The result of a <see cref="Command"/>. <see cref="Revision"/> is the revision after it. After an error, the revision
/// is unchanged and <see cref="Result"/> is null.
/// </summary>
public sealed record CommandResult(StoreError Error, long Revision, OperationResult? Result)
{
    public bool IsOk => Error == StoreError.None;
}
